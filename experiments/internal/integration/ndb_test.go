package integration_test

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// BenchmarkNDBCommit compares the real CPU time that simulating a TPC-B commit takes on
// four data nodes and on quorum storage. Only the measured window counts.
func BenchmarkNDBCommit(b *testing.B) {
	for _, design := range []string{"quorum", "ndb"} {
		b.Run(design, func(b *testing.B) {
			p := faults.Plan{Scenario: design + "/tpcb", Seed: 1, Params: study.Settings("measure=on keys=10000 clients=8 rate=500 duration=16s")}
			var cpu time.Duration
			var commits uint64
			for b.Loop() {
				var ticks []time.Duration
				r, err := experiments.Run(p, run.Options{System: bench.Instruments{Tick: func(time.Duration) { ticks = append(ticks, testtier.CPUTime()) }}})
				require.NoError(b, err)
				require.True(b, r.Green(), "%v", r.Verdicts)
				cpu, commits = cpu+ticks[len(ticks)-1]-ticks[0], commits+bench.StatsOf(r.Stats).Measurement.Commits-bench.StatsOf(r.Stats).Measurement.Series[0].Commits
			}
			b.ReportMetric(float64(cpu.Microseconds())/float64(commits), "cpu-µs/commit")
		})
	}
}

func TestNDBMemoryStaysFlat(t *testing.T) {
	testtier.FullOnly(t)
	p := faults.Plan{Scenario: "ndb/tpcb", Seed: 1, Config: study.Settings("ndb.lcp=128KiB"),
		Params: study.Settings("soak=on horizon=2m keys=500 rate=200 history.keep=500 timeout=30s")}
	var heap []uint64
	r, err := experiments.Run(p, run.Options{System: bench.Instruments{Row: func(*bench.LongRow) {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		heap = append(heap, stats.HeapAlloc)
	}}})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v", r.Verdicts)
	t.Log("live heap per interval:", heap)
	const slack = 1 << 20 // the redo log grows and shrinks
	require.Less(t, slices.Max(heap[len(heap)/2:]), slices.Max(heap[:len(heap)/2])+slack)
}
