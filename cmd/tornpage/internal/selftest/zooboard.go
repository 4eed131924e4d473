package selftest

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/faults"
	"tornpage/faults/zoo"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/textin"
)

type bugJSON struct {
	Bug      string         `json:"bug"`
	Breaks   string         `json:"breaks"`
	Origin   string         `json:"origin"`
	Caught   map[string]int `json:"caught_by"` // in how many of the trials
	Alone    string         `json:"caught_by_alone,omitempty"`
	Apart    string         `json:"counted_apart,omitempty"`
	Trials   int            `json:"trials"`
	Escaped  int            `json:"escaped"`
	Seeds    []uint64       `json:"seeds"` // of each trial
	Median   uint64         `json:"median"`
	Low      uint64         `json:"low"`
	High     uint64         `json:"high"`
	Coverage float64        `json:"interval_percent"`
	Plan     string         `json:"plan,omitempty"` // that caught it first
	Small    *smallJSON     `json:"minimal,omitempty"`
	Blind    bool           `json:"blind"`
	CPU      float64        `json:"cpu_seconds"`        // median of the trials
	Scenario string         `json:"scenario,omitempty"` // of Plan
	Reached  uint64         `json:"seeds_reaching_edit"`
	// Control is a verdict and a plan that fails even without the bug.
	Control string `json:"fails_without_bug,omitempty"`
}

type smallJSON struct {
	Faults     int      `json:"faults"`
	Operations int      `json:"operations"`
	Clients    int      `json:"clients"`
	Settings   int      `json:"settings"`
	Events     uint64   `json:"events"`
	Tries      int      `json:"tries"`
	Without    []string `json:"counterfactuals"`
	Plan       string   `json:"plan"`
}

func bugOf(s zoo.Score) bugJSON {
	e := s.Estimate()
	j := bugJSON{
		Bug: s.Bug.Name, Breaks: s.Bug.Breaks, Origin: s.Bug.Origin, Caught: s.Checks(), Alone: s.Alone(), Apart: s.Apart(),
		Trials: len(s.Trials), Escaped: s.Escaped(), Median: e.Median, Low: e.Low, High: e.High, Coverage: e.Percent,
		Blind: len(s.Bug.Hunts) == 0, CPU: s.CPU().Seconds(),
	}
	for _, t := range s.Trials {
		j.Seeds = append(j.Seeds, t.Seeds)
		j.Reached += t.Reached
		j.Control = cmp.Or(j.Control, t.Control)
		if j.Plan == "" {
			j.Plan = t.Found.Plan
		}
	}
	if p, err := faults.Parse(j.Bug, j.Plan); err == nil {
		j.Scenario = p.Scenario
	}
	if m := s.Small(); m != nil {
		j.Small = &smallJSON{m.Faults, m.Operations, m.Clients, m.Settings, m.Events, m.Tries, m.Without, m.Plan}
	}
	return j
}

// reportScores shows scores. The code is that of a violation if any bug escaped.
func reportScores(a *app.App, f *zooFlags, scores []zoo.Score) error {
	var escaped []string
	var all []bugJSON
	for _, s := range scores {
		all = append(all, bugOf(s))
		if s.Escaped() > 0 {
			escaped = append(escaped, s.Bug.Name)
		}
	}
	if err := f.write(a, scores, all); err != nil {
		return err
	}
	if a.JSON {
		if err := a.PrintJSON(struct {
			Bugs []bugJSON `json:"bugs"`
		}{all}); err != nil {
			return err
		}
	} else {
		showBoard(a, f, scores)
		for _, b := range all {
			if b.Control != "" {
				fmt.Fprintf(a.Out, "\nThe hunt for %s found a plan that fails without any planted bug:\n%s", b.Bug, b.Control)
			}
		}
	}
	if len(escaped) == 0 {
		return nil
	}
	return &app.ExitError{Code: app.ExitViolation, Err: fmt.Errorf("%s escaped: %s\ntry: a larger budget (--cpu, --seeds); faults/zoo/README.md says what to do about an escape",
		format.Plural(len(escaped), "bug"), strings.Join(escaped, ", "))}
}

func showBoard(a *app.App, f *zooFlags, scores []zoo.Score) {
	if len(scores) == 0 {
		return
	}
	t := app.NewTable("bug", "seeds to detection", "CPU seconds", "scenario", "shrunk plan", "caught by")
	alone := map[string]int{}
	for _, s := range scores {
		b, seeds := bugOf(s), s.Estimate().String()
		if b.Escaped > 0 {
			seeds += a.Paint(app.Red, fmt.Sprintf(" escaped %d of %d", b.Escaped, b.Trials))
		}
		caught := cmp.Or(s.CaughtBy(), a.Paint(app.Red, "nothing"))
		if b.Apart != "" {
			caught += "; not counted: " + b.Apart
		}
		t.AppendRow([]any{b.Bug, seeds, fmt.Sprintf("%.2f", b.CPU), cmp.Or(b.Scenario, "-"), sizeOf(s.Small()), caught})
		alone[b.Alone]++
	}
	a.Print(t)
	if f.edit != "" {
		showCatch(a, scores[0])
		return
	}
	showDetectionTimes(a, scores)
	delete(alone, "")
	var counts []string
	for _, check := range slices.Sorted(maps.Keys(alone)) {
		counts = append(counts, fmt.Sprintf("%s %d", check, alone[check]))
	}
	if counts != nil {
		fmt.Fprintln(a.Out, format.Wrap("", "", "Bugs caught by one check only: "+strings.Join(counts, ", "), 110))
	}
}

