// Package rerun finds causes by running a plan again without some of its steps or settings.
// The statements of a run and the report of a failure both ask Reruns.Needs, so they accept the same proof.
//
// Leaving anything out shifts the whole schedule, which alone can make an effect vanish.
// Needs therefore runs the same seeds with and without the step, and compares the effect in each pair.
//
// This package is not supported API and may change in any release.
package rerun

import (
	"context"
	"slices"
	"sync"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Answer says whether an effect needs what a rerun has left out.
type Answer uint8

// The answers.
const (
	Unknown Answer = iota // the effect is too rare under other seeds, or too few reruns could be made
	NotNeeded
	Needed
)

// Outcome is what is kept of a rerun.
type Outcome struct {
	Failure
	Plan            faults.Plan
	OnlyUnavailable bool // as in run.Result
	BrokenChecks    []string
	Effects         narrative.Effects
}

// Effect is the one thing that Needs measures, such as a stall, a loss or a failure.
type Effect struct {
	Share  func(*Outcome) float64 // how much of it a rerun has, from 0 to 1
	Margin float64                // a share that is smaller by this much is clearly smaller
	Seeds  int                    // the most other seeds that are tried

	// loosely, if set, replaces Share where that does not decide. It also accepts the effect in other words.
	loosely func(*Outcome) float64

	extraSeeds int    // that must agree, beyond those that isEnough asks for
	skipped    int    // other seeds that the test passes over
	mayFork    bool   // if it is too rare under other seeds, they are tried again from the step on
	forkAt     uint64 // the event up to which they then repeat the original run
}

// leastShare is the share up to which a rerun lacks an effect.
const leastShare = 0.25

// reseeded returns a plan with the nth other seed.
func (e Effect) reseeded(p faults.Plan, n int) faults.Plan {
	if e.forkAt == 0 {
		p.Seed += uint64(e.skipped + n)
		return p
	}
	p.Config = faults.WithValues(p.Config, faults.KV{Key: "fork.steps", Value: "on"})
	return run.Forked(p, e.forkAt, uint64(n))
}

// exceeds reports whether one share is clearly larger than another.
func (e Effect) exceeds(a, b float64) bool {
	return a > leastShare && (a-b >= e.Margin || b <= a*leastShare)
}

// Reruns repeats one run with changes, and makes no rerun twice. It is not safe for concurrent use.
type Reruns struct {
	scenario run.Scenario // only set by Of
	original *run.Traced
	plan     faults.Plan
	try      func(faults.Plan) (*run.Traced, error)
	ran      func()              // is called after each rerun
	outcomes map[string]*Outcome // by the plan's text; nil if the rerun failed
}

// New returns the reruns of a plan, whose own run is original. try makes one rerun.
func New(original *run.Traced, p faults.Plan, try func(faults.Plan) (*run.Traced, error)) *Reruns {
	return &Reruns{original: original, plan: p, try: try, ran: func() {}, outcomes: map[string]*Outcome{}}
}

// Of returns the reruns of a run. Their clients work, and their servers stay down, for as long as in that run.
func Of(ctx context.Context, sc run.Scenario, m *run.Traced) *Reruns {
	r := New(m, m.Plan, func(p faults.Plan) (*run.Traced, error) { return m.Repeat(ctx, sc, p) })
	r.scenario = sc
	return r
}

// Without returns the plan without some steps, which count from 1. It keeps the settings that the whole plan implies.
func (r *Reruns) Without(steps ...int) faults.Plan { return r.original.Without(r.plan, steps...) }

// WithoutSettings returns the plan without some of its suspect settings.
func (r *Reruns) WithoutSettings(settings ...string) faults.Plan {
	p, _ := r.scenario.Undo(r.Without(), settings...)
	return p
}

// Outcome returns that of a plan, or nil if it could not be run.
func (r *Reruns) Outcome(p faults.Plan) *Outcome {
	r.prefetch(1, p)
	return r.outcomes[keyOf(p)]
}

// prefetch makes the missing reruns of some distinct plans, on up to so many cores. try must allow that.
func (r *Reruns) prefetch(cores int, plans ...faults.Plan) {
	var group sync.WaitGroup // errgroup would add a module to the go.mod of every user's test
	slots := make(chan struct{}, max(cores, 1))
	outcomes := make([]*Outcome, len(plans))

	for i, p := range plans {
		var isKnown bool
		switch outcomes[i], isKnown = r.outcomes[keyOf(p)]; {
		case isKnown:
		case cores <= 1: // a user's test may fail or panic only on its own goroutine
			outcomes[i] = r.run(p)
		default:
			slots <- struct{}{}
			group.Go(func() {
				outcomes[i] = r.run(p)
				<-slots
			})
		}
	}
	group.Wait()

	for i, p := range plans {
		r.outcomes[keyOf(p)] = outcomes[i]
	}
}

// run returns nil for a plan that cannot run, as when a step names a node that only a setting had added.
func (r *Reruns) run(p faults.Plan) *Outcome {
	defer r.ran()
	m, err := r.try(p)
	if err != nil {
		return nil
	}
	return &Outcome{FailureOf(m), p, m.OnlyUnavailable, brokenChecks(m), r.original.EffectsOf(m)}
}

func keyOf(p faults.Plan) string {
	p.Comment = nil
	return faults.Print(p)
}

// isEnough reports whether so many of some seeds are too many to be luck. Three of three are. Each other
// seed takes one more, up to six. An irrelevant step then wins one or two of 100 tests, however rare the effect is.
func isEnough(count, seeds int) bool { return count >= min(3+seeds-count, 6) }

// Needs is the paired test. It reports whether an effect is clearly smaller in a changed plan, under the plan's own seed
// and under enough others, and is larger under none. With NotNeeded, it also returns a rerun of the changed plan that has the effect.
func (r *Reruns) Needs(changed faults.Plan, e Effect) (Answer, *Outcome) {
	return r.decide(r.Without(), changed, e)
}

// decide is Needs for any plan that has the effect under the own seed. It goes on to weaker tests while the effect is too rare.
func (r *Reruns) decide(whole, changed faults.Plan, e Effect) (Answer, *Outcome) {
	answer, outcome := r.compare(whole, changed, e)
	if _, isFork := faults.Lookup(whole.Config, "fork.event"); answer == Unknown && e.mayFork && !isFork {
		answer, outcome = r.compareForks(whole, changed, e)
	}
	if e.Share = e.loosely; answer == Unknown && e.Share != nil {
		return r.compare(whole, changed, e)
	}
	return answer, outcome
}

func (r *Reruns) compareForks(whole, changed faults.Plan, e Effect) (Answer, *Outcome) {
	// A shrunk plan is tuned to its seed. Up to the first step that is left out, both plans have the same run, so that part can stay.
	e.forkAt = r.original.Events
	for i, step := range r.original.Effects[:min(len(r.original.Effects), len(whole.Steps))] {
		isKept := slices.ContainsFunc(changed.Steps, func(s faults.Step) bool { return s.String() == whole.Steps[i].String() })
		if !isKept && step.Event > 0 {
			e.forkAt = min(e.forkAt, max(step.Event-1, 1))
		}
	}
	if e.forkAt == r.original.Events {
		return Unknown, nil
	}
	return r.compare(whole, changed, e)
}

// compare runs the pairs of one test.
func (r *Reruns) compare(whole, changed faults.Plan, e Effect) (Answer, *Outcome) {
	// The own seed was chosen because it has the effect, so it can only refute.
	own := r.Outcome(changed)
	if own != nil && !e.exceeds(1, e.Share(own)) {
		return NotNeeded, own
	}
	if own == nil || r.seedsToRecur(whole, e) == 0 {
		return Unknown, nil
	}

	smaller, remains := 0, 0
	for seeds := 1; seeds <= e.Seeds; seeds++ {
		with, without := r.Outcome(e.reseeded(whole, seeds)), r.Outcome(e.reseeded(changed, seeds))
		if with == nil || without == nil {
			break
		}

		if e.exceeds(e.Share(with), e.Share(without)) {
			smaller++
		} else if e.Share(without) > leastShare {
			remains++
		}
		if e.exceeds(e.Share(without), e.Share(with)) || remains > smaller+1 {
			return NotNeeded, without
		}
		if isEnough(smaller-e.extraSeeds, seeds-e.extraSeeds) {
			return Needed, nil
		}
	}
	return Unknown, nil
}

// seedsToRecur returns how many other seeds it takes for a plan to have an effect often enough for a test,
// or 0 if it is too rare. All tests share these reruns.
func (r *Reruns) seedsToRecur(whole faults.Plan, e Effect) (seeds int) {
	for found := 0; !isEnough(found, seeds); seeds++ {
		if isHopeless := !isEnough(found+e.Seeds-seeds, e.Seeds); isHopeless {
			return 0
		}
		if outcome := r.Outcome(e.reseeded(whole, seeds+1)); outcome != nil && e.Share(outcome) > leastShare {
			found++
		}
	}
	return seeds
}
