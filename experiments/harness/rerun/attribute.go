package rerun

import (
	"cmp"
	"context"
	"slices"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Attribute gives the findings of a run their causes, so that its statements name the steps that each one needed.
// It calls ran after each rerun, from up to so many goroutines. It does nothing for a plan with many steps.
// The report of a failure can go on with the reruns that it returns.
func Attribute(ctx context.Context, sc run.Scenario, m *run.Traced, cores int, ran func()) (*Reruns, error) {
	findings, r := m.Findings(), Of(ctx, sc, m)
	harms, steps := findings.Harms(), m.Record().RemovableSteps()
	if len(m.Plan.Steps) > narrative.MaxRerunSteps || len(harms) == 0 || m.Interrupted {
		return r, nil
	}

	r.ran = ran
	defer func() { r.ran = func() {} }()
	var plans []faults.Plan
	for _, step := range steps {
		plans = append(plans, r.Without(step))
	}
	r.prefetch(cores, plans...)

	// What comes with a failure can be as rare as that.
	seeds := 7
	if !m.Green() && len(steps) > 0 {
		seeds += r.seedsToRecur(r.Without(), r.Failure(true))
	}

	needless := slices.DeleteFunc(slices.Clone(steps), func(step int) bool {
		outcome := r.Outcome(r.Without(step))
		return outcome == nil || Fails(outcome) == m.Green()
	})
	causes := make([]*narrative.Cause, len(harms))
	for i, e := range harms {
		effect := Effect{Share: func(o *Outcome) float64 { return e.ShareIn(o.Effects) }, Margin: e.Margin(), Seeds: seeds}
		var suspects []int
		causes[i], suspects = r.findCause(effect, findings.StepsUntil(e))
		needless = except(needless, suspects...)
	}

	// A rerun that did not finish proves nothing, so no cause is named unless all have ended well.
	if err := cmp.Or(ctx.Err(), r.err); err != nil {
		return r, err
	}
	for i, e := range harms {
		e.Cause = causes[i]
	}
	findings.Needless = needless
	return r, nil
}

// findCause returns which of some steps an effect depends on, or nil if it is too rare to tell.
// The suspects are the steps that reruns have not cleared.
func (r *Reruns) findCause(e Effect, steps []int) (cause *narrative.Cause, suspects []int) {
	needs := func(leftOut ...int) Answer {
		answer, _ := r.Needs(r.Without(leftOut...), e)
		return answer
	}

	// The steps are tested one by one, and then the others together, because they may replace each other.
	byAnswer := map[Answer][]int{}
	for _, step := range steps {
		answer := needs(step)
		byAnswer[answer] = append(byAnswer[answer], step)
	}
	needed, unknown := byAnswer[Needed], byAnswer[Unknown]
	if needed == nil && unknown != nil {
		return nil, unknown
	}

	others := except(steps, needed...)
	if len(others) == 0 {
		return &narrative.Cause{Needed: needed}, needed
	} else if together := needs(others...); together == Unknown && needed == nil {
		return nil, steps
	} else if together != Needed {
		return &narrative.Cause{Needed: needed}, slices.Concat(needed, unknown)
	}

	// A spare step becomes needed once those that can replace it are left out. The seeds
	// that choose those favour the answer, so the test of the step itself takes new ones.
	unbiased := e
	unbiased.skipped = e.Seeds
	cause = &narrative.Cause{Needed: needed}
	for _, step := range others {
		var leftOut []int
		for _, other := range except(others, step) {
			if needs(append(leftOut, other)...) != Needed {
				leftOut = append(leftOut, other)
			}
		}
		if answer, _ := r.compare(r.Without(leftOut...), r.Without(append(leftOut, step)...), unbiased); answer == Needed {
			cause.Spare, cause.Enough = append(cause.Spare, step), max(cause.Enough, len(others)-len(leftOut))
		}
	}

	// If the effect remains without a step, another one replaces it. To name only the first would be wrong.
	hasNoSubstitute := cause.Enough >= len(cause.Spare)
	isReplaced := func(step int) bool { return slices.Contains(byAnswer[NotNeeded], step) }
	if len(cause.Steps()) == 0 || hasNoSubstitute && slices.ContainsFunc(cause.Spare, isReplaced) {
		return nil, steps
	} else if hasNoSubstitute {
		cause = &narrative.Cause{Needed: cause.Steps()}
	}
	return cause, cause.Steps()
}

// except returns a copy of some steps without others.
func except(steps []int, others ...int) []int {
	return slices.DeleteFunc(slices.Clone(steps), func(step int) bool { return slices.Contains(others, step) })
}
