package faults

import (
	"errors"
)

// Switchover asks the writer to hand its role over to Host, as an operator would.
// It is not a fault, so every budget allows it.
type Switchover struct{ Host string }

var errNoSwitchover = errors.New("this design has no switchover; use failover, or mirrored with its default mirrored.failover=on")

var switchoverDescriptor = &descriptor[Switchover]{
	verb:     "switchover",
	target:   func(s *Switchover) target { return nameTarget{hostName, &s.Host} },
	start:    func(in *Injector, s Switchover) { in.world.Apply(s, true) },
	sentence: func(s Switchover) string { return "A switchover to " + s.Host + " is requested." },
}

// Kinds implements Action.
func (s Switchover) Kinds() []Kind { return kindsOf(s) }

// String implements Action.
func (s Switchover) String() string { return formatAction(s) }

func (Switchover) descriptor() actionType { return switchoverDescriptor }

// CheckSwitchovers returns an error for the first switchover to a host that is
// not among the instances.
func (p Plan) CheckSwitchovers(instances []string) error {
	return p.checkSteps(func(s Step) error {
		a, ok := s.Action.(Switchover)
		switch {
		case !ok:
			return nil
		case len(instances) == 0:
			return errNoSwitchover
		}
		return known("database instance", a.Host, instances)
	})
}
