package faults

import (
	"errors"
)

// Cancel ends the waits of Host's commits for a synchronous standby, as pg_cancel_backend does.
// Their clients get an acknowledgement with a warning. It is not a fault, so every budget allows it.
type Cancel struct{ Host string }

// ErrNoCancel refuses a Cancel step in a scenario whose commits cannot be cancelled.
var ErrNoCancel = errors.New("no wait for a standby can be cancelled here; that needs a test run of the design streaming, without streaming.like=strict")

var cancelDescriptor = &descriptor[Cancel]{
	verb:     "cancel",
	target:   func(c *Cancel) target { return nameTarget{hostName, &c.Host} },
	simulate: func(OnSim, Cancel, bool) {}, // the run passes it to the design
	sentence: func(c Cancel) string { return "On " + c.Host + ", the waits of commits for the standby are cancelled." },
}

// Kinds implements Action.
func (c Cancel) Kinds() []Kind { return kindsOf(c) }

// String implements Action.
func (c Cancel) String() string { return formatAction(c) }

func (Cancel) descriptor() actionType { return cancelDescriptor }

// cancelWaits cuts the leader off, cancels the commits that then wait, and often crashes the leader.
func (g *generator) cancelWaits() {
	g.subject = g.leader()
	waiting, running := g.window(), g.window()
	g.cutOff(waiting+running+g.window(), bothWays)
	g.add(waiting, 0, Cancel{g.subject})
	if g.Chance(2, 3) {
		g.add(waiting+running, g.window(), g.anyCrash(g.subject))
	}
}
