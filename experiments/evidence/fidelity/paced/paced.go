// Package paced compares studies without a duration, which are scaled down, with PostgreSQL
// servers that ran at full size for several checkpoint cycles. The servers ran at a fixed
// rate, so their WAL volume can be compared, but not their throughput.
//
// This package is not supported API and may change in any release.
package paced

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
	"tornpage/faults"
)

// settingColumns are the columns that a study accepts as settings.
var settingColumns = []string{"keys", "rate", "shared_buffers", "checkpoint_timeout", "fpw", "wal_compression", "checksums"}

// server is one run of PostgreSQL, with the totals of its whole checkpoint cycles.
type server struct {
	config                  measured.Row // its first cycle
	seconds, txns, walBytes float64
}

func readServers() (servers []server) {
	for _, cycle := range measured.Read(measured.Paced) {
		if cycle.Int("cycle") == 1 {
			servers = append(servers, server{config: cycle})
		}
		s := &servers[len(servers)-1]
		s.seconds += cycle.Float("seconds")
		s.txns += cycle.Float("txns")
		s.walBytes += cycle.Float("wal_bytes")
	}
	return servers
}

func (s server) settings() string {
	var words []string
	for _, column := range settingColumns {
		words = append(words, column+"="+s.config.Text(column))
	}
	return strings.Join(words, " ")
}

// checkpointBytes returns the WAL after which PostgreSQL starts a checkpoint, in whole segments.
func (s server) checkpointBytes() (int64, error) {
	const segment, completionTarget = 16 << 20, 0.9
	maxWAL, err := faults.ParseBytes(s.config.Text("max_wal_size"))
	return int64(float64(maxWAL/segment)/(1+completionTarget)) * segment, err
}

// simulate runs a study of its own for the server, because the arms of one study share a scale factor.
func (s server) simulate(ctx context.Context, job compare.Job) (*study.Arm, error) {
	workload := s.config.Text("workload")
	sc, findErr := experiments.Find("local/" + workload)
	distance, err := s.checkpointBytes()
	if err := cmp.Or(findErr, err); err != nil {
		return nil, err
	}

	settings := fmt.Sprintf("%s clients=1 checkpoint.bytes=%d", s.settings(), distance)
	if workload == "sysbench" {
		settings += " sysbench.mode=write-only sysbench.dist=uniform"
	}

	result, err := study.Study{Scenario: sc, Settings: study.Settings(settings), Seeds: 1}.RunJob(ctx, job)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	return result.Arms[0], nil
}

// Comparisons simulates the cases that the job selects, and returns their errors.
// None counts as blind, because the model has changed since the servers were measured.
func Comparisons(ctx context.Context, job compare.Job) (list []validated.Comparison, err error) {
	for _, s := range readServers() {
		r := s.config
		name := fmt.Sprintf("%s %s max_wal_size=%s", r.Text("workload"), s.settings(), r.Text("max_wal_size"))
		if !job.Selects(name) {
			continue
		}

		arm, err := s.simulate(ctx, job)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		list = append(list, validated.Comparison{
			Experiment: "paced", Case: name, Server: "PostgreSQL",
			Design: "local", Workload: r.Text("workload"), Layout: "shared", Clients: 1,
			FullPageWrites: r.On("fpw"), Compression: r.Text("wal_compression"),
			Bottleneck: arm.Bottleneck, Throughput: r.Float("rate"), Scale: arm.Scale,
			WALError: validated.Error(s.walBytes/s.txns, arm.Metrics[study.WALBytes].Median),
		})
	}
	return list, nil
}
