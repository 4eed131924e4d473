package runs

import (
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
)

// printStatements prints what happened in a run. Each statement stays on one line for grep, unless it goes to a terminal.
func printStatements(a *app.App, all experiments.Statements) {
	for _, s := range all {
		line := "  " + s.Text
		if a.OutTTY {
			line = app.Fold(line, a.ReportWidth())
		}
		fmt.Fprintln(a.Out, line)
	}
}

// crashSummary returns a row for the crashes during the workload, and one for the crash that ends every run.
func crashSummary(m *experiments.Measured) (rows [][2]string) {
	final := m.FinalCrash()
	earlyExits := len(m.Refusals) - int(final.Exits)

	if text := describeCrashes(m.Kills-final.Kills, m.PowerOffs-final.PowerOffs, m.Torn-final.Torn, m.Refusals[:earlyExits]); text != "" {
		rows = append(rows, [2]string{"crashes", text})
	}
	if text := describeCrashes(final.Kills, final.PowerOffs, final.Torn, m.Refusals[earlyExits:]); text != "" {
		rows = append(rows, [2]string{"final crash", text})
	}
	return rows
}

// describeCrashes leaves out what did not happen, and gives the reason of the first exit.
func describeCrashes(kills, powerOffs, torn uint64, exits []checkers.Exit) string {
	var parts []string
	add := func(n uint64, noun, predicate string) {
		if n > 0 {
			parts = append(parts, app.Plural(n, noun)+predicate)
		}
	}
	add(kills, "kill", "")
	add(powerOffs, "machine", " lost power")
	add(torn, "torn page", "")
	add(uint64(len(exits)), "exit", " with an error")

	text := strings.Join(parts, ", ")
	if len(exits) > 0 {
		text += "\n" + app.Fold(fmt.Sprintf("first exit: %s: %s", exits[0].Host, exits[0].Reason), exitWidth)
	}
	return text
}

// exitWidth fits an error into the second column of the summary.
const exitWidth = 66
