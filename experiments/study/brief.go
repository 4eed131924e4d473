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

// Brief is the short form of a result.
type Brief struct {
	Answer string // one sentence
	Table  compare.Table
	Notes  []string
}

// Brief returns the answer, a table of all arms that tries to fit a width, and the most important notes that fit in so many words.
func (r *Result) Brief(words, width int) Brief {
	b := Brief{Answer: r.answer(), Table: r.briefTable(width)}
	for _, note := range r.briefNotes(b.Table) {
		if n := len(strings.Fields(note)); n <= words && note != b.Answer {
			b.Notes, words = append(b.Notes, note), words-n
		}
	}
	return b
}

// briefNotes returns the notes in order of importance: damage, what would make the table mislead, the server and the known error.
func (r *Result) briefNotes(table compare.Table) []string {
	var premises, untested, lag []string
	switch {
	case r.isUnreliable():
		premises = r.headline()
	case r.Baseline != nil && !r.predictsSpeed():
		premises = []string{r.speedWithheld()}
	case r.hasRange() && !r.fixedRate:
		premises = r.ranges()
	}
	if r.study.Crashes > 0 {
		untested = r.evidence(NotTested)
	}
	if !r.withholds(Throughput) && r.hasGrowingLag() {
		lag = r.lagSentences()
	}

	if r.Estimate != nil {
		premises = append(premises, "These figures are estimates from a model, whose error at this size is unknown.")
	}

	latencies := slices.DeleteFunc(slices.Clone(latencyMetrics), func(m Metric) bool {
		header, _ := r.columnHeader(m)
		return !slices.Contains(table.Header, header)
	})

	knownError := []string{r.baselineSentence(), r.uncheckedFit(), r.assumedInputs(), r.accuracy()}
	if r.Baseline == nil {
		_, nearest := r.validation(validated.All())
		knownError = append(knownError, nearest)
	}
	return withoutEmpty(r.evidence(LosesData, RefusesToStart), premises, r.movedAnswers(), r.reservations(), lag, r.safetyConditions(),
		[]string{r.crossedOptionsNote(), r.restoreLoss(), r.uncompared(validated.All()), r.briefServer(), r.cliffSentence(latencies)},
		[]string{strings.Join(r.advice(), " ")}, untested, []string{r.partialCycles(), r.prototypeAdvice()}, knownError, r.designNotes(r.armsWhere((*Arm).outside)),
		[]string{r.rangesSentence(), r.oneSeedNote(), r.failoverSentence(), r.rewindCost(), r.hintBitBurst(), r.distortedImages()})
}

func (r *Result) oneSeedNote() string {
	if r.Seeds > 1 || r.Estimate != nil || len(r.Arms) == 1 {
		return ""
	}
	return "With one seed, only large differences are shown."
}

// crossedOptionsNote says what the changes in a table refer to, unless that is the first arm.
func (r *Result) crossedOptionsNote() string {
	if !r.study.crossesOptions() {
		return ""
	}
	return "Changes are from " + r.nameReference() + "."
}

// nameReference names the arms that the others are compared with.
func (r *Result) nameReference() string {
	if !r.study.crossesOptions() {
		return r.Arms[0].Name
	}

	first := r.study.Factors[0].Levels[0]
	var keys []string
	for _, kv := range Settings(first.Values) {
		keys = append(keys, kv.Key)
	}
	return first.option() + " at equal " + format.List(keys)
}

// briefServer names the properties of the server that move the figures most.
func (r *Result) briefServer() string {
	names := []string{"data", "tables", "page_cache", "cores", "storage", "clients"}
	if !r.plan.Steady { // the state after the load still matters
		names = append(names, "vacuum")
	}

	text := describeFacts(slices.DeleteFunc(slices.Clone(r.Server), func(f Fact) bool { return !slices.Contains(names, f.Name) }))
	if r.plan.Scale > 1 {
		text += "; scaled down " + strings.Replace(r.describeScales(), " to ", "- to ", 1) + "-fold"
	}
	if i := slices.IndexFunc(r.Arms, func(a *Arm) bool { return a.tailNote() != "" }); i >= 0 {
		text += "; " + r.Arms[i].tailNote()
	}
	return text + "."
}

