// Package waldevice compares throughput and latency on a slow WAL device with
// measurements of PostgreSQL. Each case is an ordinary study that sets only what
// describes the reference server, so it tests the defaults that users get.
//
// This package is not supported API and may change in any release.
package waldevice

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/evidence/fidelity/agreement"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
)

const studyName = "wal-device"

// The quantities that have goals.
const (
	gain       = "throughput with FPW off / on"
	throughput = "throughput, txn/s"
	latency    = "p99 latency, ms"
)

// Experiment returns the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: studyName, Title: "Throughput on a slow WAL device", Run: run,
		Asks:      "How much throughput does turning full-page writes off gain on a WAL device with a given fsync latency and bandwidth?",
		Compares:  "throughput, p99 latency and WAL bytes of TPC-B and sysbench with full-page writes on and off, by WAL device and clients",
		UsefulFor: "how a WAL device limits throughput and latency, and what turning full-page writes off gains",
	}
}

// referenceServer describes the measured server, apart from its WAL device. Its data
// files were never really synced, and each run began right after a checkpoint.
const referenceServer = "disk.profile=fast checksums=off pool.pages=65536 checkpoint.time=30s checkpoint.bytes=0 warmup=0s rate=0"

// Case is two rows of the reference data that differ in full_page_writes.
type Case struct {
	Name string
	Rows map[string]measured.Row // by "on" and "off"
}

// ChooseCases returns the cases of a job. A short one leaves out those with a million rows.
func ChooseCases(job compare.Job) ([]Case, error) {
	var cases []Case
	var available []string
	for _, r := range measured.Read(measured.WALDevice) {
		name := fmt.Sprintf("%s, %s rows, clients=%s, %s ms, %s MB/s", r.Text("workload"), r.Text("rows"), r.Text("clients"), r.Text("sync_ms"), r.Text("mbps"))
		if !slices.Contains(available, name) && (!job.Short || r.Int("rows") < 1_000_000) {
			if available = append(available, name); job.Selects(name) {
				cases = append(cases, Case{name, map[string]measured.Row{}})
			}
		}
		if i := slices.IndexFunc(cases, func(c Case) bool { return c.Name == name }); i >= 0 {
			cases[i].Rows[r.Text("fpw")] = r
		}
	}
	if len(cases) == 0 {
		return nil, fmt.Errorf("%s: no case matches %q. Available: %s", studyName, job.Only, strings.Join(available, "; "))
	}
	return cases, nil
}

func (c Case) simulate(ctx context.Context, job compare.Job) (*study.Result, error) {
	r := c.Rows["on"]
	sc, err := experiments.Find("local/" + r.Text("workload"))
	if err != nil {
		return nil, err
	}
	settings := fmt.Sprintf("%s duration=%ss keys=%s clients=%s disk.wal.sync=%sms disk.wal.mbps=%s",
		referenceServer, r.Text("seconds"), r.Text("rows"), r.Text("clients"), r.Text("sync_ms"), r.Text("mbps"))
	if r.Text("workload") == "sysbench" {
		settings += " sysbench.mode=write-only sysbench.dist=uniform"
	}
	s := study.Study{Scenario: sc, Settings: study.Settings(settings), Factors: []study.Factor{study.Vary("fpw", "on", "off")}, Seeds: 1}
	return s.RunJob(ctx, job)
}

// points compares a case's result with the reference data.
func (c Case) points(result *study.Result) (points []compare.Point) {
	simulated := func(fpw, metric string) float64 { return result.Arm(fpw).Metrics[metric].Median }
	add := func(name, what string, postgres, tornpage float64) {
		points = append(points, compare.Point{Group: c.Name, Case: name, What: what, There: postgres, Here: tornpage})
	}
	add("both", gain, c.Rows["off"].Float("txn_per_s")/c.Rows["on"].Float("txn_per_s"),
		simulated("off", study.Throughput)/simulated("on", study.Throughput))
	for _, fpw := range []string{"on", "off"} {
		r := c.Rows[fpw]
		add("fpw="+fpw, throughput, r.Float("txn_per_s"), simulated(fpw, study.Throughput))
		add("fpw="+fpw, latency, r.Float("p99_ms"), simulated(fpw, study.TxnP99))
		add("fpw="+fpw, "WAL bytes per transaction", r.Float("wal_bytes_per_txn"), simulated(fpw, study.WALBytes))
	}
	return points
}

// Comparisons simulates the cases and returns their errors.
func Comparisons(ctx context.Context, job compare.Job) (list []validated.Comparison, err error) {
	cases, err := ChooseCases(job)
	if err != nil {
		return nil, err
	}
	for _, c := range cases {
		result, err := c.simulate(ctx, job)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
		for _, fpw := range []string{"on", "off"} {
			one := agreement.Comparison(c.Rows[fpw], result.Arm(fpw))
			one.Experiment, one.Case, one.Workload = studyName, c.Name+", fpw="+fpw, c.Rows[fpw].Text("workload")
			one.Layout, one.EmulatedDisk = "separate", true
			list = append(list, one)
		}
	}
	return list, nil
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	cases, err := ChooseCases(job)
	if err != nil {
		return nil, err
	}
	job.Plan(2 * len(cases))
	job.Planned = nil
	report := &compare.Report{Study: studyName, Short: job.Short, Notes: []string{
		"Nothing was fitted to these measurements. The simulation gets the device's latency and bandwidth and the server's settings.",
		"PostgreSQL's WAL device was emulated with sleeps, which overshoot, and its clients shared two CPUs with the server. Both lower its throughput.",
	}}
	for _, c := range cases {
		result, err := c.simulate(ctx, job)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, fmt.Errorf("%s: %w", c.Name, err)
		}
		report.Points = append(report.Points, c.points(result)...)
	}
	agreement.AddGoal(report, gain, 10)
	agreement.AddGoal(report, throughput, 15)
	agreement.AddGoal(report, latency, 30)
	return report, nil
}
