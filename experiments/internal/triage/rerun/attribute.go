package rerun

import (
	"cmp"
	"context"
	"slices"

	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/run"
	"tornpage/faults"
)

// rerunsPerCause is what it takes to prove a cause: one rerun with it, and two without, all under other seeds.
const rerunsPerCause = 3

// happened is the outcome of a rerun, as statements need it.
type happened struct {
	steps   []int // that its plan has kept
	seed    uint64
	effects narrative.Effects
	passed  bool
}

// attribution finds the steps that a run's harms depend on.
type attribution struct {
	*Reruns[happened]
	steps []int // that can be left out
	seeds Seeds
	cores int

	causes  []int // the steps that are proven so far
	isShort bool  // the budget has refused a rerun for the current episode
}

// Attribute gives the findings of a run their causes, so that its statements name the steps that each one needed.
// It calls ran after each rerun, from up to so many goroutines. It does nothing for a plan with many steps.
func Attribute(ctx context.Context, sc run.Scenario, m *run.Traced, cores int, ran func()) error {
	findings := m.Findings()
	harms := findings.Harms()
	if len(m.Plan.Steps) > narrative.MaxRerunSteps || len(harms) == 0 || m.Interrupted {
		return nil
	}

	a := attribution{steps: m.Record().RemovableSteps(), seeds: ForCommonEffects, cores: cores}
	if !m.Green() {
		a.seeds = ForFailures // as the failure's report has them
	}
	a.Reruns = New(m, m.Plan, mostReruns, func(p faults.Plan) (happened, error) {
		defer ran()
		effects, passed, err := m.Repeat(ctx, sc, p)
		isLeftOut := func(n int) bool {
			return !slices.ContainsFunc(p.Steps, func(s faults.Step) bool { return s.String() == m.Plan.Steps[n-1].String() })
		}
		return happened{slices.DeleteFunc(slices.Clone(a.steps), isLeftOut), p.Seed, effects, passed}, err
	})

	// A rerun that did not finish lacks every effect, so nothing is known before all have ended well.
	causes := make([]*narrative.Cause, len(harms))
	suspected := a.suspects(func(h *happened) bool { return h.passed == findings.Passed })
	for i, e := range harms {
		isOutage := !slices.ContainsFunc(harms[:i], e.Overlaps)
		if causes[i] = a.findCause(e, isOutage); causes[i] != nil {
			a.causes = union(a.causes, causes[i].Steps())
			causes[i].Needed = append(causes[i].Needed, a.findParts(e, causes[i].Steps(), isOutage)...)
			a.causes = union(a.causes, causes[i].Steps())
		} else if suspects := a.suspects(persistence(e)); suspects != nil {
			suspected = union(suspected, suspects)
		} else { // they may replace each other
			suspected = a.steps
		}
	}
	if err := cmp.Or(ctx.Err(), a.Err()); err != nil {
		return err
	}

	for i, e := range harms {
		e.Cause = causes[i]
	}
	findings.Needless = except(a.steps, slices.Concat(suspected, a.causes)...)
	return nil
}

func persistence(e *narrative.Episode) func(*happened) bool {
	return func(h *happened) bool { return e.Persists(h.effects) }
}

// allow sets the budget, so that a plan of N steps with K causes takes N + 3K + 1 reruns. Suspects count as causes
// while they are examined. A failure can be rare, and so it gets as many seeds as its report does.
func (a *attribution) allow(suspects []int) {
	if a.seeds == ForFailures {
		return
	}

	a.Budget = len(a.steps) + 1 + rerunsPerCause*len(a.causes) - len(a.outcomes)
	if unproven := except(suspects, a.causes...); len(unproven) > 0 {
		a.Budget = max(a.Budget, 1) + rerunsPerCause*len(unproven)
	}
}

// findCause returns what an episode depends on, or nil if reruns cannot tell. An outage, which is an episode that overlaps
// no graver one, is worth the many reruns that show whether some of its steps can replace each other.
func (a *attribution) findCause(e *narrative.Episode, isOutage bool) *narrative.Cause {
	persists := persistence(e)
	suspects := slices.DeleteFunc(a.suspects(persists), func(step int) bool { return a.isCleared(step, persists) })
	a.isShort = false
	a.allow(suspects)

	// In the wake of a proven cause, further suspects have mostly just shifted the schedule. They get only what is left.
	if unproven := except(suspects, a.causes...); len(unproven) < len(suspects) && !e.BeganWith(unproven) {
		a.allow(nil)
	}

	// Without a suspect, it either happens anyway, or each of several steps suffices.
	if len(suspects) == 0 {
		if isOutage && e.BeganWith(a.steps) {
			a.allow(a.steps)
		}
		if a.has(nil, persists) {
			return &narrative.Cause{}
		}
	}

	// What does not happen again under two other seeds may be chance. One suffices for what began together with a suspect.
	// All episodes share the first of those reruns.
	tries, isSudden := a.seeds.Most-1, isOutage && e.BeganWith(suspects)
	recurs := a.recurrences(suspects, persists) > 0 || a.Recurs(a.plan, 1, tries, persists)
	if !recurs && !isSudden {
		return nil
	}

	// The second has only the steps that it cannot do without. Usually they also bring it about.
	alone := a.with(suspects)
	alone.Seed += uint64(tries)
	if len(suspects) > 0 && (!isOutage && a.recurrences(suspects, persists) > 1 || a.Recurs(alone, 1, tries, persists)) {
		return a.confirm(narrative.Cause{Needed: suspects}, persists)
	}

	// Otherwise it depends on the seed, or some steps are never needed alone.
	if !recurs || a.isShort {
		return nil
	}
	switch suffice := a.has(suspects, persists); {
	case suffice && isSudden:
		return a.confirm(narrative.Cause{Needed: suspects}, persists)
	case suffice:
		return nil
	case isOutage && (a.causes == nil || e.BeganWith(except(a.steps, a.causes...))):
		a.allow(a.steps)
	}
	if cause := a.findSpareSteps(suspects, persists); !a.isShort {
		return a.confirm(cause, persists)
	}
	return nil
}

