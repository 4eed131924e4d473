package validate

import (
	"fmt"
	"strings"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

// Summary is one row for each experiment.
func Summary(all []Result) compare.Table {
	t := compare.Table{
		Title:  "Summary",
		Header: []string{"experiment", "compared", "points", "within 5 %", "goals met", "worst ratio to the reference", "conclusion"},
		Right:  []int{2, 3},
	}
	for _, r := range all {
		points, within := "0", ""
		if r.Report != nil && len(r.Report.Points) > 0 {
			n := len(r.Report.Points)
			points = format.Number(float64(n))
			within = fmt.Sprintf("%d %%", 100*compare.Within(r.Report.Points, 0.05)/n) // rounded down: 100 means all
		}
		t.Rows = append(t.Rows, []string{r.Name, r.Compares, points, within, r.Goals(), r.Worst(), r.Means()})
	}
	return t
}

// Verdict is the answer in a sentence.
func Verdict(all []Result) string {
	met, goals := 0, 0
	var missed, undecided []string
	for _, r := range all {
		if r.Report != nil {
			met += r.met()
			goals += len(r.Report.Goals)
		}
		switch r.Outcome() {
		case Missed:
			missed = append(missed, r.Name)
		case Undecided:
			undecided = append(undecided, r.Name)
		}
	}
	var b strings.Builder
	switch {
	case goals == 0:
		b.WriteString("No goal was decided")
	case goals == 1 && met == 1:
		b.WriteString("The goal is met")
	case met == goals:
		fmt.Fprintf(&b, "All %d goals are met", goals)
	default:
		fmt.Fprintf(&b, "%d of %s are met", met, format.Plural(goals, "goal"))
	}
	if len(missed) > 0 {
		fmt.Fprintf(&b, "; missed goals in %s", strings.Join(missed, ", "))
	}
	if len(undecided) > 0 {
		fmt.Fprintf(&b, "; undecided: %s", strings.Join(undecided, ", "))
	}
	return b.String() + "."
}

// Page makes the page of the results; command gives the line that runs an
// experiment again.
func Page(all []Result, command func(compare.Experiment) string) report.Page {
	p := report.Page{
		Title:   "tornpage compared with " + measured.ServerName,
		Lead:    "The same workloads on a real PostgreSQL server and in the simulator.",
		Verdict: Verdict(all), Good: Together(all) == Met,
		Foot: fmt.Sprintf("Reference: %s, %s. The simulation is deterministic: the same command gives the same report, except for experiments that "+
			"measure this machine.", measured.ServerName, measured.ServerDetail),
	}
	if len(all) == 1 && all[0].Against != "" {
		p.Title, p.Lead = all[0].Title, "All arms use the same workload, network and disks. Baseline: "+all[0].Against+"."
		p.Foot = "The simulation is deterministic: the same command gives the same report."
	}
	if len(all) > 1 {
		p.Summary = Summary(all)
	}
	for _, r := range all {
		part := report.Part{Study: r.Experiment, Report: r.Report, Means: r.Means(), Command: command(r.Experiment)}
		if r.Err != nil {
			part.Why, part.Means = r.Means(), ""
		}
		p.Parts = append(p.Parts, part)
	}
	return p
}
