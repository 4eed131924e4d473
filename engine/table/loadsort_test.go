package table

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
)

func byteOrder(a, b page.IndexTuple) int {
	return cmp.Or(bytes.Compare(a[page.IndexHeader:], b[page.IndexHeader:]), a.TID().Compare(b.TID()))
}

func entryOf(row int, key []byte) []byte {
	entry := append(make([]byte, page.IndexHeader), key...)
	page.IndexTuple(entry).SetTID(page.TID{Block: uint32(row / 60), Offset: uint16(1 + row%60)})
	return entry
}

func TestSorterMergesBatches(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := loadSorter{order: byteOrder}
		var want, got [][]byte
		for row, key := range rapid.SliceOf(rapid.SliceOfN(rapid.ByteRange(0, 2), 0, 20)).Draw(t, "keys") {
			want = append(want, entryOf(row, key))
			if s.add(want[row]); rapid.IntRange(0, 3).Draw(t, "flush") == 0 {
				s.flush()
			}
		}
		slices.SortFunc(want, func(a, b []byte) int { return byteOrder(a, b) })
		for entry := range s.sorted {
			got = append(got, slices.Clone(entry))
		}
		require.Equal(t, want, got)
	})
}

func TestSorterCompressesSerialKeys(t *testing.T) {
	const rows = 200_000
	s := loadSorter{order: byteOrder}
	entry := func(row int) []byte { return entryOf(row, binary.BigEndian.AppendUint64(nil, uint64(row))) }
	for row := range rows {
		s.add(entry(row))
	}
	require.Len(t, s.runs, 1)
	require.Less(t, len(s.runs[0].records), rows/2)
	row := 0
	for got := range s.sorted {
		if !bytes.Equal(entry(row), got) {
			require.Equal(t, entry(row), got)
		}
		row++
	}
	require.Equal(t, rows, row)
}
