package shrink

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// mostRepeats bounds the steps of a plan that repeats some delays.
const mostRepeats = 2000

// delays reduces the hundreds of statement delays of a dense plan to the few that matter.
//
// Removing them one by one works badly, because a race that was hit by luck needs the exact timing that
// all earlier delays have made. So the pass first looks for the statements that matter, and delays only
// those, again and again. The race then happens early and under most schedules, and the rest can go.
func (s *search) delays() {
	delays, _ := splitDelays(s.plan.Steps)
	if len(delays) == 0 {
		return
	}
	longest := slices.MaxFunc(delays, func(a, b faults.Step) int { return cmp.Compare(delayOf(a).Length, delayOf(b).Length) })

	s.dropOperationsAfterViolation()
	s.dropAfterViolation()
	delays, others := splitDelays(s.plan.Steps)
	if len(delays) == 0 || s.try(s.plan.WithSteps(others)) {
		return
	}

	from, until := delays[0].Trigger.Time, delays[len(delays)-1].Trigger.Time
	repeat := func(statements []faults.StatementDelay) bool {
		return len(statements) > 0 && s.try(s.plan.WithSteps(slices.Concat(others, RepeatDelays(statements, from, until, delayOf(longest).Length))))
	}
	s.spend(half, func() {
		statements := DelayedStatements(delays)
		for n := 1; n < 2*len(statements); n *= 2 {
			if latest := statements[:min(n, len(statements))]; repeat(latest) {
				reduce(latest, 1, repeat)
				break
			}
		}
	})

	s.dropOperationsAfterViolation()
	s.dropAfterViolation()
	delays, others = splitDelays(s.plan.Steps)
	reduce(delays, 1, func(rest []faults.Step) bool { return s.try(s.plan.WithSteps(slices.Concat(rest, others))) })
	s.dropPassingReads()
}

// dropPassingReads removes all reads that the verdict does not cite. They are most of what
// a race can do without, but lie scattered among the writes that lead up to it. It takes one run.
func (s *search) dropPassingReads() {
	cited := s.best.OpsOf(s.best.Worst())
	byClient := map[int][]checkers.Op{}
	for _, o := range s.best.History.Ops {
		byClient[o.Worker] = append(byClient[o.Worker], o)
	}

	// A client may record several operations for one of the plan. The guess is then wrong, which costs only the run.
	var kept []op
	for _, planned := range loadOf(s.plan).ops {
		recorded := byClient[planned.client]
		if len(recorded) == 0 {
			continue
		}
		byClient[planned.client] = recorded[1:]
		if !recorded[0].Reads() || slices.ContainsFunc(cited, func(o *checkers.Op) bool { return o.ID == recorded[0].ID }) {
			kept = append(kept, planned)
		}
	}
	if len(kept) > 0 {
		s.try(s.only(kept))
	}
}

// splitDelays returns the steps that delay a statement, in order of time, and the others.
func splitDelays(steps []faults.Step) (delays, others []faults.Step) {
	for _, step := range steps {
		if _, ok := step.Action.(faults.StatementDelay); ok {
			delays = append(delays, step)
		} else {
			others = append(others, step)
		}
	}
	slices.SortStableFunc(delays, func(a, b faults.Step) int { return cmp.Compare(a.Trigger.Time, b.Trigger.Time) })
	return delays, others
}

func delayOf(s faults.Step) faults.StatementDelay { return s.Action.(faults.StatementDelay) }

// DelayedStatements returns each delayed statement once, without a length. That of the last delay comes first.
func DelayedStatements(steps []faults.Step) (statements []faults.StatementDelay) {
	for _, step := range slices.Backward(steps) {
		d, ok := step.Action.(faults.StatementDelay)
		if d.Length = 0; ok && !slices.Contains(statements, d) {
			statements = append(statements, d)
		}
	}
	return statements
}

// RepeatDelays returns steps that delay some statements in turn, such that about one goroutine waits at any time.
func RepeatDelays(statements []faults.StatementDelay, from, until, length time.Duration) (steps []faults.Step) {
	interval := max(length, (until-from)/mostRepeats)
	for i := 0; i < len(statements) || from+time.Duration(i)*interval <= until; i++ {
		d := statements[i%len(statements)]
		d.Length = length
		steps = append(steps, faults.Step{Trigger: faults.At(min(from+time.Duration(i)*interval, until)), Action: d})
	}
	return steps
}

// dropOperationsAfterViolation ends the workload soon after the violation has shown. It takes at most one run.
func (s *search) dropOperationsAfterViolation() {
	violation, l := run.ShownAt(s.best), loadOf(s.plan)
	began := 0
	for _, o := range s.best.History.Ops {
		if uint64(o.Call) <= violation {
			began++
		}
	}

	const margin = 2 // clients are not equally far
	if each := began/l.clients + margin; each < l.each {
		s.try(set(s.plan, "ops", strconv.Itoa(each*l.clients)))
	}
}
