package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// The schedules near one plan are bounded by events, so that every machine runs the same ones.
const (
	nearbyEvents = 1_000_000
	fewestRuns   = 4 // however long they are
)

// Nearby runs the schedules near a plan. It is how Go tests and "tornpage replay" decide that a
// bug is fixed: almost any edit moves a schedule, so a saved plan may pass with its bug still there.
// Only Scenario is required.
type Nearby struct {
	Scenario run.Scenario
	Events   uint64 // for all runs together; 0: a million
	Runs     int    // if not 0, exactly so many, whatever their events

	// Each is called after every run. It returns false for a failure that does not count.
	Each func(faults.Plan, *Row) bool
	// TooSlow reports whether runs cost so much that the first failure must end the search.
	TooSlow func() bool
	// Generalize replaces the steps of the plan that an edit of the program could leave without effect.
	Generalize func(faults.Plan) faults.Plan
}

// NearbyResult sums up the schedules near a plan.
type NearbyResult struct {
	FailureRate               // of the plan's check
	Saved         FailureRate // as the plan recorded it
	OtherFailures int         // of other checks

	// Example is the shortest run that fails the plan's check, or else any other; nil if all passed.
	Example     *Row
	ExamplePlan faults.Plan
}

// MeasureRate estimates how often the schedules near a failed run fail too.
func (n Nearby) MeasureRate(ctx context.Context, failed *run.Traced) (FailureRate, error) {
	const enoughFailures = 5
	enough := func(r *NearbyResult) bool { return r.Runs >= usualRuns && r.Failed >= enoughFailures }
	result, err := n.search(ctx, failed, failed.Worst().Check, enough)
	return result.FailureRate, err
}

// IsInconclusive reports whether a run that passed leaves open if its bug is fixed:
// its plan was saved as a failure, and now takes another schedule.
func IsInconclusive(passed *run.Traced) bool {
	expected, _, _ := run.ExpectedOf(passed.Plan) // a plan written by hand may have any comment
	return expected.Check != "" && expected.Hash != fmt.Sprintf("%016x", passed.Hash)
}

// Confirm looks for the bug of a saved plan that has passed. It is fixed if the result has no Example.
func (n Nearby) Confirm(ctx context.Context, passed *run.Traced) (NearbyResult, error) {
	saved, err := SavedRate(passed.Plan.Comment)
	if err != nil {
		return NearbyResult{}, err
	}

	expected, _, _ := run.ExpectedOf(passed.Plan)
	needed := saved.runsNeeded()
	enough := func(r *NearbyResult) bool { return r.Runs >= needed || r.Runs >= usualRuns && r.Example != nil }
	result, err := n.search(ctx, passed, expected.Check, enough)
	result.Saved = saved
	return result, err
}

// search runs schedules until they are enough or have used up their events. An empty check stands for all checks.
func (n Nearby) search(ctx context.Context, m *run.Traced, check string, enough func(*NearbyResult) bool) (result NearbyResult, err error) {
	limit, budget := mostRuns, cmp.Or(n.Events, nearbyEvents)
	if n.Runs > 0 {
		limit, budget, enough = n.Runs, math.MaxUint64, func(*NearbyResult) bool { return false }
	}

	strategy, seen := nearby{saved: m.Plan, generalize: n.Generalize}, map[uint64]bool{m.Hash: true}
	var events uint64
	each := func(r *Row) error {
		events += r.Events

		// Shifting a fault may change nothing. Such a run is no further evidence.
		p := r.Ran()
		if p.Seed != m.Plan.Seed || !seen[r.Hash] {
			seen[r.Hash] = true
			result.Runs++
			counts := n.Each == nil || n.Each(p, r)
			if counts && !r.Verdict.Green() {
				result.addFailure(p, r, check == "" || r.Verdict.Check == check)
			}
		}

		exhausted := events >= budget && result.Runs >= fewestRuns
		tooSlow := result.Example != nil && n.TooSlow != nil && n.TooSlow()
		if exhausted || tooSlow || result.Runs == limit || enough(&result) {
			return ErrEnough
		}
		return nil
	}

	attemptLimit := 2 * uint64(limit) // at least every second plan has a new seed
	hunt := Hunt{Scenario: n.Scenario, Strategy: strategy, From: 1, Seeds: attemptLimit, Jobs: runtime.GOMAXPROCS(0), Each: each}
	if _, err := hunt.Run(ctx); !errors.Is(err, ErrEnough) {
		return result, err
	}
	return result, nil
}

// ErrEnough is for a Hunt's Each to return when it needs no more seeds.
var ErrEnough = errors.New("enough seeds have run")

func (n *NearbyResult) addFailure(p faults.Plan, r *Row, sameCheck bool) {
	isBetter := n.Example == nil
	if sameCheck {
		isBetter = n.Failed == 0 || r.Events < n.Example.Events
		n.Failed++
	} else {
		n.OtherFailures++
	}

	if isBetter {
		n.Example, n.ExamplePlan = r, p
	}
}

// TooFew reports whether the runs had more than a 10% chance of missing the bug, by the saved rate.
// Without a rate, they must be as many as a frequent failure gets.
func (n NearbyResult) TooFew() bool {
	if n.Saved.Runs == 0 {
		return 0 < n.Runs && n.Runs < usualRuns
	}
	return n.Saved.missChance(n.Runs) > 0.1
}

// String returns "failed 9 of 20 when saved; 0 of 20 now".
func (n NearbyResult) String() string {
	text := fmt.Sprintf("%v when saved; %d of %d now", n.Saved, n.Failed, n.Runs)
	if n.Saved.Runs == 0 {
		text = fmt.Sprintf("%v now (the plan records no earlier rate)", n.FailureRate)
	}
	if n.OtherFailures > 0 {
		text += fmt.Sprintf(", and %d failed another check", n.OtherFailures)
	}
	return text
}

// ConfirmFix runs the schedules near a saved failure whose plan has now passed: other seeds, shifted faults and
// more operations. The bug is fixed if the result has no Example. If the run is still the saved one, it runs none.
func ConfirmFix(ctx context.Context, sc run.Scenario, passed *run.Traced) (NearbyResult, error) {
	if !IsInconclusive(passed) {
		return NearbyResult{}, nil
	}

	// A Go test must stay fast, but this caller is waiting for one answer.
	const events, fewestRuns = 10_000_000, 40
	return Nearby{Scenario: sc, Events: max(events, fewestRuns*passed.Events)}.Confirm(ctx, passed)
}
