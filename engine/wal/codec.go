package wal

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"tornpage/engine/errkind"
	"tornpage/engine/page"
	"tornpage/engine/wal/pglz"
)

// Codec is a compression method for full-page images: a value of wal_compression
// other than off. Every image records its own codec, so one log may mix them.
type Codec uint8

// The codecs, in the order of their bits in an image header. PGLZ produces the same
// bytes as PostgreSQL. LZ4 and Zstd use the same formats, but other encoders.
const (
	PGLZ Codec = iota
	LZ4
	Zstd
)

// String returns the codec's name in wal_compression.
func (c Codec) String() string {
	if names := [...]string{"pglz", "lz4", "zstd"}; int(c) < len(names) {
		return names[c]
	}
	return fmt.Sprintf("codec %d", uint8(c))
}

// All machines share one zstd encoder and decoder, because an encoder takes more than
// a megabyte. Both are safe for concurrent use, and their output depends only on their
// input. The constructors fail only on invalid options.
var (
	zstdEncoder, _ = zstd.NewWriter(nil, zstd.WithEncoderCRC(false), zstd.WithWindowSize(2*page.Size))
	zstdDecoder, _ = zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderMaxMemory(8<<20))
)

// appendCompressed appends the compressed form of c.plain to c.out. ok is false if
// the codec gave up.
func (c *Compressor) appendCompressed() (out []byte, ok bool) {
	switch c.Codec {
	case LZ4:
		if c.lz4 == nil {
			c.lz4 = new(lz4.Compressor)
		}
		from := len(c.out)
		out = append(c.out, make([]byte, lz4.CompressBlockBound(len(c.plain)))...)
		c.out = out[:from] // keep the larger array even if the result is discarded
		n, err := c.lz4.CompressBlock(c.plain, out[from:])
		return out[:from+n], err == nil && n > 0
	case Zstd:
		return zstdEncoder.EncodeAll(c.plain, c.out), true
	}
	return c.pglz.Compress(c.out, c.plain)
}

// decompress fills plain from compressed, which must decode to exactly that length.
func (c Codec) decompress(plain, compressed []byte) (err error) {
	var n int
	switch c {
	case LZ4:
		n, err = lz4.UncompressBlock(compressed, plain)
	case Zstd:
		var out []byte
		out, err = zstdDecoder.DecodeAll(compressed, plain[:0:len(plain)])
		n = len(out)
		copy(plain, out)
	default:
		return pglz.Decompress(plain, compressed)
	}
	if err != nil {
		return errkind.Damagedf("%v: %w; the data is damaged", c, err)
	}
	if n != len(plain) {
		return errkind.Damagedf("%v: decompressed to %d bytes; the data is damaged", c, n)
	}
	return nil
}

// byteCost is CPU time in picoseconds per byte of an image, before and after
// compression. All three codecs are slower on pages that compress less.
type byteCost struct{ plain, stored int }

// The costs are those of the C code that PostgreSQL runs. They are fitted to
// experiments/evidence/measured/data/postgres-compression-cpu.csv, and a test there compares them.
var (
	compressCosts   = [...]byteCost{PGLZ: {3_000, 47_000}, LZ4: {100, 2_400}, Zstd: {900, 18_500}}
	decompressCosts = [...]byteCost{PGLZ: {100, 2_000}, LZ4: {50, 650}, Zstd: {1_150, 3_000}}
)

// workUnitPicoseconds is one unit of host.WorkCompress on the measured machine.
// All codecs share that kind of work, because sim.Costs is an exported array and cannot grow.
const workUnitPicoseconds = 700_000

func (b byteCost) work(plain, stored int) int {
	return (b.plain*plain + b.stored*stored + workUnitPicoseconds/2) / workUnitPicoseconds
}

// CompressWork returns the CPU cost, in units of host.WorkCompress, of compressing an
// image of plain bytes to stored bytes.
func (c Codec) CompressWork(plain, stored int) int {
	if c == PGLZ {
		stored = min(stored, plain*3/4) // pglz gives up once it cannot save a quarter
	}
	return compressCosts[c].work(plain, stored)
}

// DecompressWork returns the CPU cost of the reverse of CompressWork, in the same units.
func (c Codec) DecompressWork(plain, stored int) int { return decompressCosts[c].work(plain, stored) }
