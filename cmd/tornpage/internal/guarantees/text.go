package guarantees

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// column describes one guarantee to the reader.
type column struct {
	Guarantee string  `json:"guarantee"`
	Heading   string  `json:"-"` // short lines, so that the table fits a terminal
	Meaning   string  `json:"meaning"`
	Notes     []*note `json:"notes,omitempty"`
}

// columns returns the columns in the order of a row's cells.
func columns() []column {
	return []column{
		{scenario.DurableAfterCrash.String(), "Durable:\ncrash", "acknowledged commits survive power failures",
			[]*note{{Text: "A crash is a power failure of all servers at once."}}},
		{scenario.DurableAfterFailover.String(), "\nfailover", "they survive when another server takes over", nil},
		{scenario.DurableAfterDiskLoss.String(), "\ndisk", "they stay readable when any one disk is lost", nil},
		{scenario.Linearizable.String(), "Writer:\nlinear", "the writer is linearizable, also across crashes", nil},
		{scenario.ConsistentPrefix.String(), "Replica:\nprefix", "a replica's states fit the writer's order of commits", nil},
		{scenario.MonotonicReads.String(), "\nmonotonic", "a session never goes back on a running replica",
			[]*note{{Text: "Only on one replica while it runs. The last column covers restarts and other replicas."}}},
		{scenario.ReadYourWrites.String(), "own\nwrites", "a replica shows a session its own commits", nil},
		{scenario.LinearizableReplicas.String(), "\nlinear", "a replica is never behind or ahead of the writer", nil},
		{scenario.MonotonicReplicas.String(), "always\nmonotonic", "a client never goes back, across restarts and replicas", nil},
	}
}

// references returns the numbers of some notes, such as "[2][5]".
func references(notes []*note) (text string) {
	for _, n := range notes {
		text += fmt.Sprintf("[%d]", n.Number)
	}
	return text
}

// legend lists the guarantees by their names in the setting "demand".
func legend() string {
	var lines []string
	for _, c := range columns() {
		lines = append(lines, fmt.Sprintf("  %-22v %s", c.Guarantee, c.Meaning))
	}
	return strings.Join(lines, "\n")
}

// Headline returns the verdict and its reason.
func (t *table) Headline() (verdict, reason string) {
	declared := format.Plural(t.count(func(c *cell) bool { return c.Declared }), "promised guarantee")
	untested := t.count(isUntestedPromise)
	switch {
	case t.Result == checkers.Broken:
		return "FAILED", fmt.Sprintf("%d of %s broken", t.count((*cell).isBrokenPromise), declared)
	case untested > 0:
		return "INCONCLUSIVE", fmt.Sprintf("no run tested %d of %s", untested, declared)
	case t.Result == checkers.Undecided:
		return "INCONCLUSIVE", fmt.Sprintf("all %s held, but a run failed another check", declared)
	}

	undeclared := t.count(func(c *cell) bool { return !c.Declared && c.Outcome != notApplicable })
	shown := t.count(func(c *cell) bool { return !c.Declared && c.Violation != nil })
	return "PASSED", fmt.Sprintf("%s held; %d of the %d that are not promised were broken", declared, shown, undeclared)
}

// Word returns the cell's outcome. A broken promise has the headline's word, so that it stands out without colours.
func (c *cell) Word() string {
	if c.isBrokenPromise() {
		return "FAILED"
	}
	return string(c.Outcome)
}

// Detail returns what follows the cell's word.
func (c *cell) Detail() string {
	evidence := fmt.Sprintf("%s judged in %s", format.Plural(c.Judged, c.Unit), format.Plural(c.Runs, "run"))
	switch {
	case c.Outcome == notApplicable:
		return c.Reason
	case c.Outcome == untested:
		return "no run had anything to judge; try more --seeds"
	case c.Outcome == unbroken:
		return evidence + "; it is not promised, so either the promise or the search is too weak"
	case c.isBrokenPromise():
		return "the design promises this. " + c.Violation.What
	case c.Violation != nil:
		return c.Violation.What
	}
	return evidence
}

// RealSystems returns each design's note about the system that it models, unless a cell has that note.
func (t *table) RealSystems() (notes []string) {
	for _, r := range t.Rows {
		isFootnote := slices.ContainsFunc(t.Notes, func(n note) bool { return n.Text == r.RealSystem })
		if text := r.Design + ": " + r.RealSystem; r.RealSystem != "" && !isFootnote && !slices.Contains(notes, text) {
			notes = append(notes, text)
		}
	}
	return notes
}

// ConfirmedBy returns the real system that has confirmed some cells, or "".
func (t *table) ConfirmedBy() string {
	for _, r := range t.Rows {
		if i := slices.IndexFunc(r.Cells, (*cell).IsConfirmed); i >= 0 {
			return r.Cells[i].Real.System
		}
	}
	return ""
}

// IsConfirmed reports whether a real server had the cell's outcome.
func (c *cell) IsConfirmed() bool { return c.Real != nil && c.Real.Confirms }

// title returns the row's name and what it is modelled on, with a separator between its parts.
func (r *row) title(separator string) string {
	parts := strings.Fields(r.Name())
	if r.ModelledOn != "" {
		parts = append(parts, "("+r.ModelledOn+")")
	}
	return strings.Join(parts, separator)
}

func (t *table) print(a *app.App, f *flags) {
	verdict, reason := t.Headline()
	colour := map[checkers.Result]string{checkers.Holds: app.Green, checkers.Broken: app.Red, checkers.Undecided: app.Yellow}
	fmt.Fprintf(a.Out, "%s: %s\n\n", a.Paint(colour[t.Result], verdict), reason)
	t.printMatrix(a)

	fmt.Fprintln(a.Out)
	if system := t.ConfirmedBy(); system != "" {
		fmt.Fprintf(a.Out, "* A real %s did the same. It was tested with kills, not with power failures.\n", system)
	}
	for _, n := range t.Notes {
		fmt.Fprintf(a.Out, "[%d] %s\n", n.Number, n.Text)
	}

	for _, r := range t.Rows {
		fmt.Fprintf(a.Out, "\n%s\n", r.title(" "))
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
	for _, c := range t.Columns {
		header = append(header, c.Heading+references(c.Notes))
	}

	matrix := app.NewTable(header...)
	for _, r := range t.Rows {
		cells := []any{r.title("\n  ")}
		for _, c := range r.Cells {
			text := c.paint(a, c.Word())
			if c.IsConfirmed() {
				text += "*"
			}
			if len(c.Notes) > 0 {
				text += "\n" + references(c.Notes)
			}
			cells = append(cells, text)
		}
		matrix.AppendRow(cells)
	}
	a.Print(matrix)
}

func (c *cell) paint(a *app.App, text string) string {
	switch {
	case c.Outcome == held:
		return a.Paint(app.Green, text)
	case c.isBrokenPromise():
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
		if c.Real != nil {
			fmt.Fprintf(a.Out, "    real server: %v\n", c.Real)
		}
	}

	if v := r.Other; v != nil {
		fmt.Fprintf(a.Out, line+replay, "the check "+v.Check, a.Paint(app.Red, "failed"), v.What, v.Replay())
	}
}
