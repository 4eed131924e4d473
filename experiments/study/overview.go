package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/report"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
)

// Limits of the chart of gains and costs, which must fit on the first screen.
const mostTradeOffArms, mostTradeOffMetrics = 6, 6

// overview returns the first screen of the HTML report, and the sentences that follow it.
func (r *Result) overview() *report.Overview {
	o := &report.Overview{Sentence: r.answer(), Findings: r.findings(), Caveats: r.caveats()}
	o.Risk, o.RiskLevel = r.dataLoss()
	o.Findings = slices.DeleteFunc(o.Findings, func(s string) bool { return s == o.Sentence || strings.EqualFold(s, "Risk: "+o.Risk) })
	o.Findings = withoutEmpty([]string{r.DescribeServer()}, o.Findings)
	o.Warnings = r.Warnings

	var inputs []string
	for _, b := range r.assumptions {
		if i, _ := r.mostMoved(r.Arms, b); i >= 0 {
			inputs = append(inputs, b.Input)
		}
	}
	if len(inputs) > 0 {
		o.Sentence += " That depends on " + format.List(inputs) + "."
	}

	if len(r.Arms) > 1 && !r.isUnreliable() {
		o.ChartTitle = "What each arm gains and pays, compared with " + r.Arms[0].Name
		if more := len(r.Arms) - 1 - mostTradeOffArms; more > 0 {
			o.ChartTitle += fmt.Sprintf(" (the tables have %s)", format.Plural(more, "more arm"))
		}

		arms := r.Arms[1:min(len(r.Arms), 1+mostTradeOffArms)]
		metrics := r.tradeOffMetrics(arms)
		for _, a := range arms {
			o.TradeOffs = append(o.TradeOffs, r.tradeOff(a, metrics))
		}
	}
	return o
}

// answer returns the result in one sentence.
func (r *Result) answer() string {
	if r.isUnreliable() {
		return "This study does not predict your server; the findings say why."
	}

	if best := r.recommended; best != nil {
		sentence := "The best safe change is " + format.List(r.Baseline.PostgresConf)
		if current := r.currentArm(); slices.Contains(r.Arms, current) {
			if effects := r.describePairs([][2]*Arm{{best, current}}); effects != "" {
				sentence += ", which " + effects
			}
		}
		return sentence + "."
	}

	if len(r.Arms) > 2 {
		return r.leaders()
	}
	for _, sentence := range append(r.changes(), r.armWithheldSentences()...) {
		if sentence != "" {
			return sentence
		}
	}
	return "The study has no result yet."
}

// leaders names the best of many arms, among those that kept their data.
func (r *Result) leaders() string {
	first := r.Arms[0]
	arms := slices.DeleteFunc(slices.Clone(r.Arms), func(a *Arm) bool { return a.harm() != "" || a.isUnprotected() })
	noArm := "no arm"
	if len(arms) < len(r.Arms) {
		noArm = "no arm that kept its data"
	}

	var clauses []string
	priced := map[*Arm]bool{}
	lead := func(m Metric, sign float64, most, more string) {
		var best *Arm
		for _, a := range arms {
			change := a.Metrics[m.Key].Change
			improves := change != nil && sign*change.Median > 0 && a.differs(first, m.Key)
			if improves && (best == nil || sign*change.Median > sign*best.Metrics[m.Key].Change.Median) {
				best = a
			}
		}
		if best == nil {
			clauses = append(clauses, noArm+" "+more)
			return
		}
		change := cmp.Or(r.rangeOfChange(best, m.Key), formatChange(*best.Metrics[m.Key].Change))
		if cost := r.describeLargestCost(best); cost != "-" && !priced[best] {
			priced[best] = true
			change += ", at the price of " + cost
		}
		clauses = append(clauses, fmt.Sprintf("%s %s (%s)", r.nameChange(best), most, change))
	}
	if r.comparesThroughput() {
		lead(throughputMetrics[0], 1, "is fastest", "is clearly faster")
	}
	if r.comparesWAL() {
		lead(costMetrics[0], -1, "writes the least WAL", "clearly writes less WAL")
	}

	// The largest gain may be in neither of those figures.
	pairs := r.pairWithFirst(arms)
	if gains := slices.DeleteFunc(r.largestEffects(r.secondaryMetrics(pairs), pairs), effect.isCost); len(gains) > 0 {
		lead(gains[0].Metric, -1, "has the lowest "+gains[0].Name, "")
	}

	if len(clauses) == 0 {
		return "The table compares the arms with " + first.Name + "."
	}

	sentence := "Compared with " + first.Name + ", " + strings.Join(clauses, "; ") + "."
	if len(arms) < len(r.Arms) && !strings.Contains(sentence, noArm) {
		sentence = strings.TrimSuffix(sentence, ".") + ", among the arms that kept their data."
	}
	return sentence
}

