package pgwal

import (
	"fmt"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"tornpage/engine/page"
	"tornpage/engine/wal/pglz"
)

// Compression is a value of wal_compression.
type Compression uint8

// The compression methods. UnknownMethod occurs in pg_waldump output without -b.
const (
	Uncompressed Compression = iota
	PGLZ
	LZ4
	Zstd
	UnknownMethod
)

var compressionNames = []string{"off", "pglz", "lz4", "zstd", "unknown"}

// String returns the setting's value.
func (c Compression) String() string { return compressionNames[c] }

// Image is a full-page image. The unused middle of the page, the hole, is not stored.
type Image struct {
	Len                 int // as stored
	HoleOffset, HoleLen int // 0 in pg_waldump output without -b
	Compression         Compression
	Bytes               []byte // nil for text
}

const imageHeader, holeLenHeader = 5, 2

// Cost returns the bytes that the image adds to its record, including headers.
func (im *Image) Cost() int {
	if im.Compression == UnknownMethod || im.Compression != Uncompressed && im.HoleLen > 0 {
		return im.Len + imageHeader + holeLenHeader
	}
	return im.Len + imageHeader
}

// UncompressedCost returns Cost without compression; for UnknownMethod, an upper bound.
func (im *Image) UncompressedCost() int {
	if im.Compression == Uncompressed {
		return im.Cost()
	}
	return page.Size - im.HoleLen + imageHeader
}

// Codec compresses and decompresses images. The zero value is ready for use.
type Codec struct {
	pglz    pglz.Compressor
	lz4     lz4.Compressor
	encoder *zstd.Encoder
	decoder *zstd.Decoder
	plain   [page.Size]byte
	packed  [2 * page.Size]byte
}

// Decompress returns the uncompressed image, valid until the next call.
func (c *Codec) Decompress(im Image) (_ Image, err error) {
	want := page.Size - im.HoleLen
	out, n := c.plain[:want], want
	switch im.Compression {
	case PGLZ:
		err = pglz.Decompress(out, im.Bytes)
	case LZ4:
		n, err = lz4.UncompressBlock(im.Bytes, out)
	case Zstd:
		if c.decoder == nil {
			if c.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
				return im, err
			}
		}
		out, err = c.decoder.DecodeAll(im.Bytes, out[:0])
		n = len(out)
	default:
		return im, nil
	}
	if err == nil && n != want {
		err = fmt.Errorf("got %d bytes, expected %d", n, want)
	}
	if err != nil {
		return im, fmt.Errorf("invalid %v page image: %w", im.Compression, err)
	}
	im.Bytes, im.Len, im.Compression = out, n, Uncompressed
	return im, nil
}

// CompressedCost returns the Cost that an uncompressed image would have under method.
func (c *Codec) CompressedCost(im Image, method Compression) (_ int, err error) {
	packed := Image{Len: im.Len, HoleLen: im.HoleLen, Compression: method}
	switch method {
	case PGLZ:
		if out, ok := c.pglz.Compress(c.packed[:0], im.Bytes); ok {
			packed.Len = len(out)
		}
	case LZ4:
		packed.Len, err = c.lz4.CompressBlock(im.Bytes, c.packed[:])
	case Zstd:
		if c.encoder == nil {
			c.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false), zstd.WithWindowSize(2*page.Size))
			if err != nil {
				return 0, err
			}
		}
		packed.Len = len(c.encoder.EncodeAll(im.Bytes, c.packed[:0]))
	}
	return min(packed.Cost(), im.Cost()), err
}

// The states of a line pointer.
const (
	lpUnused = iota
	lpNormal
	lpRedirect
	lpDead
)

const pageHeader = 24

// linePointers returns the line pointer array, or nil if the image is unreadable.
func (im *Image) linePointers() []byte {
	if im.Compression != Uncompressed || len(im.Bytes) < pageHeader {
		return nil
	}
	lower := int(le.Uint16(im.Bytes[12:]))
	return im.Bytes[pageHeader:max(pageHeader, min(lower, len(im.Bytes)))]
}

// item returns the page's item with a 1-based offset number, or nil.
func (im *Image) item(number int) []byte {
	pointers := im.linePointers()
	if number < 1 || 4*number > len(pointers) {
		return nil
	}
	lp := le.Uint32(pointers[4*number-4:])
	start, n := int(lp&0x7FFF)-im.HoleLen, int(lp>>17)
	if n == 0 || start < im.HoleOffset || start+n > len(im.Bytes) {
		return nil
	}
	return im.Bytes[start : start+n]
}

// countItems counts the line pointers in each state.
func (im *Image) countItems() (count [4]int) {
	for p := im.linePointers(); len(p) >= 4; p = p[4:] {
		count[le.Uint32(p)>>15&3]++
	}
	return count
}

// meanItem estimates the mean item length from the hole alone; 0 if there is none.
func (im *Image) meanItem() int {
	if items := (im.HoleOffset - pageHeader) / 4; items > 0 {
		return (page.Size - im.HoleOffset - im.HoleLen) / items
	}
	return 0
}
