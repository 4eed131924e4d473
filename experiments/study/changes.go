package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/scenario/protection"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
	"tornpage/model/estimate"
)

// changes compares the levels of each factor with its first.
func (r *Result) changes() (sentences []string) {
	if a := r.Arms[0]; len(r.Arms) == 1 && len(a.Points) > 0 {
		return []string{r.describeAlone(a)}
	}
	for i, f := range r.study.Factors {
		if isQuantity(f.Levels[0].Label) {
			sentences = append(sentences, r.peaks(i))
		}
		for _, level := range r.comparedLevels(i) {
			sentences = append(sentences, r.change(i, level))
		}
	}

	if slices.ContainsFunc(r.Ranges, func(found Range) bool { return found.Arm == r.Arms[0].Name }) {
		sentences = append(sentences, r.describeAlone(r.Arms[0]))
	}
	return sentences
}

// comparedLevels returns the levels that the summary compares with the first. Of many, it takes
// only the last, unless that changes nothing and so would hide the levels that do.
func (r *Result) comparedLevels(factor int) (levels []int) {
	f := r.study.Factors[factor]
	mostLevels := 6
	if isQuantity(f.Levels[0].Label) { // the peak and the ends of a range say enough
		mostLevels = 2
	}

	hasEffect := func(level int) bool {
		pairs := r.pairs(factor, level)
		metrics := r.measured(slices.Concat(headlineMetrics, r.secondaryMetrics(pairs)))
		return slices.ContainsFunc(metrics, func(m Metric) bool { return newEffect(m, pairs).size() > 0 })
	}
	last := len(f.Levels) - 1
	for level := 1; level <= last; level++ {
		if len(f.Levels) <= mostLevels || level == last || !hasEffect(last) && hasEffect(level) {
			levels = append(levels, level)
		}
	}
	return levels
}

// describeAlone gives the throughput and WAL volume of one arm.
func (r *Result) describeAlone(a *Arm) string {
	var clauses, inputs []string
	add := func(m Metric, verb, unit, rest string) {
		if r.withholds(m.Key) || a.Withheld[m.Key] != "" {
			return
		}
		figure := formatQuantity(a.Metrics[m.Key].Estimate, unit)
		if ranged, on := r.describeRange(m, [][2]*Arm{{a, a}}); ranged != "" {
			figure, inputs = ranged+" "+unit, append(inputs, on...)
		}
		clauses = append(clauses, verb+" "+figure+rest)
	}
	add(headlineMetrics[0], "runs", "txn/s", "")
	add(headlineMetrics[1], "writes", "bytes", " of WAL per transaction")

	if len(clauses) == 0 {
		return ""
	}
	return a.Name + " " + format.List(clauses) + dependingOn(inputs) + "."
}

// peaks names the levels of a factor at which throughput is higher than at both ends of its range.
func (r *Result) peaks(factor int) string {
	const mostPhrases = 4
	if r.withholds(Throughput) {
		return ""
	}
	f := r.study.Factors[factor]
	var phrases []string
	for _, ends := range r.pairs(factor, len(f.Levels)-1) {
		last, first := ends[0], ends[1]
		peak, others := first, r.study.nameLevels(first.levels, factor)
		for _, a := range r.Arms {
			if r.study.nameLevels(a.levels, factor) == others && a.Metrics[Throughput].Median > peak.Metrics[Throughput].Median {
				peak = a
			}
		}
		fall := newEffect(throughputMetrics[0], [][2]*Arm{{last, peak}})
		if !peak.differs(first, Throughput) || fall.size() == 0 {
			continue
		}
		phrase := fmt.Sprintf("at %s=%s with %s txn/s, and is %s lower at %[1]s=%[5]s", f.Name, peak.Settings[f.Name],
			formatSingle(peak.Metrics[Throughput].Median), formatPercent(fall.lowest), last.Settings[f.Name])
		if others != "" {
			phrase += " (" + others + ")"
		}
		phrases = append(phrases, phrase)
	}
	if len(phrases) == 0 {
		return ""
	} else if len(phrases) > mostPhrases {
		phrases = append(phrases[:mostPhrases], "the table has the other peaks")
	}
	return "Throughput peaks " + strings.Join(phrases, "; ") + "."
}

// pairs returns each arm with a level of a factor, and the arm that differs only by having its first.
func (r *Result) pairs(factor, level int) (pairs [][2]*Arm) {
	if r.study.crossesOptions() {
		a := r.Arms[level]
		if a == r.referenceOf(a) || len(a.Points) == 0 || len(r.referenceOf(a).Points) == 0 {
			return nil
		}
		return r.pairWithReference([]*Arm{a})
	}

	var with, without []*Arm
	for _, a := range r.Arms {
		if a.levels[factor] == level {
			with = append(with, a)
		}
		if a.levels[factor] == 0 { // with a single level, each arm is its own pair
			without = append(without, a)
		}
	}
	for i := range with {
		if len(with[i].Points) > 0 && len(without[i].Points) > 0 {
			pairs = append(pairs, [2]*Arm{with[i], without[i]})
		}
	}
	return pairs
}

