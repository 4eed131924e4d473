package integration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/dbrun/bench"
	"tornpage/internal/testtier"
)

// measureTPCB measures a TPC-B workload whose clients rarely wait for each other's rows.
func measureTPCB(t *testing.T, design, params, config string) *bench.Measurement {
	params = "keys=4000 tpcb.branches=400 rate=0 warmup=100ms " + params
	return bench.StatsOf(runMeasured(t, measuredPlan(t, design+"/tpcb", params, "config "+config), nil).Stats).Measurement
}

// With one group of commits in flight, a commit would wait for up to two round trips.
func TestCommitsArePipelined(t *testing.T) {
	testtier.FullOnly(t)
	const roundTrip = 20 * time.Millisecond
	for _, design := range []string{"streaming", "lake", "quorum"} {
		t.Run(design, func(t *testing.T) {
			m := measureTPCB(t, design, "clients=8 duration=500ms", "net.cross=10ms")
			require.InEpsilon(t, float64(roundTrip), m.CommitLatency.Mean(), 0.3)
		})
	}
}

func TestSharedDeviceDelaysCommits(t *testing.T) {
	testtier.FullOnly(t)
	const slow = "fpw=off disk.sector=8192 disk.profile=fast disk.sync=2ms disk.iops=500 checkpoint.time=300ms disk.layout="
	separate := measureTPCB(t, "local", "clients=4 duration=1s", slow+"separate")
	shared := measureTPCB(t, "local", "clients=4 duration=1s", slow+"shared")
	require.Less(t, shared.Commits, separate.Commits*9/10)
}

// A write frees WAL buffers, so a small buffer costs little while it holds a group of commits.
func TestSmallWALBufferCostsLittle(t *testing.T) {
	testtier.FullOnly(t)
	const slow = "fpw=off disk.sector=8192 disk.sync=5ms wal.buffer="
	large := measureTPCB(t, "local", "clients=16 duration=300ms", slow+"4MiB")
	small := measureTPCB(t, "local", "clients=16 duration=300ms", slow+"64KiB")
	require.InEpsilon(t, large.Commits, small.Commits, 0.05)
}

// The first checkpoint is the boot's, and the second one that the workload causes, with or without a prewarm.
func TestTriggersSkipThePrewarmCheckpoint(t *testing.T) {
	testtier.FullOnly(t)
	for _, prewarm := range []string{"on", "off"} {
		p := measuredPlan(t, "local/tpcb", "keys=2000 clients=2 warmup=0s duration=150ms prewarm="+prewarm,
			smallBuffers+" checkpoint.time=100ms\nafter 2 checkpoint.begun for 1ms kill db")
		require.Positive(t, bench.StatsOf(runMeasured(t, p, nil).Stats).Measurement.Errors, "prewarm=%s", prewarm)
	}
}
