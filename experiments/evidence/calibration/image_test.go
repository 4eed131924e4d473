package calibration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/exp/stats"

	"tornpage/engine/page"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/costs"
)

// The cost table charges a page image at least what its checksum, copy, write and sync were measured to take.
func TestImageCostCoversItsParts(t *testing.T) {
	median := func(file, column, sizeColumn string, bytes int64) float64 {
		var micros []float64
		for _, r := range measured.Read(file) {
			isCached := file != measured.WALWriteCPU || r.Text("segment") == "cached"
			if isCached && r.Int(sizeColumn) == bytes {
				micros = append(micros, r.Float(column))
			}
		}
		require.NotEmpty(t, micros)
		return stats.Median(micros)
	}
	perPage := func(file, column, sizeColumn string, fewest, most int64) float64 {
		more := median(file, column, sizeColumn, most*page.Size) - median(file, column, sizeColumn, fewest*page.Size)
		return more / float64(most-fewest)
	}

	insert := perPage(measured.WALInsertCPU, "user_us_per_record", "payload_bytes", 0, 1)
	write := perPage(measured.WALWriteCPU, "write_cpu_us", "bytes", 1, 64)
	sync := perPage(measured.WALWriteCPU, "sync_cpu_us", "bytes", 1, 64)
	require.InDelta(t, 8.5, insert+write+sync, 0.1, "the figure of the documentation")

	charged := (2*unitsPerImage*costs.RecordBytes + page.Size*costs.CachedByte/1000.0) / 1000
	require.GreaterOrEqual(t, charged, insert+write+sync)
}