// comparesThroughput reports whether throughput is a result, and not the load that the clients offer.
func (r *Result) comparesThroughput() bool {
	return !r.servesOneLoad() && !r.fixedRate && !r.withholds(Throughput)
}

// servesOneLoad reports whether there are several arms, and all keep up with the same offered load.
func (r *Result) servesOneLoad() bool {
	return len(r.Arms) > 1 && !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return !a.servesSameLoad(r.Arms[0]) })
}

func (r *Result) comparesWAL() bool { return !r.distortsImages() && !r.withholds(WALBytes) }

// dataLoss says what power cuts did to the data.
func (r *Result) dataLoss() (string, report.RiskLevel) {
	text := "not tested. Add --crashes 20 to cut the power in each arm."
	if risks := r.worstRisks(); len(risks) > 0 { // the findings have the other arms
		text = strings.TrimPrefix(risks[0], "Risk: ")
	}
	text = format.Capitalize(text)

	switch {
	case len(r.harms()) > 0 || slices.ContainsFunc(r.Arms, (*Arm).hasUnsafeLimit) || len(r.VoidedBy) > 0 || slices.ContainsFunc(r.Arms, (*Arm).losesCommitsAtFailover):
		return text, report.DataLost
	case slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Risk == nil || !a.Risk.Tested || a.isUnprotected() }):
		return text, report.DataLossUntested
	}
	return text, report.DataKept
}

// tradeOffMetrics returns throughput, WAL volume, and the other metrics that change most in some arm.
func (r *Result) tradeOffMetrics(arms []*Arm) []Metric {
	pairs := r.pairWithFirst(arms)

	var metrics []Metric
	if r.comparesThroughput() {
		metrics = append(metrics, throughputMetrics[0])
	}
	secondary := []Metric{latencyMetrics[1], latencyMetrics[2], latencyMetrics[4], lagMetrics[2], dataWrites}
	secondary = slices.Concat(secondary, reconstructionMetrics, r.comparableOwnMetrics(pairs))
	if r.comparesWAL() {
		metrics = append(metrics, costMetrics[0])
		secondary = append(secondary, costMetrics[1:]...)
	}
	for _, e := range largestCostFirst(onePerQuantity(r.largestEffects(secondary, pairs))) {
		metrics = append(metrics, e.Metric)
	}
	return metrics[:min(len(metrics), mostTradeOffMetrics)]
}

// tradeOff compares an arm with the first.
func (r *Result) tradeOff(a *Arm, metrics []Metric) report.TradeOff {
	t := report.TradeOff{Name: r.nameChange(a), LosesData: a.harm() != "" || a.isUnprotected()}
	add := func(m Metric, change stats.Estimate, higherIsBetter, detectable bool) {
		text := cmp.Or(r.rangeOfChange(a, m.Key), formatChange(change))
		bar := report.Change{Name: m.Name, Text: text, Percent: math.Abs(change.Median)}
		bar.Gain, bar.Uncertain = higherIsBetter == (change.Median > 0), !detectable
		t.Changes = append(t.Changes, bar)
	}

	if first := r.Arms[0].Capacity; first != nil && first.Headroom > 0 && !r.withholds(Throughput) {
		change := a.Capacity.Headroom/first.Headroom - 1
		add(Metric{Name: "headroom"}, stats.Estimate{Median: 100 * change, N: 1}, true, math.Abs(change) >= leastSpeedGain)
	}
	for _, m := range metrics {
		if change := a.Metrics[m.Key].Change; change != nil {
			add(m, *change, m.Key == Throughput, a.differs(r.Arms[0], m.Key))
		}
	}
	return t
}
