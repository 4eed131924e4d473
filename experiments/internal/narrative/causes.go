package narrative

import (
	"fmt"
	"slices"
)

// Rerun repeats a run once for each list of step numbers, without those steps. It is asked for the same lists many times.
type Rerun func(without ...[]int) []Effects

// finding has the numbers of the steps that caused an episode.
type finding struct {
	span
	needed []int // without any one of these, it disappears or shrinks
	spare  []int // beside those, some of these suffice
	enough int   // how many of the spare steps it takes
}

func (f finding) steps() []int { return slices.Concat(f.needed, f.spare) }

// removableSteps returns the numbers of the steps that acted, except for cures and those to keep.
func (t *teller) removableSteps(keep ...int) (numbers []int) {
	for _, s := range t.Steps {
		if !s.isCure() && !slices.Contains(keep, s.Number) {
			numbers = append(numbers, s.Number)
		}
	}
	return numbers
}

func (t *teller) stepsOf(numbers []int) []Step {
	return slices.DeleteFunc(slices.Clone(t.Steps), func(s Step) bool { return !slices.Contains(numbers, s.Number) })
}

// neededFor returns the steps without which a rerun fails a test.
func (t *teller) neededFor(persists func(Effects) bool) (needed []int) {
	steps := t.removableSteps()
	t.hasRerun = true
	for i, rerun := range t.Rerun(slices.Collect(slices.Chunk(steps, 1))...) {
		if !persists(rerun) {
			needed = append(needed, steps[i])
		}
	}
	return needed
}

// findCause returns what episode i of an effect depends on.
func (t *teller) findCause(e effect, i int) finding {
	persists := func(rerun Effects) bool { return e.persists(i, rerun) }
	remains := func(rerun Effects) bool { return e.remains(i, rerun) }
	f := finding{span: e.episodes[i].span, needed: t.neededFor(persists)}
	if e.sort == incidental {
		return t.withoutChance(f, e.episodes[i].size)
	}

	// Steps that can replace each other are never needed alone. One more rerun shows whether the main effect has such steps.
	for _, test := range []func(Effects) bool{remains, persists} {
		base := t.neededFor(test)
		if t.findings != nil && base != nil || f.spare != nil {
			break
		}

		isWhole := true
		for _, set := range t.sufficientSets(base, test) {
			f.spare, f.enough = union(f.spare, set), max(f.enough, len(set))
			isWhole = isWhole && persists(t.rerunWith(slices.Concat(base, set)))
		}
		if f.spare != nil && isWhole {
			f.needed = base
		} else if f.spare != nil { // each causes a part of it
			f.needed, f.spare = union(f.needed, f.spare), nil
			break
		}
	}

	t.findings = append(t.findings, f)
	return f
}

// rerunWith repeats the run with only some of its steps.
func (t *teller) rerunWith(steps []int) Effects { return t.Rerun(t.removableSteps(steps...))[0] }

// sufficientSets returns minimal sets of further steps with which those of base pass a test, or nil if they need none.
func (t *teller) sufficientSets(base []int, test func(Effects) bool) (sets [][]int) {
	others := t.removableSteps(base...)
	if len(others) == 0 || test(t.rerunWith(base)) {
		return nil
	}

	var found []int
	for _, step := range others {
		if slices.Contains(found, step) {
			continue
		}

		// A step stays if the others that remain cannot replace it. So the known ones go first, and this one last.
		order := union(union(slices.Clone(found), t.removableSteps(append(slices.Clip(base), step)...)), others)
		set := order
		for _, drop := range order {
			rest := slices.DeleteFunc(slices.Clone(set), func(n int) bool { return n == drop })
			if test(t.rerunWith(slices.Concat(base, rest))) {
				set = rest
			}
		}
		sets, found = append(sets, set), union(found, set)
	}
	return sets
}

