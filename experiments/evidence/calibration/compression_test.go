package calibration_test

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/costs"
)

// The simulated CPU time of compressing and decompressing an image is within 30% of
// the faster measured run, for every codec and kind of page.
func TestCompressionCosts(t *testing.T) {
	codecs := map[string]wal.Codec{"pglz": wal.PGLZ, "lz4": wal.LZ4, "zstd": wal.Zstd}
	unit := costs.Costs(1)[host.WorkCompress]
	rows := measured.Read(measured.CompressionCPU)
	fastest := func(like measured.Row, column string) (ns int64) {
		for _, r := range rows {
			if r.Text("relation") == like.Text("relation") && r.Text("method") == like.Text("method") {
				ns = min(cmp.Or(ns, r.Int(column)), r.Int(column))
			}
		}
		return ns
	}
	require.NotEmpty(t, rows)
	for _, r := range rows {
		codec, plain, stored := codecs[r.Text("method")], int(r.Int("image_bytes")), int(r.Int("stored_bytes"))
		name := r.Text("relation") + " " + r.Text("method")
		require.InEpsilon(t, fastest(r, "compress_ns"), unit*int64(codec.CompressWork(plain, stored)), 0.3, name)
		if stored < plain {
			require.InEpsilon(t, fastest(r, "decompress_ns"), unit*int64(codec.DecompressWork(plain, stored)), 0.3, name)
		}
	}
}
