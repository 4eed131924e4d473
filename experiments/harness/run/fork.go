package run

import (
	"strconv"

	"tornpage/faults"
)

// Forked returns a plan that runs like p up to an event, and from there without faults and with another seed.
func Forked(p faults.Plan, event, seed uint64) faults.Plan {
	p.Config = faults.WithValues(p.Config,
		faults.KV{Key: "fork.event", Value: strconv.FormatUint(event, 10)},
		faults.KV{Key: "fork.seed", Value: strconv.FormatUint(seed, 10)})
	return p
}

// LastSharedEvent returns the last event that a forked run has in common with its original.
// That can be later than fork.event, because a task is never interrupted.
func LastSharedEvent(m *Traced) uint64 {
	if m.forkedAt == 0 {
		return m.Events
	}
	return m.forkedAt
}

// scheduleFork must precede the plan's steps, so that a step after the same event no longer acts.
func (x *Run) scheduleFork() {
	if x.fork.Event == 0 {
		return
	}

	x.World.OnEvent(x.fork.Event, func() {
		x.forkedAt, x.Forked = x.World.Event(), &x.fork
		if x.System.OnFork != nil {
			x.System.OnFork()
		}
		x.World.Reseed(x.fork.Seed)
		if !x.fork.KeepsSteps {
			x.inj.EndFaults()
		}
	})
}
