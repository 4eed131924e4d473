package study_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/internal/testtier"
)

// runOnce runs a study of one small arm with one seed.
func runOnce(t *testing.T, settings string, crashes int) *study.Result {
	const sizes = "workload=tpcb keys=2000 pool.pages=256 "
	return runStudy(t, study.Study{Settings: study.Settings(sizes + settings), Seeds: 1, FirstSeed: 1, Crashes: crashes}, study.Options{})
}

func TestBottleneckIsWhatLockHoldersWaitFor(t *testing.T) {
	const local = "design=local wal.segment=1MiB warmup=20ms duration=100ms "
	for _, c := range []struct {
		settings, want string
		locks          bool
	}{
		{local + "disk.wal.sync=5ms", "WAL flushes", true},
		{local + "cores=0.1 tpcb.branches=500", "CPU", false},
		{"design=local wal.segment=1MiB duration=2s disk.profile=fast disk.layout=shared disk.mbps=2", "disk", true},
		{"design=lake warmup=100ms duration=200ms lake.wal-rate=200kB lake.wal-burst=1ms fpw=off", "WAL rate limit", true},
	} {
		a := runOnce(t, c.settings, study.NoCrashes).Arms[0]
		require.True(t, strings.HasPrefix(a.Bottleneck, c.want), "%s: %s", c.settings, a.Bottleneck)
		require.Equal(t, a.Bottleneck, a.Busiest.Name)
		require.Greater(t, a.Busiest.Utilization, 0.8, c.settings)
		require.Equal(t, c.locks, a.LockWaitShare > 0.5, c.settings)
	}
	stalled := runOnce(t, "design=local wal.segment=1MiB warmup=0s duration=50ms disk.wal.sync=1s", study.NoCrashes)
	require.Equal(t, "a stall in WAL flushes", stalled.Arms[0].Bottleneck)
}

// All clients of ingest append to the same page, so many of them queue for its latch while cores are idle.
func TestBottleneckNamesAContendedLatch(t *testing.T) {
	testtier.FullOnly(t)
	const ingest = "design=local workload=ingest cores=16 disk.profile=fast warmup=20ms duration=50ms "
	s := study.Study{Settings: study.Settings(ingest), Factors: []study.Factor{study.Vary("clients", "1", "64")},
		Seeds: 1, FirstSeed: 1, Crashes: study.NoCrashes}
	arms := runStudy(t, s, study.Options{}).Arms

	require.Equal(t, "number of clients", arms[0].Bottleneck)
	require.Equal(t, "waits for LWLock:BufferContent", arms[1].Bottleneck)
}

func TestWindowFollowsCheckpoints(t *testing.T) {
	testtier.FullOnly(t)
	const paced = "design=local wal.segment=1MiB rate=200 clients=2 "
	timed := runOnce(t, paced+"checkpoint.time=700ms", study.NoCrashes)
	require.True(t, timed.Arms[0].WholeCycles)
	require.InDelta(t, 0.7*timed.Arms[0].Metrics[study.Checkpoints].Median, timed.Arms[0].Metrics[study.WindowSeconds].Median, 0.01)
	require.Contains(t, timed.Summary, "Measured: 10 whole checkpoint cycles.")
	require.Equal(t, 1, strings.Count(strings.Join(timed.Summary, "\n"), "checkpoint"))

	overrun := runOnce(t, paced+"checkpoint.bytes=64KiB disk.data.sync=200ms", study.NoCrashes)
	require.True(t, overrun.Arms[0].WholeCycles)
	require.Contains(t, strings.Join(overrun.Summary, "\n"), "The achieved checkpoint distance differs from the setting")

	unreached := runOnce(t, paced+"checkpoint.bytes=64MiB window=cycles window.limit=50 duration=1s", study.NoCrashes)
	require.False(t, unreached.Arms[0].WholeCycles)
	require.Equal(t, 1.0, unreached.Arms[0].Metrics[study.WindowSeconds].Median)
}

func TestCrashTrialsAimAtPageWrites(t *testing.T) {
	testtier.FullOnly(t)
	// With one batch, data files are synced after every batch, so they are rarely in flight.
	const brief = "wal.segment=1MiB warmup=0s duration=5ms "
	aimed := runOnce(t, brief+"design=doublewrite doublewrite.batches=1", 6)
	require.GreaterOrEqual(t, aimed.Arms[0].Risk.Outcomes[study.Repaired].Count, 2)
	require.Empty(t, aimed.Arms[0].Risk.Failures)

	atomic := runOnce(t, brief+"design=local protection=atomic-write", 2)
	require.False(t, atomic.Arms[0].Risk.Tested)
	require.Equal(t, 2, atomic.Arms[0].Risk.Kills)

	largeSectors := runOnce(t, brief+"design=local fpw=off disk.sector=8192", 6)
	require.NotEmpty(t, largeSectors.Arms[0].Risk.Failures)
	require.False(t, largeSectors.Failed(), "the torn page explains the damage")
	require.Contains(t, strings.Join(largeSectors.Summary, "\n"), "of 7 crashes left the database unable to start or read, by a kill during a page write")
}

func TestBottleneckNamesTheIngestLimit(t *testing.T) {
	const slowShard = "design=lake fpw=off lake.shards=1 lake.ingest-rate=200kB warmup=200ms duration=1s "
	throttled := runOnce(t, slowShard+"lake.ingest-lag=4KiB", study.NoCrashes)
	require.Equal(t, "pageserver ingest", throttled.Arms[0].Bottleneck)
	require.NotContains(t, strings.Join(throttled.Summary, "\n"), "too high to last")

	fallingBehind := runOnce(t, slowShard+"rate=150", study.NoCrashes)
	require.Contains(t, strings.Join(fallingBehind.Summary, "\n"), "too high to last")

	swamped := runOnce(t, strings.Replace(slowShard, "200kB", "20kB", 1), study.NoCrashes)
	require.Equal(t, "pageserver ingest", swamped.Arms[0].Bottleneck)
}

func TestUnprotectedStandbyIsUnsafe(t *testing.T) {
	testtier.FullOnly(t)
	const pair = "design=streaming warmup=20ms duration=50ms protection=double-write disk.standby.sector=8KiB "
	require.Equal(t, study.RefusesToStart, runOnce(t, pair+"standby.protection=none", study.NoCrashes).Arms[0].Verdict.Result)
	require.NotContains(t, strings.Join(runOnce(t, pair, study.NoCrashes).Summary, "\n"), "unsafe")
}
