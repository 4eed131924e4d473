package study

import (
	"cmp"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/stats"
	"tornpage/experiments/study/validated"
	"tornpage/internal/format"
)

// Brief is the short form of a result. Its parts are printed with a blank line
// between them, and their paragraphs are folded already.
type Brief struct {
	Setup, Answer []string
	Table         compare.Table
}

// Brief returns the server, the answer, the risk, the known errors and a table of all arms.
// None of those is cut. If they take fewer than so many lines of a width, further sentences of the summary follow.
func (r *Result) Brief(lines, width int) Brief {
	const blankLines, mostComparisons = 2, 3
	fold := func(paragraphs ...[]string) (folded []string) {
		for _, p := range withoutEmpty(paragraphs...) {
			folded = append(folded, format.Wrap("", "", p, width))
		}
		return folded
	}
	height := func(paragraphs []string) int {
		return len(paragraphs) + strings.Count(strings.Join(paragraphs, ""), "\n")
	}

	b := Brief{Setup: fold([]string{r.title(), r.DescribeServer(), r.scaling()}), Table: r.briefTable(width)}
	room := lines - blankLines - height(b.Setup) - 1 // the table's header
	knownError := []string{r.baselineSentence(), r.uncheckedFit(), r.assumedInputs(), r.accuracy()}
	if r.Baseline == nil {
		knownError = append(knownError, strings.TrimSpace(r.validation(validated.All())+" "+r.extremeErrors(validated.All())))
	}

	knownError = append(knownError, r.partialCycles())
	room -= len(b.Table.Rows)

	var speed []string
	if !r.withholds(Throughput) {
		speed = fold([]string{r.bottlenecks(), r.checkpointDip()})
		if r.hasGrowingLag() {
			speed = append(speed, fold(r.lagSentences())...)
		}
	}

	headline := withoutEmpty(r.headline())
	head, tail := fold(headline, r.reservations()), fold(r.risks(), r.safetyWarnings(), r.advice(), knownError)
	if height(head)+height(speed)+height(tail) > room {
		tail = fold(r.worstRisks(), r.safetyWarnings(), r.advice(), knownError)
		if len(headline) > mostComparisons { // the leaders stand in for them, and the table has each arm's cost
			head = fold([]string{r.answer(), r.rangesSentence()}, r.reservations())
		}
	}
	head = append(head, speed...)
	room -= height(head) + height(tail)

	var notes []string
	for _, note := range fold(r.qualifications()) {
		if h := height([]string{note}); h <= room {
			notes, room = append(notes, note), room-h
		}
	}
	b.Answer = slices.Concat(head, tail, notes)
	return b
}

// safetyWarnings are the sentences about safety besides the risk. A brief has them all, however little room there is.
func (r *Result) safetyWarnings() []string {
	return withoutEmpty(r.safetyConditions(), []string{r.restoreLoss(), r.rewindCost(), r.prototypeAdvice()}, r.designNotes(r.armsWhere((*Arm).outside)))
}

// qualifications are the sentences of the summary that a brief has only if they fit, the most important first.
func (r *Result) qualifications() []string {
	var lag []string
	if !r.withholds(Throughput) && !r.hasGrowingLag() {
		lag = r.lagSentences()
	}
	return withoutEmpty([]string{r.cliffSentence(), r.hintBitBurst(), r.missedDistances(), r.distortedImages()}, lag, []string{r.backupCost(), r.rewindNeedsHints(), r.unestimatedCosts()},
		r.assumptionSentences(false), r.baselineCaveats(), []string{r.recoveryTimes()})
}

