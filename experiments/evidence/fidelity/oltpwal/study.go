// Package oltpwal compares the WAL that TPC-C and sysbench write with measurements
// of PostgreSQL. It runs the same transactions as studies do, on the same runner.
//
// This package is not supported API and may change in any release.
package oltpwal

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/workload/sysbench"
	"tornpage/experiments/workload/tpcc"
)

const (
	studyName = "oltp-wal"
	walBytes  = "WAL bytes per transaction"
)

// Experiment returns the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: studyName, Title: "WAL volume of TPC-C and sysbench", Run: compareWAL,
		Asks:      "How much WAL does a TPC-C or sysbench transaction write, by checkpoint distance and with full-page writes on and off?",
		Compares:  "WAL bytes, records and page images per TPC-C and sysbench transaction, by checkpoint distance and full-page writes",
		UsefulFor: "how much WAL workloads with secondary indexes and wide rows write, and how much of it is full-page images",
	}
}

// subject is a workload of the reference data.
type subject struct {
	name             string // in the reference data
	workload         func() scenario.Workload
	settings         string
	tolerancePercent int
}

const writeOnly = "keys=100000 sysbench.mode=write-only sysbench.pipeline=on sysbench.dist="

var subjects = []subject{
	{"sysbench_write_only_special", sysbench.Workload, writeOnly + "special", 10},
	{"sysbench_write_only_uniform", sysbench.Workload, writeOnly + "uniform", 10},
	{"tpcc", tpcc.Workload, "tpcc.warehouses=2", 20},
}

// trial is one row of the reference data.
type trial struct {
	subject
	fpw                           string
	transactions, checkpointEvery int64
	reference                     volume
}

// volume is the WAL of all counted transactions of a trial.
type volume struct{ Bytes, ImageBytes, Records float64 }

func (t trial) label() string { return fmt.Sprintf("%s_fpw%s_N%d", t.name, t.fpw, t.checkpointEvery) }

// chooseTrials returns the trials of a job. A short one has only the middle
// checkpoint distance.
func chooseTrials(job compare.Job) (trials []trial, err error) {
	var available []string
	for _, r := range measured.Read(measured.OLTPWAL) {
		t := trial{
			subject: subjects[slices.IndexFunc(subjects, func(s subject) bool { return s.name == r.Text("workload") })],
			fpw:     r.Text("full_page_writes"), transactions: r.Int("txns"), checkpointEvery: r.Int("checkpoint_every_txns"),
			reference: volume{r.Float("wal_bytes"), r.Float("fpi_bytes"), r.Float("records")},
		}
		if job.Short && t.transactions != 4*t.checkpointEvery {
			continue
		}
		available = append(available, t.label())
		if job.Selects(t.label()) {
			trials = append(trials, t)
		}
	}
	if len(trials) == 0 {
		return nil, fmt.Errorf("%s: no case matches %q. Available: %s", studyName, job.Only, strings.Join(available, ", "))
	}
	return trials, nil
}

func compareWAL(ctx context.Context, job compare.Job) (*compare.Report, error) {
	trials, err := chooseTrials(job)
	if err != nil {
		return nil, err
	}
	job.Plan(len(trials))
	report := &compare.Report{Study: studyName, Short: job.Short, Notes: []string{
		"tornpage draws its own random numbers, so it runs the same distribution of transactions as PostgreSQL did, not the same transactions.",
		"TPC-C's money and rates are integers here and numeric in PostgreSQL, which changes row widths by a few bytes.",
	}}
	options := run.Options{Context: ctx, System: bench.Instruments{Datasets: &bench.DatasetCache{}}}
	for _, t := range trials {
		got, err := resume.Once(job.Journal, t.label(), func() (volume, error) { return t.measure(job.Seed, options) })
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", studyName, t.label(), err)
		}
		add := func(what string, postgres, tornpage float64) {
			n := float64(t.transactions)
			report.Points = append(report.Points, compare.Point{Group: t.name, What: what, There: postgres / n, Here: tornpage / n,
				Case: fmt.Sprintf("fpw=%s, checkpoint every %d", t.fpw, t.checkpointEvery)})
		}
		add(walBytes, t.reference.Bytes, got.Bytes)
		add("WAL records per transaction", t.reference.Records, got.Records)
		if t.fpw == "on" {
			add("page image bytes per transaction", t.reference.ImageBytes, got.ImageBytes)
		}
		job.Tell(t.label())
	}
	summarize(report)
	return report, nil
}

// summarize adds a goal and a chart series for each workload that ran.
func summarize(report *compare.Report) {
	chart := compare.Chart{Title: walBytes, X: "PostgreSQL (bytes)", Y: "tornpage (bytes)", LogX: true, LogY: true, Equal: true}
	for _, s := range subjects {
		points := slices.DeleteFunc(compare.Of(report.Points, walBytes), func(p compare.Point) bool { return p.Group != s.name })
		if len(points) == 0 {
			continue
		}
		goal := fmt.Sprintf("%s: %s within %d%%", s.name, walBytes, s.tolerancePercent)
		report.Goals = append(report.Goals, compare.Share(goal, points, 100, float64(s.tolerancePercent)/100))
		series := compare.Series{Name: s.name}
		for _, p := range points {
			series.Points = append(series.Points, [2]float64{p.There, p.Here})
		}
		chart.Series = append(chart.Series, series)
	}
	report.Charts = append(report.Charts, chart)
}
