package integration_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

func runSeed(t testing.TB, name string, seed uint64, opt run.Options) {
	sc, err := experiments.Find(name)
	require.NoError(t, err)
	runGreen(t, search.Correlated{}.Plan(sc.Harness(), seed), opt)
}

func TestLakeSeeds(t *testing.T) {
	for seed := range testtier.Pick[uint64](1, 20) {
		runSeed(t, "lake/register", seed, run.Options{})
		runSeed(t, "lake/mixed", seed, run.Options{})
	}
}

// Two safekeepers commit alone, if they can. Then the writer restarts while only the others run.
func TestLakeQuorumMustBeAMajority(t *testing.T) {
	const steps = `
at 100ms for 100ms power-off sk3-m
at 100ms for 100ms power-off sk4-m
at 199ms for 300ms power-off sk1-m
at 199ms for 300ms power-off sk2-m
at 199ms for 3ms kill db
`
	for quorum, isSafe := range map[string]bool{"2/4": false, "3/4": true, "3/5": true, "4/7": true} {
		r := traceText(t, "scenario lake/register writes=100 think=20ms\nconfig lake.quorum="+quorum+"\nseed 1"+steps)
		require.Equal(t, isSafe, r.Green(), "%s: %v", quorum, r.Verdicts)
		if !isSafe {
			rule, _ := r.FirstBrokenRule()
			require.Equal(t, "elections", rule.Check)
			require.Equal(t, "durable", r.Worst().Check)
			require.Nil(t, r.Failure)
		}
	}
}

func TestLakeReplacesALostSafekeeper(t *testing.T) {
	for _, config := range []string{"lake.quorum=3/3", "lake.quorum=3/5 lake.safekeepers=8 lake.move=30ms lake.branch=50ms"} {
		_, plan := parsePlan(t, "scenario lake/register\nconfig "+config+"\nseed 1\nat 100ms disk sk2-m/data lose\n")
		runGreen(t, plan, run.Options{})
	}
}

func TestInvalidLakeQuorum(t *testing.T) {
	for _, quorum := range []string{"0/3", "4/3", "2/2", "6/10", "3", "3/5x", "most"} {
		_, plan := parsePlan(t, "scenario lake/register\nconfig lake.quorum="+quorum+"\nseed 1\n")
		_, err := experiments.Run(plan, run.Options{})
		require.ErrorContains(t, err, "want W/N such as 3/5", quorum)
	}
}

func TestPushdownShortensHotChains(t *testing.T) {
	testtier.FullOnly(t)
	opt := run.Options{System: bench.Instruments{Datasets: &bench.DatasetCache{}}}
	measure := func(threshold string) *bench.Measurement {
		_, plan := parsePlan(t, "scenario lake/tpcb measure=on keys=20000 warmup=0s duration=500ms\nseed 1\n"+
			"config fpw=off lake.probe=10 lake.image-threshold="+threshold+"\n")
		return bench.StatsOf(runGreen(t, plan, opt).Stats).Measurement
	}
	off, on := measure("0"), measure("8")
	require.Greater(t, off.Histograms["hot_chain_length"].Max(), int64(100))
	require.Less(t, on.Histograms["hot_chain_length"].Max(), int64(16))
	require.Less(t, on.Histograms["hot_read_us"].Mean(), off.Histograms["hot_read_us"].Mean())
	require.Zero(t, off.Counters["pushed_image_bytes"])
	require.Positive(t, on.Counters["pushed_image_bytes"])
}

func BenchmarkLakeSeed(b *testing.B) {
	opt := run.Options{Reuse: &sim.Reuse{}}
	for seed := uint64(1); b.Loop(); seed++ {
		runSeed(b, "lake/tpcb", seed, opt)
	}
}

// BenchmarkLakeCommit reports the CPU time to simulate a TPC-B commit, including its
// share of the run's start and final recovery.
func BenchmarkLakeCommit(b *testing.B) {
	for _, design := range []string{"quorum", "lake"} {
		b.Run(design, func(b *testing.B) {
			_, plan := parsePlan(b, "scenario "+design+"/tpcb measure=on keys=20000 warmup=0s duration=4s\nseed 1\nconfig fpw=off lake.probe=0\n")
			var commits uint64
			began := testtier.CPUTime()
			for b.Loop() {
				commits += bench.StatsOf(runGreen(b, plan, run.Options{}).Stats).Measurement.Commits
			}
			b.ReportMetric(float64((testtier.CPUTime()-began).Microseconds())/float64(commits), "cpu-µs/commit")
		})
	}
}

// TestShardsShareTheWAL counts all bytes from safekeepers to pageservers, with their headers and stubs.
func TestShardsShareTheWAL(t *testing.T) {
	testtier.FullOnly(t)
	const tpcc = "tpcc tpcc.warehouses=2 tpcc.customers=100 tpcc.items=3000 warmup=50ms"
	opt := run.Options{System: bench.Instruments{Datasets: &bench.DatasetCache{}}}
	for _, c := range []struct {
		workload, fpw string
		most          float64
	}{
		{"tpcb keys=20000 warmup=50ms", "on", 1.3},
		{"tpcb keys=20000 warmup=1s", "off", 1.3},
		{tpcc, "on", 1.3},
		{tpcc, "off", 1.3},

		// Right after a vacuum, most updates also change the visibility map, whose shard then gets a note.
		// Seeds scatter around 1.3. If that shard got the heap record, the share would be 1.75.
		{"tpcb keys=20000 warmup=50ms", "off", 1.4},
	} {
		_, plan := parsePlan(t, "scenario lake/"+c.workload+" measure=on duration=150ms\nseed 1\n"+
			"config lake.shards=4 lake.probe=0 fpw="+c.fpw+"\n")
		m := bench.StatsOf(runGreen(t, plan, opt).Stats).Measurement

		var received uint64
		for _, link := range m.Traffic {
			if strings.HasPrefix(link.From, "sk") && strings.HasPrefix(link.To, "ps") {
				received += link.Bytes
			}
		}
		share := float64(received) / float64(m.WALBytes)
		t.Logf("%s fpw=%s: four shards received %.2f times the WAL", c.workload, c.fpw, share)
		require.Greater(t, share, 0.9)
		require.LessOrEqual(t, share, c.most)
	}
}
