package study

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCheckpointBeginsWithABurst(t *testing.T) {
	// The window ends soon after the first checkpoint began, when a lag of 100 ms has made several times as many pages due.
	r := runOneSeed(t, "workload=tpcb keys=20000 clients=4 rate=200 checkpoint.time=3s warmup=2900ms duration=120ms fpw=off",
		Vary("checkpoint.lag", "0s", "100ms"))

	onSchedule, late := r.Arms[0].Metrics[DiskBytes].Median, r.Arms[1].Metrics[DiskBytes].Median
	assert.Greater(t, late, onSchedule)
}

func TestOnlyTheNewStandbyZeroesSegments(t *testing.T) {
	written := func(setting string) float64 {
		r, _ := runSmall(t, Study{Crashes: NoCrashes}, "streaming/tpcb", "wal.segment=16KiB wal.kept=0 "+setting)
		return r.Arms[0].Metrics[DiskBytes].Median
	}

	neither, standby, both := written(""), written("standby.init-zero=on"), written("wal.init-zero=on")
	assert.InEpsilon(t, (both-neither)/2, standby-neither, 0.2)
}
