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

	causes := make([]*narrative.Cause, len(harms))
	for i, e := range harms {
		effect := Effect{Share: func(o *Outcome) float64 { return e.ShareIn(o.Effects) }, Margin: e.Margin(), Seeds: seeds}
		if cause := r.findCause(effect, findings.StepsUntil(e)); cause != nil && r.explainsMost(cause, e) && r.sparesSuffice(cause, e, findings) {
			causes[i] = cause
		}
	}

	// A rerun that did not finish proves nothing, so no cause is named unless all have ended well.
	if err := cmp.Or(ctx.Err(), r.err); err != nil {
		return r, err
	}
	for i, e := range harms {
		e.Cause = causes[i]
	}
	return r, nil
}

// findCause returns which of some steps an effect depends on, or nil if there is none or the reruns do not decide.
func (r *Reruns) findCause(e Effect, steps []int) *narrative.Cause {
	byAnswer := map[Answer][]int{}
	for _, step := range steps {
		answer, _ := r.Needs(r.Without(step), e)
		byAnswer[answer] = append(byAnswer[answer], step)
	}
	if byAnswer[Needed] == nil && byAnswer[Unknown] != nil {
		return nil
	}

	return r.CompleteCause(e, byAnswer[Needed], except(steps, byAnswer[Needed]...))
}

// explainsMost reports whether clearly under half of an episode remains without the steps of its cause, on average over a few seeds.
// Steps that only lengthen a stall a little would otherwise pass for its whole cause.
func (r *Reruns) explainsMost(cause *narrative.Cause, e *narrative.Episode) bool {
	return r.remainderWithout(e, cause.Steps()...) <= 0.4
}

// sparesSuffice reports whether the spare steps of a cause can replace each other. That a step has a similar effect
// once the others are gone is not enough: it must have begun in time for this episode, and bring about most of it.
func (r *Reruns) sparesSuffice(cause *narrative.Cause, e *narrative.Episode, findings *narrative.Findings) bool {
	return !slices.ContainsFunc(cause.Spare, func(step int) bool {
		if !findings.Precedes(step, e) {
			return true
		}
		return cause.Enough == 1 && r.remainderWithout(e, except(cause.Spare, step)...) < 0.75*r.remainderWithout(e)
	})
}

// remainderWithout returns the share of an episode that remains without some steps, on average over a few seeds.
// A rerun that fails adds nothing, but Attribute then names no cause at all.
func (r *Reruns) remainderWithout(e *narrative.Episode, steps ...int) (remainder float64) {
	const seeds = 3
	for n := range seeds {
		if rest := r.Outcome(Effect{}.reseeded(r.Without(steps...), n)); rest != nil {
			remainder += e.RemainderIn(rest.Effects) / seeds
		}
	}
	return remainder
}

// CompleteCause returns the cause of an effect that is known to need some steps, or nil if it has none. It tests
// the other steps together, because they may replace each other, and adds those of which the effect needs some.
func (r *Reruns) CompleteCause(e Effect, needed, others []int) *narrative.Cause {
	needs := func(leftOut ...int) Answer {
		answer, _ := r.Needs(r.Without(leftOut...), e)
		return answer
	}
	if len(others) == 0 || needs(others...) != Needed {
		if needed == nil {
			return nil
		}
		return &narrative.Cause{Needed: needed}
	}

	// A spare step becomes needed once those that can replace it are left out. The seeds
	// that choose those favour the answer, so the test of the step itself takes new ones.
	unbiased := e
	unbiased.skipped = e.Seeds
	cause := &narrative.Cause{Needed: needed}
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

	// If the effect remains without a step, another one replaces it. To name only some of the steps would be wrong.
	hasNoSubstitute := cause.Enough >= len(cause.Spare)
	isReplaced := func(step int) bool { return needs(step) == NotNeeded }
	if cause.Spare == nil || hasNoSubstitute && slices.ContainsFunc(cause.Spare, isReplaced) {
		return nil
	} else if hasNoSubstitute {
		cause = &narrative.Cause{Needed: cause.Steps()}
	}
	return cause
}

// except returns a copy of some steps without others.
func except(steps []int, others ...int) []int {
	return slices.DeleteFunc(slices.Clone(steps), func(step int) bool { return slices.Contains(others, step) })
}
