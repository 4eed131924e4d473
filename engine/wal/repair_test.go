package wal_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

func TestRepairDataRoundTrips(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		repeats := rapid.IntRange(1, 1000).Draw(t, "repeats")
		data := bytes.Repeat(rapid.SliceOfN(rapid.Byte(), 1, 64).Draw(t, "pattern"), repeats)
		var compressor *wal.Compressor
		if rapid.Bool().Draw(t, "compresses") {
			compressor = &wal.Compressor{Codec: rapid.SampledFrom([]wal.Codec{wal.PGLZ, wal.LZ4, wal.Zstd}).Draw(t, "codec")}
		}

		var m wal.MTR
		m.Reset(wal.RmgrGeneric, 0, 7)
		m.SetMain([]byte("main"))
		for slot := range 2 {
			m.Touch(slot, page.ID{Rel: 16384, Block: uint32(slot)}, new(page.Page), 0)
			m.AddData(slot, []byte("change"))
		}
		m.SetRepair(0, data, compressor)
		m.Build(0)
		encoded, _ := m.Finish(0, 0)

		r, _, err := wal.Decode(encoded, 0, 0)
		require.NoError(t, err)
		got, err := r.Blocks[0].Repair.Bytes()
		require.NoError(t, err)
		require.Equal(t, data, got)
		require.Zero(t, r.Blocks[1].Repair.Len)
		require.Equal(t, "change change main", string(r.Blocks[0].Data)+" "+string(r.Blocks[1].Data)+" "+string(r.Main))
		if compressor != nil && repeats > 200 {
			require.Less(t, len(r.Blocks[0].Repair.Stored), len(data)/2)
		}
	})
}
