package aurora

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// rangeTable gives each figure's extremes over the plausible variants, and its value in the control.
func rangeTable(assumed map[string]stats.Estimate, variants map[string]estimates) compare.Table {
	t := compare.Table{Title: "Ranges over the inputs that the slides omit, changed one at a time", Right: []int{1, 3, 5},
		Header: []string{"claim", "lowest", "lowest with", "highest", "highest with", "control:\nFPW off"}}
	for _, name := range slices.Sorted(maps.Keys(variants[plausibleVariants[0].label])) {
		lowest, highest := assumed[claimPrefix+name].Median, assumed[claimPrefix+name].Median
		lowestWith, highestWith := plausibleVariants[0].label, plausibleVariants[0].label
		for _, v := range plausibleVariants {
			if value := variants[v.label][name]; value.N > 0 && value.Median < lowest {
				lowest, lowestWith = value.Median, v.label
			} else if value.N > 0 && value.Median > highest {
				highest, highestWith = value.Median, v.label
			}
		}

		control := "-"
		if value := variants[fpwOff.label][name]; value.N > 0 {
			control = study.FormatNumber(value.Median)
		}
		t.Rows = append(t.Rows, []string{claimPrefix + name, study.FormatNumber(lowest), lowestWith, study.FormatNumber(highest), highestWith, control})
	}
	return t
}

// newLimitsTable returns a table without rows for addLimits.
func newLimitsTable() compare.Table {
	return compare.Table{Title: "What limits each side", Right: []int{2}, Header: []string{"benchmark", "storage", "txn/s on the\nscaled machine", "limit"}}
}

func addLimits(t *compare.Table, benchmark string, r *study.Result) {
	for _, a := range r.Arms {
		t.Rows = append(t.Rows, []string{benchmark, a.Settings["storage"], study.FormatNumber(a.Metrics[study.Throughput].Median), a.Bottleneck})
	}
}

// addTimeSeries shows the throughput of both systems over time, and when PostgreSQL's checkpoints begin.
func addTimeSeries(r *study.Result, report *compare.Report) {
	const title, step = "pgbench over time, first seed", 0.4 // seconds
	chart := compare.Chart{Title: title, X: "seconds", Y: "txn/s", ZeroY: true}
	table := compare.Table{Title: title, Right: []int{0, 1, 2}, Header: []string{"seconds", postgres + ",\ntxn/s", aurora + ",\ntxn/s", "a checkpoint\nbegins at"}}

	for interval := range int(pgbenchMillis / 1000 / step) {
		from := step * float64(interval)
		within := func(t float64) bool { return from <= t && t < from+step }
		row := []string{fmt.Sprintf("%.1f", from+step/2)}
		for _, a := range r.Arms {
			var sum, samples float64
			for _, s := range a.Points[0].Series {
				if within(s.Time) {
					sum, samples = sum+s.Throughput, samples+1
				}
			}
			if samples == 0 { // the short form's window is too short
				return
			}
			row = append(row, fmt.Sprintf("%.0f", sum/samples))
			chart.AddEstimate(a.Name, from+step/2, stats.Median([]float64{sum / samples}))
		}

		begins, checkpoints := "", r.Arm(postgres).Points[0].Checkpoints
		if i := slices.IndexFunc(checkpoints, within); i >= 0 {
			begins = fmt.Sprintf("%.2f", checkpoints[i])
			chart.Events = append(chart.Events, compare.Event{Label: "checkpoint", From: checkpoints[i], To: checkpoints[i]})
		}
		table.Rows = append(table.Rows, append(row, begins))
	}
	report.Charts, report.ClaimTables = append(report.Charts, chart), append(report.ClaimTables, table)
}
