package narrative

import "slices"

// Rerun repeats a run once for each list of step numbers, without those steps. It is asked for the same lists many times.
type Rerun func(without ...[]int) []Effects

// finding has the numbers of the steps that caused an episode.
type finding struct {
	span
	needed []int // without any one of these, it disappears
	oneOf  []int // beside those, each of these suffices
}

func (f finding) steps() []int { return slices.Concat(f.needed, f.oneOf) }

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
	suffice := func(steps ...int) bool { return persists(t.Rerun(t.removableSteps(steps...))[0]) }
	f := finding{span: e.episodes[i].span, needed: t.neededFor(persists)}

	// Any step shifts the schedule, which can remove a few events by chance. Within an outage, only its causes count.
	if e.sort == incidental {
		active, _ := t.activeIn([]span{f.span}, aftermath)
		outage := slices.IndexFunc(t.findings, func(other finding) bool { return other.overlaps(span{f.from - aftermath, f.to}) })
		if outage >= 0 && t.findings[outage].oneOf != nil && !suffice(t.findings[outage].needed...) {
			f.needed = t.findings[outage].steps()
		}
		f.needed = slices.DeleteFunc(f.needed, func(n int) bool {
			if outage >= 0 {
				return !slices.Contains(t.findings[outage].steps(), n)
			}
			return e.episodes[i].size < refusedWrites && !slices.ContainsFunc(active, func(s Step) bool { return s.Number == n })
		})
		return f
	}

	// Steps that can replace each other are never needed alone. One more rerun shows whether the main effect has such steps.
	others := t.removableSteps(f.needed...)
	if (t.findings == nil || f.needed == nil) && len(others) > 1 && !suffice(f.needed...) {
		f.oneOf = slices.DeleteFunc(others, func(n int) bool { return !suffice(append(slices.Clip(f.needed), n)...) })
		if len(f.oneOf) < 2 {
			f.needed, f.oneOf = smallestSet(t.removableSteps(), suffice), nil
		}
	}
	t.findings = append(t.findings, f)
	return f
}

// smallestSet drops one step after the other while the rest suffice.
func smallestSet(steps []int, suffice func(...int) bool) []int {
	for i := len(steps) - 1; i >= 0; i-- {
		if rest := slices.Delete(slices.Clone(steps), i, i+1); suffice(rest...) {
			steps = rest
		}
	}
	return steps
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
		all.needed, all.oneOf = union(all.needed, f.needed), union(all.oneOf, f.oneOf)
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
	case f.oneOf == nil:
		return t.listSteps(t.stepsOf(f.needed))
	case f.needed == nil:
		return t.listSteps(t.stepsOf(f.oneOf)) + ", each of which suffices"
	}
	return t.listSteps(t.stepsOf(f.needed)) + " together with any one of " + t.listSteps(t.stepsOf(f.oneOf))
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
