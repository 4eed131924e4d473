package shrink

import (
	"slices"
	"sort"
	"strconv"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

const (
	// manyFaults is the most faults that a slow search tries to remove or to explain one by one.
	manyFaults = 8
	// fewFaults is the number of faults down to which sampling is worth its runs.
	fewFaults = 2
)

// firedSteps returns the steps that have acted in the smallest plan, and those that end its faults.
func (s *search) firedSteps() (steps []faults.Step) {
	for i, step := range s.plan.Steps {
		if step.Action == (faults.Quiet{}) || !slices.Contains(s.best.Unfired, i) {
			steps = append(steps, step)
		}
	}
	return steps
}

// dropAfterViolation removes the faults that start after the violation has shown. It takes at most one run.
func (s *search) dropAfterViolation() {
	violation, effects := run.ShownAt(s.best), s.best.Effects
	if violation < s.best.Events {
		s.try(keeping(s.plan, func(step int) bool { return step < len(effects) && effects[step].Event <= violation }))
	}
}

// startTimes returns when each step of the smallest plan acted, and the distinct times of its faults in order.
func (s *search) startTimes() (ofStep, distinct []time.Duration) {
	ofStep = make([]time.Duration, len(s.plan.Steps))
	for i, e := range s.best.Effects[:min(len(s.best.Effects), len(ofStep))] {
		ofStep[i] = e.At
		if s.plan.Steps[i].Action != (faults.Quiet{}) {
			distinct = append(distinct, e.At)
		}
	}
	slices.Sort(distinct)
	return ofStep, slices.Compact(distinct)
}

// keeping returns a plan with only those faults whose index keep accepts.
func keeping(p faults.Plan, keep func(step int) bool) faults.Plan {
	var steps []faults.Step
	for i, step := range p.Steps {
		if step.Action == (faults.Quiet{}) || keep(i) {
			steps = append(steps, step)
		}
	}
	return p.WithSteps(steps)
}

// lastFaults bisects for the earliest time after which no fault has to start.
func (s *search) lastFaults() {
	p := s.plan
	at, times := s.startTimes()
	sort.Search(len(times), func(n int) bool {
		return s.try(keeping(p, func(step int) bool { return at[step] < times[n] }))
	})
}

// lastOperations halves the number of operations, and then looks a little between the last two numbers.
func (s *search) lastOperations() {
	l := loadOf(s.plan)
	fails := func(each int) bool { return s.try(set(s.plan, "ops", strconv.Itoa(each*l.clients))) }
	enough := l.each
	for enough > 1 && fails(enough/2) {
		enough /= 2
	}
	for step := enough / 4; step > 0 && step >= enough/16; step /= 2 {
		if fails(enough - step) {
			enough -= step
		}
	}
}
