package aurora

import (
	"fmt"
	"math"
	"strings"

	"github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/stats"
	"tornpage/sim"
)

// The kinds of traffic between servers.
const (
	toStorage     = "writer to storage"
	fromStorage   = "storage to writer" // acknowledgements and pages
	withinStorage = "within storage"    // mirroring, or gossip between segments
	withReplicas  = "replicas"
	allStorage    = "total" // everything but withReplicas
)

const replicaPrefix = "replica"

func kindOf(t sim.Traffic) string {
	switch {
	case strings.HasPrefix(t.From, replicaPrefix), strings.HasPrefix(t.To, replicaPrefix):
		return withReplicas
	case t.From == scenario.WriterName:
		return toStorage
	case t.To == scenario.WriterName:
		return fromStorage
	}
	return withinStorage
}

// traffic returns the metrics for one kind of traffic, per transaction and receiver.
func traffic(kind string, receivers int) (bytes, messages study.Metric) {
	metric := func(unit string, count func(sim.Traffic) uint64) study.Metric {
		return study.Metric{Key: kind + " " + unit, Name: kind, Unit: unit + "/txn", Value: func(m *bench.Measurement) (sum float64) {
			for _, t := range m.Traffic {
				if k := kindOf(t); k == kind || kind == allStorage && k != withReplicas {
					sum += float64(count(t))
				}
			}
			return sum / float64(m.Commits) / float64(receivers)
		}}
	}
	return metric("bytes", func(t sim.Traffic) uint64 { return t.Bytes }), metric("messages", func(t sim.Traffic) uint64 { return t.Messages })
}

// trafficMetrics returns total bytes, total messages, and the bytes of each kind.
func trafficMetrics() []study.Metric {
	bytes, messages := traffic(allStorage, 1)
	all := []study.Metric{bytes, messages}
	for _, kind := range []string{toStorage, fromStorage, withinStorage} {
		bytes, _ = traffic(kind, 1)
		all = append(all, bytes)
	}
	return all
}

func millis(h *hdrhistogram.Histogram, percentile float64) float64 {
	if ms, ok := stats.PercentileMillis(h, percentile); ok {
		return ms
	}
	return math.NaN()
}

// observed is a percentile of the times that a design recorded under a name.
func observed(name, histogram string, percentile float64) study.Metric {
	return study.Metric{Key: name, Name: name, Unit: "ms",
		Value: func(m *bench.Measurement) float64 { return millis(m.Histograms[histogram], percentile) }}
}

var percentiles = []float64{1, 5, 10, 25, 50, 75, 90, 95, 99, 99.9}

// latencyCurve returns the commit latency at each of the percentiles.
func latencyCurve() (all []study.Metric) {
	for _, p := range percentiles {
		all = append(all, study.Metric{Key: fmt.Sprintf("commit_p%g_ms", p),
			Value: func(m *bench.Measurement) float64 { return millis(m.CommitLatency, p) }})
	}
	return all
}

var (
	throughput      = study.Metric{Key: study.Throughput, Name: "throughput", Unit: "txn/s"}
	commitP50       = study.Metric{Key: study.CommitP50, Name: "commit p50", Unit: "ms"}
	commitP99       = study.Metric{Key: study.CommitP99, Name: "commit p99", Unit: "ms"}
	commitDeviation = study.Metric{Key: "commit_stddev_ms", Name: "standard deviation", Unit: "ms",
		Value: func(m *bench.Measurement) float64 { return m.CommitLatency.StdDev() / 1e6 }}
	openTime       = observed("time to open", openGroup, 100)
	restartMetrics = []study.Metric{openTime,
		{Key: "page_reads", Name: "read from storage", Unit: "pages", Value: func(m *bench.Measurement) float64 { return float64(m.PageReadLatency.TotalCount()) }},
		{Key: "commits", Name: "committed", Unit: "txn", Value: func(m *bench.Measurement) float64 { return float64(m.Commits) }},
	}
)

// timeOpening makes a design record how long its writer takes from boot to open.
func timeOpening(d scenario.Design) scenario.Design {
	build := d.Build
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		t, err := build(env)
		if err != nil {
			return t, err
		}
		boot := t.Nodes[0].Boot
		t.Nodes[0].Boot = func(m host.Machine) {
			start := m.Now()
			boot(scenario.OnMark(m, func(mark string) {
				if mark == scenario.OpenedMark {
					env.Metrics.Observe(openGroup, int64(m.Now()-start))
				}
			}))
		}
		return t, nil
	}
	return d
}
