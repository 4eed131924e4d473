package claims

import (
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

// Figures formats the published value, the measured one and its interval; "-" if there is none.
func (r Result) Figures() (published, measured, interval string) {
	figure := func(v float64) string { return study.FormatNumber(v) + " " + string(r.Unit) }
	published, measured, interval = "-", "-", "-"
	switch {
	case r.Unreadable:
		published = "unreadable"
	case r.AtLeast:
		published = "at least " + figure(r.Published)
	case r.Range != [2]float64{}:
		published = format.Number(r.Range[0]) + " to " + figure(r.Range[1])
	case r.Published != 0 || r.Measured.N > 0:
		published = figure(r.Published)
	}
	if r.Measured.N > 0 {
		measured = figure(r.Measured.Median)
	}
	if r.Measured.N > 1 {
		interval = study.FormatNumber(r.Measured.Low) + " to " + study.FormatNumber(r.Measured.High)
	}
	return published, measured, interval
}

func (r Result) value() string {
	if r.Measured.N == 0 {
		return "-"
	}
	return study.FormatNumber(r.Measured.Median)
}

// Tables returns the comparison of scales and the sensitivity table, where measured.
func (all Findings) Tables() []compare.Table {
	tables := []compare.Table{scaleTable(all.Results()), sensitivityTable(all.Results())}
	return slices.DeleteFunc(tables, func(t compare.Table) bool { return len(t.Rows) == 0 })
}

func scaleTable(results []Result) compare.Table {
	t := compare.Table{Title: "Two scales", Header: []string{"claim", "tornpage", "at twice the scale", "within 20%"}, Right: []int{1, 2}}
	for _, r := range results {
		if r.DoubleScale == nil {
			continue
		}
		small, large, holds := r.Measured, r.DoubleScale.Measured, "no"
		if small.N > 0 && large.N > 0 && math.Abs(large.Median-small.Median) <= tolerance*math.Abs(small.Median) {
			holds = "yes"
		}
		t.Rows = append(t.Rows, []string{r.Name, r.value(), r.DoubleScale.value(), holds})
	}
	return t
}

// sensitivityTable lists first the claims whose verdict depends on the costs.
func sensitivityTable(results []Result) compare.Table {
	t, measured := compare.Table{Header: []string{"claim"}}, 0
	for _, change := range CostChanges() {
		t.Header = append(t.Header, change.String())
	}
	var stable [][]string
	for _, r := range results {
		if len(r.Sensitivity) == 0 {
			continue
		}
		row, changes := []string{r.Name}, false
		for i, changed := range r.Sensitivity {
			cell, differs := changed.value(), changed.Verdict != r.Sensitivity[0].Verdict
			if i == 0 || differs {
				cell += "\n" + string(changed.Verdict)
			}
			row, changes = append(row, cell), changes || differs
		}
		if measured++; changes {
			t.Rows = append(t.Rows, row)
		} else {
			stable = append(stable, row)
		}
	}
	t.Title = fmt.Sprintf("Sensitivity: %d of %d verdicts change when a cost is halved or doubled (short form, one seed)", len(t.Rows), measured)
	t.Rows = append(t.Rows, stable...)
	return t
}

// chart draws a claim's measurements against its published value or range.
func (r Result) chart() compare.Chart {
	c := compare.Chart{Title: fmt.Sprintf("%s: %s", r.Name, r.Outcome()), Y: string(r.Unit), ZeroY: true}
	add := func(category, series string, result Result) {
		if !slices.Contains(c.Categories, category) {
			c.Categories = append(c.Categories, category)
		}
		c.AddEstimate(series, float64(len(c.Categories)-1), result.Measured)
	}
	add("result", "tornpage", r)
	if r.DoubleScale != nil {
		add("2× scale", "tornpage", *r.DoubleScale)
	}
	for i, changed := range r.Sensitivity {
		if change := CostChanges()[i]; change.Group != "" {
			add(change.Group, fmt.Sprintf("cost at %d%%", change.Percent), changed)
		}
	}
	for i := range c.Series {
		c.Series[i].Line = false
	}
	line := func(name string, y float64) {
		const overhang = 0.3
		c.Series = append(c.Series, compare.Series{Name: name + ": " + study.FormatNumber(y), Line: true, Dashed: true,
			Points: [][2]float64{{-overhang, y}, {float64(len(c.Categories)-1) + overhang, y}}})
	}
	if r.Range == [2]float64{} {
		line("published", r.Published)
	} else {
		line("published, from", r.Range[0])
		line("to", r.Range[1])
	}
	return c
}

// part returns the study's section. Unless allCharts is set, it keeps only those of the
// study's own charts that have a reference line.
func (f Finding) part(flags string, allCharts bool) report.Part {
	r := compare.Report{Short: f.Report.Short, Goals: f.Report.Goals, Notes: f.Report.Notes}
	setups := compare.Table{Title: "Sources and scaling", Header: []string{"claim", "source", "their setup", "our setup"}}
	reasons := compare.Table{Title: "Verdicts", Header: []string{"claim", "verdict", "fitted or assumed inputs", "reason"}}
	for _, result := range f.Results {
		reasons.Rows = append(reasons.Rows, []string{result.Name, result.Outcome(), result.Inputs(), result.Reason})
		setups.Rows = append(setups.Rows, []string{result.Name, result.Source, result.Setup, result.Scaling})
		if result.Measured.N > 0 {
			r.Charts = append(r.Charts, result.chart())
		}
	}
	for _, c := range f.Report.Charts {
		if allCharts || slices.ContainsFunc(c.Series, func(s compare.Series) bool { return s.Dashed }) {
			r.Charts = append(r.Charts, c)
		}
	}
	r.Tables = append([]compare.Table{reasons, setups}, f.Report.Tables...)
	return report.Part{Study: f.Experiment, Report: &r, Command: "tornpage claims " + f.Experiment.Name + flags}
}

// Page returns the HTML report. flags are those that a command needs to reproduce it.
func (all Findings) Page(flags string) report.Page {
	page, counts := report.Page{Title: "Published claims", Summary: all.Summary()}, all.Counts()
	page.Summary.Title = "Claims"
	page.Summary.Header = append(page.Summary.Header, "what the source says")
	for i, r := range all.Results() {
		page.Summary.Rows[i] = append(page.Summary.Rows[i], r.Text)
	}
	page.Lead = fmt.Sprintf("%s Only predictions test the model; the other claims are fitted or true by construction. "+
		"To reproduce one row: tornpage claims NAME%s", counts.Title, flags)
	page.Parts = append(page.Parts, report.Part{Report: &compare.Report{Tables: []compare.Table{counts}}, Command: "tornpage claims" + flags,
		Study: compare.Experiment{Name: "kinds", Title: "Verdicts by kind of claim", Asks: "How many of the matches are predictions?"}})
	if tables := all.Tables(); len(tables) > 0 {
		page.Parts = append(page.Parts, report.Part{Report: &compare.Report{Tables: tables}, Command: "tornpage claims NAME --sensitivity" + flags,
			Study: compare.Experiment{Name: "sensitivity", Title: "Scale and sensitivity", Asks: "Which results depend on the size of the setup or on the cost model?"}})
	}
	for _, f := range all {
		page.Parts = append(page.Parts, f.part(flags, len(all) == 1))
	}
	return page
}
