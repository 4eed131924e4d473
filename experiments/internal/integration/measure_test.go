package integration_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func measuredPlan(t testing.TB, name, params, rest string) faults.Plan {
	t.Helper()
	p, err := faults.Parse("plan", fmt.Sprintf("tornpage plan 1\nscenario %s measure=on %s\nseed 1\n%s\n", name, params, rest))
	require.NoError(t, err)
	return p
}

const (
	briefWindow  = "keys=2000 clients=4 warmup=20ms duration=200ms"
	smallBuffers = "config pool.pages=256 redo.pages=256 wal.segment=1MiB"
)

func runMeasured(t *testing.T, p faults.Plan, cache *bench.DatasetCache) *run.Result {
	t.Helper()
	r, err := experiments.Run(p, run.Options{System: bench.Instruments{Datasets: cache}})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v %v", r.Failure, r.Verdicts)
	return r
}

// A run has the same trace whether its disks are in memory, in a temporary file or in a
// cache entry, also when it cuts the power and damages sectors.
func TestSpillingAndCachingChangeNoHash(t *testing.T) {
	for _, d := range testtier.Pick(experiments.Designs()[:1], experiments.Designs()) {
		t.Run(d.Name, func(t *testing.T) {
			config := smallBuffers + " ndb.gcp=20ms ndb.lock-timeout=5ms cache.lease=10ms"
			if d.Name == "local" {
				config = "config pool.pages=16 redo.pages=16 wal.segment=1MiB disk.cache=8\nat 10ms for 2ms power-off db-m"
			}
			p := measuredPlan(t, d.Name+"/tpcb", "keys=2000 clients=2 warmup=0s duration=60ms", config)
			want, dir := runMeasured(t, p, nil), t.TempDir()
			for _, cache := range []*bench.DatasetCache{nil, {Dir: dir, Build: "a"}, {Dir: dir, Build: "a"}} {
				got, err := experiments.Run(p, run.Options{System: bench.Instruments{Datasets: cache, DiskMemory: 128 << 10}})
				require.NoError(t, err)
				require.Equal(t, want.Hash, got.Hash)
				require.Equal(t, want.Verdicts, got.Verdicts)
			}
		})
	}
}

func TestMeasureEveryDesign(t *testing.T) {
	for _, d := range experiments.Designs() {
		for _, workload := range testtier.Pick([]string{"tpcb"}, []string{"tpcb", "bank", "register", "mixed", "isolation"}) {
			t.Run(d.Name+"/"+workload, func(t *testing.T) {
				if _, err := experiments.Find(d.Name + "/" + workload); err != nil && !d.Offers.Has(scenario.RepeatableRead) {
					t.Skip(err)
				}
				params := strings.Replace(briefWindow, "keys=2000", "keys=40 prewarm=on", 1) // or lazy would fetch for longer than the window
				m := bench.StatsOf(runMeasured(t, measuredPlan(t, d.Name+"/"+workload, params, smallBuffers+" ndb.gcp=20ms ndb.lock-timeout=5ms cache.lease=10ms"), nil).Stats).Measurement
				require.Greater(t, m.Commits, uint64(10))
				require.Zero(t, m.Errors)
				require.EqualValues(t, m.Commits, m.TransactionLatency.TotalCount())
				require.Positive(t, m.CommitLatency.Min())
				require.Greater(t, m.WALBytes, m.ImageBytes)
				require.Greater(t, m.DiskWriteBytes, m.WALBytes/2)
				require.Positive(t, m.Recovery)
				require.Positive(t, m.Waits[host.WaitCPU])
				var commits uint64
				for _, step := range m.Series {
					commits += step.Commits
				}
				require.Equal(t, m.Commits, commits)
			})
		}
	}
}

