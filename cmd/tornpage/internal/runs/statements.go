package runs

import (
	"context"
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
)

// findCauses gives a run's statements their causes. It returns the reruns, which the story of a failure can share.
func findCauses(ctx context.Context, a *app.App, sc experiments.Scenario, m *run.Traced, jobs int) *rerun.Reruns {
	step, done := a.Progress(app.UnknownTotal, "reruns")
	defer done()
	return rerun.Attribute(ctx, sc.Harness(), m, jobs, step)
}

// printStatements prints all that happened in a run.
func printStatements(a *app.App, all narrative.Statements) {
	for text := range strings.Lines(strings.Join(all.Lines(), "\n")) {
		printStatementLine(a, "  "+strings.TrimSuffix(text, "\n"))
	}
}

// printStatementLine keeps a line whole for grep, unless it goes to a terminal.
func printStatementLine(a *app.App, line string) {
	if a.OutTTY {
		line = app.Fold(line, a.ReportWidth())
	}
	fmt.Fprintln(a.Out, line)
}

// crashSummary returns a row for the crashes during the workload, and one for the crash that ends every run.
func crashSummary(m *run.Traced) (rows [][2]string) {
	final := m.Final
	earlyExits := len(m.Refusals) - int(final.Exits)
	add := func(label string, kills, powerOffs, torn uint64, exits []checkers.Exit) {
		if text := describeCrashes(kills, powerOffs, torn, len(exits)); text != "" {
			rows = append(rows, [2]string{label, text})
		}
	}

	// Without a fault, a correct server exits only to restart in a new role, as a replica does when its writer changes.
	exits, finalExits := m.Refusals[:earlyExits], m.Refusals[earlyExits:]
	if m.Green() {
		finalExits = nil
	}
	if m.Green() && len(m.Kinds) == 0 {
		exits = nil
	}

	add("crashes", m.Kills-final.Kills, m.PowerOffs-final.PowerOffs, m.Torn-final.Torn, exits)
	add("final crash", final.Kills, final.PowerOffs, final.Torn, finalExits)
	return rows
}

// exitWidth fits an error into the second column of the summary.
const exitWidth = 66

// describeCrashes leaves out what did not happen.
func describeCrashes(kills, powerOffs, torn uint64, exits int) string {
	var parts []string
	add := func(n uint64, noun, predicate string) {
		if n > 0 {
			parts = append(parts, format.Plural(n, noun)+predicate)
		}
	}

	add(kills, "kill", "")
	add(powerOffs, "machine", " lost power")
	add(torn, "torn page", "")
	add(uint64(exits), "exit", " with an error")
	return strings.Join(parts, ", ")
}
