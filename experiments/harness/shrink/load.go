package shrink

import (
	"cmp"
	"slices"
	"time"

	"tornpage/faults"
)

// explicit returns the plan with the settings that fix the load of its run.
func (s *search) explicit() faults.Plan {
	p := s.plan
	p.Params = faults.WithValues(p.Params, s.best.ExplicitLoad...)
	return p
}

// fixLoad prepares a plan whose load lasted as long as its steps, because the other passes count operations by
// the setting ops. Most of that load only fills the time before the first step, so the steps first move forward.
func (s *search) fixLoad() {
	if _, wasExtended := faults.Lookup(s.best.ExplicitLoad, "ops"); wasExtended {
		for first := 100 * time.Millisecond; first < s.best.Virtual; first *= 4 {
			if s.try(startingAt(s.plan, first)) {
				break
			}
		}
	}
	s.try(s.explicit())
}

// startingAt moves all timed steps forward alike, so that none but those at time 0 starts before first.
func startingAt(p faults.Plan, first time.Duration) faults.Plan {
	var times []*time.Duration
	steps := slices.Clone(p.Steps)
	for i := range steps {
		if trigger := &steps[i].Trigger; trigger.Kind == faults.AtTime && trigger.Time > 0 {
			times = append(times, &trigger.Time)
		}
	}
	if times == nil {
		return p
	}

	earliest := *slices.MinFunc(times, func(a, b *time.Duration) int { return cmp.Compare(*a, *b) })
	for _, t := range times {
		*t -= max(0, earliest-first)
	}
	return p.WithSteps(steps)
}
