package runs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/inspect"
	"tornpage/faults"
	"tornpage/internal/format"
)

// headline is a run's verdict in one line.
func headline(a *app.App, s simulation) string {
	if len(s.gaps) > 0 {
		return a.Paint(app.Yellow, "INCONCLUSIVE") + ": " + s.gaps.Summary()
	}

	m := s.m
	checks := slices.DeleteFunc(m.Checks(), checkers.Verdict.Vacuous)
	worst, total := m.Worst().Result, format.Plural(len(checks), "check")
	switch n := len(checksWith(checks, worst)); worst {
	case checkers.Holds:
		text := a.Paint(app.Green, "PASSED") + ": all " + total + " hold"
		if len(s.idleSteps) > 0 {
			text += ", but " + s.idleSteps.Summary()
		}
		return text
	case checkers.Broken:
		return fmt.Sprintf("%s: %d of %s broken", a.Paint(app.Red, "FAILED"), n, total)
	default:
		return fmt.Sprintf("%s: %d of %s undecided", a.Paint(app.Yellow, "INCONCLUSIVE"), n, total)
	}
}

// checksWith returns the names of the checks that had a given result. It leaves out those that had nothing to check.
func checksWith(verdicts []checkers.Verdict, r checkers.Result) (names []string) {
	for _, v := range verdicts {
		if v.Result == r && !v.Vacuous() {
			names = append(names, v.Check)
		}
	}
	return names
}

// runJSON returns a run's JSON form, and writes its HTML report if one was requested.
func (w *watchFlags) runJSON(s simulation, file string) (*RunJSON, error) {
	m := s.m
	j := jsonOf(m, s.wall, file)
	j.Result, j.Gaps = run.Decide(m.Worst().Result, s.gaps).String(), s.gaps
	j.Explanation = explainRun(m, s.story, file)
	if bench.StatsOf(m.Stats).Load != nil {
		j.Load = jsonOfLoad(bench.StatsOf(m.Stats).Load, &w.load)
		j.Statements, j.Blocking = jsonOfStatements(bench.StatsOf(m.Stats).Load)
	}
	if bench.StatsOf(m.Stats).Long != nil {
		j.Long = jsonOfLong(bench.StatsOf(m.Stats).Long, w.meter)
	}
	return j, writeLoadPage(m, &w.load)
}

// printRun prints a run: explained if it failed, then in numbers.
func printRun(a *app.App, s simulation, file string, w *watchFlags) error {
	m, wall := s.m, s.wall
	if a.JSON {
		j, err := w.runJSON(s, file)
		if err != nil {
			return err
		}
		return a.PrintJSON(j)
	}
	printed := 1 // the headline
	if !m.Interrupted || m.Worst().Result == checkers.Broken {
		printed += explainRun(m, s.story, file).print(a)
	}

	chart := m.Findings().Chart()
	isBrief := chart != nil && !w.verbose && !w.marks && !m.Interrupted
	skipsSteps := isBrief && (w.generated || len(m.Plan.Steps) > mostWrittenSteps)
	if isBrief {
		printBrief(a, m, chart, s.story, printed, skipsSteps)
	} else {
		if chart != nil {
			printChart(a, chart)
		}
		printStatements(a, m.Statements())
		printRows(a, summaryRows(m, wall, w))
	}

	if bench.StatsOf(m.Stats).Load != nil {
		printLoad(a, bench.StatsOf(m.Stats).Load, &w.load)
	}
	if bench.StatsOf(m.Stats).Long != nil {
		printLong(a, bench.StatsOf(m.Stats).Long, w.meter)
	}

	if !skipsSteps {
		for _, text := range stepWarnings(m) {
			a.Warn("%s", text)
		}
	}
	for _, text := range warnings(m) {
		a.Warn("%s", text)
	}
	if text := w.meter.Grew(); text != "" {
		a.Warn("%s", text)
	}
	return writeLoadPage(m, &w.load)
}

func printRows(a *app.App, rows [][2]string) {
	t := app.NewTable()
	for _, row := range rows {
		t.AppendRow([]any{row[0], row[1]})
	}
	a.Print(t)
}

func describeScenario(m *run.Traced) string {
	seed := run.OriginalSeed(m.Plan)
	text := fmt.Sprintf("%s, seed %d", scenarioName(m.Plan.Scenario), seed)
	if seed != m.Plan.Seed {
		text += fmt.Sprintf(" (shrinking changed the plan's seed to %d)", m.Plan.Seed)
	}
	return text
}

