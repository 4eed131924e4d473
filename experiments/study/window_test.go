package study

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

func TestMemoryIsFiniteForLargeData(t *testing.T) {
	describe := func(settings string) string {
		r, err := Study{Settings: Settings("design=local workload=tpcb " + settings)}.prepare()
		require.NoError(t, err)
		r.Server = r.serverFacts()
		return strings.TrimPrefix(r.DescribeServer(), "Server (* assumed): ")
	}

	require.Equal(t, "64 MB of data*, tables just loaded*, vacuumed after loading*, 128MiB of shared_buffers*, memory for all data*, 2 cores*, a local SSD*, "+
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