// showDetectionTimes prints the score, and a bar chart of the bugs caught by CPU time.
func showDetectionTimes(a *app.App, scores []zoo.Score) {
	caught := slices.DeleteFunc(slices.Clone(scores), func(s zoo.Score) bool { return s.Escaped() > 0 })
	fmt.Fprintf(a.Out, "\nCaught %d of %s (%.1f%%)\n", len(caught), format.Plural(len(scores), "bug"), 100*float64(len(caught))/float64(len(scores)))
	if len(caught) < 2 {
		return
	}
	for _, limit := range []time.Duration{100 * time.Millisecond, time.Second, 5 * time.Second, blindCPU} {
		n := len(slices.DeleteFunc(slices.Clone(caught), func(s zoo.Score) bool { return s.CPU() > limit }))
		fmt.Fprintf(a.Out, "  within %5v of CPU time %4d  %s\n", limit, n, format.Bar("#", n, len(scores), 40))
	}
}

// showCatch says what an edit did, and the smallest plan in which it does.
func showCatch(a *app.App, s zoo.Score) {
	for _, t := range s.Trials {
		if t.Escaped() {
			continue
		}
		fmt.Fprintf(a.Out, "\n%s\n", t.Found.What)
		if t.Small != nil {
			fmt.Fprintf(a.Out, "\n%s", t.Small.Plan)
		}
		a.Next("save the plan as FILE, apply the edit, and run: go run ./cmd/tornpage replay FILE")
		return
	}
}

// sizeOf is what there is to understand in a plan.
func sizeOf(m *zoo.Small) string {
	if m == nil {
		return "-"
	}
	return format.Plural(m.Faults, "fault") + ", " + format.Plural(m.Operations, "operation")
}

// write writes the files that were asked for.
func (f *zooFlags) write(a *app.App, scores []zoo.Score, all []bugJSON) error {
	if f.csv != "" {
		if err := writeBugs(f.csv, scores, all); err != nil {
			return app.Unknown(err, "give another file with --csv")
		}
	}
	if f.plans == "" {
		return nil
	}
	for _, b := range all {
		plan := b.Plan
		if b.Small != nil {
			plan = b.Small.Plan
		}
		if plan == "" {
			continue
		}
		if err := app.SavePlan(f.plans, b.Bug, plan); err != nil {
			return app.Unknown(err, "give another directory with --plans")
		}
	}
	return nil
}

func writeBugs(name string, scores []zoo.Score, all []bugJSON) error {
	rows := [][]string{{"bug", "origin", "caught_by", "alone", "trials", "escaped", "median", "low", "high", "interval_percent", "faults", "operations", "blind", "cpu_seconds", "scenario"}}
	for i, b := range all {
		faults, operations := "", ""
		if b.Small != nil {
			faults, operations = fmt.Sprint(b.Small.Faults), fmt.Sprint(b.Small.Operations)
		}
		rows = append(rows, []string{b.Bug, b.Origin, scores[i].CaughtBy(), b.Alone, fmt.Sprint(b.Trials), fmt.Sprint(b.Escaped),
			fmt.Sprint(b.Median), fmt.Sprint(b.Low), fmt.Sprint(b.High), fmt.Sprintf("%.1f", b.Coverage), faults, operations,
			fmt.Sprint(b.Blind), fmt.Sprintf("%.3f", b.CPU), b.Scenario})
	}
	return outfile.Write(name, func(w io.Writer) error { return csv.NewWriter(w).WriteAll(rows) })
}

// listBugs prints what may be hunted.
func listBugs(a *app.App, f *zooFlags, root string, names []string) error {
	bugs, err := zoo.All(root)
	if err != nil {
		return app.Unknown(err, "fix the bug file")
	}
	if bugs, err = f.chosen(bugs, names); err != nil {
		return err
	}
	t := app.NewTable("bug", "breaks", "origin")
	for _, b := range bugs {
		t.AppendRow([]any{b.Name, format.Wrap("", "", b.Breaks, 70), format.Wrap("", "", b.Origin, 60)})
	}
	a.Print(t)
	return nil
}

// readText reads a file; "-" is standard input.
func readText(file string) (string, error) {
	const limit = 8 << 20
	if file == "-" {
		text, err := textin.ReadAll(os.Stdin, "the standard input", limit)
		return string(text), err
	}
	text, err := textin.ReadFile(file, limit)
	return string(text), err
}
