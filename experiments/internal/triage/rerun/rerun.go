// Package rerun finds causes by running a plan again without some of its steps or settings.
// The statements of a run and the report of a failure both ask it, so they accept the same proof.
//
// Leaving anything out shifts the whole schedule, which alone can make an effect vanish.
// A cause is therefore needed only if the effect stays away without it under other seeds too.
package rerun

import (
	"context"
	"sync"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
	"tornpage/faults"
)

// Answer says whether an effect needs what a rerun has left out.
type Answer uint8

// The answers.
const (
	Unknown Answer = iota // too few reruns could be made
	NotNeeded
	Needed
)

// Seeds says how many other seeds decide an Answer.
type Seeds struct {
	Least int // with fewer, it is Unknown
	Most  int
}

// Two seeds decide about an effect that nearly every seed has. A failure can be much rarer.
var (
	ForCommonEffects = Seeds{2, 2}
	ForFailures      = Seeds{3, 10}
)

// mostReruns is the usual budget. Only steps that can replace each other come near it.
const mostReruns = 120

// Reruns repeats one run with changes. It keeps only an Outcome of each rerun, and makes none twice.
// It is not safe for concurrent use.
type Reruns[Outcome any] struct {
	// Budget is how many more reruns it may make.
	Budget int

	original *run.Traced
	plan     faults.Plan
	try      func(faults.Plan) (Outcome, error)
	outcomes map[string]*Outcome // by the plan's text; nil if the rerun failed
	err      error
}

// New returns the reruns of a plan, whose own run is original. try makes one rerun.
func New[Outcome any](original *run.Traced, p faults.Plan, budget int, try func(faults.Plan) (Outcome, error)) *Reruns[Outcome] {
	return &Reruns[Outcome]{Budget: budget, original: original, plan: p, try: try, outcomes: map[string]*Outcome{}}
}

// Verdict is the Outcome of a rerun of which only the result of its checks matters.
type Verdict struct {
	Result          checkers.Result
	OnlyUnavailable bool // as in run.Result
}

// ForVerdicts returns reruns with that outcome.
func ForVerdicts(ctx context.Context, sc run.Scenario, original *run.Traced, p faults.Plan) *Reruns[Verdict] {
	return New(original, p, mostReruns, func(p faults.Plan) (Verdict, error) {
		m, err := sc.Trace(p, run.Options{Context: ctx, SkipStatements: true})
		if err != nil {
			return Verdict{}, err
		}
		return Verdict{m.Worst().Result, m.OnlyUnavailable}, nil
	})
}

// Fails reports whether a rerun did not pass.
func Fails(v *Verdict) bool { return v.Result != checkers.Holds }

// Without returns the plan without some steps, which count from 1. It keeps the settings that the whole plan implies.
func (r *Reruns[Outcome]) Without(steps ...int) faults.Plan {
	return r.original.Without(r.plan, steps...)
}

// Err returns the first error of a rerun.
func (r *Reruns[Outcome]) Err() error { return r.err }

// Prefetch makes some reruns on up to so many cores. try must allow that.
func (r *Reruns[Outcome]) Prefetch(cores int, plans ...faults.Plan) {
	var group sync.WaitGroup // errgroup would add a module to the go.mod of every user's test
	var mutex sync.Mutex
	slots := make(chan struct{}, max(cores, 1))

	for _, p := range plans {
		mutex.Lock()
		isNew := r.reserve(p)
		mutex.Unlock()
		if !isNew {
			continue
		}

		slots <- struct{}{}
		group.Go(func() {
			outcome, err := r.try(p)
			<-slots

			mutex.Lock()
			defer mutex.Unlock()
			r.store(p, outcome, err)
		})
	}
	group.Wait()
}

// reserve takes a rerun from the budget, unless the plan has had one.
func (r *Reruns[Outcome]) reserve(p faults.Plan) bool {
	if _, isKnown := r.outcomes[keyOf(p)]; isKnown || r.Budget <= 0 {
		return false
	}
	r.Budget--
	r.outcomes[keyOf(p)] = nil
	return true
}

func (r *Reruns[Outcome]) store(p faults.Plan, outcome Outcome, err error) {
	if err == nil {
		r.outcomes[keyOf(p)] = &outcome
	} else if r.err == nil {
		r.err = err
	}
}

func keyOf(p faults.Plan) string {
	p.Comment = nil
	return faults.Print(p)
}

// Outcome returns that of a plan, or nil if it could not be run.
func (r *Reruns[Outcome]) Outcome(p faults.Plan) *Outcome {
	if r.reserve(p) {
		outcome, err := r.try(p)
		r.store(p, outcome, err)
	}
	return r.outcomes[keyOf(p)]
}

// Needs reports whether an effect needs what the plan p lacks. persists tells whether a rerun has
// the effect. With NotNeeded, it also returns a rerun that does.
func (r *Reruns[Outcome]) Needs(p faults.Plan, seeds Seeds, persists func(*Outcome) bool) (Answer, *Outcome) {
	own := r.Outcome(p)
	switch {
	case own == nil:
		return Unknown, nil
	case persists(own):
		return NotNeeded, own
	}
	return r.StaysAway(p, seeds, persists)
}

// StaysAway is Needs for a plan that is known to lack the effect under its own seed.
func (r *Reruns[Outcome]) StaysAway(p faults.Plan, seeds Seeds, persists func(*Outcome) bool) (Answer, *Outcome) {
	tried := 0
	for range seeds.Most {
		p.Seed++
		outcome := r.Outcome(p)
		if outcome == nil {
			continue
		}
		if tried++; persists(outcome) {
			return NotNeeded, outcome
		}
	}

	if tried < seeds.Least {
		return Unknown, nil
	}
	return Needed, nil
}

// Recurs reports whether a plan has an effect under at least so many of the next seeds.
// One that does not recur may be chance, and would vanish without any step.
func (r *Reruns[Outcome]) Recurs(p faults.Plan, times, seeds int, persists func(*Outcome) bool) bool {
	for ; 0 < times && times <= seeds; seeds-- {
		p.Seed++
		if outcome := r.Outcome(p); outcome != nil && persists(outcome) {
			times--
		}
	}
	return times <= 0
}
