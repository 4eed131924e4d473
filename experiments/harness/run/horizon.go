package run

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
)

// A plan without a quiet step may not fix when its faults end. The run then takes the setting
// "horizon" for that time, and counts the checks' time limits from it. This file handles the
// faults that act for longer.

const quietHint = `a step "at TIME quiet" ends all faults`

// isActive reports whether a step's fault hinders the servers now.
// Crashes do not, because the run restarts everything at the horizon.
func (c *effectCounter) isActive(step int) bool {
	e := c.effects[step]
	return e.Event > 0 && e.EndEvent == 0 && faults.Describe(c.steps[step].Action).Hinders
}

// FaultsActive reports whether any fault hinders the servers now.
func (x *Run) FaultsActive() bool {
	c := x.effects
	for step := range c.steps {
		if c.isActive(step) {
			return true
		}
	}
	return false
}

// pendingEnd returns the time by which the plan will have ended those active faults that it is known to end.
func (x *Checked) pendingEnd() (time.Duration, bool) {
	last, scheduled := x.inj.LastDue()
	followsPlan := x.load != nil && x.load.MaxOps > 0 && !x.PoweredOff // the clients then wait for crashes to end too
	return last, scheduled && last > x.World.Now() && (followsPlan || x.FaultsActive())
}

// runToHorizon postpones the horizon while a fault is active and the plan may still end it.
func (x *Checked) runToHorizon() sim.Why {
	for {
		why := x.World.Run(x.QuietAt)
		end, pending := x.pendingEnd()
		if why != sim.TimeUp || x.plannedEnd || !pending {
			return why
		}
		x.QuietAt = end
	}
}

// postponeQuiet keeps the clients working through a fault that a mark triggers after the horizon, and lets the budgets begin at its end.
func (x *Checked) postponeQuiet(step faults.Step) {
	length := step.For
	if length == 0 && x.load.MaxOps > 0 && faults.Lasting(step.Action) { // as for a timed step without an end
		length = x.Settings.Horizon
	}
	if x.plannedEnd || x.running == 0 || !x.Quiet() || length == 0 || !faults.Disturbs(step.Action) {
		return
	}

	x.QuietAt, x.isPostponed = x.World.Now()+length, true
	for _, c := range x.Clients {
		c.AfterQuiet, c.calm = 0, false
	}
}

// lateFaults names the steps whose faults may have used up a check's time after the horizon.
func (x *Checked) lateFaults() (endless, temporary []string) {
	// The audit has its own time limit, so a fault that ended before it does not explain its failure.
	since := x.QuietAt
	if !x.Audited {
		since = max(since, x.FinalCrashAt)
	}

	var total time.Duration
	var decisive bool // a temporary fault explains a timeout, however briefly it acted
	for i, e := range x.effects.effects {
		step, active := x.effects.steps[i], x.effects.isActive(i)
		if active {
			e.EndAt = x.World.Now()
		}
		late := e.EndAt - max(e.At, since)
		if late <= 0 || e.Hits == 0 || !faults.Describe(step.Action).Hinders {
			continue
		}

		name := fmt.Sprintf("step %d (%v)", i+1, step.Action)
		if active && step.For == 0 {
			endless = append(endless, name)
			continue
		}
		temporary = append(temporary, name)
		total += late

		// The run may give up during a fault, as it does in a crash loop. And if the network
		// breaks the server's end of a connection, the audit waits for a reply until its time is up.
		decisive = decisive || active || !x.Audited && faults.Describe(step.Action).BreaksConnections
	}

	if total < x.ProgressBound()/2 && !decisive {
		temporary = nil
	}
	return endless, temporary
}

// blameLateFaults corrects the failed checks whose time a fault may have used up.
// If the fault never ends, the plan asks the design to work in spite of it, so they stay broken.
func (x *Checked) blameLateFaults(r *Result) {
	endless, temporary := x.lateFaults()
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		timedOut := v.Check == "progress" || v.Evidence.TimedOut

		switch {
		case v.Result != checkers.Broken || !timedOut:
		case len(temporary) > 0:
			r.TooSlow = r.TooSlow || v.Check == "progress"
			what := fmt.Sprintf("time ran out, but %s acted after the horizon at %v; %s", format.List(temporary), x.QuietAt, quietHint)
			*v = checkers.Verdict{Check: v.Check, Result: checkers.Undecided, What: what, Details: []string{v.What}, Evidence: checkers.Evidence{Judged: v.Evidence.Judged}}
		case len(endless) > 0:
			r.Stall.Endless = "the plan never ends " + format.List(endless)
			v.Details = append(v.Details, r.Stall.Endless)
		}
	}
}
