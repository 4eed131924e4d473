package wal_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

var codecs = []wal.Codec{wal.PGLZ, wal.LZ4, wal.Zstd}

// pageOfPieces draws a page with a hole or without, of bytes that repeat or not.
func pageOfPieces(t *rapid.T, name string) *page.Page {
	var p page.Page
	p.Init(0)
	piece := rapid.SliceOfN(rapid.Byte(), 1, 64).Draw(t, name)
	noisy := rapid.IntRange(0, page.Size).Draw(t, name+" noise")
	state := uint32(7)
	for i := range p[page.HeaderSize:] {
		state = state*1664525 + 1013904223
		if p[page.HeaderSize+i] = piece[i%len(piece)]; i < noisy {
			p[page.HeaderSize+i] = byte(state >> 24)
		}
	}
	if lower := rapid.IntRange(page.HeaderSize, page.Size).Draw(t, name+" lower"); lower < page.Size {
		p.SetLower(uint16(lower))
		p.SetUpper(uint16(rapid.IntRange(lower, page.Size).Draw(t, name+" upper")))
	}
	return &p
}

// TestCompress: a record with compressed images says the same as the one
// without, is shorter or equal to the byte, and restores the same pages.
func TestCompress(t *testing.T) {
	var c wal.Compressor
	rapid.Check(t, func(t *rapid.T) {
		c.Codec = rapid.SampledFrom(codecs).Draw(t, "codec")
		var m wal.MTR
		m.Reset(wal.RmgrHeap, wal.InfoHeapLock, 9)
		m.SetMain(rapid.SliceOfN(rapid.Byte(), 0, 300).Draw(t, "main"))
		for i := range rapid.IntRange(1, wal.MaxBlocks).Draw(t, "pages") {
			flags := wal.TouchFlags(0)
			for _, f := range []wal.TouchFlags{wal.Standard, wal.NoImage, wal.KeepData} {
				if rapid.Bool().Draw(t, "flag") {
					flags |= f
				}
			}
			m.Touch(i, page.ID{Rel: 16384, Block: uint32(i)}, pageOfPieces(t, "page"), flags)
			m.AddData(i, rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "data"))
		}
		m.Build(1 << 40)
		b, _ := m.Finish(0x100, 77)
		b = bytes.Clone(b)
		plain, err := restore(t, b)
		require.NoError(t, err)

		looked := m.Compress(&c)
		short, _ := m.Finish(0x100, 77)
		short = bytes.Clone(short)
		require.LessOrEqual(t, len(short), len(b))
		require.EqualValues(t, len(short), m.Len())
		packed, err := restore(t, bytes.Clone(short))
		require.NoError(t, err)
		require.Equal(t, plain.pages, packed.pages)
		require.Equal(t, plain.Main, packed.Main)
		sum := 0
		for i := range plain.Blocks {
			a, z := plain.Blocks[i], packed.Blocks[i]
			sum += len(a.Image)
			require.Equal(t, z.Packed, len(z.Image) < len(a.Image))
			a.Image, z.Image, z.Packed, z.Codec = nil, nil, false, 0
			require.Equal(t, a, z)
		}
		require.Equal(t, sum, looked)

		m.Build(1 << 40)
		m.Compress(&wal.Compressor{Codec: c.Codec})
		fresh, _ := m.Finish(0x100, 77)
		require.Equal(t, short, fresh, "the bytes must not depend on earlier images")

		m.Build(1 << 40)
		again, _ := m.Finish(0x100, 77)
		require.Equal(t, b, again, "built again, images are plain again")
	})
}

type restored struct {
	wal.Record
	pages []page.Page
}

func restore(t require.TestingT, b []byte) (*restored, error) {
	r := &restored{}
	if _, err := r.Decode(b, 0x200, 77); err != nil {
		return nil, err
	}
	for i := range r.Blocks {
		if !r.Blocks[i].HasImage {
			continue
		}
		var p page.Page
		if err := r.Blocks[i].RestoreImage(&p); err != nil {
			return nil, err
		}
		r.pages = append(r.pages, p)
	}
	return r, nil
}

// TestDamagedImage: an image that does not decompress is refused, and the page
// stays as it was.
func TestDamagedImage(t *testing.T) {
	for _, codec := range codecs {
		t.Run(codec.String(), func(t *testing.T) { testDamagedImage(t, codec) })
	}
}

func testDamagedImage(t *testing.T, codec wal.Codec) {
	p := tablePage(t, make([]byte, 100), 30)
	var m wal.MTR
	c := wal.Compressor{Codec: codec}
	wal.FPI(&m, page.ID{Rel: 16384}, p)
	m.Build(0)
	require.Equal(t, page.Size-holeOf(p), m.Compress(&c))
	b, _ := m.Finish(0x100, 77)
	var r wal.Record
	_, err := r.Decode(b, 0x200, 77)
	require.NoError(t, err)
	image := &r.Blocks[0]
	require.True(t, image.Packed)
	require.Equal(t, codec, image.Codec)
	image.Image = image.Image[:len(image.Image)-1]
	kept := *p
	require.ErrorContains(t, image.RestoreImage(p), "rel 16384 block 0: image of ")
	require.Equal(t, kept, *p)
	_, err = wal.Apply(&r, 0, p)
	require.ErrorContains(t, err, "the data is damaged")
	require.Equal(t, kept, *p)
}

// FuzzRestoreImage checks that arbitrary compressed bytes give a page or an error,
// and that an error leaves the page unchanged.
func FuzzRestoreImage(f *testing.F) {
	for _, codec := range codecs {
		var m wal.MTR
		wal.FPI(&m, page.ID{Rel: 16384}, tablePage(f, []byte("0123456789abcdef"), 30))
		m.Build(0)
		m.Compress(&wal.Compressor{Codec: codec})
		b, _ := m.Finish(0x100, 77)
		r, err := restore(f, b)
		require.NoError(f, err)
		f.Add(uint8(codec), r.Blocks[0].HoleOff, r.Blocks[0].HoleLen, r.Blocks[0].Image)
	}
	f.Fuzz(func(t *testing.T, codec uint8, holeOff, holeLen uint16, image []byte) {
		ref := wal.BlockRef{HasImage: true, Packed: true, Codec: codecs[int(codec)%len(codecs)],
			HoleOff: holeOff, HoleLen: holeLen, Image: image}
		var p page.Page
		if ref.RestoreImage(&p) != nil {
			require.True(t, p.IsZero())
		}
	})
}

func holeOf(p *page.Page) int {
	_, n := p.Hole()
	return n
}

// TestCompressAllocates nothing once warm.
func TestCompressAllocates(t *testing.T) {
	p := tablePage(t, make([]byte, 100), 30)
	var m wal.MTR
	var c wal.Compressor
	wal.FPI(&m, page.ID{Rel: 16384}, p)
	round := func() {
		m.Build(0)
		m.Compress(&c)
	}
	round()
	require.Zero(t, testing.AllocsPerRun(100, round))
}
