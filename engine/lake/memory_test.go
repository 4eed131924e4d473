package lake

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

// cachedBytes returns the total size of the files on the disk of a pageserver.
func (c *testCluster) cachedBytes(process string) (total int64) {
	d := must(c.Disk(process+"-m", "data"))
	for _, name := range d.List() {
		f := must(d.Open(name, false))
		total += f.Size()
		f.Close()
	}
	return total
}

// TestSmallLimits overwrites the same rows for a long time, with a cache and a memory
// limit that are far smaller than the layers.
func TestSmallLimits(t *testing.T) {
	const rows, rounds, cacheBytes = 16, 24, 3000
	var args []datadriven.CmdArg
	for _, arg := range strings.Fields(fmt.Sprint("LayerMemory=3000 LayerFileBytes=400 Transfers=1 CompactionThreshold=3 ImageLayerThreshold=2 ",
		"MaxIngestLag=4000 FlushDistance=4000 SegmentBytes=4096 GCHorizon=1 GCInterval=5ms Heartbeat=5ms Lease=20ms CacheBytes=", cacheBytes)) {
		key, value, _ := strings.Cut(arg, "=")
		args = append(args, datadriven.CmdArg{Key: key, Vals: []string{value}})
	}
	s := startScript(t, args)
	s.cfg.Objects.Latency.Min = 2 * time.Millisecond // no process has run yet
	do := func(format string, args ...any) string {
		return s.eachLine(t, fmt.Sprintf(format, args...), s.execute)
	}
	require.Empty(t, do("db1 open"))
	peakObjects := 0
	for round := range rounds {
		for row := range rows {
			require.Empty(t, do("db1 put %d v%d 4", row, round))
			require.LessOrEqual(t, s.cachedBytes("ps1"), int64(cacheBytes))
		}
		peakObjects = max(peakObjects, len(must(s.Disk("store-m", "objects")).List()))
	}
	require.Less(t, 5*peakObjects, int(s.Marks()["objects.put"]), "obsolete objects are deleted")
	s.Run(s.Now() + time.Second)
	for row := range rows {
		require.Equal(t, fmt.Sprintf("read main %d: v%d\n", row, rounds-1), do("read main %d", row))
	}
	for _, mark := range []string{"evicted", "downloaded", "cache-bypassed", "directory-dropped", "ingest-stalled", "flushed-during-compaction", "image-layer", "collected"} {
		require.Positive(t, s.Marks()["pageserver."+mark], mark)
	}
}