func TestMeasuredFaultsCountFromTheWindow(t *testing.T) {
	r := runMeasured(t, measuredPlan(t, "local/tpcb", briefWindow+" rate=1000", smallBuffers+"\nat 100ms for 40ms pause db"), nil)
	m := bench.StatsOf(r.Stats).Measurement
	for _, step := range m.Series[51:70] {
		require.Zero(t, step.Commits, "at %v", step.From)
	}
	unpaused := bench.StatsOf(runMeasured(t, measuredPlan(t, "local/tpcb", briefWindow+" rate=1000", smallBuffers), nil).Stats).Measurement
	require.InDelta(t, unpaused.Commits, m.Commits, 8, "the clients catch up")
	require.Greater(t, time.Duration(m.TransactionLatency.ValueAtQuantile(90)), 15*time.Millisecond, "queued transactions count their wait")
	require.Empty(t, r.Unfired)
}

func TestMeasureManyClients(t *testing.T) {
	testtier.FullOnly(t)
	r := runMeasured(t, measuredPlan(t, "local/bank", "keys=50000 clients=4096 warmup=1s duration=1500ms", ""), nil)
	require.Greater(t, bench.StatsOf(r.Stats).Measurement.Commits, uint64(4096))
	require.Zero(t, bench.StatsOf(r.Stats).Measurement.Errors)
}

// BenchmarkMeasuredTPCB reports the cost of a measured transaction, boot and final
// audit included. Compare it with BenchmarkTPCB of engine/compute.
func BenchmarkMeasuredTPCB(b *testing.B) {
	var cache bench.DatasetCache
	run := func(duration string) uint64 {
		r, err := experiments.Run(measuredPlan(b, "local/tpcb", "keys=100000 clients=32 warmup=0s duration="+duration, ""), run.Options{System: bench.Instruments{Datasets: &cache}})
		require.NoError(b, err)
		return bench.StatsOf(r.Stats).Measurement.Commits
	}
	run("1ms")
	for _, duration := range []string{"10s", "100s"} {
		b.Run(duration, func(b *testing.B) {
			commits, begin := uint64(0), testtier.CPUTime()
			for b.Loop() {
				commits += run(duration)
			}
			b.ReportMetric(float64(testtier.CPUTime()-begin)/float64(commits), "cpu-ns/txn")
		})
	}
}

// BenchmarkMeasuredDesigns reports the cost of a measured transaction on each design, with
// the bulk load, the recovery and the prewarm that precede the transactions.
func BenchmarkMeasuredDesigns(b *testing.B) {
	for _, c := range []struct{ name, design, config string }{
		{"local", "local", ""},
		{"quorum", "quorum", ""},
		{"quorum-writing-pages", "quorum", "config quorum.dirty=64"},
		{"lake", "lake", ""},
		{"mirrored", "mirrored", ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			plan := measuredPlan(b, c.design+"/tpcb", "keys=300000 clients=16 warmup=0s duration=5s", c.config)
			commits, begin := uint64(0), testtier.CPUTime()
			for b.Loop() {
				r, err := experiments.Run(plan, run.Options{})
				require.NoError(b, err)
				commits += bench.StatsOf(r.Stats).Measurement.Commits
			}
			b.ReportMetric(float64(testtier.CPUTime()-begin)/float64(commits), "cpu-ns/txn")
		})
	}
}

// Without the vacuum and the statistics of the bulk load, the first autovacuum logged an image of every page.
func TestAutovacuumLeavesLoadedTablesAlone(t *testing.T) {
	testtier.FullOnly(t)
	images := func(nap string) uint64 {
		p := measuredPlan(t, "local/tpcb", "keys=20000 clients=1 rate=20 warmup=0s duration=1s", smallBuffers+" vacuum.nap="+nap)
		return bench.StatsOf(runMeasured(t, p, nil).Stats).Measurement.Images
	}
	require.Equal(t, images("1h"), images("100ms"))
}

