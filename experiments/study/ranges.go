package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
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

// imageBounds returns the arms at both bounds of their extrapolated page images, and at the
// limit that growing indexes approach, which no warm-up is long enough to reach. They need no further runs.
func (r *Result) imageBounds() []*batch {
	input := figures.GrowthInput
	if len(r.study.Faults) == 0 {
		input += " (--set window=cycles simulates that)"
	}

	bounds := []*batch{r.atBound(figures.FewestImages, input), r.atBound(figures.MostImages, input)}
	if r.plan.ChoseAge && !r.study.SkipBaseline {
		// Age alone does not reach the limit. In a cycle, an index logs only about one image
		// for each distinct key, and a survey cannot tell a thousand keys from a million.
		for _, input := range []string{alternatives.AgeInput, "whether their index keys repeat"} {
			bounds = append(bounds, r.atBound(figures.OldestTables, input))
		}
	}
	return bounds
}

func (r *Result) atBound(bound figures.Bound, input string) *batch {
	b := &batch{Alternative: alternatives.Alternative{Role: alternatives.Choice, Input: input}}
	for _, a := range r.Arms {
		arm := &Arm{run: a.run, Bottleneck: a.Bottleneck}
		for _, p := range a.Points {
			arm.Points = append(arm.Points, &Point{Trial: p.Trial, Metrics: p.figures().AtBound(a.run, bound)})
		}
		b.arms = append(b.arms, arm)
	}
	return b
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
		return alternatives.Effect{Estimate: a.changeFrom(from, key), Noise: 100 * leastChangeOfOneSeed}
	}
	return alternatives.Effect{Estimate: a.changeFrom(from, key), Noise: noiseOfVolumes}
}

