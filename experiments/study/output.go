package study

import (
	"bufio"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
)

// Report returns the result in the form that experiments use. Its points compare
// each arm (Here) with the first one (There).
func (r *Result) Report() *compare.Report {
	rep := &compare.Report{Tables: r.Tables(), Charts: r.Charts(), Notes: r.Notes()}
	for _, w := range r.Warnings {
		rep.Notes = append(rep.Notes, "Warning: "+w)
	}
	for _, a := range r.Arms[1:] {
		for _, m := range r.measured(slices.Concat(speedMetrics, costMetrics, r.ownMetrics())) {
			if own, first := a.Metrics[m.Key], r.referenceOf(a).Metrics[m.Key]; own.N > 0 && first.N > 0 && a != r.referenceOf(a) {
				rep.Points = append(rep.Points, compare.Point{Group: r.Scenario, Case: a.Name, What: m.Key, There: first.Median, Here: own.Median})
			}
		}
	}
	return rep
}

// Page returns what the HTML report shows, for render.Write. command says how to reproduce it.
func (r *Result) Page(command string) report.Page {
	const reportColumns = 130
	rep := r.Report()
	rep.Points = nil // the tables have the same figures, with intervals
	rep.Charts = r.charts(true)
	for i := range rep.Charts {
		rep.Charts[i] = chartInNaturalUnit(rep.Charts[i])
	}
	asks := "Charts show only the metrics that differ between arms. Points are medians over seeds, and bars are 95% confidence intervals."
	if r.Estimate != nil {
		asks = "Charts show only the metrics that differ between arms."
	}
	overview := r.overview()
	overview.Caveats, rep.Notes = append(overview.Caveats, r.Notes()...), nil

	summary := r.briefTable(reportColumns)
	summary.Title = "The arms"

	return report.Page{
		Overview: overview, Summary: summary, TablesFirst: true,
		Title: "Study of " + r.Scenario, Lead: r.Describe(),
		Foot: "The simulation is deterministic: the same command gives the same report.",
		Parts: []report.Part{{Report: rep, Command: command,
			Study: compare.Experiment{Name: "study", Title: "Results", Asks: asks}}},
	}
}

// metricKeys returns the sorted keys of all metrics that any arm has.
func (r *Result) metricKeys() []string {
	all := map[string]Summary{}
	for _, a := range r.Arms {
		maps.Copy(all, a.Metrics)
	}
	return slices.Sorted(maps.Keys(all))
}

func exact(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// WriteCSV writes one row per arm. Each metric has the columns KEY, KEY_low and
// KEY_high, and the same three for KEY_diff, its difference from the first arm. They are
// empty if Withheld has the metric.
func (r *Result) WriteCSV(w io.Writer) error {
	t := r.newTable("")
	for _, row := range append(t.Rows, t.Header) {
		for i, label := range row {
			row[i] = format.CSVText(label)
		}
	}
	addEstimate := func(name string, of func(*Arm) *stats.Estimate) {
		for i, suffix := range []string{"", "_low", "_high"} {
			r.addColumn(&t, name+suffix, func(a *Arm) string {
				if e := of(a); e != nil && e.N > 0 && r.Withheld[strings.TrimSuffix(name, "_diff")] == "" {
					return exact([]float64{e.Median, e.Low, e.High}[i])
				}
				return ""
			})
		}
	}
	r.addColumn(&t, "seeds", func(a *Arm) string { return strconv.Itoa(len(a.Points)) })
	r.addColumn(&t, "verdict", func(a *Arm) string { return a.Verdict.Text })
	r.addColumn(&t, "top_wait", func(a *Arm) string { return a.TopWait })
	for _, key := range r.metricKeys() {
		addEstimate(key, func(a *Arm) *stats.Estimate { return new(a.Metrics[key].Estimate) })
		addEstimate(key+"_diff", func(a *Arm) *stats.Estimate { return a.Metrics[key].Difference })
	}
	if r.study.Crashes > 0 {
		r.addColumn(&t, "power_cuts", func(a *Arm) string { return strconv.Itoa(len(a.trials)) })
		for _, o := range r.outcomes() {
			addEstimate(string(o)+"_percent", func(a *Arm) *stats.Estimate { return new(a.outcomePercent(o)) })
		}
	}
	r.addColumn(&t, "bottleneck", func(a *Arm) string { return a.Bottleneck })
	r.addColumn(&t, "from_fewer_seeds", func(a *Arm) string {
		return strings.Join(slices.DeleteFunc(r.metricKeys(), func(key string) bool { return a.fewerSeeds(key) == "" }), " ")
	})
	r.addColumn(&t, "evidence", func(a *Arm) string { return format.CSVText(a.Verdict.Evidence) })
	r.addColumn(&t, "plan_file", func(a *Arm) string { return format.CSVText(a.Verdict.PlanFile) })
	if len(r.VoidedBy) > 0 {
		r.addColumn(&t, "risk_voided_by", func(*Arm) string { return strings.Join(r.VoidedBy, "; ") })
	}
	return csv.NewWriter(w).WriteAll(append([][]string{t.Header}, t.Rows...))
}

// WriteBenchstat writes one line per point in Go's benchmark format, with each
// factor as a name key: "benchstat -col /fpw FILE" compares the values of fpw.
func (r *Result) WriteBenchstat(w io.Writer) error {
	word := func(s string) string { return strings.Join(strings.Fields(strings.ReplaceAll(s, "/", " ")), "_") }
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "scenario: %s\nUnit %s better=higher\n", r.Scenario, Throughput)
	if len(r.VoidedBy) > 0 {
		fmt.Fprintf(out, "risk-voided-by: %s\n", strings.Join(r.VoidedBy, "; "))
	}
	for _, a := range r.Arms {
		name := "BenchmarkStudy"
		for _, f := range r.study.Factors {
			name += "/" + word(f.Name) + "=" + word(a.Settings[f.Name])
		}
		for _, p := range a.Points {
			fmt.Fprint(out, name, " 1")
			for _, key := range slices.Sorted(maps.Keys(p.Metrics)) {
				if r.Withheld[key] == "" && a.Withheld[key] == "" && a.source(key) == a {
					fmt.Fprintf(out, " %s %s", exact(p.Metrics[key]), word(key))
				}
			}
			fmt.Fprintln(out)
		}
	}
	return out.Flush()
}

// AddTo appends the study to the report of a larger experiment, with a chart of each metric.
func (r *Result) AddTo(report *compare.Report, prefix string, charts ...Metric) {
	own := r.Report()
	for _, table := range own.Tables {
		table.Title = prefix + table.Title
		report.Tables = append(report.Tables, table)
	}
	for _, metric := range charts {
		metric.Name = prefix + metric.Name
		report.Charts = append(report.Charts, r.Chart(metric))
	}
	for _, note := range append([]string{r.Describe()}, r.Warnings...) {
		report.Notes = append(report.Notes, prefix+note+".")
	}
	runs, passed := 0, 0
	for _, arm := range r.Arms {
		for _, point := range arm.Points {
			if runs++; point.Problem == "" {
				passed++
			}
		}
	}
	report.Points = append(report.Points, own.Points...)
	report.Goals = append(report.Goals, compare.Goal{
		Text: prefix + "the data is correct after each run's final power cut", Reached: fmt.Sprintf("%d of %d runs", passed, runs), Met: passed == runs,
	})
}
