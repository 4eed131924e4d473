package runs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/format"
)

func ShowCommand(a *app.App) *cobra.Command {
	var all bool
	var html string
	c := &cobra.Command{
		Use:   "show FILE",
		Short: "Show a bundle's verdict, timeline and plan without running it",
		Example: `  tornpage show local-register-7.bundle
  tornpage show local-register-7.bundle --html report.html`,
		Args: app.Exactly(1, "a bundle"),
		RunE: func(c *cobra.Command, args []string) error {
			g, err := readGiven(args[0])
			if err != nil {
				return err
			}
			if g.b == nil {
				return app.Usage(fmt.Errorf("%s is a plan, so it has no recorded results to show", g.file),
					fmt.Sprintf("try: tornpage replay %[1]s --html report.html, or tornpage export %[1]s --to bundle --out FILE", app.QuoteFile(g.file)))
			}
			if html != "" {
				return showHTML(c.Context(), a, g, html)
			}
			return show(a, g, all)
		},
	}
	c.Flags().BoolVar(&all, "all", false, "print every verdict in detail, the full timeline and the log")
	c.Flags().StringVar(&html, "html", "", "write an offline HTML report to `FILE`; runs the plan if the bundle has no timeline")
	return c
}

type ShownJSON struct {
	Scenario string             `json:"scenario"`
	Seed     uint64             `json:"seed"`
	Replay   string             `json:"replay"`
	Real     bool               `json:"real_machines"`
	Hash     string             `json:"hash,omitempty"`
	Events   uint64             `json:"events,omitempty"`
	Verdicts []verdictJSON      `json:"verdicts"`
	Plan     string             `json:"plan"`
	First    string             `json:"first_plan,omitempty"`
	Env      bundle.Environment `json:"environment"`
	Edit     string             `json:"planted_bug,omitempty"`
	Story    *story.Story       `json:"story,omitempty"`
	Log      []string           `json:"log,omitempty"`

	Narrative narrative.Statements `json:"narrative,omitempty"`
}

func show(a *app.App, g *given, all bool) error {
	b := g.b
	if a.JSON {
		j := ShownJSON{Scenario: b.Plan.Scenario, Seed: b.Plan.Seed, Replay: g.again(), Real: b.Real(), Plan: faults.Print(b.Plan), Env: b.Env,
			Edit: b.Edit, Story: b.Told(), Log: b.Log, Narrative: b.Narrative}
		for _, v := range b.Verdicts {
			j.Verdicts = append(j.Verdicts, jsonOfVerdict(v))
		}
		if b.First != nil {
			j.First = faults.Print(*b.First)
		}
		if b.Course != nil {
			j.Hash, j.Events = fmt.Sprintf("%016x", b.Course.Hash), b.Course.Events
		}
		return a.PrintJSON(j)
	}
	shown(g, all).print(a)
	if b.Story != nil || b.Worst().Green() {
		a.Next("tornpage show %s --html report.html", app.QuoteFile(g.file))
	} else {
		a.Next("%s", g.again())
	}
	return nil
}

// maxPlanLines is how much of a plan show prints without --all.
const maxPlanLines = 12

// shown explains a bundle's failure, and then describes its build and its plan.
func shown(g *given, all bool) explanation {
	b := g.b
	v, s := b.Worst(), b.Told()
	rest := b.Verdicts[1:]
	if v.Green() { // the headline names no check
		v, rest = checkers.Verdict{}, b.Verdicts
	}

	lines := explanation{b.Title()}
	if s != nil {
		lines = s.Text(story.Brief)
	}
	if s != nil && all {
		lines = append(lines, "  checker: "+v.What)
	}
	if s == nil || all {
		for _, d := range v.Details {
			lines = append(lines, "  "+d)
		}
	}
	if s != nil && all {
		for _, c := range s.Without {
			lines = append(lines, "  "+c.Change+": "+c.Gave)
		}
	}
	lines = append(lines, "  replay: "+g.again())
	if b.Real() {
		lines = append(lines, "  recorded on real processes; replay can only simulate the same plan")
	}
	for _, text := range b.Narrative.Lines() {
		lines = append(lines, "  "+strings.ReplaceAll(text, "\n", "\n  "))
	}
	lines = append(lines, fmt.Sprintf("build   %v", b.Env))
	if b.Edit != "" {
		first, _, _ := strings.Cut(b.Edit, "\n")
		lines = append(lines, "planted "+strings.Join(strings.Fields(first), " "))
	}
	plan := indented("plan", faults.Print(b.Plan))
	if more := len(plan) - maxPlanLines; more > 1 && !all {
		plan = append(plan[:maxPlanLines], fmt.Sprintf("  ... %s more: --all", format.Plural(more, "line")))
	}
	lines = append(lines, plan...)
	if !all {
		lines = append(lines, "checks  "+others(rest))
		for _, line := range run.Exceptions(b.Verdicts) {
			lines = append(lines, "excused "+line)
		}
		return lines
	}
	if b.First != nil {
		lines = append(lines, indented("plan before shrinking", faults.Print(*b.First))...)
	}
	for _, v := range rest {
		lines = append(lines, strings.Split(v.String(), "\n")...)
	}
	if slices.ContainsFunc(b.Verdicts, func(v checkers.Verdict) bool { return v.Evidence.Judged != nil }) {
		lines = append(lines, indented("judged", judgedLines(b.Verdicts))...)
	}
	if b.Edit != "" {
		lines = append(lines, indented("planted bug", b.Edit)...)
	}
	return append(lines, indented("log", strings.Join(b.Log, "\n"))...)
}

// others lists the other checks by result.
func others(vs []checkers.Verdict) string {
	var groups []string
	for _, result := range []checkers.Result{checkers.Broken, checkers.Undecided, checkers.Holds} {
		if names := checksWith(vs, result); names != nil {
			groups = append(groups, resultLabels[result]+": "+strings.Join(names, ", "))
		}
	}
	return strings.Join(groups, "; ")
}

var resultLabels = map[checkers.Result]string{checkers.Broken: "also failed", checkers.Undecided: "undecided", checkers.Holds: "passed"}

func indented(title, text string) []string {
	lines := []string{title}
	for line := range strings.Lines(text) {
		lines = append(lines, "  "+strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// showHTML writes the report of a bundle.
func showHTML(ctx context.Context, a *app.App, g *given, file string) error {
	s, err := g.report(ctx, a)
	if err == nil {
		err = saveReport(file, s)
	}
	if err != nil {
		return err
	}

	if recorded := g.b.Expected().Hash; recorded != "" && recorded != s.Hash {
		a.Warn("the report shows another run than %s recorded, because the code or the plan has changed", g.file)
	}
	a.Next("open %s in a browser", app.QuoteFile(file))
	return nil
}

// report returns the bundle's story. If it has none, as after a pass, the plan is run.
func (g *given) report(ctx context.Context, a *app.App) (*story.Story, error) {
	if g.b.Story == nil {
		sc, err := g.scenario()
		if err == nil {
			err = g.b.Tell(sc.Harness(), story.More{})
		}
		if err != nil {
			return nil, app.Unknown(err, "try: "+g.again())
		}
		if g.b.Story == nil && g.b.Worst().Green() {
			return summarize(ctx, a, sc, g.plan, g.again())
		}
	}

	s := g.b.Page(g.again())
	if s == nil {
		err := fmt.Errorf("%s has no readable timeline and its plan passes now, so there is no failure to report", g.file)
		return nil, app.Unknown(err, "try: "+g.again())
	}
	return s, nil
}