// rangeOf returns the values of an effect under all choices, and the inputs that move it.
func (r *Result) rangeOf(key string, a, from *Arm) Range {
	own := effectOn(key, a, from)
	found := Range{Arm: a.Name, Metric: key, Low: own.Median, High: own.Median}
	isHeadline := slices.ContainsFunc(headlineMetrics, func(m Metric) bool { return m.Key == key })
	if !isHeadline && key != DiskBytes {
		return found
	}

	for _, b := range r.alternatives {
		if !isHeadline && (b.Role != alternatives.Scale || a == from) { // only the ratios of disk writes are checked, and only for the scale
			continue
		}

		other := effectOn(key, b.arms[slices.Index(r.Arms, a)], b.arms[slices.Index(r.Arms, from)]).Estimate
		if b.Role == alternatives.FullLoadScale || b.withheld[key] != "" || own.N == 0 || other.N == 0 {
			continue
		}

		found.Low, found.High = min(found.Low, other.Median), max(found.High, other.Median)
		if own.MovesTo(other, b.Role) && !slices.Contains(found.Inputs, b.Input) {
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
		for _, m := range r.measured(append(slices.Clip(headlineMetrics), costMetrics[2])) {
			if found := r.rangeOf(m.Key, a, r.referenceOf(a)); len(found.Inputs) > 0 {
				ranges = append(ranges, found)
			}
		}
	}
	return ranges
}

// rangeOfChange prints an arm's change from the first arm if that is a range, and otherwise returns "".
func (r *Result) rangeOfChange(a *Arm, key string) string {
	for _, found := range r.Ranges {
		if found.Arm == a.Name && found.Metric == key && a != r.referenceOf(a) {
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
	return ", depending on " + format.List(slices.Compact(slices.Sorted(slices.Values(inputs))))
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

	return "Some figures are ranges" + dependingOn(inputs) + "."
}

// sharedMetrics returns the headline metrics that both the study and an alternative give.
func (r *Result) sharedMetrics(b *batch) []Metric {
	return slices.DeleteFunc(r.measured(headlineMetrics), func(m Metric) bool { return b.whyWithheld(m.Key) != "" })
}

// mostMoved returns the index of the arm, and the metric, whose effect an alternative moves furthest. The index is -1 if it moves none.
// One arm has only its figures, but the answer for several is how they differ from the first.
func (r *Result) mostMoved(arms []*Arm, b *batch) (arm int, metric Metric) {
	arm, furthest := -1, 0.0
	for i := min(1, len(arms)-1); i < len(arms); i++ {
		from := arms[i].reference
		if from == i && len(arms) > 1 {
			continue
		}

		for _, m := range r.sharedMetrics(b) {
			neitherDiffers := i > 0 && !arms[i].differs(arms[from], m.Key) && !b.arms[i].differs(b.arms[from], m.Key)
			if b.Role == alternatives.Assumption && neitherDiffers {
				continue
			}

			own, other := effectOn(m.Key, arms[i], arms[from]), effectOn(m.Key, b.arms[i], b.arms[from]).Estimate
			if moved := math.Abs(other.Median - own.Median); moved > furthest && own.MovesTo(other, b.Role) {
				arm, metric, furthest = i, m, moved
			}
		}
	}
	return arm, metric
}

// findScaleDependence describes an effect that a smaller scale factor moved, or returns "".
func (r *Result) findScaleDependence() string {
	for _, b := range r.alternatives {
		arms := r.Arms
		if b.Role == alternatives.FullLoadScale {
			arms = r.fullLoad[len(r.fullLoad)-1]
		} else if b.Role != alternatives.Scale {
			continue
		}

		if i, m := r.mostMoved(arms, b); i >= 0 {
			ratio := func(arms []*Arm) string { return formatSingle(arms[i].Ratio(arms[arms[i].reference], m.Key).Median) }
			size := fmt.Sprintf("with it divided by %.0f", b.arms[i].Scale)
			if b.arms[i].Scale <= 1 {
				size = "at full size"
			}
			return fmt.Sprintf("%s multiplied %s by %s with the server divided by %.0f, but by %s %s",
				arms[i].Name, m.Name, ratio(arms), arms[i].Scale, ratio(b.arms), size)
		}
	}
	return ""
}

// movedAnswers give the figure that each other assumption moves most, in few words.
func (r *Result) movedAnswers() (sentences []string) {
	for _, b := range r.assumptions {
		i, m := r.mostMoved(r.Arms, b)
		if i < 0 {
			continue
		}

		s := b.arms[i].Metrics[m.Key]
		result := m.Name + " is " + formatQuantity(s.Estimate, m.Unit)
		if s.Change != nil {
			result = fmt.Sprintf("%s changes %s by %s", r.Arms[i].Name, m.Name, formatChange(*s.Change))
		}
		sentences = append(sentences, fmt.Sprintf("With %s instead, %s.", b.Change, result))
	}
	return sentences
}

// assumptionSentences give the answer under other assumptions: those on which some figure depends, or the rest.
func (r *Result) assumptionSentences(dependent bool) (sentences []string) {
	for _, b := range r.assumptions {
		opening, arm, matters := r.dependenceOn(b)
		if matters != dependent || len(r.measured(headlineMetrics)) == 0 {
			continue
		}

		change := b.Change
		if len(b.Settings) > 0 {
			var flags []string
			for _, kv := range b.Settings {
				flags = append(flags, "--set "+kv.Key+"="+kv.Value)
			}
			change += " (" + strings.Join(flags, " ") + ")"
		}
		sentences = append(sentences, fmt.Sprintf("%s %s, which was assumed. With %s, %s.", opening, b.Input, change, r.describeBriefly(b, b.arms[arm])))
	}
	return sentences
}

// dependenceOn says what depends on an assumption, and returns the index of the arm that shows it best.
func (r *Result) dependenceOn(b *batch) (opening string, arm int, matters bool) {
	last := len(b.arms) - 1
	if arm, _ := r.mostMoved(r.Arms, b); arm >= 0 {
		return "The answer depends on", arm, true
	}
	if len(r.sharedMetrics(b)) < len(r.measured(headlineMetrics)) {
		return "The answer may depend on", last, true
	}
	if first, _ := r.mostMoved(r.Arms[:1], b); first >= 0 {
		return "The figures, but hardly their ratios, depend on", last, true
	}
	return "The answer depends little on", last, false
}

// describeBriefly gives the main figures of an alternative's first arm, and how another one differs from it.
func (r *Result) describeBriefly(b *batch, a *Arm) string {
	first := b.arms[a.reference]
	var names, values, changes, clauses []string
	for _, m := range r.sharedMetrics(b) {
		names, values = append(names, m.Name), append(values, formatQuantity(first.Metrics[m.Key].Estimate, m.Unit))
		if change := a.Metrics[m.Key].Change; change != nil && a.differs(first, m.Key) {
			changes = append(changes, m.Name+" by "+formatChange(*change))
		}
	}

	if values != nil {
		clauses = append(clauses, first.Name+" has about "+strings.Replace(format.List(values), "/txn", "/txn of WAL", 1))
	}
	if changes != nil {
		clauses = append(clauses, a.Name+" changes "+format.List(changes))
	} else if values != nil && a != first {
		clauses = append(clauses, a.Name+" makes no detectable difference to "+strings.Join(names, " or "))
	}
	if reason := b.whyWithheld(WALBytes); reason != "" {
		clauses = append(clauses, "WAL volume is withheld, because "+reason)
	}
	return strings.Join(clauses, ", and ")
}