// withoutChance corrects the finding for a number of incidental events. Any step shifts the schedule, which can remove a few by chance.
func (t *teller) withoutChance(f finding, events int64) finding {
	var suspects []int
	for _, outage := range t.findings {
		if !outage.overlaps(span{f.from - aftermath, f.to}) {
			continue
		}
		suspects = union(suspects, outage.steps())
		if outage.spare != nil && !slices.ContainsFunc(f.needed, func(n int) bool { return slices.Contains(outage.spare, n) }) {
			f.needed = union(f.needed, outage.steps()) // no single rerun can remove the outage
		}
	}

	// What is not called a cause below may still be one, so it is not called needless either.
	if events >= refusedWrites/2 {
		t.blamed = union(t.blamed, f.needed)
	}

	// Outside of an outage, many events are no chance, and neither are those during the step itself.
	active, _ := t.activeIn([]span{f.span}, aftermath)
	f.needed = slices.DeleteFunc(f.needed, func(n int) bool {
		if suspects != nil {
			return !slices.Contains(suspects, n)
		}
		return events < refusedWrites && !slices.ContainsFunc(active, func(s Step) bool { return s.Number == n })
	})
	return f
}

// explain returns a clause such as `, because of "kill db"` for the occurrences of an effect in some spans,
// and adds the steps to s. Without reruns it names the steps that were active then.
func (t *teller) explain(s *Statement, e effect, spans ...span) string {
	if t.Rerun == nil {
		actions, clause := t.faultsIn(spans...)
		s.Faults = union(s.Faults, actions)
		return clause
	}

	active, _ := t.activeIn(spans, aftermath)
	s.Faults = union(s.Faults, actionsOf(active))
	if e.sort == incidental && active == nil && !t.hasRerun { // it is not worth the reruns
		return ""
	}

	var all finding
	var total, explained int64
	for i, episode := range e.episodes {
		isMeant := func(s span) bool { return episode.contains(s.from) && episode.contains(s.to) }
		if !slices.ContainsFunc(spans, isMeant) {
			continue
		}

		f := t.findCause(e, i)
		if total > 0 { // what suffices for one episode need not for all
			all, f = finding{needed: all.steps()}, finding{needed: f.steps()}
		}
		all.needed, all.spare, all.enough = union(all.needed, f.needed), f.spare, f.enough
		if total += episode.size; len(f.steps()) > 0 {
			explained += episode.size
		}
	}

	s.Causes, t.blamed = union(s.Causes, actionsOf(t.stepsOf(all.steps()))), union(t.blamed, all.steps())
	switch {
	case explained == 0:
		return ""
	case explained < total*3/4:
		return ", partly because of " + t.describeCause(all)
	}
	return ", because of " + t.describeCause(all)
}

func (t *teller) describeCause(f finding) string {
	switch {
	case f.spare == nil:
		return t.listSteps(t.stepsOf(f.needed))
	case f.needed != nil && f.enough == 1:
		return t.listSteps(t.stepsOf(f.needed)) + " together with any one of " + t.listSteps(t.stepsOf(f.spare))
	case f.needed != nil:
		return t.listSteps(t.stepsOf(f.needed)) + " together with some of " + t.listSteps(t.stepsOf(f.spare))
	case f.enough > 1:
		return fmt.Sprintf("%s, of which %d suffice", t.listSteps(t.stepsOf(f.spare)), f.enough)
	}
	return t.listSteps(t.stepsOf(f.spare)) + ", each of which suffices"
}

// needlessSteps states the steps on which neither a statement nor the verdict depends.
func (t *teller) needlessSteps() (Statement, bool) {
	if !t.hasRerun {
		return Statement{}, false
	}

	changeVerdict := t.neededFor(func(rerun Effects) bool { return rerun.passed == t.Passed })
	steps := t.stepsOf(t.removableSteps(union(t.blamed, changeVerdict)...))
	if len(steps) == 0 {
		return Statement{}, false
	}
	return Statement{
		Kind: NeedlessSteps, Text: "No statement depends on " + t.listSteps(steps), From: steps[0].From, To: steps[0].From,
		Faults: actionsOf(steps), Numbers: Numbers{"steps": int64(len(steps))},
	}, true
}

func union[T comparable](set, more []T) []T {
	for _, item := range more {
		if !slices.Contains(set, item) {
			set = append(set, item)
		}
	}
	return set
}
