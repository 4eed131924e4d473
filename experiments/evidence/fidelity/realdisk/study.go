// Package realdisk compares studies with pgbench on a fast real disk, where PostgreSQL is
// limited by round trips with one client and by CPU with eight.
//
// This package is not supported API and may change in any release.
package realdisk

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/evidence/fidelity/agreement"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
)

const studyName = "real-disk"

const throughput, latency = "throughput, txn/s", "p99 latency, ms"

// common describes what all measurements share. pgbench ran on the server's two cores.
const common = "cores=2 client.machine=writer net.zone=15us checksums=off rate=0 warmup=0s " +
	"pool.pages=65536 wal.buffer=16MiB checkpoint.time=30s checkpoint.bytes=0 disk.layout=shared "

// machine is a server on which pgbench was measured.
type machine struct {
	file     string // of package measured
	settings string
	duration time.Duration
	blind    bool // as in validated.Comparison
}

// Two virtual machines, as they were described before pgbench ran on them.
const (
	slowXeon = "cpu.compute.speed=0.78 disk.sync=93us disk.mbps=469 disk.data.iops=35691 disk.sync-tail=1.68 "
	fastXeon = "disk.sync=72us disk.mbps=572 disk.data.iops=43060 disk.sync-tail=1.58 "
)

var (
	reference = machine{measured.RealDisk, "keys=1000000 disk.wal.sync=118us disk.wal.mbps=560", 30 * time.Second, false}
	machines  = []machine{
		reference,
		{measured.RealDiskBlind, slowXeon + "keys=2000000", 15 * time.Second, false},
		{measured.CPUBound, slowXeon + "keys=1500000", 10 * time.Second, false},
		{measured.CPUBound12, fastXeon + "keys=1200000", 10 * time.Second, true},
	}
)

// Experiment returns the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: studyName, Title: "Throughput on a fast real disk", Run: run,
		Asks:      "Do studies predict the throughput and latency of a server that is not limited by its disk?",
		Compares:  "throughput, p99 latency and WAL bytes of TPC-B with one and eight clients on two cores",
		UsefulFor: "a small server that is limited by CPU",
	}
}

func caseName(r measured.Row) string {
	return fmt.Sprintf("clients=%s fpw=%s", r.Text("clients"), r.Text("fpw"))
}

// simulate returns the rows that the job selects, and an arm for each. A short job runs for
// a tenth of the time, so it leaves out full-page writes, whose volume falls during a run.
func (m machine) simulate(ctx context.Context, job compare.Job) ([]measured.Row, []*study.Arm, error) {
	rows := slices.DeleteFunc(measured.Read(m.file), func(r measured.Row) bool {
		return !job.Selects(caseName(r)) || job.Short && r.On("fpw")
	})
	if len(rows) == 0 {
		return nil, nil, fmt.Errorf("no case matches %q. Cases are named like \"clients=8 fpw=off\"", job.Only)
	}
	sc, err := experiments.Find("local/tpcb")
	if err != nil {
		return nil, nil, err
	}
	if job.Short {
		m.duration /= 10
	}
	settings := study.Settings(fmt.Sprintf("%s%s duration=%v", common, m.settings, m.duration))
	cases := study.Factor{Name: "case"}
	for _, r := range rows {
		cases.Levels = append(cases.Levels, study.Level{Label: caseName(r), Settings: study.Settings(caseName(r))})
	}
	s := study.Study{Scenario: sc, Settings: settings, Factors: []study.Factor{cases}, Seeds: 1}
	result, err := s.RunJob(ctx, job)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, nil, err
	}
	return rows, result.Arms, nil
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	rows, arms, err := reference.simulate(ctx, job)
	if err != nil {
		return nil, err
	}
	report := &compare.Report{Study: studyName, Short: job.Short, Notes: []string{
		"PostgreSQL ran once for each case. No constant was fitted to these runs, but they were used to find defects in the model.",
	}}
	for i, r := range rows {
		add := func(what, column, metric string) {
			point := compare.Point{Group: caseName(r), What: what, There: r.Float(column), Here: arms[i].Metrics[metric].Median}
			report.Points = append(report.Points, point)
		}
		add(throughput, "txn_per_s", study.Throughput)
		add(latency, "p99_ms", study.TxnP99)
		add("WAL bytes per transaction", "wal_bytes_per_txn", study.WALBytes)
	}
	agreement.AddGoal(report, throughput, 15)
	agreement.AddGoal(report, latency, 40)
	return report, nil
}

// Comparisons simulates the cases, those of the blind tests included, and returns their errors.
func Comparisons(ctx context.Context, job compare.Job) (list []validated.Comparison, err error) {
	for _, m := range machines {
		rows, arms, err := m.simulate(ctx, job)
		if err != nil {
			return nil, err
		}
		for i, r := range rows {
			c := agreement.Comparison(r, arms[i])
			c.Experiment, c.Case, c.Workload, c.Layout, c.Blind = studyName, caseName(r), "tpcb", "shared", m.blind
			list = append(list, c)
		}
	}
	return list, nil
}
