package guarantees

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/guarantees/postgres"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
)

// This file relates the table to real systems: what a row is modelled on, what a cell
// leaves unsaid, and what a real PostgreSQL server did.

// note is a footnote of the table.
type note struct {
	Number int    `json:"number"`
	Text   string `json:"text"`
}

// realResult is what a real server did in the trials of one cell.
type realResult struct {
	System   string `json:"system"`
	Trials   int    `json:"trials"`
	Violated bool   `json:"violated"`
	// Confirms says that the cell's outcome is the same.
	Confirms bool `json:"confirms"`
}

// isNamed reports whether a name consists of the row's design and settings, in any order. Defaults may be spelled out.
func (r *row) isNamed(name string) bool {
	essentials := func(text string) []string {
		words := slices.Sorted(strings.FieldsSeq(text))
		for _, s := range r.scenario.Settings() {
			words = slices.DeleteFunc(words, func(word string) bool { return word == s.Key+"="+s.Default })
		}
		return words
	}
	return slices.Equal(essentials(name), essentials(r.Name()))
}

// describe adds what a design says about the row and its cells.
func (r *row) describe(d scenario.Design) {
	r.RealSystem = strings.TrimSpace(d.RealSystem)
	for _, name := range slices.Sorted(maps.Keys(d.ModelledOn)) {
		if r.isNamed(name) {
			r.ModelledOn = d.ModelledOn[name]
		}
	}

	for _, n := range d.CellNotes {
		for _, c := range r.Cells {
			if n.Guarantees.Has(c.guarantee) && (n.Row == "" || r.isNamed(n.Row)) {
				c.Notes = append(c.Notes, &note{Text: n.Text})
			}
		}
	}
}

// numberNotes numbers the notes in the order in which they are read. Equal texts share a number.
func (t *table) numberNotes() {
	add := func(n *note) {
		i := slices.IndexFunc(t.Notes, func(known note) bool { return known.Text == n.Text })
		if i < 0 {
			i, t.Notes = len(t.Notes), append(t.Notes, note{len(t.Notes) + 1, n.Text})
		}
		*n = t.Notes[i]
	}

	for _, c := range t.Columns {
		for _, n := range c.Notes {
			add(n)
		}
	}
	for _, r := range t.Rows {
		for _, c := range r.Cells {
			for _, n := range c.Notes {
				add(n)
			}
		}
	}
}

// postgresLevel returns the postgres.Outcome.Level under which the row was measured, or "".
func (r *row) postgresLevel() string {
	isPostgres := r.Design == "streaming" && strings.HasPrefix(r.ModelledOn, "PostgreSQL")
	if !isPostgres { // other settings were not measured
		return ""
	}

	if sync, _ := faults.Lookup(r.settings, "standby.sync"); sync == "off" {
		return "async"
	}
	level, _ := faults.Lookup(r.settings, "synchronous-commit")
	return cmp.Or(level, "on")
}

// compareWithPostgres adds the stored results of a real server to the cells, once they have their outcomes.
func (r *row) compareWithPostgres() {
	measured := postgres.Measured()
	for _, c := range r.Cells {
		trials, causes := measured.Cell(r.postgresLevel(), c.Guarantee)
		if trials == 0 {
			continue
		}

		c.Real = &realResult{System: "PostgreSQL " + measured.Version, Trials: trials, Violated: len(causes) > 0}

		// The real server was only killed. That can lose commits, but cannot show that they survive a power failure.
		isKept := !c.Real.Violated && c.guarantee != scenario.DurableAfterCrash
		c.Real.Confirms = c.Real.Violated && c.Outcome == broken || isKept && c.Outcome == held
	}
}

func (r *realResult) String() string {
	if r.Violated {
		return r.System + " violated it"
	}
	return fmt.Sprintf("%s kept it in %s, none with a power failure", r.System, format.Plural(r.Trials, "trial"))
}
