package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/stats"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/internal/plan"
)

// Range is a result that depends on an input which the study had to choose.
type Range struct {
	Arm    string   `json:"arm"`
	Metric string   `json:"metric"`
	Inputs []string `json:"inputs"`
	// Low and High bound the change from the first arm in percent. For the first arm, they bound the metric itself.
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// alternative is the study with another plausible value of an input.
type alternative struct {
	input string
	*Result
}

// choiceChecks returns the study s again for each input that has no single realistic value. Their number
// does not depend on the surveys, so that Runs needs none. Those that could change nothing are skipped.
func (r *Result) choiceChecks(s Study) (checks []companion) {
	add := func(input string, needed bool, change func(*Study)) {
		c := companion{Study: s, role: choiceRole, input: input, skipped: !needed}
		c.scale = r.plan.Scale
		for _, a := range r.Arms {
			c.loads = append(c.loads, a.server.Load)
		}
		change(&c.Study)
		checks = append(checks, c)
	}

	allOwn := !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return !a.server.HasOwnDuration() })
	if !r.study.Estimate && !r.Arms[0].server.Load.Exact && !allOwn && len(r.Arms) > 1 {
		add("the scale of the simulation (--duration runs at full size)", r.plan.Scale > 1, func(s *Study) { s.scale /= 2 })
	}

	if r.plan.ChoseAge {
		// Tables in which every page has changed can still drift, as dead rows collect and indexes split.
		const older = 3
		mayDrift := func(a *Arm) bool {
			warmedUp := a.run.Number(describe.AgeKey) * a.server.Load.WriteShare * a.Scale
			return a.server.Grows() || max(older*a.server.Load.AgeingWrites(), plan.DriftWrites(a.server.Load, a.Scale)) > 1.5*warmedUp
		}
		scale, affordable := r.plan.ScaleForAgeing()
		add("the age of the tables (set --warmup)", affordable && slices.ContainsFunc(r.Arms, mayDrift), func(s *Study) {
			s.scale, s.ageFactor = scale, 1
			if r.plan.Steady {
				s.ageFactor = older
			}
			for i := range s.loads {
				s.loads[i].CyclesOfGrowth *= older
			}
		})
	}

	if memory := slices.MaxFunc(r.Arms, func(a, b *Arm) int { return cmp.Compare(a.server.Memory, b.server.Memory) }).server.Memory; memory > 0 {
		input := fmt.Sprintf("the memory, from %s to %s (set disk.cache)",
			formatMemory(memory/describe.PlausibleFactor), formatMemory(memory*describe.PlausibleFactor))
		for _, factor := range []float64{1.0 / describe.PlausibleFactor, describe.PlausibleFactor} {
			// Memory matters even if the data fits, because it also limits the dirty pages.
			add(input, true, func(s *Study) { s.memoryFactor = factor })
		}
	}
	return checks
}

// imageBounds returns the arms at both bounds of their extrapolated page images. They need no further runs.
func (r *Result) imageBounds() (bounds []alternative) {
	input := figures.GrowthInput
	if len(r.study.Faults) == 0 {
		input += " (--set window=cycles simulates that)"
	}

	for bound := range 2 {
		other := new(Result)
		for _, a := range r.Arms {
			arm := &Arm{run: a.run, Bottleneck: a.Bottleneck}
			for _, p := range a.Points {
				arm.Points = append(arm.Points, &Point{Trial: p.Trial, Metrics: p.figures().AtBounds()[bound]})
			}
			other.Arms = append(other.Arms, arm)
		}
		bounds = append(bounds, alternative{input, other})
	}
	return bounds
}

// effectOn returns the change of a metric from one arm to another in percent or, if they are the same arm, the metric.
func effectOn(key string, a, from *Arm) stats.Estimate {
	switch {
	case a == from:
		return stats.Median(a.Samples(key))
	case key == Throughput && a.servesSameLoad(from):
		return stats.Estimate{N: 1}
	}
	return stats.PercentChange(a.paired(from, key))
}

// rangeOf returns the values of an effect under all choices, and the inputs that move it.
func (r *Result) rangeOf(key string, a, from *Arm) Range {
	own := effectOn(key, a, from)
	found := Range{Arm: a.Name, Metric: key, Low: own.Median, High: own.Median}

	// An alternative has one seed.
	var noise float64
	if a != from {
		noise = 5
	}
	if a != from && key == Throughput && r.Estimate == nil {
		noise = 100 * leastChangeOfOneSeed
	}

	low, high := own.Median, own.Median
	for _, alt := range r.alternatives {
		other := effectOn(key, alt.Arms[slices.Index(r.Arms, a)], alt.Arms[slices.Index(r.Arms, from)])
		if own.N == 0 || other.N == 0 {
			continue
		}
		low, high = min(low, other.Median), max(high, other.Median)

		moved := math.Abs(other.Median - own.Median)
		matters := moved > figures.LeastMove*max(math.Abs(own.Median), math.Abs(other.Median))
		beyondNoise := moved > noise && (own.N == 1 || own.Excludes(other.Median))
		if matters && beyondNoise && !slices.Contains(found.Inputs, alt.input) {
			found.Inputs = append(found.Inputs, alt.input)
		}
	}

	if len(found.Inputs) > 0 {
		found.Low, found.High = low, high
	}
	return found
}

// headlineMetrics are those of which every comparison speaks.
var headlineMetrics = []Metric{throughputMetrics[0], costMetrics[0]}

// findRanges returns the effects of the arms that depend on a choice.
func (r *Result) findRanges() (ranges []Range) {
	for _, a := range r.Arms {
		for _, m := range r.measured(headlineMetrics) {
			if found := r.rangeOf(m.Key, a, r.Arms[0]); len(found.Inputs) > 0 {
				ranges = append(ranges, found)
			}
		}
	}
	return ranges
}

// rangeOfChange prints an arm's change from the first arm if that is a range, and otherwise returns "".
func (r *Result) rangeOfChange(a *Arm, key string) string {
	for _, found := range r.Ranges {
		if found.Arm == a.Name && found.Metric == key && a != r.Arms[0] {
			return formatError(found.Low/100) + " to " + formatError(found.High/100)
		}
	}
	return ""
}

// describeRange returns the clause that replaces an effect within pairs of arms if it depends on some inputs, or "".
func (r *Result) describeRange(m Metric, pairs [][2]*Arm) (clause string, inputs []string) {
	low, high := math.Inf(1), math.Inf(-1)
	for _, p := range pairs {
		found := r.rangeOf(m.Key, p[0], p[1])
		low, high, inputs = min(low, found.Low), max(high, found.High), append(inputs, found.Inputs...)
	}

	switch {
	case len(inputs) == 0:
		return "", nil
	case pairs[0][0] == pairs[0][1]:
		return formatSingle(low) + " to " + formatSingle(high), inputs
	}
	return fmt.Sprintf("changes %s by %s to %s", m.Name, formatError(low/100), formatError(high/100)), inputs
}

// dependingOn returns the end of a sentence with ranges, or "" if there are no inputs.
func dependingOn(inputs []string) string {
	if len(inputs) == 0 {
		return ""
	}
	return ", depending on " + list(slices.Compact(slices.Sorted(slices.Values(inputs))))
}

// rangesSentence stands in for the clauses of describeRange where there is no room for each comparison.
func (r *Result) rangesSentence() string {
	var inputs []string
	for _, found := range r.Ranges {
		inputs = append(inputs, found.Inputs...)
	}
	if len(inputs) == 0 {
		return ""
	}

	return "Some figures change by a quarter or more" + dependingOn(inputs) + "."
}