// pairWithReference pairs each of the arms with the one that it is compared with.
func (r *Result) pairWithReference(arms []*Arm) (pairs [][2]*Arm) {
	for _, a := range arms {
		pairs = append(pairs, [2]*Arm{a, r.referenceOf(a)})
	}
	return pairs
}

// change compares a level of a factor with its first.
func (r *Result) change(factor, level int) string {
	f := r.study.Factors[factor]
	effects := r.describePairs(r.pairs(factor, level))
	if effects == "" {
		return ""
	}
	from := f.Levels[r.study.references()[level]]
	return fmt.Sprintf("Compared with %s, %s %s.", f.nameLevel(from.Label), f.nameLevel(f.Levels[level].Label), effects)
}

// secondaryMetrics returns the metrics besides throughput and WAL volume in which pairs of arms can be compared.
func (r *Result) secondaryMetrics(pairs [][2]*Arm) []Metric {
	secondary := slices.Concat(latencyMetrics, costMetrics[1:], reconstructionMetrics, lagMetrics[2:3], r.comparableOwnMetrics(pairs))
	if len(r.armsWith(protection.CopyOnWrite)) > 0 { // the database's own writes leave out what the file system adds
		secondary[slices.IndexFunc(secondary, func(m Metric) bool { return m.Key == DiskBytes })] = deviceWrites
	}
	if distortsImages(pairs) {
		secondary = slices.Concat(latencyMetrics, reconstructionMetrics, lagMetrics[2:3], r.comparableOwnMetrics(pairs))
	}
	if r.Baseline != nil { // recovery time has its own sentence, which says what it rests on
		secondary = slices.DeleteFunc(secondary, func(m Metric) bool { return m.Key == Recovery })
	}

	// Under faults, the replica of an arm that stops committing has no lag.
	if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.run.HasFaults() }) {
		secondary = slices.DeleteFunc(secondary, func(m Metric) bool { return m.Key == LagMax })
	}
	return secondary
}

// describePairs describes throughput and WAL volume. Of the other metrics, it names the two that
// changed most, the largest gain, the largest cost, and any cost that the first arm does not have at all.
// If the user has chosen axes, it describes those, and of all other metrics only the largest cost.
func (r *Result) describePairs(pairs [][2]*Arm) string {
	if len(pairs) == 0 {
		return ""
	}
	main, secondary := headlineMetrics, r.secondaryMetrics(pairs)
	if distortsImages(pairs) {
		main = main[:1]
	}
	asked := r.askedMetrics()
	if asked != nil {
		isAsked := func(m Metric) bool {
			return slices.ContainsFunc(asked, func(axis Metric) bool { return axis.Key == m.Key })
		}
		main, secondary = asked, slices.DeleteFunc(slices.Concat(main, secondary), isAsked)
	}

	var clauses, rangeClauses, inputs, undecidedClauses, unchanged []string
	for _, m := range r.measured(main) {
		if text, on := r.describeRange(m, pairs); text != "" {
			rangeClauses, inputs = append(rangeClauses, text), append(inputs, on...)
		} else if e := newEffect(m, pairs); e.size() > 0 {
			clauses = append(clauses, e.String())
		} else if text := undecided(m, pairs); text != "" {
			undecidedClauses = append(undecidedClauses, text)
		} else if e.compared && (m.Key != Throughput || r.comparesThroughput()) && !r.mayMissEffects() {
			unchanged = append(unchanged, m.Name)
		}
	}

	others := onePerQuantity(r.largestEffects(secondary, pairs))
	largestCost, largestGain := slices.IndexFunc(others, effect.isCost), slices.IndexFunc(others, effect.isGain)
	largestRealCost := slices.IndexFunc(others, r.isRealCost)
	for i, e := range others {
		// Beside a range, a change of less than a factor of two is as uncertain.
		isLarge := i == largestCost || (i < 2 || i == largestGain) && (len(inputs) == 0 || e.size() > math.Ln2)
		if i != largestRealCost && (!isLarge || asked != nil) {
			continue
		}

		if text, on := r.describeRange(e.Metric, pairs); text != "" {
			rangeClauses, inputs = append(rangeClauses, text), append(inputs, on...)
		} else {
			clauses = append(clauses, e.String())
		}
	}
	for _, e := range r.newCosts(secondary, pairs) {
		clauses = append(clauses, e.String())
	}
	clauses = append(clauses, undecidedClauses...)
	if len(unchanged) > 0 {
		clauses = append(clauses, "makes no detectable difference to "+strings.Join(unchanged, " or "))
	}
	return format.List(append(clauses, rangeClauses...)) + dependingOn(inputs)
}

