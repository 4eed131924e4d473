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

// The bars of gains and costs must fit on the first screen.
const mostTradeOffMetrics = 6

// overview returns the first screen of the HTML report, and the sentences that follow it.
func (r *Result) overview() *report.Overview {
	o := &report.Overview{Sentence: r.answer(), Evidence: r.allEvidence(), RiskLevel: report.DataKept, Caveats: r.caveats(), Warnings: r.Warnings}
	o.Findings = slices.DeleteFunc(r.findings(), func(s string) bool { return s == o.Sentence || slices.Contains(o.Evidence, s) })
	o.Findings = withoutEmpty([]string{r.DescribeServer(), r.testedSizes()}, o.Findings)
	o.Sentence = strings.Join(append([]string{o.Sentence}, r.movedAnswers()...), " ")

	for _, a := range r.Arms {
		if level := a.riskLevel(); level != report.DataKept && o.RiskLevel != report.DataLost {
			o.RiskLevel = level
		}
	}
	if o.RiskLevel == report.DataLost { // the box is red, so it is only about those arms
		o.Evidence, o.Findings = r.evidence(LosesData, RefusesToStart), append(o.Findings, r.evidence(NotTested, Safe)...)
	}

	switch {
	case r.isUnreliable():
	case len(r.Arms) > 2 || r.study.Axes != nil:
		o.Scatter, _ = r.TradeOffChart() // the command reports an axis that has no figures
	case len(r.Arms) == 2:
		o.ChartTitle = "What " + r.Arms[1].Name + " gains and pays, compared with " + r.Arms[0].Name
		o.Changes = r.gainsAndCosts(r.Arms[1])
	}
	return o
}

func (a *Arm) riskLevel() report.RiskLevel {
	return map[Safety]report.RiskLevel{
		Safe: report.DataKept, NotTested: report.DataLossUntested, LosesData: report.DataLost, RefusesToStart: report.DataLost,
	}[a.Verdict.Result]
}

// answer returns the result in one sentence.
func (r *Result) answer() string {
	if len(r.Gaps) > 0 {
		return "The study is inconclusive: " + r.Gaps.Summary() + "."
	}
	if r.isUnreliable() {
		return "This study does not predict your server."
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
	sentence := withoutEmpty(r.changes(), r.withheldSentences(), []string{"The study has no result yet."})[0]
	switch unsafe := r.armsWhere((*Arm).isUnsafe); len(unsafe) {
	case 1:
		return strings.TrimSuffix(sentence, ".") + "; " + unsafe[0].Name + " is unsafe."
	case 2:
		return strings.TrimSuffix(sentence, ".") + "; both arms are unsafe."
	}
	return sentence
}

// leaders names the best of many arms, among those that kept their data.
func (r *Result) leaders() string {
	arms := slices.DeleteFunc(slices.Clone(r.Arms), (*Arm).isUnsafe)
	if len(arms) == 0 {
		return "Every arm is unsafe."
	}

	var clauses []string
	priced := map[*Arm]bool{}
	lead := func(m Metric, sign float64, most, more string) {
		var best *Arm
		for _, a := range arms {
			change := a.Metrics[m.Key].Change
			improves := change != nil && sign*change.Median > 0 && a.differs(r.referenceOf(a), m.Key)
			if improves && (best == nil || sign*change.Median > sign*best.Metrics[m.Key].Change.Median) {
				best = a
			}
		}
		if best == nil {
			clauses = append(clauses, "no arm "+more)
			return
		}
		change := r.describeChange(best, m.Key) + inFewerSeeds(m.Key, best, r.referenceOf(best))
		if cost := r.describeLargestCost(best); cost != "" && !priced[best] {
			priced[best] = true
			change += ", at the price of " + cost
		}
		name := r.nameChange(best)
		if r.study.crossesOptions() { // its figure need not be the best of all, because the other values have an effect too
			name, most = best.Name, "gains most in "+m.Name
		}
		clauses = append(clauses, fmt.Sprintf("%s %s (%s)", name, most, change))
	}

	asked := r.askedMetrics()
	for _, m := range asked {
		if isHigherBetter(m.Key) {
			lead(m, 1, "has the highest "+m.Name, "clearly raises "+m.Name)
		} else {
			lead(m, -1, "has the lowest "+m.Name, "clearly lowers "+m.Name)
		}
	}
	if asked == nil && r.comparesThroughput() {
		lead(throughputMetrics[0], 1, "is fastest", "is clearly faster")
	}
	if asked == nil && r.comparesWAL() {
		lead(costMetrics[0], -1, "writes the least WAL", "clearly writes less WAL")
	}

	// The largest gain may be in neither of those figures.
	pairs := r.pairWithReference(arms)
	if gains := slices.DeleteFunc(r.largestEffects(r.secondaryMetrics(pairs), pairs), effect.isCost); len(gains) > 0 && asked == nil {
		lead(gains[0].Metric, -1, "has the lowest "+gains[0].Name, "")
	}

	if len(clauses) == 0 {
		return "The table compares the arms with " + r.nameReference() + "."
	}

	opening := "Compared with " + r.nameReference()
	if unsafe := len(r.Arms) - len(arms); unsafe > 0 {
		opening += " and leaving out " + format.Plural(unsafe, "unsafe arm")
	}
	return opening + ", " + strings.Join(clauses, "; ") + "."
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

// tradeOffMetrics returns throughput, WAL volume, and the other metrics that change most in an arm.
func (r *Result) tradeOffMetrics(a *Arm) []Metric {
	pairs := [][2]*Arm{{a, r.Arms[0]}}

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

// gainsAndCosts compares an arm with the first.
func (r *Result) gainsAndCosts(a *Arm) (bars []report.Change) {
	add := func(m Metric, change stats.Estimate, higherIsBetter, detectable bool) {
		text := cmp.Or(r.rangeOfChange(a, m.Key), formatChange(change)) + inFewerSeeds(m.Key, a, r.Arms[0])
		bar := report.Change{Name: m.Name, Text: text, Percent: math.Abs(change.Median)}
		bar.Gain, bar.Uncertain = higherIsBetter == (change.Median > 0), !detectable
		bars = append(bars, bar)
	}

	if first := r.Arms[0].Capacity; first != nil && first.Headroom > 0 && !r.withholds(Throughput) {
		change := a.Capacity.Headroom/first.Headroom - 1
		add(Metric{Name: "headroom"}, stats.Estimate{Median: 100 * change, N: 1}, true, math.Abs(change) >= leastSpeedGain)
	}
	for _, m := range r.tradeOffMetrics(a) {
		if change := a.Metrics[m.Key].Change; change != nil {
			add(m, *change, m.Key == Throughput, a.differs(r.Arms[0], m.Key))
		}
	}
	return bars
}
