package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/compare"
	"tornpage/experiments/internal/validated"
	"tornpage/experiments/report"
	"tornpage/experiments/stats"
	"tornpage/experiments/study/internal/describe"
	"tornpage/internal/format"
)

// Brief is as much of a result as fits on one screen. Its parts are printed with a blank line
// between them, and their paragraphs are folded already.
type Brief struct {
	Setup, Answer []string
	Table         compare.Table
}

// Brief returns the server, the answer, the risk, the nearest known error and one table, within
// so many lines of a width. Further sentences of the summary fill the lines that remain.
func (r *Result) Brief(lines, width int) Brief {
	const blankLines, fewestRows = 2, 3
	fold := func(paragraphs ...[]string) (folded []string) {
		for _, p := range withoutEmpty(paragraphs...) {
			folded = append(folded, report.Fold(p, width))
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
		knownError = append(knownError, r.validation(validated.All()))
	}

	// With many arms, the leaders stand in for each comparison, and then the worst risk for each arm's.
	shortAnswer := []string{r.answer(), r.rangesSentence()}
	var head, tail []string
	for _, version := range [][2][]string{{r.headline(), r.risks()}, {shortAnswer, r.risks()}, {shortAnswer, r.worstRisks()}} {
		head, tail = fold(version[0], r.assumptionSentences(true), r.stallSentences(), r.withheldSentences()), fold(version[1], r.advice(), knownError)
		if height(head)+height(tail)+len(b.Table.Rows) <= room {
			break
		}
	}
	room -= height(head) + height(tail)

	if rows := max(room, fewestRows); len(b.Table.Rows) > rows {
		more := make([]string, len(b.Table.Header))
		more[0] = fmt.Sprintf("%d more", len(b.Table.Rows)-rows+1)
		b.Table.Rows = append(b.Table.Rows[:rows-1], more)
	}
	room -= len(b.Table.Rows)

	var notes []string
	for _, note := range fold(r.qualifications()) {
		if h := height([]string{note}); h <= room {
			notes, room = append(notes, note), room-h
		}
	}
	b.Answer = slices.Concat(head, tail, notes)
	return b
}

// qualifications are the sentences of the summary that a brief has only if they fit, the most important first.
func (r *Result) qualifications() []string {
	var speed, lag []string
	if !r.withholds(Throughput) {
		speed = []string{r.bottlenecks()}
		lag = r.lagSentences()
	}
	return withoutEmpty(r.designNotes(r.armsWhere((*Arm).outside)), r.checkpointSentences(), []string{r.restoreLoss()},
		lag, r.imagelessSentences(), speed, r.assumptionSentences(false), r.baselineCaveats(), []string{r.recoveryTimes(), r.prototypeAdvice()})
}

// briefTable has a line for each arm, with as many of the main figures as fit.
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
	add := func(header string, cell func(*Arm) string) {
		if r.addColumn(&t, header, cell); fits() {
			return
		}
		t.Right, t.Header = t.Right[:len(t.Right)-1], t.Header[:len(t.Header)-1]
		for i, row := range t.Rows {
			t.Rows[i] = row[:len(row)-1]
		}
	}
	addMetrics := func(metrics ...Metric) {
		for _, m := range r.measured(metrics) {
			add(m.Name, func(a *Arm) string { return r.briefCell(a, m) })
		}
	}

	if !r.fixedRate {
		addMetrics(throughputMetrics[0])
	} else if len(r.fullLoad) > 0 && !r.withholds(Throughput) {
		add("headroom", r.headroomCell)
	}
	addMetrics(costMetrics[0])
	hasCost := func(a *Arm) bool { return r.describeLargestCost(a) != "-" }
	if len(r.Arms) > 2 && slices.ContainsFunc(r.Arms, hasCost) {
		add("largest cost", r.describeLargestCost)
	}
	addMetrics(slices.Concat(r.ownMetrics(), []Metric{latencyMetrics[2], costMetrics[4], dataWrites})...)
	return t
}

// briefCell prints a figure, and its change from the first arm if that is detectable.
func (r *Result) briefCell(a *Arm, m Metric) string {
	s := a.Metrics[m.Key]
	switch {
	case m.Key == Recovery && (a.failedRecovery() != "" || s.N == 0 && len(a.Points) > 0):
		return cmp.Or(a.failedRecovery(), "refused")
	case s.N == 0:
		return "-"
	case a.isUnbounded(m.Key):
		return "unbounded"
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
		return "×" + report.Number(describe.Round(1+change.Median/100, 2))
	}
	return withSign(change.Median, formatPercent(change))
}

// describeLargestCost names the metric in which an arm is furthest behind the first.
func (r *Result) describeLargestCost(a *Arm) string {
	pairs := [][2]*Arm{{a, r.Arms[0]}}
	effects := r.largestEffects(slices.Concat(headlineMetrics, r.secondaryMetrics(pairs)), pairs)
	if i := slices.IndexFunc(effects, effect.isCost); i >= 0 {
		return effects[i].Name + " " + cmp.Or(r.rangeOfChange(a, effects[i].Key), formatChange(effects[i].highest))
	}
	return "-"
}
