package guarantees

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/scenario"
)

// column describes one guarantee to the reader.
type column struct {
	Guarantee scenario.Guarantees
	Heading   string // short lines, so that the table fits a terminal
	Meaning   string
}

// columns is in the order of a row's cells.
var columns = []column{
	{scenario.DurableAfterCrash, "Durable:\ncrash", "acknowledged commits survive power failures"},
	{scenario.DurableAfterFailover, "\nfailover", "they survive when another server takes over"},
	{scenario.DurableAfterDiskLoss, "\ndisk", "they stay readable when any one disk is lost"},
	{scenario.Linearizable, "Writer:\nlinear", "the writer is linearizable, also across crashes"},
	{scenario.ConsistentPrefix, "Replica:\nprefix", "a replica shows only states that fit the order in which the writer shows commits"},
	{scenario.MonotonicReads, "\nmonotonic", "a session never goes back on a running replica"},
	{scenario.ReadYourWrites, "\nown writes", "a replica shows a session its own commits"},
	{scenario.LinearizableReplicas, "\nlinear", "a replica is never behind or ahead of the writer"},
}

// legend lists the guarantees by their names in the setting "demand".
func legend() string {
	var lines []string
	for _, c := range columns {
		lines = append(lines, fmt.Sprintf("  %-22v %s", c.Guarantee, c.Meaning))
	}
	return strings.Join(lines, "\n")
}

// Headline returns the verdict and its reason.
func (t *table) Headline() (verdict, reason string) {
	declared := app.Plural(t.count(func(c *cell) bool { return c.Declared }), "declared guarantee")
	untested := t.count(isUntestedPromise)
	switch {
	case t.Result == checkers.Broken:
		return "FAILED", fmt.Sprintf("%d of %s broken", t.count((*cell).IsBrokenPromise), declared)
	case untested > 0:
		return "INCONCLUSIVE", fmt.Sprintf("no run tested %d of %s", untested, declared)
	case t.Result == checkers.Undecided:
		return "INCONCLUSIVE", fmt.Sprintf("all %s held, but a run failed another check", declared)
	}

	undeclared := t.count(func(c *cell) bool { return !c.Declared && c.Outcome != notApplicable })
	shown := t.count(func(c *cell) bool { return !c.Declared && c.Outcome == broken })
	return "PASSED", fmt.Sprintf("%s held; %d of %d undeclared ones were broken", declared, shown, undeclared)
}

// Word returns the cell's outcome. A broken promise stands out, also without colours.
func (c *cell) Word() string {
	if c.IsBrokenPromise() {
		return strings.ToUpper(string(broken))
	}
	return string(c.Outcome)
}

// Detail returns what follows the cell's word.
func (c *cell) Detail() string {
	evidence := fmt.Sprintf("%s judged in %s", app.Plural(c.Judged, c.Unit), app.Plural(c.Runs, "run"))
	switch {
	case c.Outcome == notApplicable:
		return c.Reason
	case c.Outcome == untested:
		return "no run had anything to judge; try more --seeds"
	case c.Outcome == unbroken:
		return evidence + "; it is not declared, so either the declaration or the search is too weak"
	case c.IsBrokenPromise():
		return "the design declares this. " + c.Violation.What
	case c.Outcome == broken:
		return c.Violation.What
	}
	return evidence
}

// RealSystems returns each design's note about the system that it models.
func (t *table) RealSystems() (notes []string) {
	for _, r := range t.Rows {
		if note := r.Design + ": " + r.RealSystem; r.RealSystem != "" && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func (t *table) print(a *app.App, f *flags) {
	verdict, reason := t.Headline()
	colour := map[checkers.Result]string{checkers.Holds: app.Green, checkers.Broken: app.Red, checkers.Undecided: app.Yellow}
	fmt.Fprintf(a.Out, "%s: %s\n\n", a.Paint(colour[t.Result], verdict), reason)
	t.printMatrix(a)

	for _, r := range t.Rows {
		fmt.Fprintf(a.Out, "\n%s\n", r.Name())
		r.printCells(a)
	}

	if notes := t.RealSystems(); len(notes) > 0 {
		fmt.Fprintf(a.Out, "\nThe real systems\n  %s\n", strings.Join(notes, "\n  "))
	}
	if f.html != "" {
		a.Next("open %s in a browser", app.QuoteFile(f.html))
	}
}

func (t *table) printMatrix(a *app.App) {
	header := []any{"\nDesign"}
	for _, c := range columns {
		header = append(header, c.Heading)
	}

	matrix := app.NewTable(header...)
	for _, r := range t.Rows {
		cells := []any{strings.ReplaceAll(r.Name(), " ", "\n  ")}
		for _, c := range r.Cells {
			cells = append(cells, c.paint(a, c.Word()))
		}
		matrix.AppendRow(cells)
	}
	a.Print(matrix)
}

func (c *cell) paint(a *app.App, text string) string {
	switch {
	case c.Outcome == held:
		return a.Paint(app.Green, text)
	case c.IsBrokenPromise():
		return a.Paint(app.Red, text)
	case c.Outcome == notApplicable:
		return text
	}
	return a.Paint(app.Yellow, text)
}

// printCells gives each cell a line. Neighbours that do not apply for the same reason share one.
func (r *row) printCells(a *app.App) {
	const line, replay = "  %-22s %s: %s\n", "    replay: %s\n"
	for i, c := range r.Cells {
		name := c.Guarantee
		isShared := func(other int) bool {
			return c.Reason != "" && other >= 0 && other < len(r.Cells) && r.Cells[other].Reason == c.Reason
		}
		if isShared(i - 1) {
			continue
		} else if isShared(i + 1) {
			name = "the others"
		}

		fmt.Fprintf(a.Out, line, name, c.paint(a, c.Word()), c.Detail())
		if c.Violation != nil {
			fmt.Fprintf(a.Out, replay, c.Violation.Replay())
		}
	}

	if v := r.Other; v != nil {
		fmt.Fprintf(a.Out, line+replay, "the check "+v.Check, a.Paint(app.Red, "failed"), v.What, v.Replay())
	}
}
