package rerun

import (
	"context"
	"slices"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// Attribute gives the findings of a run their causes, so that its statements name the steps and settings that each one needed.
// It calls ran after each rerun, from up to so many goroutines. It does nothing for a plan with many steps, or if ctx ends.
// The report of a failure can go on with the reruns that it returns.
func Attribute(ctx context.Context, sc run.Scenario, m *run.Traced, cores int, ran func()) *Reruns {
	findings, r := m.Findings(), Of(ctx, sc, m)
	harms, steps := findings.Harms(), m.Record().RemovableSteps()
	if len(m.Plan.Steps) > narrative.MaxRerunSteps || len(harms) == 0 || m.Interrupted {
		return r
	}

	r.ran = ran
	defer func() { r.ran = func() {} }()
	settings := r.Suspects()
	var plans []faults.Plan
	for _, step := range steps {
		plans = append(plans, r.Without(step))
	}
	for _, setting := range settings {
		plans = append(plans, r.WithoutSettings(setting))
	}
	r.prefetch(cores, plans...)
	settings = slices.DeleteFunc(settings, func(setting string) bool { return r.Outcome(r.WithoutSettings(setting)) == nil })

	// A short run can afford more seeds. What comes with a failure can be as rare as that.
	seeds := min(max(300_000/int(m.Events+1), 7), 15)
	if !m.Green() && len(steps) > 0 {
		seeds = 7 + r.seedsToRecur(r.Without(), r.Failure(true))
	}

	causes := make([]*narrative.Cause, len(harms))
	for i, e := range harms {
		causes[i] = r.findCause(e, settings, Effect{Margin: e.Margin(), Seeds: seeds})
	}

	if ctx.Err() == nil {
		for i, e := range harms {
			e.Cause = causes[i]
		}
	}
	return r
}

// findCause returns the steps and settings on which an episode depends.
func (r *Reruns) findCause(e *narrative.Episode, settings []string, effect Effect) *narrative.Cause {
	findings := r.original.Findings()
	effect.Share = func(o *Outcome) float64 { return e.ShareWithReasonIn(o.Effects) }
	effect.loosely = func(o *Outcome) float64 { return e.LooseShareIn(o.Effects) }
	cause := narrative.Cause{Factors: findFactors(r, effect, findings.StepsUntil(e), r.Without)}
	if !r.sparesSuffice(cause, e, findings) {
		cause.Factors = narrative.Factors[int]{Needed: cause.Needed, IsPartial: true}
	}

	// A setting changes the whole run, so it moves episodes, and wins by chance more often than a step.
	effect.Share = func(o *Outcome) float64 { return e.ShareAnywhereIn(o.Effects) }
	effect.loosely, effect.extraSeeds = nil, 1
	cause.Settings = findFactors(r, effect, settings, r.WithoutSettings)

	if cause.HasFactors() && !r.explainsMost(cause, e) {
		return &narrative.Cause{Factors: narrative.Factors[int]{IsPartial: true}}
	}
	return &cause
}

// Suspects returns the settings to test. Of the dozens in a generated plan, those are
// only the ones that can risk data, unless the plan stalls even without its steps.
func (r *Reruns) Suspects() []string {
	risky, others := r.scenario.Suspects(r.plan)
	stallsAnyway := func() bool {
		healthy := r.Outcome(r.Without().WithSteps(nil))
		return healthy != nil && healthy.OnlyUnavailable
	}
	if len(others) <= narrative.MaxRerunSteps || r.original.OnlyUnavailable && stallsAnyway() {
		return append(risky, others...)
	}
	return risky
}

// findFactors returns which of some steps, or of some settings, an effect depends on. without returns the plan that lacks some of them.
func findFactors[T comparable](r *Reruns, e Effect, candidates []T, without func(...T) faults.Plan) narrative.Factors[T] {
	byAnswer := map[Answer][]T{}
	for _, candidate := range candidates {
		answer, _ := r.Needs(without(candidate), e)
		byAnswer[answer] = append(byAnswer[answer], candidate)
	}
	if byAnswer[Needed] == nil && byAnswer[Unknown] != nil {
		return narrative.Factors[T]{IsPartial: true}
	}

	return Complete(r, e, byAnswer[Needed], except(candidates, byAnswer[Needed]...), without)
}

// explainsMost reports whether clearly under half of an episode remains without its cause, on average over a few seeds.
// Steps that only lengthen a stall a little would otherwise pass for its whole cause.
func (r *Reruns) explainsMost(cause narrative.Cause, e *narrative.Episode) bool {
	p := r.Without(cause.Steps()...)
	if cause.Steps() == nil {
		p = r.WithoutSettings(cause.Settings.All()...)
	}
	return r.remainderIn(p, e) <= 0.4
}

// sparesSuffice reports whether the spare steps of a cause can replace each other. That a step has a similar effect
// once the others are gone is not enough: it must have begun in time for this episode, and bring about most of it.
func (r *Reruns) sparesSuffice(cause narrative.Cause, e *narrative.Episode, findings *narrative.Findings) bool {
	return !slices.ContainsFunc(cause.Spare, func(step int) bool {
		if !findings.Precedes(step, e) {
			return true
		}
		return cause.Enough == 1 && r.remainderIn(r.Without(except(cause.Spare, step)...), e) < 0.75*r.remainderIn(r.Without(), e)
	})
}

// remainderIn returns the share of an episode that remains in a plan, on average over a few seeds.
// If the plan cannot run, that is all of it.
func (r *Reruns) remainderIn(p faults.Plan, e *narrative.Episode) (remainder float64) {
	const seeds = 3
	for n := range seeds {
		rest := r.Outcome(Effect{}.reseeded(p, n))
		if rest == nil {
			return 1
		}
		remainder += e.RemainderIn(rest.Effects) / seeds
	}
	return remainder
}

// Complete returns the factors of an effect that is known to need some steps, or some settings. It tests
// the others together, because they may replace each other, and adds those of which the effect needs some.
func Complete[T comparable](r *Reruns, e Effect, needed, others []T, without func(...T) faults.Plan) narrative.Factors[T] {
	needs := func(leftOut ...T) Answer {
		answer, _ := r.Needs(without(leftOut...), e)
		return answer
	}
	found := narrative.Factors[T]{Needed: needed}
	if len(others) == 0 {
		return found
	} else if answer := needs(others...); answer != Needed {
		found.IsPartial = answer == Unknown
		return found
	}

	// A spare becomes needed once those that can replace it are left out. The seeds
	// that choose those favour the answer, so the test of the spare itself takes new ones.
	unbiased := e
	unbiased.skipped, unbiased.mayFork = e.Seeds, false
	for _, spare := range others {
		var leftOut []T
		for _, other := range except(others, spare) {
			if needs(append(leftOut, other)...) != Needed {
				leftOut = append(leftOut, other)
			}
		}
		if answer, _ := r.decide(without(leftOut...), without(append(leftOut, spare)...), unbiased); answer == Needed {
			found.Spare, found.Enough = append(found.Spare, spare), max(found.Enough, len(others)-len(leftOut))
		}
	}

	// If the effect remains without a spare, another one replaces it. To name only some of them would be wrong.
	hasNoSubstitute := found.Enough >= len(found.Spare)
	isReplaced := func(spare T) bool { return needs(spare) == NotNeeded }
	if found.Spare == nil || hasNoSubstitute && slices.ContainsFunc(found.Spare, isReplaced) {
		return narrative.Factors[T]{Needed: needed, IsPartial: true}
	} else if hasNoSubstitute {
		return narrative.Factors[T]{Needed: found.All()}
	}
	return found
}

// except returns a copy of some items without others.
func except[T comparable](items []T, others ...T) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return slices.Contains(others, item) })
}
