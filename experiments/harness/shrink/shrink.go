package shrink

import (
	"context"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// Options of a search.
type Options struct {
	// Tries bounds the search: about so many runs, one of more than 10,000
	// events counted as several. 0: 5,000.
	Tries int
	// Time, if set, also bounds the search: a run counts as at least its share of the
	// tries. The result then depends on the speed of the machine. It suits scenarios whose
	// runs take seconds, and makes the search begin with what leaves the start of a run unchanged.
	Time time.Duration
	// Step, if set, is called whenever a smaller plan was found, with the tries
	// until then.
	Step func(tries int, size Size)
	// Run carries out a plan; nil: the scenario does. An error says that the plan
	// is none, which counts as a plan that passes.
	Run func(faults.Plan) (*run.Traced, error)
	// Keep names settings whose values must stay, such as those a user chose. The
	// numbers of clients and operations shrink regardless.
	Keep []string
	// Found, if set, is called with the run of the given plan, and then with that
	// of each smaller one.
	Found func(*run.Traced)
	// Context, if set, ends the search early. The result is then the smallest plan
	// so far, without counterfactuals.
	Context context.Context
	// CallTriggers, if set, returns triggers at a server's system calls that could replace that of a
	// step. The smallest plan gets the first with which it still fails, and no trigger loses its host.
	CallTriggers func(sc run.Scenario, failed *run.Traced, step int) []faults.Trigger
	// IsKnown, if set, reports whether the user has excused a failure. A new failure never shrinks into such a one.
	IsKnown func(*run.Traced) bool
	// Reruns, if set, makes the reruns of Needed, and may have some already.
	Reruns *rerun.Reruns
}

// Result is what is left of a plan.
type Result struct {
	Plan        faults.Plan
	Traced      *run.Traced // its run
	First, Last Size
	Tries       int
	Without     []run.Counterfactual
	Neighbour   uint64  // the nearest seed with which the plan passes; 0: none was found
	Chance      *Chance // when the failure became certain; nil: the tries did not suffice
}

// defaultTries is what most plans need a third of.
const defaultTries = 5000

// proofs is how many tries are kept for what is run with the smallest plan.
const proofs = 600

// Shrink finds a small plan that fails the same check as p, for the same cause. The error is about
// p itself: it cannot run, or nothing fails.
func Shrink(sc run.Scenario, p faults.Plan, opt Options) (*Result, error) {
	s, done := newSearch(sc, p, opt)
	defer done()
	if err := s.begin(p); err != nil {
		return nil, err
	}
	if opt.IsKnown != nil && !opt.IsKnown(s.best) {
		s.isKnown = opt.IsKnown
	}

	r, first := &Result{First: s.size()}, s.best
	s.reserve = min(s.limit/5, proofs)
	if s.perTry > 0 {
		s.reserve = s.limit / 4
	}
	s.shrink()
	s.reserve = 0
	unfinished := s.perTry > 0 || s.size().Faults > manyFaults // the time or the tries may have run out before the last passes
	if unfinished && !s.interrupted() {
		s.left = max(s.left, 1)
		s.dropAfterViolation()
		s.left = max(s.left, 1)
		s.try(s.plan.WithSteps(s.firedSteps()))
	}
	s.tieToCalls()
	r.Plan, r.Last = s.plan, s.size()
	if !s.tooLargeToExplain() {
		r.Without = s.without()
	}
	r.Chance = s.measureChance()
	if !s.tooLargeToExplain() {
		r.Neighbour = s.neighbour()
	}
	// Once more, to its end, with memory that no later run uses.
	s.bound = 0
	m, err := s.carry(s.plan)
	if s.interrupted() {
		r.Traced, r.Without, r.Neighbour, r.Chance, r.Tries = s.best, nil, 0, nil, s.tries
		return r, nil
	}
	if r.Traced = m; err == nil && !rerun.FailureOf(m).Equal(s.want) { // it took long, and came to an end
		r.Plan, r.Traced, r.Last, r.Without, r.Neighbour, r.Chance = p, first, r.First, nil, 0, nil
	}
	r.Tries = s.tries
	return r, err
}

// newSearch returns a search and a function that frees its memory.
func newSearch(sc run.Scenario, p faults.Plan, opt Options) (s *search, done func()) {
	if opt.Tries <= 0 {
		opt.Tries = defaultTries
	}
	s = &search{sc: sc, left: opt.Tries, limit: opt.Tries, step: opt.Step, run: opt.Run, tried: map[string]bool{},
		found: opt.Found, ctx: opt.Context, kept: keptOf(p, opt.Keep), perTry: opt.Time / time.Duration(opt.Tries), jobs: jobsOf(opt)}
	s.callTriggers, s.reruns, s.chosen = opt.CallTriggers, opt.Reruns, opt.Keep
	var reuse sim.Reuse
	if s.run == nil {
		var checker checkers.Checker
		s.run = func(p faults.Plan) (*run.Traced, error) {
			return sc.Trace(p, run.Options{Checker: &checker, Reuse: &reuse, MaxEvents: s.bound, Context: opt.Context})
		}
	}
	return s, reuse.Close
}

// begin runs the plan as it is, to learn what fails.
func (s *search) begin(p faults.Plan) error {
	m, err := s.carry(p)
	if err != nil {
		return err
	}
	s.want = rerun.FailureOf(m)
	if s.want.Result == checkers.Holds {
		return fmt.Errorf("%s seed %d: all checks pass, so there is nothing to shrink", p.Scenario, p.Seed)
	}
	s.budget = budgetOf(p, s.sc.Budget, s.sc.Space.Profile)
	s.tried[textOf(p)] = true
	s.take(p, m)
	s.first = s.size()
	return nil
}

// budgetOf is what all plans keep to if p does: the scenario's budget, or else
// that every fault ends. What fails outside may be nobody's fault.
func budgetOf(p faults.Plan, own faults.Budget, profile faults.Profile) *faults.Budget {
	ends := faults.Budget{Claims: []faults.Claim{{Kinds: faults.Kinds()}}}
	for _, b := range []faults.Budget{own, ends} {
		if ok, _ := faults.Within(p, b.ForPlan(p, profile)); ok {
			return &b
		}
	}
	return nil
}
