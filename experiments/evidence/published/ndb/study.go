// Package ndb tests what an HPE slide deck reports about MySQL Cluster on Moonshot
// servers. Every part runs on the same hardware profile and the usual cost model.
//
// This package is not supported API and may change in any release.
package ndb

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// The hardware has the cores, network and disks of a Moonshot m300. Its Atom C2750 is assumed
// to be a fifth as fast as the server core to which CPU costs are calibrated.
const (
	hardware = "cores=8 cores.storage=8 cpu.compute.speed=0.2 cpu.storage.speed=0.2 "
	withHDD  = "net.mbit=1000 disk.profile=hdd "
	withSSD  = "net.mbit=1000 disk.profile=sata-ssd "
)

// Experiment returns the experiment.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: "ndb", Title: "MySQL NDB Cluster: replicas, scaling, disk tables and failover",
		Asks:      "What limits a shared-nothing in-memory cluster, and what do its failures cost?",
		Against:   "the first configuration of each part",
		Compares:  "sysbench throughput by replicas, nodes and storage, outages, and four queries against a single node",
		UsefulFor: "the trade-offs of in-memory replication",
		Run:       run, Claims: claims(),
	}
}

type estimates = map[string]stats.Estimate

// part is one study within the experiment.
type part struct {
	name     string
	scenario func() (experiments.Scenario, error)
	settings string
	factors  []study.Factor
	metrics  []study.Metric
	charts   []study.Metric
	claims   func(*study.Result, estimates)
}

func named(scenario string) func() (experiments.Scenario, error) {
	return func() (experiments.Scenario, error) { return experiments.Find(scenario) }
}

func factor(name string, levels ...study.Level) study.Factor {
	return study.Factor{Name: name, Levels: levels}
}

func (p part) study(job compare.Job) study.Study {
	s := study.Study{Crashes: study.NoCrashes, Settings: study.Settings(hardware + p.settings), Factors: p.factors, Metrics: p.metrics}
	if job.Short {
		s.Seeds = 1
	}
	return s
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	single, err := singleNodeQueries()
	if err != nil {
		return nil, err
	}
	parts := []part{replicas(job), scaling(job), diskTables(job), failures(), queries(job, &single), scanLimit()}
	var names []string
	runs := 0
	for _, p := range parts {
		if names = append(names, p.name); job.Selects(p.name) {
			runs += p.study(job).Runs()
		}
	}
	if runs == 0 {
		return nil, fmt.Errorf("no case matches %q. Available: %s", job.Only, strings.Join(names, ", "))
	}
	job.Plan(runs)
	job.Planned = nil
	report := &compare.Report{Claims: estimates{}}
	for _, p := range slices.DeleteFunc(parts, func(p part) bool { return !job.Selects(p.name) }) {
		s := p.study(job)
		if s.Scenario, err = p.scenario(); err != nil {
			return nil, err
		}
		result, err := s.RunJob(ctx, job)
		if err != nil {
			return nil, err
		}
		result.AddTo(report, "NDB "+p.name+": ", p.charts...)
		p.claims(result, report.Claims)
	}
	return report, nil
}
