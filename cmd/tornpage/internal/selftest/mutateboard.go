package selftest

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
	"tornpage/faults/zoo"
	"tornpage/internal/format"
)

// outcome is what the hunt of a mutant found.
type outcome string

const (
	byCheck      outcome = "check"
	byAssertion  outcome = "assertion"
	byCrash      outcome = "crash" // a panic, a hang or exhausted memory
	neverReached outcome = "never-reached"
	survived     outcome = "survived"
)

type mutantJSON struct {
	Name     string       `json:"name"`
	Operator zoo.Operator `json:"operator"`
	Package  string       `json:"package"`
	File     string       `json:"file"`
	Line     int          `json:"line"`
	Function string       `json:"function"`
	Before   string       `json:"before"`
	After    string       `json:"after"`

	Outcome  outcome `json:"outcome,omitempty"`
	CaughtBy string  `json:"caught_by,omitempty"` // the checks, or the kind of failure
	Message  string  `json:"message,omitempty"`
	Seeds    uint64  `json:"seeds"`
	Reached  uint64  `json:"seeds_reaching_edit"`
	CPU      float64 `json:"cpu_seconds"`
	Scenario string  `json:"scenario,omitempty"`
	Plan     string  `json:"plan,omitempty"`
	BugFile  string  `json:"bug_file,omitempty"` // of a mutant that was not caught
}

func describeMutant(m zoo.Mutant) mutantJSON {
	return mutantJSON{Name: m.Name, Operator: m.Operator, Package: m.Package(), File: m.File, Line: m.Line, Function: m.Function, Before: m.Before, After: m.After}
}

func (m *mutantJSON) change() string {
	if m.Operator == zoo.DropSync {
		return fmt.Sprintf("%s: without %s", m.Function, m.Before)
	}
	return fmt.Sprintf("%s: %s  ->  %s", m.Function, m.Before, m.After)
}

func (m *mutantJSON) record(t zoo.Trial) {
	m.Seeds, m.Reached, m.CPU, m.Plan, m.Message = t.Seeds, t.Reached, t.CPU.Seconds(), t.Found.Plan, t.Found.What
	if p, err := faults.Parse(m.Name, m.Plan); err == nil {
		m.Scenario = p.Scenario
	}
	if t.Small != nil {
		m.Plan = t.Small.Plan
	}
	switch kind := t.Found.Kind; {
	case kind == zoo.Caught:
		m.Outcome, m.CaughtBy = byCheck, strings.Join(t.Found.Checks, ", ")
	case kind == zoo.Assert:
		m.Outcome, m.CaughtBy = byAssertion, string(kind)
	case kind != zoo.Green:
		m.Outcome, m.CaughtBy = byCrash, string(kind)
	case t.Reached == 0:
		m.Outcome = neverReached
	default:
		m.Outcome = survived
	}
}

// mutationScore counts the outcomes of a group of mutants.
type mutationScore struct {
	Name         string  `json:"name"`
	Mutants      int     `json:"mutants"`
	ByCheck      int     `json:"caught_by_check"`
	ByAssertion  int     `json:"caught_by_assertion"`
	ByCrash      int     `json:"caught_by_crash"`
	NeverReached int     `json:"never_reached"`
	Survived     int     `json:"survived"`
	Percent      float64 `json:"caught_percent"`
	Low          float64 `json:"low_percent"` // of the exact 95% interval
	High         float64 `json:"high_percent"`
}

func (s mutationScore) caught() int { return s.ByCheck + s.ByAssertion + s.ByCrash }

// scoresBy groups mutants by a key.
func scoresBy(mutants []mutantJSON, key func(mutantJSON) string) (scores []mutationScore) {
	groups := map[string]map[outcome]int{}
	for _, m := range mutants {
		if groups[key(m)] == nil {
			groups[key(m)] = map[outcome]int{}
		}
		groups[key(m)][m.Outcome]++
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		n := groups[name]
		s := mutationScore{Name: name, ByCheck: n[byCheck], ByAssertion: n[byAssertion], ByCrash: n[byCrash], NeverReached: n[neverReached], Survived: n[survived]}
		s.Mutants = s.caught() + s.NeverReached + s.Survived
		low, high := stats.Proportion(s.caught(), s.Mutants)
		s.Percent, s.Low, s.High = 100*float64(s.caught())/float64(s.Mutants), 100*low, 100*high
		scores = append(scores, s)
	}
	return scores
}