// Pruning reclaims the versions of HOT updates, so they do not make a vacuum due.
func TestAutovacuumIgnoresPrunedVersions(t *testing.T) {
	p := measuredPlan(t, "local/tpcb", "keys=2000 clients=1 rate=1000 warmup=0s duration=1s", smallBuffers+" vacuum.nap=900ms vacuum.threshold=400")
	require.Zero(t, runMeasured(t, p, nil).Marks["vacuum.automatic"])
}

// With autovacuum off, not even a run of hours has a vacuum.
func TestNoNapMeansNoAutovacuum(t *testing.T) {
	vacuums := func(nap string) uint64 {
		p := measuredPlan(t, "local/tpcb", "keys=2000 clients=1 think=1m warmup=0s duration=62m",
			smallBuffers+" writer.delay=1h wal.writer-delay=10s vacuum.inserts=1 vacuum.nap="+nap)
		return runMeasured(t, p, nil).Marks["vacuum.automatic"]
	}
	require.NotZero(t, vacuums("1h"))
	require.Zero(t, vacuums("0s"))
}

// ANALYZE logs an image of each sampled page that was changed before the last checkpoint, and not since.
func TestAutomaticAnalyzeLogsHintBits(t *testing.T) {
	testtier.FullOnly(t)
	cache := new(bench.DatasetCache)
	images := func(duration, config string) float64 {
		p := measuredPlan(t, "local/tpcb", "keys=20000 clients=1 rate=1000 warmup=0s verify=on duration="+duration,
			"config wal.segment=1MiB checkpoint.time=40ms vacuum.nap=70ms vacuum.inserts=100000 vacuum.threshold=100000 "+config)
		return float64(runMeasured(t, p, cache).Marks["vacuum.hint-logged"])
	}
	const pages = 20000 / 61 // of the accounts, which are due after 2,050 transactions

	require.Less(t, images("1500ms", "analyze.pages=30000"), 0.1*pages, "only the small tables are due")
	require.InEpsilon(t, pages, images("2300ms", "analyze.pages=30000"), 0.15)
	require.InEpsilon(t, 100, images("2300ms", "analyze.pages=100"), 0.25)
	require.Greater(t, images("1500ms", "analyze.pages=30000 analyze.spread=on"), 0.4*pages)
	require.Zero(t, images("2300ms", "analyze.pages=30000 checksums=off"))
}

// The first read of a page that was not vacuumed after its load sets hint bits.
func TestReadsAfterALoadWithoutVacuumLogImages(t *testing.T) {
	testtier.FullOnly(t)
	cache := new(bench.DatasetCache)
	images := func(vacuum string) uint64 {
		p := measuredPlan(t, "local/sysbench", "keys=3700 clients=1 sysbench.mode=point-select sysbench.dist=uniform "+
			"warmup=0s duration=100ms load.vacuum="+vacuum, smallBuffers)
		return bench.StatsOf(runMeasured(t, p, cache).Stats).Measurement.Images
	}
	require.Zero(t, images("on"))
	require.InDelta(t, 3700/37, images("off"), 5)
}

// A checkpoint that waits for slow WAL flushes still ends before the next is due.
func TestTimedCheckpointsKeepTheirSchedule(t *testing.T) {
	p := measuredPlan(t, "local/sysbench", "keys=5000 clients=4 warmup=0s duration=10500ms sysbench.mode=write-only sysbench.dist=uniform",
		smallBuffers+" disk.wal.sync=50ms checkpoint.time=2s")
	const atBoot = 3 // of the writer, of the prewarm, and of the recovery at the end
	require.EqualValues(t, atBoot+5, runMeasured(t, p, nil).Marks["checkpoint.begun"])
}

func TestLargeBufferPoolNeedsNoMemoryForSmallData(t *testing.T) {
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	bytes, err := sc.EstimateMemory(measuredPlan(t, sc.Name, briefWindow, "config pool.pages=8388608")) // 64 GiB
	require.NoError(t, err)
	require.Less(t, bytes, int64(1<<30))
}
