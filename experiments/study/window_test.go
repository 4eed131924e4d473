package study

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/model/estimate"
)

// planFor returns the result of a study whose survey found TPC-B transactions on so many pages, before any run.
func planFor(t *testing.T, settings, fault string, pages, rate float64) *Result {
	s := Study{Settings: Settings("design=local workload=tpcb")}
	s.Settings = faults.WithValues(s.Settings, Settings(settings)...)
	var err error
	if fault != "" {
		s.Faults, err = ParseFaults(fault)
		require.NoError(t, err)
	}

	s.loads = []describe.Load{{
		Changed: []estimate.PageGroup{{Pages: pages, Touches: 1, ImageBytes: 8000}},
		Pages:   pages, Statements: 8, Records: 6, RecordBytes: 450, WriteShare: 1, Rate: rate, Known: true, Ages: true,
	}}
	r, err := s.prepare()
	require.NoError(t, err)
	return r
}

func TestScaleAndWindow(t *testing.T) {
	for _, c := range []struct {
		settings, fault      string
		pages, rate          float64
		want                 string
		steady, extrapolated bool
	}{
		{"", "", 7700, 8000, "keys=3125 tpcb.branches=4 checkpoint.time=2344ms checkpoint.bytes=4325376 window=cycles", true, false},
		{"checkpoint.time=1s", "", 7700, 8000, "checkpoint.time=1s window=cycles duration=1501ms", true, false},
		{"duration=90s warmup=0s", "", 7700, 8000, "duration=90s warmup=0s", false, false},
		{"warmup=3s", "", 7700, 8000, "keys=3125 warmup=3s", false, false},
		{"design=quorum", "", 7700, 8000, "duration=1251ms", true, false},
		{"", "at 5s for 2s kill db", 7700, 8000, "keys=3125 duration=8s", true, true},
		// Fewer rows would make sessions meet, and a smaller pool could not hold their pages.
		{"keys=2000", "", 40, 8000, "keys=2000 duration=1251ms", true, true},
		{"pool.pages=1024", "", 7700, 8000, "pool.pages=1024 duration=1251ms", true, true},
		// Each page changes once in ten cycles. Only a benchmark ends before its tables are old.
		{"rate=2", "", 7700, 2, "window=cycles", true, false},
		{"rate=25 checkpoint.time=30s", "", 7700, 25, "checkpoint.time=30s warmup.transactions=600", false, false},
	} {
		r := planFor(t, c.settings, c.fault, c.pages, c.rate)
		a := r.Arms[0]
		for _, kv := range Settings(c.want) {
			require.Equal(t, kv.Value, a.run.Value(kv.Key), "%s: %s", c.settings, a.run.Plan)
		}
		require.Equal(t, c.steady, r.plan.Steady, c.settings)
		require.Equal(t, c.extrapolated, a.run.Partial, c.settings)
	}
}

func TestMemoryIsFiniteForLargeData(t *testing.T) {
	describe := func(settings string) string {
		r, err := Study{Settings: Settings("design=local workload=tpcb " + settings)}.prepare()
		require.NoError(t, err)
		r.Server = r.serverFacts()
		return strings.TrimPrefix(r.DescribeServer(), "Server (* assumed): ")
	}

	require.Equal(t, "64 MB of data*, tables just loaded*, 128MiB of shared_buffers*, memory for all data*, 2 cores*, a local SSD*, "+
		"16 clients*, full load*, checkpoints every 5 min* or 528MiB of WAL*.", describe("duration=1s"))
	require.Contains(t, describe("keys=400000000 cores=4 shared_buffers=4GB"), "4GiB of shared_buffers, 12GiB of page cache*, 4 cores,")
	require.Contains(t, describe("keys=400000000 disk.cache=24GB"), "24GiB of page cache,")
	require.Contains(t, describe("keys=400000000 disk.cache=0"), "memory for all data,")
}

// With skewed keys, the arms' surveys can disagree on the number of changed pages. That must not hide what compression saves.
func TestExtrapolationKeepsTheGainOfCompression(t *testing.T) {
	testtier.FullOnly(t)
	compressedShare := func(window string, seeds int) float64 {
		s := Study{Factors: []Factor{Vary("wal.compression", "off", "lz4")}, Seeds: seeds, FirstSeed: 1, Crashes: NoCrashes, SkipBaseline: true}
		s.Settings = Settings("design=local workload=sysbench sysbench.mode=write-only keys=30000 clients=8 rate=300 " +
			"checkpoint.time=16s cpu.statement=300us cores=8 " + window)

		r, err := s.Run(t.Context(), Options{})
		require.NoError(t, err)
		require.Equal(t, window == "", r.Arms[0].isExtrapolated())
		return r.Arms[1].Ratio(r.Arms[0], ImageBytes).Median
	}

	wholeCycle := compressedShare("window=cycles duration=1s warmup=0s warmup.transactions=2000", 1)
	require.InDelta(t, wholeCycle, compressedShare("", 3), 0.04)
}
