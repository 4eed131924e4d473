package hostdisk

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
)

func TestFitDevice(t *testing.T) {
	// 2 ms and 12.5 MB/s, which is 80 ns a byte; 1,000 random writes a second.
	const latency, perByte = 2 * time.Millisecond, 80 * time.Nanosecond
	d := fitDevice(syncTimes{slices.Repeat(times{latency + 8192*perByte}, 100), times{latency + largeWrite*perByte},
		times{latency + scatteredPages*time.Millisecond}})
	var rep compare.Report
	hardware{layout{dataDir: "a\nb", walDir: "a\nb", shared: true}, d, d}.describe(&rep)
	require.Contains(t, rep.Config, "\ndisk.layout = shared ")
	require.Contains(t, rep.Config, `"a\nb"`)
	require.Contains(t, rep.Config, "\ndisk.wal.sync = 2000us ")
	require.Contains(t, rep.Config, "\ndisk.wal.mbps = 12.500 ")
	require.Contains(t, rep.Config, "\ndisk.sync-tail = 1.00 ")
	require.InDelta(t, 1000, d.iops, 1)
	require.Empty(t, rep.Notes)

	memory := fitDevice(syncTimes{times{0}, times{0}, times{0}})
	hardware{layout{dataDir: "/srv", walDir: "/dev/shm"}, memory, d}.describe(&rep)
	require.Contains(t, rep.Config, "\ndisk.layout = separate ")
	require.Contains(t, rep.Config, "\ndisk.data.mbps = 12.500 ")
	require.Contains(t, rep.Config, "probably in memory")
	require.Contains(t, rep.Config, "\ndisk.wal.mbps = 100000 ")
}
