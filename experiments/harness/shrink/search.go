package shrink

import (
	"context"
	"slices"
	"time"

	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// search is a search for a small plan.
type search struct {
	sc     run.Scenario
	run    func(faults.Plan) (*run.Traced, error)
	step   func(int, Size)
	found  func(*run.Traced)
	ctx    context.Context // may be nil
	kept   faults.Plan     // settings that only the pass incidentalSettings may drop
	chosen []string        // the keys of those that must stay in any case
	want   rerun.Failure   // what must go on failing
	budget *faults.Budget  // which all plans keep to; nil: none

	first   Size        // of the given plan, which no other may exceed
	plan    faults.Plan // the smallest so far
	best    *run.Traced
	tried   map[string]bool
	least   int // weight of the last plan given to found
	tries   int
	left    int    // of Options.Tries
	reserve int    // of them, for later passes
	bound   uint64 // events of a try
	last    uint64 // events of the last one
	cost    int    // tries that the last one counted as
	limit   int    // Options.Tries
	unfired bool   // the last one was no valid plan, or one of its steps never acted

	perTry time.Duration // Options.Time divided by the tries; 0: time does not count
	jobs   int           // plans that sampleFaults runs at the same time

	reruns *rerun.Reruns // of the smallest plan, once it is final

	callTriggers func(run.Scenario, *run.Traced, int) []faults.Trigger // may be nil
	isKnown      func(*run.Traced) bool                                // nil if the first failure is known too
}

// Bounds of the events of a try: those that hang are to cost little, and those
// that take a little longer are to end.
const (
	boundTimes = 4
	boundLeast = 3_000
)

// take makes a plan the smallest. A run that was cut off says nothing of how
// long others may take.
func (s *search) take(p faults.Plan, m *run.Traced) {
	s.plan, s.best = s.restored(p), m
	if s.found != nil {
		if w := s.size().weight(); s.least == 0 || w <= s.least {
			s.least = w
			s.found(m)
		}
	}
	if m.Why != sim.TooMany { // a lower limit would also stop plans that end within their own
		s.bound = boundTimes*m.Events + boundLeast
	}
}

// textOf is the plan without what does not count.
func textOf(p faults.Plan) string {
	p.Comment = nil
	return faults.Print(p)
}

// try runs a plan; true: it fails as the first one did, and is the smallest now.
func (s *search) try(p faults.Plan) bool { return s.accept(p, s.fails(p)) }

// accept makes a plan the smallest, unless its failing run is nil.
func (s *search) accept(p faults.Plan, m *run.Traced) bool {
	if m == nil {
		return false
	}
	s.take(p, m)
	if s.step != nil {
		s.step(s.tries, s.size())
	}
	return true
}

// fails runs a plan that was not run yet. It gives the run if that fails as the
// first one did.
func (s *search) fails(p faults.Plan) *run.Traced {
	p = s.restored(p)
	if !s.admit(p) {
		return nil
	}
	return s.failing(p)
}

// admit reports whether a plan is to be run: tries are left, it is new, is no larger than the first, and keeps to the budget.
func (s *search) admit(p faults.Plan) bool {
	if s.left <= s.reserve || s.tried[textOf(p)] { // in this order, or a long plan is printed once for each step after the last try
		return false
	}
	s.tried[textOf(p)] = true
	if s.sizeOf(p).exceeds(s.first) {
		return false
	}
	if s.budget == nil {
		return true
	}
	ok, _ := faults.Within(p, s.budget.ForPlan(p, s.sc.Space.Profile))
	return ok
}

// failing runs a plan, and returns the run if it fails as the first one did.
func (s *search) failing(p faults.Plan) *run.Traced {
	m, err := s.carry(p)
	if err != nil || !s.failsAsFirst(m) {
		return nil
	}
	return m
}

func (s *search) failsAsFirst(m *run.Traced) bool {
	return rerun.FailureOf(m).Equal(s.want) && (s.isKnown == nil || !s.isKnown(m))
}

// long is how many events a run may have to count as one try.
const long = 10_000

// carry runs a plan and counts it.
func (s *search) carry(p faults.Plan) (*run.Traced, error) {
	s.tries++
	s.left--
	began, left := time.Now(), s.left
	m, err := s.run(p)
	if s.unfired = err != nil || len(m.Unfired) > 0; err == nil {
		s.left -= int(m.Events / long)
		s.last = m.Events
	}
	if s.perTry > 0 {
		s.left = min(s.left, left-int(time.Since(began)/s.perTry))
	}
	s.cost = left + 1 - s.left
	if s.interrupted() {
		s.left = 0
		return nil, context.Cause(s.ctx)
	}
	return m, err
}

func (s *search) interrupted() bool { return s.ctx != nil && s.ctx.Err() != nil }

// reduce leaves out what can be left out of a list, until no part of a size can
// (after Zeller and Hildebrandt, "Simplifying and isolating failure-inducing
// input", 2002). Parts that are left out grow while that works, and are halved
// where it does not. fails reports whether the rest alone fails.
func reduce[T any](items []T, least int, fails func([]T) bool) []T {
	if len(items) > 0 && fails(nil) {
		return nil
	}
	size := (len(items) + 1) / 2
	for cut := true; cut; {
		cut = false
		for at := 0; at < len(items); {
			size = min(max(size, least), len(items)-at)
			rest := slices.Delete(slices.Clone(items), at, at+size)
			switch {
			case len(rest) > 0 && fails(rest):
				items, cut, size = rest, true, size*2
			case size > least:
				size = (size + 1) / 2
			default:
				at += size // some of this is needed
			}
		}
		size = least
	}
	return items
}
