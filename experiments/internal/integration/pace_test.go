package integration_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// BenchmarkPaceQuorum is a long run of quorum/tpcb at a pace: how much time passes
// in it for a second of this machine's. An operation is ten simulated seconds. What
// comes before the load, and the audit behind it, do not count.
func BenchmarkPaceQuorum(b *testing.B) {
	for _, rate := range []int{10, 1000} {
		b.Run(fmt.Sprint(rate), func(b *testing.B) { benchPace(b, "quorum/tpcb", rate) })
	}
}

// pacePlan is a long run with more clients and fewer rows than most.
func pacePlan(b *testing.B, scenario string, rate int, length time.Duration) faults.Plan {
	sc, err := experiments.Find(scenario)
	require.NoError(b, err)
	p, err := sc.LongPlan(1, length)
	require.NoError(b, err)
	for _, kv := range []faults.KV{{Key: "rate", Value: fmt.Sprint(rate)}, {Key: "keys", Value: "10000"}, {Key: "clients", Value: "32"}} {
		p, err = experiments.Set(p, kv.Key, kv.Value)
		require.NoError(b, err)
	}
	return p
}

func benchPace(b *testing.B, scenario string, rate int) {
	p := pacePlan(b, scenario, rate, bench.LongSlice*time.Duration(b.N+1))
	var from, to [2]time.Duration // simulated, and the processor's
	r, err := experiments.Run(p, run.Options{System: bench.Instruments{Tick: func(now time.Duration) {
		to = [2]time.Duration{now, testtier.CPUTime()}
		if from[0] == 0 {
			from = to
			b.ResetTimer()
		}
	}}})
	require.NoError(b, err)
	require.Nil(b, r.Failure)
	b.ReportMetric((to[0]-from[0]).Seconds()/(to[1]-from[1]).Seconds(), "sim-s/cpu-s")
	b.ReportMetric(float64(longCommits(r))/to[0].Seconds(), "commits/sim-s")
	b.ReportMetric(float64(r.Events)/r.Virtual.Seconds(), "events/sim-s")
}

// BenchmarkHeapQuorum tells how much memory a run of quorum/tpcb needs that has all
// background steps of the storage, and whether that grows. An operation is a simulated
// minute at some 900 commits a second; the first two, in which the window of the backup
// fills, come before. So give -benchtime 10x.
func BenchmarkHeapQuorum(b *testing.B) {
	const warmup = 2
	p := pacePlan(b, "quorum/tpcb", 1000, time.Duration(b.N+warmup)*time.Minute)
	p, err := experiments.Set(p, "backup", "on")
	require.NoError(b, err)
	var heap []uint64
	r, err := experiments.Run(p, run.Options{System: bench.Instruments{Tick: func(now time.Duration) {
		if now < time.Duration(len(heap)+1)*time.Minute {
			return
		}
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		heap = append(heap, m.HeapAlloc)
	}}})
	require.NoError(b, err)
	require.Nil(b, r.Failure)
	b.Logf("heap in use after each minute, MiB: %v", mebibytes(heap))
	heap = heap[warmup-1:]
	b.ReportMetric(float64(heap[0])/(1<<20), "MiB-before")
	b.ReportMetric(float64(heap[len(heap)-1])/(1<<20), "MiB-after")
	b.ReportMetric(float64(slices.Max(heap))/(1<<20), "MiB-most")
}

func mebibytes(bytes []uint64) (out []uint64) {
	for _, n := range bytes {
		out = append(out, n>>20)
	}
	return out
}
