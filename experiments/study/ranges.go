package study

import (
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/stats"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/figures"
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

// imageBounds returns the arms at both bounds of their extrapolated page images. They need no further runs.
func (r *Result) imageBounds() (bounds []*batch) {
	input := figures.GrowthInput
	if len(r.study.Faults) == 0 {
		input += " (--set window=cycles simulates that)"
	}

	for bound := range 2 {
		b := &batch{Alternative: alternatives.Alternative{Role: alternatives.Choice, Input: input}}
		for _, a := range r.Arms {
			arm := &Arm{run: a.run, Bottleneck: a.Bottleneck}
			for _, p := range a.Points {
				arm.Points = append(arm.Points, &Point{Trial: p.Trial, Metrics: p.figures().AtBounds()[bound]})
			}
			b.arms = append(b.arms, arm)
		}
		bounds = append(bounds, b)
	}
	return bounds
}

// effectOn returns the change of a metric from one arm to another in percent or, if they are the same arm, the metric.
func effectOn(key string, a, from *Arm) alternatives.Effect {
	const noiseOfVolumes = 5
	switch {
	case a == from:
		return alternatives.Effect{Estimate: stats.Median(a.Samples(key))}
	case key == Throughput && a.servesSameLoad(from):
		return alternatives.Effect{Estimate: stats.Estimate{N: 1}, Noise: 100 * leastChangeOfOneSeed}
	case key == Throughput && a.estimate == nil:
		return alternatives.Effect{Estimate: stats.PercentChange(a.paired(from, key)), Noise: 100 * leastChangeOfOneSeed}
	}
	return alternatives.Effect{Estimate: stats.PercentChange(a.paired(from, key)), Noise: noiseOfVolumes}
}

// rangeOf returns the values of an effect under all choices, and the inputs that move it.
func (r *Result) rangeOf(key string, a, from *Arm) Range {
	own := effectOn(key, a, from)
	found := Range{Arm: a.Name, Metric: key, Low: own.Median, High: own.Median}
	for _, b := range r.alternatives {
		other := effectOn(key, b.arms[slices.Index(r.Arms, a)], b.arms[slices.Index(r.Arms, from)]).Estimate
		if b.Role != alternatives.Choice || own.N == 0 || other.N == 0 {
			continue
		}

		found.Low, found.High = min(found.Low, other.Median), max(found.High, other.Median)
		if own.MovesTo(other) && !slices.Contains(found.Inputs, b.Input) {
			found.Inputs = append(found.Inputs, b.Input)
		}
	}

	if len(found.Inputs) == 0 {
		found.Low, found.High = own.Median, own.Median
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