// briefTable has a row for each arm, with its speed, its WAL volume, as many other figures as fit, and its verdict.
func (r *Result) briefTable(width int) compare.Table {
	t := r.newTable("")
	if len(t.Header) == 0 {
		t = compare.Table{Header: []string{"scenario"}, Rows: [][]string{{r.Arms[0].run.Scenario.Name}}}
	}
	required := []Metric{throughputMetrics[0], costMetrics[0]}
	shown := map[string]bool{Throughput: r.fixedRate}
	if r.fixedRate && len(r.fullLoad) > 0 && !r.withholds(Throughput) {
		r.addColumn(&t, "headroom", r.headroomCell)
	}

	const gap = 2
	lineBreaks := strings.NewReplacer("; ", ";\n", ", ", ",\n", " and ", "\nand ")
	verdict := func(a *Arm) string { return lineBreaks.Replace(a.Verdict.Text) }
	columnWidth := func(header string, cell func(*Arm) string) (widest int) {
		for _, a := range r.Arms {
			for line := range strings.SplitSeq(header+"\n"+cell(a), "\n") {
				widest = max(widest, format.Columns(line))
			}
		}
		return gap + widest
	}
	room := width + gap - columnWidth("verdict", verdict)
	for i, header := range t.Header {
		room -= columnWidth(header, func(a *Arm) string { return t.Rows[slices.Index(r.Arms, a)][i] })
	}

	// The figures that differ most may be the whole gain or price of an arm.
	axes, _ := r.axes()
	if len(r.Arms) > 2 || r.study.Axes != nil { // the table then has the figures of the chart
		required = append(required, axes...)
	}
	pairs := r.pairWithReference(r.Arms[1:])
	var moved []Metric
	for _, e := range largestCostFirst(onePerQuantity(r.largestEffects(r.secondaryMetrics(pairs), pairs))) {
		moved = append(moved, e.Metric)
	}

	for i, m := range slices.Concat(required, axes, []Metric{costMetrics[4]}, r.ownMetrics(), moved, []Metric{latencyMetrics[2], dataWrites}) {
		header, cell := r.briefColumn(m)
		hasCells := r.shows(m) || m.Key == Recovery && slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.failedRecovery() != "" })
		if needed := columnWidth(header, cell); !shown[m.Key] && hasCells && (i < len(required) || needed <= room) {
			r.addColumn(&t, header, cell)
			shown[m.Key], room = true, room-needed
		}
	}

	r.addColumn(&t, "verdict", verdict)
	t.Right = t.Right[:len(t.Right)-1]
	return t
}

// briefColumn returns the header and the cells of a metric. A cell has the change from the first arm if that is detectable.
func (r *Result) briefColumn(m Metric) (header string, cell func(*Arm) string) {
	header, cellUnit := r.columnHeader(m)
	return header, func(a *Arm) string {
		if text := a.inPlaceOfFigure(m.Key); text != "" {
			return text
		}

		text := strings.TrimSpace(formatQuantity(a.Metrics[m.Key].Estimate, cellUnit) + " " + r.describeChange(a, m.Key))
		if seeds := a.fewerSeeds(m.Key); seeds != "" {
			text += "\n" + seeds
		}
		return text
	}
}

// describeChange prints an arm's change from the first, or "" if none is detectable.
func (r *Result) describeChange(a *Arm, key string) (text string) {
	if change := a.Metrics[key].Change; change != nil && a.differs(r.referenceOf(a), key) {
		text = formatChange(*change)
	}
	return cmp.Or(r.rangeOfChange(a, key), text)
}

// formatChange prints a change in percent or, if it is very large, as a factor.
func formatChange(change stats.Estimate) string {
	if change.Median >= 900 {
		return "×" + format.Number(describe.Round(1+change.Median/100, 2))
	}
	return withSign(change.Median, formatPercent(change))
}

// describeLargestCost names the metric in which an arm is furthest behind the first, or returns "".
func (r *Result) describeLargestCost(a *Arm) string {
	pairs := r.pairWithReference([]*Arm{a})
	effects := r.largestEffects(slices.Concat(headlineMetrics, r.secondaryMetrics(pairs)), pairs)
	for _, isCost := range []func(effect) bool{r.isRealCost, effect.isCost} {
		if i := slices.IndexFunc(effects, isCost); i >= 0 {
			return effects[i].Name + " " + r.describeChange(a, effects[i].Key) + inFewerSeeds(effects[i].Key, a, r.referenceOf(a))
		}
	}
	if costs := r.newCosts(r.secondaryMetrics(pairs), pairs); len(costs) > 0 {
		return costs[0].Name + " " + formatQuantity(a.Metrics[costs[0].Key].Estimate, costs[0].Unit)
	}
	return ""
}

// inFewerSeeds returns what follows a change in a sentence, if one of its arms lacks the figure in some seeds.
func inFewerSeeds(key string, arms ...*Arm) string {
	for _, a := range arms {
		if seeds := a.fewerSeeds(key); seeds != "" {
			return " in " + seeds
		}
	}
	return ""
}