// briefTable has a line for each arm, with its speed, its WAL volume and as many other figures as fit.
func (r *Result) briefTable(width int) compare.Table {
	t := r.newTable("")
	if len(t.Header) == 0 {
		t = compare.Table{Header: []string{"scenario"}, Rows: [][]string{{r.Arms[0].run.Scenario.Name}}}
	}
	fits := func() bool {
		const gap = 2
		total := -gap
		for column, header := range t.Header {
			widest := format.Columns(header)
			for _, row := range t.Rows {
				widest = max(widest, format.Columns(row[column]))
			}
			total += gap + widest
		}
		return total <= width
	}
	required := true
	add := func(header string, cell func(*Arm) string) {
		if r.addColumn(&t, header, cell); required || fits() {
			return
		}
		t.Right, t.Header = t.Right[:len(t.Right)-1], t.Header[:len(t.Header)-1]
		for i, row := range t.Rows {
			t.Rows[i] = row[:len(row)-1]
		}
	}
	addMetrics := func(metrics ...Metric) {
		for _, m := range r.measured(metrics) {
			if !slices.Contains(t.Header[len(r.study.Factors):], m.Name) {
				add(m.Name, func(a *Arm) string { return r.briefCell(a, m) })
			}
		}
	}

	if !r.fixedRate {
		addMetrics(throughputMetrics[0])
	} else if len(r.fullLoad) > 0 && !r.withholds(Throughput) {
		add("headroom", r.headroomCell)
	}
	addMetrics(costMetrics[0])

	required = false
	hasCost := func(a *Arm) bool { return r.describeLargestCost(a) != "-" }
	if len(r.Arms) > 2 && slices.ContainsFunc(r.Arms, hasCost) {
		add("largest cost", r.describeLargestCost)
	}
	addMetrics(slices.Concat(r.ownMetrics(), r.mostMovedMetric(), []Metric{latencyMetrics[2], costMetrics[4], dataWrites})...)
	return t
}

// mostMovedMetric returns the secondary metric in which some arm differs most from the first, if there is one.
func (r *Result) mostMovedMetric() []Metric {
	pairs := r.pairWithFirst(r.Arms[1:])
	if effects := r.largestEffects(r.secondaryMetrics(pairs), pairs); len(effects) > 0 {
		return []Metric{effects[0].Metric}
	}
	return nil
}

// briefCell prints a figure, and its change from the first arm if that is detectable.
func (r *Result) briefCell(a *Arm, m Metric) string {
	s := a.Metrics[m.Key]
	switch {
	case a.Withheld[m.Key] != "":
		return "withheld"
	case m.Key == Recovery && (a.failedRecovery() != "" || s.N == 0 && len(a.Points) > 0):
		return cmp.Or(a.failedRecovery(), "refused")
	case s.N == 0:
		return "-"
	case a.isUnbounded(m.Key):
		return "unbounded"
	case a.cliffCell(m.Key) != "":
		return a.cliffCell(m.Key)
	}

	first := r.Arms[0]
	differsSlightly := func(a *Arm) bool {
		return a.differs(first, m.Key) && withinFactor(a.Metrics[m.Key].Median, first.Metrics[m.Key].Median, smallChange)
	}
	if slices.ContainsFunc(r.Arms, differsSlightly) {
		s.Estimate = stats.Estimate{Median: s.Median}
	}

	text := strings.NewReplacer(" txn/s", "/s", "bytes/txn", "B/txn").Replace(formatQuantity(s.Estimate, m.Unit))
	if ranged := r.rangeOfChange(a, m.Key); ranged != "" {
		text += " " + ranged
	} else if s.Change != nil && a.differs(r.Arms[0], m.Key) {
		text += " " + formatChange(*s.Change)
	}
	return text
}

// formatChange prints a change in percent or, if it is very large, as a factor.
func formatChange(change stats.Estimate) string {
	if change.Median >= 900 {
		return "×" + format.Number(describe.Round(1+change.Median/100, 2))
	}
	return withSign(change.Median, formatPercent(change))
}

// describeLargestCost names the metric in which an arm is furthest behind the first, unless it can lose data.
func (r *Result) describeLargestCost(a *Arm) string {
	if a.harm() != "" || a.isUnprotected() {
		return "data loss"
	}

	pairs := [][2]*Arm{{a, r.Arms[0]}}
	effects := r.largestEffects(slices.Concat(headlineMetrics, r.secondaryMetrics(pairs)), pairs)
	for _, isCost := range []func(effect) bool{r.isRealCost, effect.isCost} {
		if i := slices.IndexFunc(effects, isCost); i >= 0 {
			return effects[i].Name + " " + cmp.Or(r.rangeOfChange(a, effects[i].Key), formatChange(effects[i].highest))
		}
	}
	if costs := r.newCosts(r.secondaryMetrics(pairs), pairs); len(costs) > 0 {
		return costs[0].Name + " " + r.briefCell(a, costs[0].Metric)
	}
	return "-"
}
