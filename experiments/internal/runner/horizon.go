package runner

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/sim"
)

// A plan without a quiet step may not fix when its faults end. The run then takes the setting
// "horizon" for that time, and counts the checks' time limits from it. This file handles the
// faults that act for longer.

// actsUntilLifted reports whether a fault hinders the servers until the plan ends it.
// Crashes do not, because the run restarts everything at the horizon.
func actsUntilLifted(action faults.Action) bool {
	switch action.(type) {
	case faults.Pause, faults.Cut, faults.Link, faults.Disk, faults.NIC:
		return true
	}
	return false
}

// isActive reports whether a step's fault hinders the servers now.
func (c *effectCounter) isActive(step int) bool {
	e := c.effects[step]
	return actsUntilLifted(c.steps[step].Action) && e.Event > 0 && e.EndEvent == 0
}

func (c *effectCounter) anyActive() bool {
	for step := range c.steps {
		if c.isActive(step) {
			return true
		}
	}
	return false
}

// runToHorizon postpones the horizon while a fault is active and the plan may still end it.
func (x *checkedRun) runToHorizon() sim.Why {
	for {
		why := x.w.Run(x.quietAt)
		next, scheduled := x.inj.NextDue()
		if why != sim.TimeUp || !scheduled || next <= x.quietAt || !x.effects.anyActive() {
			return why
		}
		x.quietAt = next
	}
}

// lateFault returns the step whose fault has acted for longest after the horizon,
// and the sum of that time over all steps.
func (x *checkedRun) lateFault() (step int, total time.Duration) {
	var longest time.Duration
	for i, e := range x.effects.effects {
		if x.effects.isActive(i) {
			e.EndAt = x.w.Now()
		}
		late := e.EndAt - max(e.At, x.quietAt)
		if late <= 0 || !actsUntilLifted(x.effects.steps[i].Action) {
			continue
		}

		total += late
		if late > longest {
			step, longest = i, late
		}
	}
	return step, total
}

// blameLateFault corrects the failed checks whose time a fault has used up.
// If the fault never ends, the plan asks the design to work in spite of it, so they stay broken.
func (x *checkedRun) blameLateFault(r *Result) {
	i, late := x.lateFault()
	if late < x.progressBound()/2 {
		return
	}

	step := x.effects.steps[i]
	fault := fmt.Sprintf("step %d (%v)", i+1, step.Action)
	endless := step.For == 0 && x.effects.isActive(i)
	for n := range r.Verdicts {
		v := &r.Verdicts[n]
		timedOut := v.Check == "progress" || v.Evidence.TimedOut
		if v.Result != checkers.Broken || !timedOut {
			continue
		}

		if endless {
			r.stall.Endless = fault + ` never ends; give it a "for", or add a quiet step`
			v.Details = append(v.Details, r.stall.Endless)
			continue
		}

		r.tooSlow = r.tooSlow || v.Check == "progress"
		what := fmt.Sprintf("%s acted after the horizon at %v, and used up the check's time; add a quiet step", fault, x.quietAt)
		*v = checkers.Verdict{Check: v.Check, Result: checkers.Undecided, What: what, Details: []string{v.What}}
	}
}
