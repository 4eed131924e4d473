package hotlog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"tornpage/engine/errkind"
)

// Pos is a place in the log: it begins above 0 and only grows. What Open cut
// off never counted; its places are given again.
type Pos uint64

// A chunk on disk is this header, the bytes, and 1 to 8 bytes of padding:
//
//	0   CRC-32C of the header from 4 to 28 and of the bytes
//	4   length of the bytes; an opening (below) has its top bit set and none
//	8   the chunk's own place
//	16  how far before that place the write began that it is part of
//	20  the CRC of the chunk before: the chain
//	24  the mask of the bytes: see torn.go
//	28  CRC-32C of the header from 4 to 28
//
// Its own place keeps bytes that were moved, or embedded in others, from being
// taken for a chunk. The begin of its write is a proof: a write begins only
// when all before it is synced, so what lies below it and cannot be read was
// durable, and is damage and not a torn end. A write alone can lose any of its
// sectors and keep later ones, so that a later chunk that is whole proves
// nothing by itself.
//
// An opening is written by each Open behind what it found. The rest of its
// length is a random number, so that nothing left over from before links to it.
const (
	headerSize = 32
	align      = 8
	opening    = 1 << 31
	maxChunk   = 1 << 30
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var (
	errPlace = errkind.New("no chunk begins here", errkind.ErrDamaged)
	errShort = errkind.New("the chunk is cut short", errkind.ErrDamaged)
	errSum   = errkind.New("the chunk's checksum is wrong", errkind.ErrDamaged)
)

// chunk is a chunk as read.
type chunk struct {
	at, base  Pos    // its place, and the begin of its write
	sum, prev uint32 // its CRC, and that of the chunk before
	opening   bool
	body      []byte
}

// padding is never zeros, so that the last sector of a write is not either.
var padding = [align]byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}

// sizeOf is the size on disk of a chunk of n bytes.
func sizeOf(n int) int { return (headerSize + n + align) &^ (align - 1) }

func (c *chunk) end() Pos { return c.at + Pos(sizeOf(len(c.body))) }

// seal fills in the header of a chunk whose bytes lie in b behind it, masked, and
// gives its CRC. length has the opening's bit, if it is one.
func seal(b []byte, length uint32, at, base Pos, prev, mask uint32) uint32 {
	le := binary.LittleEndian
	le.PutUint32(b[4:], length)
	le.PutUint64(b[8:], uint64(at))
	le.PutUint32(b[16:], uint32(at-base))
	le.PutUint32(b[20:], prev)
	le.PutUint32(b[24:], mask)
	head := crc32.Checksum(b[4:28], castagnoli)
	le.PutUint32(b[28:], head)
	// Not over the field at 28 too: a checksum of bytes and their own checksum is the
	// same for all bytes.
	sum := crc32.Update(head, castagnoli, b[headerSize:])
	le.PutUint32(b, sum)
	return sum
}

// lengthOf is how many bytes the chunk of a header has, if one begins here.
func lengthOf(b []byte, at Pos) (int, error) {
	if len(b) < headerSize {
		return 0, errShort
	}
	le := binary.LittleEndian
	if Pos(le.Uint64(b[8:])) != at {
		return 0, errPlace
	}
	n := le.Uint32(b[4:])
	if crc32.Checksum(b[4:28], castagnoli) != le.Uint32(b[28:]) || n > maxChunk && n&opening == 0 {
		return 0, errSum
	}
	if n&opening != 0 {
		return 0, nil
	}
	return int(n), nil
}

// decode reads the chunk at the begin of b, which lies at at in the log. The
// chunk's bytes are b's, unless they are masked.
func decode(b []byte, at Pos) (c chunk, err error) {
	n, err := lengthOf(b, at)
	if err != nil {
		return c, err
	}
	if len(b) < sizeOf(n) {
		return c, errShort
	}
	le := binary.LittleEndian
	c = chunk{at: at, base: at - Pos(le.Uint32(b[16:])), sum: le.Uint32(b), prev: le.Uint32(b[20:]),
		opening: le.Uint32(b[4:])&opening != 0, body: b[headerSize : headerSize+n : headerSize+n]}
	if crc32.Update(le.Uint32(b[28:]), castagnoli, c.body) != c.sum || c.base > at {
		return c, errSum
	}
	if mask := le.Uint32(b[24:]); mask != 0 {
		c.body = bytes.Clone(c.body)
		cover(c.body, mask)
	}
	return c, nil
}

// AppendBodies appends the contents of the whole chunks in b, an aligned part of a
// log file, to dst. It is for tools that inspect a disk.
func AppendBodies(dst, b []byte) []byte {
	EachBody(b, func(body []byte) { dst = append(dst, body...) })
	return dst
}

// EachBody is like AppendBodies, but calls f with the content of each chunk.
func EachBody(b []byte, f func(body []byte)) {
	for len(b) >= headerSize {
		if c, err := decode(b, Pos(binary.LittleEndian.Uint64(b[8:]))); err == nil {
			f(c.body)
			b = b[sizeOf(len(c.body)):]
		} else {
			b = b[align:]
		}
	}
}

// walk goes through the chunks of a stretch of log.
type walk struct {
	data   []byte
	start  Pos // of data
	at     Pos // of the next chunk
	prev   uint32
	linked bool // prev is the CRC of the chunk before at; else that is unknown
}

// more reports whether anything follows.
func (w *walk) more() bool { return w.at < w.start+Pos(len(w.data)) }

// next gives the chunk at w.at and moves behind it; if there is none that is
// whole and linked to the one before it stays.
func (w *walk) next() (chunk, bool) {
	c, err := decode(w.data[w.at-w.start:], w.at)
	if err != nil || w.linked && c.prev != w.prev {
		return c, false
	}
	w.at, w.prev, w.linked = c.end(), c.sum, true
	return c, true
}

// skip moves to the next chunk before until that is whole, or to until. Only a
// place that names itself is looked at closely, so this costs little.
func (w *walk) skip(until Pos) {
	w.linked = false
	for w.at += align; w.at < until && w.more(); w.at += align {
		if _, err := decode(w.data[w.at-w.start:], w.at); err == nil {
			return
		}
	}
	w.at = until
}
