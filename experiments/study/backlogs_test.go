package study

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/internal/plan"
	"tornpage/internal/testtier"
)

// measureAlone returns the only arm of a study with one seed. A scale of 0 lets the study choose.
func measureAlone(t *testing.T, settings string, scale float64) *Arm {
	t.Helper()
	return studyAtScale(t, settings, scale).Arms[0]
}

func studyAtScale(t *testing.T, settings string, scale float64, factors ...Factor) *Result {
	t.Helper()
	s := Study{Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, SkipAlternatives: true, Settings: Settings(settings), Factors: factors}
	r, err := s.run(t.Context(), Options{Workers: 1}, plan.Choices{Scale: scale})
	require.NoError(t, err)
	return r
}

func TestShortWindowNamesItsBacklog(t *testing.T) {
	testtier.FullOnly(t)
	for design, backlog := range map[string]string{
		"local":  "dirty pages",
		"quorum": "dirty pages on storage nodes",
		"lake":   "layers that pageservers have yet to compact",
	} {
		a := measureAlone(t, "workload=tpcb keys=10000 clients=4 warmup=0s duration=60ms design="+design, 0)
		assert.Contains(t, a.Withheld[DiskBytes], "no whole cycle of the backlog of "+backlog+" (leave out --duration)")
		assert.NotContains(t, a.Metrics, DiskBytes)
		assert.Contains(t, a.Metrics, Throughput, "the user has asked for the speed in that window")
	}
}

// Each transaction changes one account, whose page is written on six nodes. A long run at the factor 16 writes 67,000 bytes.
func TestQuorumVolumesIncludePageWrites(t *testing.T) {
	testtier.FullOnly(t)
	a := measureAlone(t, "design=quorum workload=tpcb keys=10000000", 256)
	assert.InEpsilon(t, 67_000, a.Metrics[DiskBytes].Median, 0.1)
}

func TestLakeVolumesCoverWholeLayerCycles(t *testing.T) {
	testtier.FullOnly(t)
	const server = "design=lake workload=tpcb fpw=off keys=2000 clients=4 lake.flush=256KiB lake.compaction=4 lake.image-layer=2 lake.store=disk "
	own, long := measureAlone(t, server, 0), measureAlone(t, server+"duration=20s", 0)
	assert.InEpsilon(t, long.Metrics[DiskBytes].Median, own.Metrics[DiskBytes].Median, 0.1)

	// Each byte of a layer is uploaded once by a flush, and once by a compaction.
	stored := own.Metrics[WALBytes].Median + own.Metrics["pushed_image_bytes_per_txn"].Median
	assert.Greater(t, own.Metrics[layerUploads].Median, 2*stored)
}

// The pageservers' disks are slow and the writer's pool is small, so compactions delay the writer's reads.
func TestLakeThroughputCoversWholeLayerCycles(t *testing.T) {
	testtier.FullOnly(t)
	const server = "design=lake workload=tpcb fpw=off keys=50000 pool.pages=288 clients=4 disk.storage.cache=256 disk.pageserver.mbps=20 "
	assert.Contains(t, measureAlone(t, server, 0).Withheld[Throughput], "layers that pageservers have yet to compact")

	const layers = "lake.flush=1MiB lake.compaction=4 lake.image-layer=1 "
	own, long := measureAlone(t, server+layers, 0), measureAlone(t, server+layers+"warmup=10s duration=20s", 0)
	assert.InEpsilon(t, long.Metrics[Throughput].Median, own.Metrics[Throughput].Median, 0.1)
}

// Until the only shard is at its lag limit, the writer is several times faster than that shard.
func TestWindowWaitsForBackpressure(t *testing.T) {
	testtier.FullOnly(t)
	const server = "design=lake workload=sysbench sysbench.mode=update-non-index sysbench.dist=uniform keys=1600 fpw=off " +
		"lake.shards=1 lake.ingest-rate=2MB "
	const backlog = "the backlog of WAL that pageservers have yet to ingest was still growing"

	early := studyAtScale(t, server+"lake.ingest-lag=3MiB warmup=0s duration=300ms", 0)
	assert.Contains(t, strings.Join(early.Summary, " "), "Throughput is too high to last: "+backlog)

	// The shard ingests a megabyte at a time, so the window needs more than ten of those.
	own := measureAlone(t, server+"lake.ingest-lag=3MiB window.backlog=45000", 0)
	require.Empty(t, own.Withheld[Throughput])
	assert.Less(t, own.Metrics[Throughput].Median, early.Arms[0].Metrics[Throughput].Median/3)

	assert.Contains(t, measureAlone(t, server+"window.backlog=1000", 0).Withheld[Throughput], backlog)
}

func TestFiguresOfADesignDoNotDependOnTheOthers(t *testing.T) {
	testtier.FullOnly(t)
	const server = "workload=tpcb keys=400000 clients=4 rate=300 "
	alone := measureAlone(t, server+"design=remote", 0)
	beside := studyAtScale(t, server, 0, Vary("design", "local", "remote"))

	require.NotEqual(t, beside.Arms[0].Scale, beside.Arms[1].Scale)
	assert.Equal(t, alone.Points[0].Metrics, beside.Arms[1].Points[0].Metrics)
}

func TestStorageServiceHasItsOwnDisks(t *testing.T) {
	const server = "workload=tpcb keys=500 clients=1 warmup=0s duration=100ms "
	for _, design := range []string{"design=quorum ", "design=lake "} {
		commit := func(disks string) float64 { return measureAlone(t, server+design+disks, 0).Metrics[CommitP50].Median }
		stock := commit("")
		assert.Equal(t, stock, commit("disk.profile=hdd disk.sync=20ms disk.layout=shared"))
		assert.InDelta(t, stock+5, commit("disk.storage.sync=5ms"), 1)

		r := studyAtScale(t, server+design+"disk.iops=100", 0, Vary("disk.storage.profile", "nvme", "gp3"))
		assert.Contains(t, r.DescribeServer(), "storage nodes on local SSDs or gp3")
		assert.Contains(t, strings.Join(r.Warnings, "\n"), "has no disk, so it runs without disk.iops")
	}
}

// Before the first vacuum, index pages split and add a third to the WAL. Nodes that apply
// a long stretch of WAL before a flush write a third fewer pages, because the small table repeats them.
func TestScaledQuorumHasTheVolumesOfAnAgedServer(t *testing.T) {
	testtier.FullOnly(t)
	const server = "design=quorum workload=sysbench sysbench.mode=write-only sysbench.dist=uniform keys=4000000 cores=2 clients=16 checksums=off"
	a := measureAlone(t, server, 64)
	assert.InEpsilon(t, 990, a.Metrics[WALBytes].Median, 0.1)
	assert.InEpsilon(t, 340_000, a.Metrics[DiskBytes].Median, 0.15)
}
