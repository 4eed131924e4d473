package playground

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/faults"
)

// incident is a plan of docs/incidents.md that the menu offers. The plan's comments are its title, its source, and then:
//
//	# lesson: a sentence on what really happened
//	# fix: the label of the button that runs the changed plan
//	# - a line that the fix removes
//	# + a line that it adds, after the seed
//	# outcome: what the fix achieves, and whether the real system has it
type incident struct {
	Title     string `json:"title"`
	Source    string `json:"source"`
	Lesson    string `json:"lesson"`
	Plan      string `json:"plan"`
	Fix       string `json:"fix"`
	FixedPlan string `json:"fixedPlan"`
	Outcome   string `json:"outcome"`
}

// readIncidents returns the plans in a checkout's docs/incidents, except benchmarks, which keep no history to show.
func readIncidents(checkout string) ([]incident, error) {
	root := os.DirFS(checkout)
	names, _ := fs.Glob(root, "docs/incidents/*.plan") // it fails only for an invalid pattern

	var incidents []incident
	for _, name := range names {
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return nil, err
		}
		plan, err := faults.Parse(name, string(text))
		if err != nil {
			return nil, err
		}

		isBenchmark := slices.Contains(plan.Params, faults.KV{Key: "measure", Value: "on"})
		if isBenchmark || len(plan.Comment) < 2 {
			continue
		}
		in, err := newIncident(plan, string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		incidents = append(incidents, in)
	}
	return incidents, nil
}

// newIncident reads the comments of a plan, which was parsed from text.
func newIncident(plan faults.Plan, text string) (incident, error) {
	in := incident{Title: plan.Comment[0], Source: plan.Comment[1]}
	lines := strings.FieldsFunc(text, func(c rune) bool { return c == '\r' || c == '\n' })
	var added []string
	for _, comment := range plan.Comment[2:] {
		switch label, rest, _ := strings.Cut(comment, " "); label {
		case "lesson:":
			in.Lesson = strings.TrimSpace(in.Lesson + " " + rest)
		case "fix:":
			in.Fix = rest
		case "-":
			lines = slices.DeleteFunc(lines, func(line string) bool { return line == rest })
		case "+":
			added = append(added, rest)
		case "outcome:":
			in.Outcome = rest
		}
	}

	seed := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "seed ") })
	fixed, err := faults.Parse("the fixed plan", strings.Join(slices.Insert(lines, seed+1, added...), "\n")+"\n")
	if err != nil {
		return in, err
	}
	in.Plan, in.FixedPlan = printAsRun(plan, in.Title, in.Source), printAsRun(fixed, in.Title, in.Fix)
	return in, nil
}

// printAsRun returns a plan with other comments, in the text that its recording will have. The viewer recognizes an incident by that.
func printAsRun(plan faults.Plan, comments ...string) string {
	if sc, err := experiments.Find(plan.Scenario); err == nil {
		plan.Scenario = sc.Name // the plan may use an alias
	}
	plan.Comment = comments
	return faults.Print(plan)
}