// qualifyingRows returns the rows without which a reader would misjudge the verdict.
func qualifyingRows(m *run.Traced) (rows [][2]string) {
	if m.PorcupineOps > 0 && m.Worst().Green() {
		rows = append(rows, [2]string{"porcupine", "accepted " + format.Plural(m.PorcupineOps, "operation") + " as linearizable"})
	}
	for _, line := range run.Exceptions(m.Checks()) {
		rows = append(rows, [2]string{"excused", app.FoldLines(line, exitWidth)})
	}
	for _, d := range demandsOf(m) {
		rows = append(rows, [2]string{"demanded", d.String()})
	}
	return rows
}

// summaryRows returns the labelled rows of a run's summary table.
func summaryRows(m *run.Traced, wall time.Duration, w *watchFlags) [][2]string {
	rows := [][2]string{{"scenario", describeScenario(m)}}
	addChecks := func(label string, r checkers.Result) {
		if names := checksWith(m.Checks(), r); len(names) > 0 {
			rows = append(rows, [2]string{label, format.WrapList(names)})
		}
	}
	addChecks("failed", checkers.Broken)
	addChecks("undecided", checkers.Undecided)
	addChecks("passed", checkers.Holds)
	if implied := describeImplied(m); implied != "" {
		rows = append(rows, [2]string{"implied", implied})
	}
	rows = append(rows, qualifyingRows(m)...)
	if w.verbose {
		rows = append(rows, [2]string{"judged", judgedLines(m.Checks())})
	}
	if bench.StatsOf(m.Stats).Long != nil {
		rows = append(rows, longSummary(bench.StatsOf(m.Stats).Long, w.meter, wall)...)
	} else {
		rows = append(rows, faultSummary(m)...)
	}
	if w.marks {
		var marks []string
		for _, name := range sortedKeys(m.Marks) {
			marks = append(marks, name+" "+format.Count(m.Marks[name]))
		}
		rows = append(rows, [2]string{"marks", format.WrapList(marks)})
	}
	return append(rows, [][2]string{
		{"time", fmt.Sprintf("%s simulated in %s (%s real time)", format.Duration(m.Virtual), format.Duration(wall), app.SpeedUp(m.Virtual, wall))},
		{"events", format.Count(m.Events)},
		{"hash", fmt.Sprintf("%016x", m.Hash)},
	}...)
}

// faultSummary returns the rows about operations and faults, which a soak test lacks.
func faultSummary(m *run.Traced) [][2]string {
	steps := format.Plural(len(m.Plan.Steps), "step")
	if n := len(m.Unfired); n > 0 {
		steps += fmt.Sprintf(", %d never triggered", n)
	}
	var injected []string
	for _, k := range kindsOf(m) {
		if m.Kinds[k] > 0 {
			injected = append(injected, fmt.Sprintf("%v (%s)", k, format.Plural(m.Kinds[k], "hit")))
		}
	}
	o := run.OutcomesOf(m.History)
	rows := [][2]string{{"operations", fmt.Sprintf("%s: %s committed, %s aborted, %s with unknown outcome, %s unfinished",
		format.Count(o.All()), format.Count(o.Committed), format.Count(o.Aborted), format.Count(o.Unknown), format.Count(o.Pending))}}
	if point := measuredPoint(m.Result); point != nil {
		rows = append(measurementSummary(bench.StatsOf(m.Stats).Measurement, point), waitSummary(m)...)
	}
	rows = append(rows, [2]string{"plan", steps}, [2]string{"faults", format.WrapList(injected)})
	return append(rows, crashSummary(m)...)
}

// stepWarnings say which of the plan's steps did nothing.
func stepWarnings(m *run.Traced) (lines []string) {
	if m.Interrupted {
		return nil
	}
	for _, i := range m.Unfired {
		if step := m.Plan.Steps[i]; step.Action != (faults.Quiet{}) { // a run that ends before that step has missed nothing
			lines = append(lines, fmt.Sprintf("step %d never triggered: %s", i+1, inspect.StepLine(step)))
		}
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

// warnings say what a green run did not test.
func warnings(m *run.Traced) (lines []string) {
	if m.Interrupted {
		return nil
	}
	for _, v := range m.Verdicts {
		if v.Check == "progress" && v.Vacuous() {
			lines = append(lines, v.Details...)
		} else if v.Check == "progress" && v.Green() && v.What != "" && !v.Evidence.HasException {
			lines = append(lines, v.What)
		}
	}
	return lines
}

// kindsOf are the kinds of fault in a run's plan, in the order of faults.Kinds.
func kindsOf(m *run.Traced) []faults.Kind {
	return slices.DeleteFunc(faults.Kinds(), func(k faults.Kind) bool { _, ok := m.Kinds[k]; return !ok })
}
