package estimate_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/model/estimate"
)

// pgbench returns a workload that changes one of so many pages, and a system with a fast disk.
func pgbench(pages float64) (estimate.Workload, estimate.System) {
	accounts := []estimate.PageGroup{{Pages: pages, Touches: 1, ImageBytes: 8000}}
	return estimate.Workload{RecordBytes: 500, Commits: 1, Changed: accounts, Accessed: accounts}, estimate.System{
		Clients: 64, Cores: 2, PoolPages: 2 * pages, Checkpoint: estimate.Checkpoint{Bytes: 100e6},
		CPU: estimate.Cost{Txn: 200e-6}, Latency: estimate.Cost{Txn: 300e-6}, Flush: estimate.Cost{Flush: 100e-6, Byte: 1e-9},
	}
}

func TestWALFollowsDistinctPages(t *testing.T) {
	w, s := pgbench(10_000)
	p := estimate.Predict(w, s, estimate.Window{})
	n := s.Checkpoint.Bytes / p.WALBytes
	require.InEpsilon(t, 500+8000*10_000*(1-math.Exp(-n/10_000))/n, p.WALBytes, 0.005)
	require.InEpsilon(t, n, p.Cycle*p.Throughput, 0.005)

	w, s = pgbench(1e9)
	require.InEpsilon(t, 8500, estimate.Predict(w, s, estimate.Window{}).WALBytes, 0.001, "every change is the first of its page")
}

func TestLimits(t *testing.T) {
	for _, c := range []struct {
		bottleneck string
		throughput float64
		change     func(*estimate.Workload, *estimate.System)
	}{
		{estimate.CPU, 2 / 200e-6, func(*estimate.Workload, *estimate.System) {}},
		{estimate.Offered, 100, func(_ *estimate.Workload, s *estimate.System) { s.Rate = 100 }},
		{estimate.Clients, 1 / 400e-6, func(_ *estimate.Workload, s *estimate.System) { s.Clients, s.Flush.Byte = 1, 0 }},
		{estimate.WAL, 64 / (2*100e-6 + 64*8500e-6), func(_ *estimate.Workload, s *estimate.System) { s.Flush.Byte = 1e-6 }},
		// Clients commit in two alternating groups.
		{estimate.WAL, 32 / 0.05, func(_ *estimate.Workload, s *estimate.System) { s.Flush = estimate.Cost{Flush: 0.05} }},
		{estimate.CommitLatency, 64 / 0.05, func(_ *estimate.Workload, s *estimate.System) { s.Replication.Flush = 0.05 }},
		{"branch", 1 / 0.05, func(w *estimate.Workload, s *estimate.System) {
			s.Flush, w.Locks = estimate.Cost{Flush: 0.05}, []estimate.Lock{{Name: "branch", Rows: 1, PerTxn: 1}}
		}},
		{"network", 1e7 / 8500, func(_ *estimate.Workload, s *estimate.System) {
			s.Resources = []estimate.Resource{{Name: "network", Servers: 1, Cost: estimate.Cost{Byte: 1e-7}}}
		}},
		// Each transaction reads one page and evicts a dirty one.
		{estimate.Data, 1000 / 2, func(_ *estimate.Workload, s *estimate.System) {
			s.PoolPages, s.Data = 10, estimate.DataDisk{CachePages: 10, Request: 1e-3}
		}},
	} {
		w, s := pgbench(1e9)
		c.change(&w, &s)
		p := estimate.Predict(w, s, estimate.Window{})
		require.Equal(t, c.bottleneck, p.Bottleneck)
		require.InEpsilon(t, c.throughput, p.Throughput, 0.05, c.bottleneck)
	}
}

func TestSlowCheckpointLengthensCycle(t *testing.T) {
	w, s := pgbench(10_000)
	s.Checkpoint, s.Data = estimate.Checkpoint{Time: 1}, estimate.DataDisk{Transfer: 1e-3}
	require.InEpsilon(t, 10, estimate.Predict(w, s, estimate.Window{}).Cycle, 0.05, "10,000 pages at 1 ms each")
}

func TestPredictionStaysWithinLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		between := func(name string, low, high float64) float64 {
			return math.Pow(10, rapid.Float64Range(low, high).Draw(t, name))
		}
		w, s := pgbench(between("pages", 0, 10))
		w.Commits = rapid.SampledFrom([]float64{0, 0.9, 1}).Draw(t, "commits")
		w.Locks = []estimate.Lock{{Name: "branch", Rows: between("rows", 0, 6), PerTxn: 1, Hold: 0.5}}
		s.Clients, s.Cores, s.PoolPages = between("clients", 0, 4), between("cores", 0, 2), between("pool", 1, 9)
		s.Flush = estimate.Cost{Flush: between("sync", -5, 0), Byte: between("byte", -10, -5)}
		s.Checkpoint = estimate.Checkpoint{Bytes: between("distance", 3, 12), Time: between("timeout", -3, 4), Target: 0.9}
		s.Data = estimate.DataDisk{Request: between("request", -6, -2), Batch: rapid.SampledFrom([]float64{0, 128}).Draw(t, "batch")}
		if rapid.Bool().Draw(t, "block layer") {
			s.Data.Queue, s.Data.Merge, s.Data.Writeback, s.Data.Ring = 32, 128, 30, 64*s.Data.Batch
			s.Data.Shared, s.Data.FlushAfter = rapid.Bool().Draw(t, "shared"), rapid.SampledFrom([]float64{0, 32}).Draw(t, "flush after")
		}
		s.Checkpoint.Hold, w.Changed[0].Growth = rapid.Bool().Draw(t, "hold"), rapid.SampledFrom([]float64{0, 0.01}).Draw(t, "growth")
		p := estimate.Predict(w, s, estimate.Window{Warmup: 1, Duration: between("duration", -3, 5)})
		require.Positive(t, p.Throughput)
		require.LessOrEqual(t, p.Throughput, 1.01*p.Limits[0].Throughput)
		require.InDelta(t, 4500, p.WALBytes, 4000.01)
	})
}

func TestGrowingIndex(t *testing.T) {
	const leavesPerTxn = 0.01
	w, s := pgbench(1)
	w.Changed[0].Growth = leavesPerTxn
	s.Rate, s.PoolPages = 1000, 1e9
	// After 10,000 s the index has 100,000 leaves, and grows by another tenth in the window.
	p := estimate.Predict(w, s, estimate.Window{Warmup: 10_000, Duration: 1000})
	constant, _ := pgbench(105_000)
	require.InEpsilon(t, estimate.Predict(constant, s, estimate.Window{}).WALBytes, p.WALBytes, 0.02)
	require.Less(t, estimate.Predict(w, s, estimate.Window{Duration: 100}).WALBytes, p.WALBytes/5, "a young index has few pages to log")

	w.Changed[0].MostPages = 1000
	constant, _ = pgbench(1000)
	require.InEpsilon(t, estimate.Predict(constant, s, estimate.Window{}).WALBytes, estimate.Predict(w, s, estimate.Window{Warmup: 10_000, Duration: 10_000}).WALBytes, 0.02)
}
