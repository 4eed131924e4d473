package simdisk

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReadAheadReachesTheThroughputLimit(t *testing.T) {
	const pages = 2048
	mibPerSecond := func(readAhead int, stride int64) float64 {
		d := New(Config{Profile: gp3, ReadAheadPages: readAhead}, 1)
		f, err := d.Open("f", true)
		require.NoError(t, err)
		_, err = f.WriteAt(make([]byte, pages*PageSize), 0)
		require.NoError(t, err)
		require.NoError(t, f.Sync())
		f.Evict()
		var now int64
		for i := range int64(pages) {
			now = f.ReadDone(now, (1+i*stride)%pages*PageSize, PageSize)
		}
		return pages * PageSize / (1 << 20) / (float64(now) / 1e9)
	}
	without, with := mibPerSecond(0, 1), mibPerSecond(32, 1)
	t.Logf("cold sequential read: %.1f MiB/s, with read-ahead %.1f MiB/s", without, with)
	require.InDelta(t, 10, without, 2)
	require.InDelta(t, 115, with, 10)
	require.Equal(t, mibPerSecond(0, 77), mibPerSecond(32, 77), "random reads are unaffected")
}
