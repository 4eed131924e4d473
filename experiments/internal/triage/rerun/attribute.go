package rerun

import (
	"cmp"
	"context"
	"slices"

	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/run"
	"tornpage/faults"
)

// recurrences is the number of other seeds under which an episode must happen again to get a cause.
const recurrences = 2

// happened is the outcome of a rerun, as statements need it.
type happened struct {
	effects narrative.Effects
	passed  bool
}

// attribution finds the steps that a run's harms depend on.
type attribution struct {
	*Reruns[happened]
	steps []int // that can be left out
	seeds Seeds
	cores int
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
		return happened{effects, passed}, err
	})

	// A rerun that did not finish lacks every effect, so nothing is known before all have ended well.
	causes, blamed := make([]*narrative.Cause, len(harms)), []int(nil)
	for i, e := range harms {
		if causes[i] = a.findCause(e, i == 0); causes[i] != nil {
			causes[i].Needed = append(causes[i].Needed, a.findParts(e, causes[i].Steps())...)
			blamed = append(blamed, causes[i].Steps()...)
		} else {
			blamed = append(blamed, a.suspects(persistence(e))...)
		}
	}
	blamed = append(blamed, a.suspects(func(h *happened) bool { return h.passed == findings.Passed })...)
	if err := cmp.Or(ctx.Err(), a.Err()); err != nil {
		return err
	}

	for i, e := range harms {
		e.Cause = causes[i]
	}
	findings.Needless = except(a.steps, blamed...)
	return nil
}

func persistence(e *narrative.Episode) func(*happened) bool {
	return func(h *happened) bool { return e.Persists(h.effects) }
}

// findCause returns what an episode depends on, or nil if reruns cannot tell. The main episode
// is worth the many reruns that show whether some of its steps can replace each other.
func (a *attribution) findCause(e *narrative.Episode, isMain bool) *narrative.Cause {
	persists := persistence(e)
	recursWith := func(steps []int) bool { return a.Recurs(a.with(steps), recurrences, a.seeds.Most+1, persists) }

	// Usually the steps that it cannot do without also bring it about, whatever the seed.
	suspects := a.suspects(persists)
	if suspects != nil && recursWith(suspects) {
		return a.confirm(narrative.Cause{Needed: suspects}, persists)
	}
	if suspects == nil && a.has(nil, persists) {
		return &narrative.Cause{}
	}

	// Otherwise it is chance, or some steps are never needed alone.
	if !recursWith(a.steps) || !isMain && suspects != nil && a.has(suspects, persists) {
		return nil
	}
	return a.confirm(a.findSpareSteps(e), persists)
}

// findParts returns the steps beside an episode's cause that make a part of it, as when one fault begins a stall and another prolongs it.
func (a *attribution) findParts(e *narrative.Episode, cause []int) (parts []int) {
	remains := func(h *happened) bool { return e.Remains(h.effects) }
	others := except(a.steps, cause...)
	if !e.Lasts() || len(cause) == 0 || len(others) == 0 || !a.has(others, remains) {
		return nil
	}

	for _, step := range others {
		if answer, _ := a.Needs(a.with(except(others, step)), a.seeds, remains); answer == Needed {
			parts = append(parts, step)
		}
	}
	if parts != nil && !a.Recurs(a.with(parts), recurrences, a.seeds.Most+1, remains) {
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

// findSpareSteps returns the cause of an episode under the plan's own seed, with the steps that can replace each other.
func (a *attribution) findSpareSteps(e *narrative.Episode) narrative.Cause {
	persists := persistence(e)
	cause := narrative.Cause{Needed: a.suspects(persists)}
	sets := a.sufficientSets(cause.Needed, persists)

	for _, set := range sets {
		cause.Spare, cause.Enough = union(cause.Spare, set), max(cause.Enough, len(set))
	}
	return cause
}

// sufficientSets returns minimal sets of further steps with which those of base pass a test, or nil if they need none.
func (a *attribution) sufficientSets(base []int, test func(*happened) bool) (sets [][]int) {
	others := except(a.steps, base...)
	if a.has(base, test) {
		return nil
	}

	var found []int
	for _, step := range others {
		if slices.Contains(found, step) {
			continue
		}

		// A step stays if the others that remain cannot replace it. So the known ones go first, and this one last.
		order := union(union(slices.Clone(found), except(others, step)), others)
		set := order
		for _, drop := range order {
			if rest := except(set, drop); a.has(slices.Concat(base, rest), test) {
				set = rest
			}
		}
		sets, found = append(sets, set), union(found, set)
	}
	return sets
}

// except returns a copy of some steps without others.
func except(steps []int, others ...int) []int {
	return slices.DeleteFunc(slices.Clone(steps), func(step int) bool { return slices.Contains(others, step) })
}

func union(steps, more []int) []int { return append(steps, except(more, steps...)...) }
