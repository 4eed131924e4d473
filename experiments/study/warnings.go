package study

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
	"tornpage/internal/format"
)

func (r *Result) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(r.Warnings, text) {
		r.Warnings = append(r.Warnings, text)
	}
}

// addWarnings notes everything that makes the result weaker than it looks.
func (r *Result) addWarnings() {
	for _, a := range r.Arms {
		if keys := plan.Pilot(a.server.Config).Ignored(); len(keys) > 0 && r.Estimate != nil {
			r.warn("an estimate ignores %s", format.List(keys))
		}
		if a.run.Sets("warmup") && !a.run.Sets("duration") {
			r.warn("an estimate of whole checkpoint cycles ignores warmup; set duration too")
		}
		if a.noTrials != "" {
			r.warn("%s", a.noTrials)
		}
		r.warnAboutPoints(a)
		for _, text := range a.run.Scenario.InputWarnings(a.run.Plan) {
			r.warn("%s", text)
		}
		if i := slices.IndexFunc(a.trials, Trial.unexplained); i >= 0 {
			r.warn("%s: the crash trial with seed %d failed without a torn page: %s", a.Name, a.trials[i].Seed, a.trials[i].Problem)
		}
	}
	for i := range r.study.Factors {
		if r.Complete {
			r.warnAboutEqualLevels(i)
		}
	}
}

// fewEffectiveWrites is the number of writing transactions of which at least one should change a row.
const fewEffectiveWrites = 10

func (r *Result) warnAboutPoints(a *Arm) {
	if i := slices.IndexFunc(a.Points, (*Point).unexplained); i >= 0 {
		r.warn("%s: the run with seed %d failed without a torn page: %s", a.Name, a.Points[i].Seed, a.Points[i].Problem)
	}
	for _, p := range a.Points {
		for _, capability := range p.Lost {
			r.warn("%s: a wrapper loses %s", a.Name, capability)
		}
		for _, fault := range p.Unfired {
			r.warn("%s: fault %q took no effect in at least one run", a.Name, fault)
		}
		if p.Metrics[Throughput] == 0 {
			r.warn("%s: no transaction committed in at least one run", a.Name)
		}
		if w := p.Writes; w.Effective*fewEffectiveWrites < w.Tried {
			r.warn("%s: in at least one run, under one in %d of the writing transactions changed a row and committed, "+
				"so the figures hardly measure writes; make sure that the writes match a row", a.Name, fewEffectiveWrites)
		}
		if p.Metrics[Errors] > 0 && !a.run.HasFaults() {
			r.warn("%s: clients saw timeouts or errors although no fault was injected; see %s", a.Name, Errors)
		}
	}
	const largeCountingError = 0.1
	if share := countingError(Throughput, a); share > largeCountingError {
		r.warn("%s: a transaction takes %s of the window, so throughput and bytes per transaction may be off by that much; "+
			"give a longer --duration", a.Name, wholePercent(share))
	}
	window := a.run.Duration("duration")
	if cycle := a.server.StatedCycle(); cycle > window && a.server.HasOwnDuration() && !a.run.FollowsCycles() {
		r.warn("the measurement window of %v covers only part of a checkpoint cycle of %v, which overstates full-page images "+
			"and understates recovery time; set duration=%[2]v to cover it", faults.FormatDuration(window), faults.FormatDuration(cycle))
	}
}

// warnAboutEqualLevels reports each group of a factor's levels that measured the same.
func (r *Result) warnAboutEqualLevels(factor int) {
	f := r.study.Factors[factor]
	armsOf := make([][]*Arm, len(f.Levels))
	for _, a := range r.Arms {
		armsOf[a.levels[factor]] = append(armsOf[a.levels[factor]], a)
	}
	groups := make([][]string, len(f.Levels))
	for level, arms := range armsOf {
		first := slices.IndexFunc(armsOf, func(other []*Arm) bool { return slices.EqualFunc(arms, other, sameMeasurements) })
		groups[first] = append(groups[first], f.Levels[level].Label)
	}
	for _, labels := range groups {
		switch {
		case len(labels) < 2 || r.Withheld[WALBytes] != "": // they may differ in what is not simulated
		case r.mayMissEffects() || slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Withheld[Throughput] != "" }):
		case len(labels) == len(f.Levels):
			r.warn("varying %s changed nothing: %s gave identical measurements; it has no effect at this workload, size and duration",
				f.Name, strings.Join(labels, " and "))
		default:
			r.warn("the values %s of %s gave identical measurements at this workload, size and duration", format.List(labels), f.Name)
		}
	}
}

// sameMeasurements reports whether two arms have the same figures and the same damage, also in their further runs.
// Whether a harmless crash trial tore a page is chance, so that does not count.
func sameMeasurements(a, b *Arm) bool {
	sameDamage := func(s, t Trial) bool { return s.Outcome == t.Outcome || !s.Outcome.harms() && !t.Outcome.harms() }
	samePoint := func(p, q *Point) bool {
		return maps.Equal(p.Metrics, q.Metrics) && sameDamage(p.Trial, q.Trial) && countUnprotected(p.Trial) == countUnprotected(q.Trial)
	}
	sameRuns := func(own, others []*Arm) bool { return slices.EqualFunc(own, others, sameMeasurements) }
	return slices.EqualFunc(a.Points, b.Points, samePoint) && slices.EqualFunc(a.trials, b.trials, sameDamage) && maps.EqualFunc(a.further, b.further, sameRuns)
}
