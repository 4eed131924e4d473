package layer

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(50) }

func readFile(into Memory, f *File, content []byte) error {
	c, err := NewCursor(f, content)
	for key, ok := c.Key(); ok && err == nil; key, ok = c.Key() {
		into[key], err = c.Take(key, into[key])
	}
	return err
}

func TestFilesReadLikeMemory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const keys, lsns = 5, 30
		memory, merged := Memory{}, Memory{}
		for lsn := range wal.LSN(lsns) {
			kind := rapid.SampledFrom([]VersionKind{Delta, Delta, Init, Image, Tombstone}).Draw(t, "kind")
			memory.Add(Key(rapid.IntRange(0, keys-1).Draw(t, "key")), Version{lsn, kind, []byte{byte(lsn)}})
		}
		var b Builder
		for batch := range slices.Chunk(memory.Keys(), rapid.IntRange(1, keys).Draw(t, "keys per file")) {
			for _, key := range batch {
				b.Add(key, memory[key])
			}
			size := b.Size()
			f, content := b.Finish()
			require.Len(t, content, size)
			require.NoError(t, readFile(merged, &f, content))
			var directory Directory
			require.NoError(t, codec.Decode(f.Directory.In(content), &directory))
			for key := f.FirstKey; key <= f.LastKey; key++ {
				for lsn := range wal.LSN(lsns) {
					var run Run
					if e, ok := directory.Find(key, lsn); ok {
						require.True(t, e.Matches(e.In(content)))
						require.NoError(t, codec.Decode(e.In(content), &run))
					}
					require.Equal(t, Chain{}.Extend(memory[key], lsn), Chain{}.Extend(run, lsn))
				}
			}
		}
		require.Equal(t, memory, merged)
	})
}

func TestCollectKeepsExactlyWhatReadsNeed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const end = 30
		var s Stack
		for lsn := wal.LSN(3); lsn <= end; lsn += 3 {
			if s = s.Push(Layer{Kind: L1, Start: lsn - 3, End: lsn}); rapid.Bool().Draw(t, "image") {
				s = s.Push(Layer{Kind: ImageLayer, Start: lsn, End: lsn})
			}
		}
		lsns := rapid.Map(rapid.IntRange(1, end), func(n int) wal.LSN { return wal.LSN(n) })
		cutoff, readable := lsns.Draw(t, "cutoff"), rapid.SliceOfN(lsns, 0, 3).Draw(t, "branch points")
		kept, _ := s.Collect(cutoff, readable)
		for lsn := cutoff; lsn <= end; lsn++ {
			readable = append(readable, lsn)
		}
		var used Stack
		for _, lsn := range readable {
			require.Equal(t, s.At(lsn), kept.At(lsn))
			used = append(used, s.At(lsn)...)
		}
		require.Subset(t, used, kept)
	})
}

func TestDeltaWithoutBaseIsAnError(t *testing.T) {
	for _, c := range []Chain{{{Kind: Delta}}, {{Kind: Delta}, {Kind: Tombstone}}} {
		_, err := NewReplayer().Reconstruct(c, page.ID{}, new(page.Page))
		require.ErrorContains(t, err, "no base")
	}
}

// FuzzLayer feeds arbitrary bytes to the decoders, which must not panic, and
// checks that they survive being packed as a page image.
func FuzzLayer(f *testing.F) {
	var builder Builder
	builder.Add(0, []Version{{8, Image, []byte{1, 0, 7}}, {16, Delta, make([]byte, 32)}})
	file, content := builder.Finish()
	f.Add(content, file.Directory.Offset)
	f.Fuzz(func(t *testing.T, b []byte, offset uint32) {
		var want, got page.Page
		m := Memory{}
		_ = codec.Decode(b, &Layer{})
		_ = readFile(m, &File{Directory: Extent{Offset: offset, Length: uint32(len(b)) - offset}}, b)
		_, _ = NewReplayer().Reconstruct(Chain{}.Extend(m[0], 1<<62), page.ID{}, &got)
		copy(want[offset%page.Size:], b)
		require.NoError(t, unpackImage(PackImage(&want), &got))
		require.True(t, want == got)
	})
}

func TestNoteClearsOnlyTheBitsOfItsPage(t *testing.T) {
	id := page.VMID(7, 0)
	var before, after page.Page
	page.InitVM(&before)
	for block := range uint32(3) {
		page.VMSet(&before, block, page.VMAllVisible)
	}

	note := PackNote([]wal.ClearedBits{
		{Heap: page.ID{Rel: 7, Block: 1}, Bits: page.VMAllVisible},
		{Heap: page.ID{Rel: 7, Block: page.VMBlocks + 2}, Bits: page.VMAllVisible},
	})
	_, err := NewReplayer().Reconstruct(Chain{{64, Delta, note}, {8, Image, PackImage(&before)}}, id, &after)
	require.NoError(t, err)

	require.Equal(t, []uint8{1, 0, 1}, []uint8{page.VMGet(&after, 0), page.VMGet(&after, 1), page.VMGet(&after, 2)})
	require.EqualValues(t, 64, page.LSNOf(id, &after))
}