// recurrences counts the reruns so far that had an effect under another seed, with at least some steps.
func (a *attribution) recurrences(steps []int, persists func(*happened) bool) (n int) {
	for _, h := range a.outcomes {
		if h != nil && h.seed != a.plan.Seed && len(except(steps, h.steps...)) == 0 && persists(h) {
			n++
		}
	}
	return n
}

// isCleared reports whether any rerun so far had an effect without a step.
func (a *attribution) isCleared(step int, persists func(*happened) bool) bool {
	for _, h := range a.outcomes {
		if h != nil && !slices.Contains(h.steps, step) && persists(h) {
			return true
		}
	}
	return false
}

// findParts returns the steps beside an episode's cause that make a part of it, as when one fault begins a stall and another prolongs it.
func (a *attribution) findParts(e *narrative.Episode, cause []int, isOutage bool) (parts []int) {
	remains := func(h *happened) bool { return e.Remains(h.effects) }
	others := except(a.steps, cause...)
	if !e.Lasts() || len(cause) == 0 || len(others) == 0 || !a.has(others, remains) {
		return nil
	}

	// A slow disk leaves such a part by chance. With one cause, these reruns have been made already.
	if isOutage && a.Recurs(a.with(others), 2, a.seeds.Most, remains) {
		a.allow(others)
	}
	for _, step := range others {
		if answer, _ := a.Needs(a.with(except(others, step)), a.seeds, remains); answer == Needed {
			parts = append(parts, step)
		}
	}
	if parts != nil && !a.Recurs(a.with(parts), 1, a.seeds.Most, remains) {
		return nil
	}
	return parts
}

// with returns the plan with only some of its steps.
func (a *attribution) with(steps []int) faults.Plan { return a.Without(except(a.steps, steps...)...) }

// has reports whether the plan with only some steps passes a test under its own seed.
func (a *attribution) has(steps []int, test func(*happened) bool) bool {
	if len(steps) == len(a.steps) {
		return true
	}
	outcome := a.Outcome(a.with(steps))
	a.isShort = a.isShort || outcome == nil
	return outcome != nil && test(outcome)
}

// suspects returns the steps without which the plan fails a test under its own seed.
func (a *attribution) suspects(test func(*happened) bool) (steps []int) {
	var plans []faults.Plan
	for _, step := range a.steps {
		plans = append(plans, a.Without(step))
	}
	a.Prefetch(a.cores, plans...)

	for _, step := range a.steps {
		if !a.has(except(a.steps, step), test) {
			steps = append(steps, step)
		}
	}
	return steps
}

// confirm keeps those parts of a cause without which the episode stays away under other seeds.
// It returns nil if that is not known, or none remains.
func (a *attribution) confirm(suspected narrative.Cause, persists func(*happened) bool) *narrative.Cause {
	var cause narrative.Cause
	for _, step := range suspected.Needed {
		switch answer, _ := a.StaysAway(a.Without(step), a.seeds, persists); answer {
		case Unknown:
			return nil
		case Needed:
			cause.Needed = append(cause.Needed, step)
		}
	}

	if suspected.Spare != nil {
		if answer, _ := a.Needs(a.Without(suspected.Spare...), a.seeds, persists); answer == Needed {
			cause.Spare, cause.Enough = suspected.Spare, suspected.Enough
		}
	}
	if len(cause.Steps()) == 0 {
		return nil
	}
	return &cause
}

// findSpareSteps returns a cause under the plan's own seed. Its needed steps do not suffice, so it adds
// those of every minimal set with which they do.
func (a *attribution) findSpareSteps(needed []int, persists func(*happened) bool) narrative.Cause {
	cause, others := narrative.Cause{Needed: needed}, except(a.steps, needed...)
	for _, step := range others {
		if slices.Contains(cause.Spare, step) {
			continue
		}

		// A step stays if the others that remain cannot replace it. So the known ones go first, and this one last.
		order := union(union(slices.Clone(cause.Spare), except(others, step)), others)
		set := order
		for _, drop := range order {
			if rest := except(set, drop); a.has(slices.Concat(needed, rest), persists) {
				set = rest
			}
		}
		cause.Spare, cause.Enough = union(cause.Spare, set), max(cause.Enough, len(set))
	}
	return cause
}

// except returns a copy of some steps without others.
func except(steps []int, others ...int) []int {
	return slices.DeleteFunc(slices.Clone(steps), func(step int) bool { return slices.Contains(others, step) })
}

func union(steps, more []int) []int { return append(steps, except(more, steps...)...) }