type mutationReport struct {
	Seed       uint64               `json:"seed"`
	Population map[zoo.Operator]int `json:"population"` // mutants that could have been drawn
	Total      mutationScore        `json:"total"`
	Packages   []mutationScore      `json:"packages"`
	Operators  []mutationScore      `json:"operators"`
	Mutants    []mutantJSON         `json:"mutants"`
}

func summarizeMutants(f *zooFlags, mutants []mutantJSON) mutationReport {
	r := mutationReport{Seed: f.from, Population: map[zoo.Operator]int{}, Mutants: mutants,
		Total:     scoresBy(mutants, func(mutantJSON) string { return "all" })[0],
		Packages:  scoresBy(mutants, func(m mutantJSON) string { return m.Package }),
		Operators: scoresBy(mutants, func(m mutantJSON) string { return string(m.Operator) }),
	}
	for _, o := range zoo.Operators() {
		r.Population[o] = f.population.Size(o)
	}
	return r
}

func (r mutationReport) print(a *app.App) {
	t := r.Total
	fmt.Fprintf(a.Out, "Caught %d of %s: %.0f%% (95%% interval %.0f%% to %.0f%%). Never reached: %d. Survived: %d.\n",
		t.caught(), format.Plural(t.Mutants, "mutant"), t.Percent, t.Low, t.High, t.NeverReached, t.Survived)
	printMutationScores(a, "package", append(slices.Clone(r.Packages), t))
	printMutationScores(a, "operator", r.Operators)
	example := ""
	for _, section := range []struct {
		outcome outcome
		title   string
	}{{survived, "Survived; some of these may be harmless:"}, {neverReached, "Never reached:"}} {
		listed := slices.DeleteFunc(slices.Clone(r.Mutants), func(m mutantJSON) bool { return m.Outcome != section.outcome })
		if len(listed) == 0 {
			continue
		}
		fmt.Fprintf(a.Out, "\n%s\n", section.title)
		for _, m := range listed[:min(len(listed), app.MaxRows)] {
			fmt.Fprintf(a.Out, "  %s, reached in %s of %s\n    %s\n", m.BugFile, format.Count(m.Reached), format.Plural(m.Seeds, "seed"), m.change())
		}
		if more := len(listed) - app.MaxRows; more > 0 {
			fmt.Fprintf(a.Out, "  and %d more; --csv lists all\n", more)
		}
		example = cmp.Or(example, listed[0].BugFile)
	}
	if example != "" {
		a.Next("tornpage zoo --blind --cpu 2m --edit %s", app.QuoteFile(example))
	}
}

func printMutationScores(a *app.App, title string, scores []mutationScore) {
	t := app.NewTable(title, "mutants", "by check", "by assertion", "by crash or hang", "never reached", "survived", "caught", "95% interval")
	t.SetColumnConfigs(app.AlignRight(2, 3, 4, 5, 6, 7, 8, 9))
	for _, s := range scores {
		t.AppendRow([]any{s.Name, s.Mutants, s.ByCheck, s.ByAssertion, s.ByCrash, s.NeverReached, s.Survived,
			fmt.Sprintf("%.0f%%", s.Percent), fmt.Sprintf("%.0f%% to %.0f%%", s.Low, s.High)})
	}
	fmt.Fprintln(a.Out)
	a.Print(t)
}

// writeCSV writes one row per mutant.
func (r mutationReport) writeCSV(w io.Writer) error {
	rows := [][]string{{"mutant", "package", "operator", "outcome", "caught_by", "seeds", "seeds_reaching_edit", "cpu_seconds", "scenario", "file", "line", "change", "bug_file"}}
	for _, m := range r.Mutants {
		rows = append(rows, []string{m.Name, m.Package, string(m.Operator), string(m.Outcome), m.CaughtBy, fmt.Sprint(m.Seeds), fmt.Sprint(m.Reached),
			fmt.Sprintf("%.3f", m.CPU), m.Scenario, m.File, fmt.Sprint(m.Line), m.change(), m.BugFile})
	}
	return csv.NewWriter(w).WriteAll(rows)
}
