package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/faults"
)

// headline is a run's verdict in one line.
func (a *app) headline(m *experiments.Measured) string {
	worst, total := m.Worst().Result, plural(len(m.Checks()), "check")
	switch n := len(checksWith(m, worst)); worst {
	case checkers.Holds:
		return a.paint(green, "PASSED") + ": all " + total + " hold"
	case checkers.Broken:
		return fmt.Sprintf("%s: %d of %s broken", a.paint(red, "FAILED"), n, total)
	default:
		return fmt.Sprintf("%s: %d of %s undecided", a.paint(yellow, "INCONCLUSIVE"), n, total)
	}
}

// checksWith returns the names of the checks that had a given result.
func checksWith(m *experiments.Measured, r checkers.Result) (names []string) {
	for _, v := range m.Checks() {
		if v.Result == r {
			names = append(names, v.Check)
		}
	}
	return names
}

// runJSON returns a run's JSON form, and writes its HTML report if one was requested.
func (w *watchFlags) runJSON(m *experiments.Measured, wall time.Duration, file string) (*runJSON, error) {
	j := jsonOf(m, wall, file)
	if m.Load != nil {
		j.Load = jsonOfLoad(m.Load, &w.load)
		j.Statements, j.Blocking = jsonOfStatements(m.Load)
	}
	if m.Long != nil {
		j.Long = jsonOfLong(m.Long, w.meter)
	}
	return j, writeLoadPage(m, &w.load)
}

// report prints a run: explained if it failed, then in numbers.
func (a *app) report(m *experiments.Measured, wall time.Duration, file string, w *watchFlags) error {
	if a.json {
		j, err := w.runJSON(m, wall, file)
		if err != nil {
			return err
		}
		return a.printJSON(j)
	}
	if file != "" {
		file = quoted(file)
	}
	if !m.Interrupted || m.Worst().Result == checkers.Broken {
		for _, l := range m.Explain(file) {
			fmt.Fprintln(a.out, l)
		}
	}
	t := newTable()
	for _, row := range summaryRows(m, wall, w) {
		t.AppendRow([]any{row[0], row[1]})
	}
	a.print(t)
	if m.Load != nil {
		a.printLoad(m.Load, &w.load)
	}
	if m.Long != nil {
		a.printLong(m.Long, w.meter)
	}
	for _, text := range warnings(m) {
		a.warn("%s", text)
	}
	if text := w.meter.grew(); text != "" {
		a.warn("%s", text)
	}
	return writeLoadPage(m, &w.load)
}

// summaryRows returns the labelled rows of a run's summary table.
func summaryRows(m *experiments.Measured, wall time.Duration, w *watchFlags) [][2]string {
	rows := [][2]string{{"scenario", fmt.Sprintf("%s, seed %d", m.Plan.Scenario, m.Plan.Seed)}}
	addChecks := func(label string, r checkers.Result) {
		if names := checksWith(m, r); len(names) > 0 {
			rows = append(rows, [2]string{label, wrap(names)})
		}
	}
	addChecks("failed", checkers.Broken)
	addChecks("undecided", checkers.Undecided)
	addChecks("passed", checkers.Holds)
	if m.Long != nil {
		rows = append(rows, longSummary(m.Long, w.meter, wall)...)
	} else {
		rows = append(rows, faultSummary(m)...)
	}
	for _, r := range m.Rollbacks {
		rows = append(rows, [2]string{"restart", r.String()})
	}
	if w.marks {
		var marks []string
		for _, name := range sortedKeys(m.Marks) {
			marks = append(marks, name+" "+count(m.Marks[name]))
		}
		rows = append(rows, [2]string{"marks", wrap(marks)})
	}
	return append(rows, [][2]string{
		{"time", fmt.Sprintf("%s simulated in %s (%s real time)", span(m.Virtual), span(wall), speedUp(m.Virtual, wall))},
		{"events", count(m.Events)},
		{"hash", fmt.Sprintf("%016x", m.Hash)},
	}...)
}

// faultSummary returns the rows about operations and faults, which a soak test lacks.
func faultSummary(m *experiments.Measured) [][2]string {
	steps := plural(len(m.Plan.Steps), "step")
	if n := len(m.Unfired); n > 0 {
		steps += fmt.Sprintf(", %d never triggered", n)
	}
	var injected []string
	for _, k := range kindsOf(m) {
		if m.Kinds[k] > 0 {
			injected = append(injected, fmt.Sprintf("%s %v", count(m.Kinds[k]), k))
		}
	}
	o := experiments.OutcomesOf(m.History)
	rows := [][2]string{{"operations", fmt.Sprintf("%s: %s committed, %s aborted, %s with unknown outcome, %s unfinished",
		count(o.All()), count(o.Committed), count(o.Aborted), count(o.Unknown), count(o.Pending))}}
	if point := measuredPoint(m.Result); point != nil {
		rows = measurementSummary(m.Measurement, point)
	}
	return append(rows, [][2]string{
		{"plan", steps},
		{"faults", wrap(injected)},
		{"crashes", fmt.Sprintf("%s, %s, %s, %s", plural(m.Kills, "kill"), plural(m.PowerOffs, "power cut"),
			plural(m.Torn, "torn page"), plural(len(m.Refusals), "exit"))},
	}...)
}

// warnings say what a green run did not test.
func warnings(m *experiments.Measured) (lines []string) {
	if m.Interrupted {
		return nil
	}
	for _, i := range m.Unfired {
		lines = append(lines, fmt.Sprintf("step %d never triggered: %s", i+1, stepLine(m.Plan.Steps[i])))
	}
	var never []string
	for _, k := range kindsOf(m) {
		if m.Kinds[k] == 0 {
			never = append(never, k.String())
		}
	}
	if len(never) > 0 {
		lines = append(lines, "planned faults that had no effect: "+strings.Join(never, ", "))
	}
	return lines
}

// kindsOf are the kinds of fault in a run's plan, in the order of faults.Kinds.
func kindsOf(m *experiments.Measured) []faults.Kind {
	return slices.DeleteFunc(faults.Kinds(), func(k faults.Kind) bool { _, ok := m.Kinds[k]; return !ok })
}

// wrapAt is the width of a table's second column.
const wrapAt = 90

// wrap puts words with commas into lines; of nothing it makes "none".
func wrap(words []string) string {
	var b strings.Builder
	width := 0
	for i, w := range words {
		switch {
		case i == 0:
		case width+len(w) > wrapAt:
			b.WriteString(",\n")
			width = 0
		default:
			b.WriteString(", ")
		}
		b.WriteString(w)
		width += len(w) + 2
	}
	if len(words) == 0 {
		return "none"
	}
	return b.String()
}
