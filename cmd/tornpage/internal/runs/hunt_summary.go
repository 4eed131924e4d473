package runs

import (
	"context"
	"fmt"
	"strings"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/internal/format"
	"tornpage/internal/program"
	"tornpage/sim"
)

// printTotals prints the summary, the failures, and what the green does not mean.
// ranAll says that wall covers every seed, so none came from a resume file.
func printTotals(
	ctx context.Context, a *app.App, sc experiments.Scenario, f *huntFlags, t *search.Totals, failures []failure,
	wall time.Duration, ranAll bool,
) error {
	if a.JSON {
		j := totalsJSON(sc, &f.runFlags, t, wall, failures)
		j.Interrupted, j.Narrative = ctx.Err() != nil, f.statements.totals()
		return a.PrintJSON(j)
	}
	word := a.Paint(app.Green, "clean")
	if len(t.Failures) > 0 {
		word = a.Paint(app.Red, byCheck(t.Failures))
	} else if gaps := t.AllGaps(); len(gaps) > 0 {
		word = a.Paint(app.Yellow, "inconclusive") + " (" + gaps.Summary() + ")"
	}
	operations := format.Plural(t.Outcomes.All(), "operation")
	if t.PorcupineOps > 0 {
		operations += fmt.Sprintf(" (%s checked by porcupine)", format.Count(t.PorcupineOps))
	}
	simulated := format.Duration(t.Virtual) + " simulated"
	if ranAll {
		simulated += fmt.Sprintf(" in %s (%s)", format.Duration(wall), app.SpeedUp(t.Virtual, wall))
	}
	fmt.Fprintf(a.Out, "%s: %s from %d, %s: %s, %s, %d of %d planned fault kinds took effect, %s, %s, hash %016x\n",
		scenarioName(sc.Name), format.Plural(t.Seeds, "seed"), f.seed, word, simulated,
		format.Plural(t.Kills+t.PowerOffs, "crash point"), len(t.Struck), len(t.Planned), format.Plural(t.Torn, "torn page"),
		operations, t.Hash)
	for _, name := range sortedKeys(t.Drills) {
		if d := t.Drills[name]; f.verbose {
			fmt.Fprintf(a.Out, "drill: %s: %s in %s\n", name, format.Plural(d.Rounds, "round"), format.Plural(d.Seeds, "seed"))
		}
	}
	printDemandTotals(a, t)
	printExcusedTotals(a, t)
	f.statements.print(a, t.Seeds)
	if f.verbose {
		printCheckTotals(a, t)
	}
	if idle := t.Unexercised(); len(idle) > 0 && len(t.Failures) == 0 {
		a.Warn("checks that no seed exercised: %s", strings.Join(idle, ", "))
	}
	if len(t.Failures) == 0 && t.Seeds < search.EnoughSeeds { // untested code weakens only a clean result
		for _, mark := range t.Missed {
			if mark != sim.MarkIOUnprotected { // that one is a gap with any number of seeds
				a.Warn("%s: that code path is untested", t.DescribeMissed(mark))
			}
		}
	}
	if t.Overloaded > 0 {
		a.Warn("overload in %s: a client missed its time limit, while the server kept working", format.Plural(t.Overloaded, "seed"))
	}
	if never := t.NeverStruck(); len(never) > 0 {
		a.Warn("planned faults that never took effect: %s", join(never))
	}
	for _, x := range failures[:min(explained, len(failures))] {
		fmt.Fprintf(a.Out, "\n%s in %s of %s: %s\n", x.Group, format.Count(len(x.Seeds)), format.Plural(t.Seeds, "seed"), some(x.Seeds))
		for _, g := range x.also {
			fmt.Fprintf(a.Out, "the same cause has %s in %s: %s\n", g, format.Plural(len(g.Seeds), "more seed"), some(g.Seeds))
		}
		x.lines.print(a)
	}
	printOtherCauses(a, sc, f, failures[min(explained, len(failures)):])
	return nil
}

// printCheckTotals prints how much each check judged, and in how many seeds.
func printCheckTotals(a *app.App, t *search.Totals) {
	table := app.NewTable()
	for _, name := range sortedKeys(t.Checks) {
		total := t.Checks[name]
		table.AppendRow([]any{name, fmt.Sprintf("%v in %s of %s", total.Judged, format.Count(total.Seeds), format.Plural(t.CountedSeeds, "seed"))})
	}
	a.Print(table)
}

// printExcusedTotals says in how many seeds each check held only with an exception.
func printExcusedTotals(a *app.App, t *search.Totals) {
	var parts []string
	for _, name := range sortedKeys(t.Checks) {
		switch total := t.Checks[name]; {
		case total.ExcusedSeeds == 0:
		case name == "crash-safe":
			fmt.Fprintf(a.Out, "%s in %s of %s: a crash could have torn them, and the WAL had no image of them\n",
				format.Plural(total.Excused, "unprotected page write"), format.Count(total.ExcusedSeeds), format.Plural(t.CountedSeeds, "seed"))
		default:
			parts = append(parts, name+" in "+format.Count(total.ExcusedSeeds))
		}
	}
	if parts != nil {
		fmt.Fprintf(a.Out, "excused what the settings allow, such as lost commits: %s of %s\n",
			strings.Join(parts, ", "), format.Plural(t.CountedSeeds, "seed"))
	}
}

// printOtherCauses names the causes that are not explained, a line each.
func printOtherCauses(a *app.App, sc experiments.Scenario, f *huntFlags, groups []failure) {
	if len(groups) == 0 {
		return
	}
	fmt.Fprintf(a.Out, "\n%s more; see one with: %s run %s%s --seed SEED\n",
		format.Plural(len(groups), "cause"), program.Command(), f.argument(sc), f.again())
	for _, g := range groups[:min(causesTold, len(groups))] {
		fmt.Fprintf(a.Out, "  %s in %s: %s\n", g.Group, some(g.Seeds), g.Cause)
	}
	if n := len(groups) - causesTold; n > 0 {
		fmt.Fprintf(a.Out, "  and %d more\n", n)
	}
}

// byCheck says in how many seeds each check failed, whatever the cause.
func byCheck(groups []search.Group) string {
	var checks []string
	seeds := map[string]int{}
	for _, g := range groups {
		if seeds[g.String()] == 0 {
			checks = append(checks, g.String())
		}
		seeds[g.String()] += len(g.Seeds)
	}
	for i, c := range checks {
		checks[i] = fmt.Sprintf("%s in %s", c, format.Plural(seeds[c], "seed"))
	}
	return strings.Join(checks, ", ")
}
