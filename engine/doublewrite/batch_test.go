package doublewrite

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

func TestTornBatchIsIgnored(t *testing.T) {
	var b batch
	b.put(location{"rel-1", 7}, &page.Page{1})
	b.put(location{"rel-2_vm", 0}, &page.Page{2})
	b.put(location{"rel-1", 7}, &page.Page{3})
	data := b.encode()
	got := decodeBatch(append(data, "the rest of an older, longer batch"...))
	require.Equal(t, b.locations, got.locations)
	require.Equal(t, []page.Page{{3}, {2}}, got.pages)
	for sector := 0; sector < len(data); sector += 512 {
		torn := slices.Clone(data)
		torn[sector]++
		require.Empty(t, decodeBatch(torn).pages)
		require.Empty(t, decodeBatch(data[:sector]).pages)
	}
}

func FuzzDecodeBatch(f *testing.F) {
	f.Add([]byte{0, 0, 0, 0, 255, 255, 255, 255})
	f.Add(make([]byte, entryHeader+page.Size))
	f.Fuzz(func(t *testing.T, entries []byte) {
		decodeBatch(entries)
		header := binary.LittleEndian.AppendUint64(nil, uint64(len(entries))<<32|uint64(crc32.ChecksumIEEE(entries)))
		b := decodeBatch(append(header, entries...))
		require.Equal(t, b.pages, decodeBatch(b.encode()).pages)
	})
}