// largestEffects returns the metrics that differ within some pair, the largest difference first.
func (r *Result) largestEffects(metrics []Metric, pairs [][2]*Arm) (effects []effect) {
	for _, m := range r.measured(metrics) {
		if e := newEffect(m, pairs); e.size() > 0 && !e.fromZero() {
			effects = append(effects, e)
		}
	}
	slices.SortStableFunc(effects, func(a, b effect) int { return cmp.Compare(b.size(), a.size()) })
	return effects
}

// newCosts returns the metrics that rise from zero, and so have no size to be ranked by.
func (r *Result) newCosts(metrics []Metric, pairs [][2]*Arm) (effects []effect) {
	for _, m := range r.measured(metrics) {
		if e := newEffect(m, pairs); e.fromZero() {
			effects = append(effects, e)
		}
	}
	return effects
}

// onePerQuantity keeps only the first of a quantity's percentiles, unless they move in opposite directions.
func onePerQuantity(effects []effect) (kept []effect) {
	quantity := strings.NewReplacer(" p50", "", " p99", "").Replace
	for _, e := range effects {
		if !slices.ContainsFunc(kept, func(k effect) bool { return quantity(k.Name) == quantity(e.Name) && k.isCost() == e.isCost() }) {
			kept = append(kept, e)
		}
	}
	return kept
}

// largestCostFirst moves the largest cost to the front, so that a list which is cut short keeps it.
func largestCostFirst(effects []effect) []effect {
	if i := slices.IndexFunc(effects, effect.isCost); i > 0 {
		return slices.Concat(effects[i:i+1], effects[:i], effects[i+1:])
	}
	return effects
}

// undecided describes a large change whose interval includes zero, which a reader must not
// take for no difference. It returns "" if no pair has one.
func undecided(m Metric, pairs [][2]*Arm) string {
	const largeChange = 10 // percent
	var largest stats.Estimate
	var edges float64
	for _, p := range pairs {
		if change := effectOn(m.Key, p[0], p[1]).Estimate; math.Abs(change.Median) > math.Abs(largest.Median) {
			largest, edges = change, countingError(m.Key, p[:]...)
		}
	}
	if math.Abs(largest.Median) < largeChange {
		return ""
	}

	remedy := "more seeds"
	if math.Abs(largest.Median) < 100*edges {
		remedy = "a longer --duration"
	}
	return fmt.Sprintf("needs %s to confirm a change of %s in %s", remedy, withSign(largest.Median, formatPercent(largest)), m.Name)
}

// effect is how a metric differs within pairs of arms.
type effect struct {
	Metric
	pairs           [][2]*Arm
	lowest, highest stats.Estimate // changes in percent; 0 for a pair without a detectable difference
	compared        bool           // both arms of some pair have the metric
}

func newEffect(m Metric, pairs [][2]*Arm) effect {
	e := effect{Metric: m, pairs: pairs}
	for i, p := range pairs {
		own, _ := p[0].paired(p[1], m.Key)
		e.compared = e.compared || len(own) > 0

		var change stats.Estimate
		if p[0].differs(p[1], m.Key) {
			change = p[0].changeFrom(p[1], m.Key)
			if change.N == 0 {
				change.Median = math.Inf(1)
			}
		}

		if i == 0 || change.Median < e.lowest.Median {
			e.lowest = change
		}
		if i == 0 || change.Median > e.highest.Median {
			e.highest = change
		}
	}
	return e
}

// fromZero reports whether a baseline measured 0, so that the change has no percentage.
func (e effect) fromZero() bool { return math.IsInf(e.highest.Median, 1) }

// isCost reports whether the metric gets worse in some pair.
func (e effect) isCost() bool {
	if e.Key == Throughput {
		return e.lowest.Median < 0
	}
	return e.highest.Median > 0
}

// isRealCost reports whether an effect costs time or a resource. Chain lengths, images built and a design's own counters only explain such costs.
func (r *Result) isRealCost(e effect) bool {
	explains := slices.ContainsFunc(slices.Concat(reconstructionMetrics, r.ownMetrics()), func(m Metric) bool { return m.Key == e.Key })
	return e.isCost() && (!explains || e.Unit == "µs")
}

func (e effect) isGain() bool { return !e.isCost() }

// servesSameLoad reports whether two arms keep up with the same offered load. Only random arrivals then set their throughputs apart.
func (a *Arm) servesSameLoad(other *Arm) bool {
	faultless := !a.run.HasFaults() && !other.run.HasFaults()
	return a.Bottleneck == estimate.Offered && other.Bottleneck == estimate.Offered && a.run.Number("rate") == other.run.Number("rate") && faultless
}

