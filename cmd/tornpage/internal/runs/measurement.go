package runs

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/format"
)

// measuredPoint returns the figures of a run with measure=on, or nil.
func measuredPoint(r *run.Result) *study.Point {
	if bench.StatsOf(r.Stats).Measurement != nil {
		if p, err := study.NewPoint(r); err == nil { // otherwise the verdicts say why
			return &p
		}
	}
	return nil
}

// measurementSummary returns the rows that a measured run adds to its summary.
func measurementSummary(m *bench.Measurement, p *study.Point) [][2]string {
	window := fmt.Sprintf("%v: %s committed, %s aborted, %s failed", m.Duration, format.Count(m.Commits), format.Count(m.Aborts), format.Count(m.Errors))
	rows := append([][2]string{{"measured", window}}, p.Rows()...)
	for _, reason := range m.WALDiffers {
		rows = append(rows, [2]string{"warning", "the WAL volume is not PostgreSQL's, because " + reason})
	}
	return rows
}

// waitSummary says what the design's marks show its servers to have waited for. A measured run has no statements for that.
func waitSummary(m *run.Traced) (rows [][2]string) {
	sc, _ := experiments.Find(m.Plan.Scenario) // an unknown scenario has no marks
	meanings := sc.Design().Marks
	for _, mark := range slices.Sorted(maps.Keys(meanings)) {
		if n := m.Marks[mark]; n > 0 && meanings[mark].Event == scenario.Waited {
			rows = append(rows, [2]string{"waited for", fmt.Sprintf("%s (%s in the run)", meanings[mark].Source, format.Plural(n, "time"))})
		}
	}
	return rows
}

func isMeasured(p faults.Plan) bool { return scenario.ReadWindow(scenario.NewValues(p, nil)).Measure }

// measurementProgress shows a progress bar if the plan is measured.
func measurementProgress(a *app.App, p faults.Plan, opt *bench.Instruments) (done func()) {
	window := scenario.ReadWindow(scenario.NewValues(p, nil))
	if !window.Measure {
		return func() {}
	}
	step, done := a.Progress(100, "percent measured")
	shown := time.Duration(0)
	opt.Tick = func(now time.Duration) {
		for ; shown*window.Duration < 100*now; shown++ {
			step()
		}
	}
	return done
}
