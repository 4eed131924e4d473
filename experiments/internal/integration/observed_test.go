package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// walBytes returns the WAL per transaction of a small server with one-second checkpoint cycles.
func walBytes(t *testing.T, settings string) float64 {
	server := study.Settings("design=local workload=observed clients=4 rate=100 warmup=0s duration=3s checkpoint.time=1s " +
		"pool.pages=2048 redo.pages=2048 wal.segment=1MiB observed.cold.pages=1 observed.record-bytes=8000")
	s := study.Study{Seeds: 1, Crashes: study.NoCrashes, SkipChecks: true,
		Settings: faults.WithValues(server, study.Settings(settings)...)}
	r, err := s.Run(t.Context(), study.Options{})
	require.NoError(t, err)
	return r.Arms[0].Metrics[study.WALBytes].Median
}

// The observed figures include the server's vacuums, so the simulation must not add its own.
func TestAddedRowsNeedNoImages(t *testing.T) {
	testtier.FullOnly(t)
	require.InEpsilon(t, 8000, walBytes(t, "observed.added-bytes=8000 rate=300 duration=6s vacuum.nap=2s"), 0.05)
}

func TestForcedImagesAreCompressedButNotRemoved(t *testing.T) {
	testtier.FullOnly(t)
	const forced = "observed.forced-bytes=4000 observed.compressed=0.25 fpw=off "
	require.InEpsilon(t, 8000, walBytes(t, forced), 0.05)
	require.InEpsilon(t, 5000, walBytes(t, forced+"wal.compression=lz4"), 0.05)
}

func TestChangesStayWithinTheObservedRecords(t *testing.T) {
	const burst = "observed.hot.pages=500 observed.hot.changes=17 observed.cold.changes=0.1 observed.record-bytes=444 fpw=off"
	require.InEpsilon(t, 444, walBytes(t, burst), 0.15, "17 changes need about 1,000 bytes")
}