// differs reports whether a metric differs between two arms by more than noise.
func (a *Arm) differs(other *Arm, key string) bool {
	if key == Throughput && a.servesSameLoad(other) || a.isUnbounded(key) || other.isUnbounded(key) {
		return false
	}

	if a.mayEqualOnCliff(other, key) || other.mayEqualOnCliff(a, key) {
		return false
	}

	if key == Recovery && (a.failedRecovery() != "" || other.failedRecovery() != "") {
		return false
	}

	d := stats.Difference(a.paired(other, key))
	if change := a.changeFrom(other, key); change.N > 0 {
		least := max(leastChange, countingError(key, a, other))
		if a.Scale != other.Scale { // their errors of scaling do not cancel
			least = max(least, alternatives.ScaleTolerance)
		}
		if change.N == 1 && a.estimate == nil {
			return exceedsNoiseOfOneSeed(key, change.Median/100) && math.Abs(change.Median) >= 100*least
		}
		return math.Abs(change.Median) >= 100*least && (change.N == 1 || change.Excludes(0))
	}
	return d.N > 0 && d.Median != 0 && (d.N == 1 || d.Excludes(0))
}

// exceedsNoiseOfOneSeed reports whether a relative change is beyond what another seed usually causes.
// The fewer events decide a metric, the more that is.
func exceedsNoiseOfOneSeed(key string, change float64) bool {
	switch {
	case slices.Contains([]string{LagMax, LagMaxMiB, LongestStall, CatchUp}, key):
		return max(1+change, 1/(1+change)) >= leastMaximumFactorOfOneSeed
	case strings.Contains(key, "p99"), key == Recovery:
		return math.Abs(change) >= leastTailChangeOfOneSeed
	}
	return math.Abs(change) >= leastChangeOfOneSeed
}

// failedRecovery returns "refused" or "corrupt" if no measured run got its data back, however quickly it restarted.
func (a *Arm) failedRecovery() string {
	switch {
	case len(a.Points) == 0, slices.ContainsFunc(a.Points, func(p *Point) bool { return p.Outcome != Refused && p.Outcome != Corrupt }):
		return ""
	case slices.ContainsFunc(a.Points, func(p *Point) bool { return p.Outcome == Corrupt }):
		return "corrupt"
	}
	return "refused"
}

// countingError returns the share by which the transactions that are under way at the ends of the
// window can move a metric. More seeds need not average it out, because sessions commit in step.
func countingError(key string, arms ...*Arm) (share float64) {
	if key != Throughput && !strings.HasSuffix(key, perTxn) {
		return 0
	}

	for _, a := range arms {
		if window := a.Metrics[WindowSeconds].Median; window > 0 {
			seconds := a.Metrics[TxnP50].Median / 1000
			if a.isOverloaded() { // its latency is mostly backlog
				seconds = a.run.Number("clients") / a.Metrics[Throughput].Median
			}
			share = max(share, seconds/window)
		}
	}
	return share
}

func (e effect) size() float64 {
	return max(math.Abs(math.Log1p(e.lowest.Median/100)), math.Abs(math.Log1p(e.highest.Median/100)))
}

func (e effect) String() string {
	if e.fromZero() {
		highest := slices.MaxFunc(e.pairs, func(a, b [2]*Arm) int {
			return cmp.Compare(a[0].Metrics[e.Key].Median, b[0].Metrics[e.Key].Median)
		})
		return fmt.Sprintf("raises %s from 0 to %s", e.Name, formatQuantity(highest[0].Metrics[e.Key].Estimate, e.Unit))
	}
	verb, least, most := "raises", formatPercent(e.lowest), formatPercent(e.highest)
	switch {
	case e.lowest.Median < 0 && e.highest.Median > 0:
		return fmt.Sprintf("changes %s by -%s to +%s", e.Name, least, most)
	case e.lowest.Median < 0:
		verb, least, most = "lowers", most, least
	}
	switch {
	case len(e.pairs) == 1:
		from, to := e.pairs[0][1].Metrics[e.Key], e.pairs[0][0].Metrics[e.Key]
		return fmt.Sprintf("%s %s by %s%s (%s)", verb, e.Name, most, inFewerSeeds(e.Key, e.pairs[0][:]...), formatFromTo(from.Estimate, to.Estimate, e.Unit))
	case least == most:
		return fmt.Sprintf("%s %s by %s", verb, e.Name, most)
	case least == "0%":
		return fmt.Sprintf("%s %s by up to %s", verb, e.Name, most)
	}
	return fmt.Sprintf("%s %s by %s to %s", verb, e.Name, least, most)
}
