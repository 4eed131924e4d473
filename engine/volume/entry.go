package volume

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// point is a place in the log of a volume: behind entry seq, which a writer of
// that epoch wrote. The zero point is the beginning.
type point struct{ epoch, seq uint64 }

// less orders the ends of two logs of one volume: the later writer's is the
// higher one, since it began with all that was acknowledged (rule V6).
func (p point) less(q point) bool {
	return p.epoch < q.epoch || p.epoch == q.epoch && p.seq < q.seq
}

// String is epoch/seq, in the form in which errors name points.
func (p point) String() string { return fmt.Sprintf("%x/%d", p.epoch, p.seq) }

// op is what an entry does to the files of a volume.
type op uint8

const (
	opTake  op = iota + 1 // a writer begins: files without a name are gone; at: the epoch before
	opWrite               // data to file at byte at
	opSize                // file has at bytes, new ones are zeros
	opName                // name means file (0: nothing), old means nothing
	opDrop                // nobody needs file any more
	ops
)

// entry is one change of a volume. It happens whole or not at all.
type entry struct {
	point
	op   op
	file uint64
	at   int64
	name string
	old  string
	data []byte
}

// An entry is its length, a CRC-32C of all behind that, and the fields. All
// integers are little endian.
const (
	entryHeader = 48
	// maxData bounds the data of an entry. A write of more is several entries,
	// and any number of the first may survive a crash: this is what tears pages.
	maxData = maxBlockSize
	// maxName is a disk's name, a slash and a file's.
	maxName  = 2*host.MaxFileName + 1
	maxEntry = entryHeader + 2*maxName + maxData
)

// appendEntry encodes e.
func appendEntry(dst []byte, e *entry) []byte {
	from := len(dst)
	var h [entryHeader]byte
	le.PutUint32(h[0:], uint32(entryHeader+len(e.name)+len(e.old)+len(e.data)))
	le.PutUint64(h[8:], e.epoch)
	le.PutUint64(h[16:], e.seq)
	le.PutUint64(h[24:], e.file)
	le.PutUint64(h[32:], uint64(e.at))
	h[40] = byte(e.op)
	le.PutUint16(h[42:], uint16(len(e.name)))
	le.PutUint16(h[44:], uint16(len(e.old)))
	dst = append(dst, h[:]...)
	dst = append(dst, e.name...)
	dst = append(dst, e.old...)
	dst = append(dst, e.data...)
	le.PutUint32(dst[from+4:], crc32.Checksum(dst[from+8:], castagnoli))
	return dst
}

// decodeEntry reads the first entry of b and gives its length. Data points into
// b.
func decodeEntry(b []byte) (e entry, n int, err error) {
	if len(b) < entryHeader {
		return e, 0, fmt.Errorf("volume: entry: %d bytes are left, want %d", len(b), entryHeader)
	}
	size := le.Uint32(b)
	if size < entryHeader || size > maxEntry || int(size) > len(b) {
		return e, 0, fmt.Errorf("volume: entry: length %d, want %d to %d", size, entryHeader, min(maxEntry, len(b)))
	}
	b = b[:size]
	if got, want := crc32.Checksum(b[8:], castagnoli), le.Uint32(b[4:]); got != want {
		return e, 0, errkind.Damagedf("volume: entry: CRC-32C %08x, want %08x", got, want)
	}
	e, err = parseEntry(b)
	return e, len(b), err
}

// parseEntry reads an entry whose length and checksum decodeEntry has verified.
func parseEntry(b []byte) (entry, error) {
	e := entry{
		point: point{le.Uint64(b[8:]), le.Uint64(b[16:])},
		op:    op(b[40]), file: le.Uint64(b[24:]), at: int64(le.Uint64(b[32:])),
	}
	name, old := int(le.Uint16(b[42:])), int(le.Uint16(b[44:]))
	rest := b[entryHeader:]
	if name+old > len(rest) || name > maxName || old > maxName {
		return e, fmt.Errorf("volume: entry %v: names of %d and %d bytes, %d are left", e.point, name, old, len(rest))
	}
	e.name, e.old, e.data = string(rest[:name]), string(rest[name:name+old]), rest[name+old:]
	return e, e.check()
}

// check refuses what no writer makes.
func (e *entry) check() error {
	if e.op == 0 || e.op >= ops {
		return fmt.Errorf("volume: entry %v: operation %d, want 1 to %d", e.point, e.op, ops-1)
	}
	if e.op != opWrite && len(e.data) > 0 || len(e.data) > maxData || e.op != opTake && (e.at < 0 || e.at > maxFile) {
		return fmt.Errorf("volume: entry %v: operation %d with %d bytes at %d, want at most %d below %d",
			e.point, e.op, len(e.data), e.at, maxData, int64(maxFile))
	}
	return nil
}

// follows reports whether e is the entry behind p.
func (e *entry) follows(p point) bool {
	if e.op == opTake {
		return e.seq == p.seq+1 && uint64(e.at) == p.epoch && e.epoch > p.epoch
	}
	return e.seq == p.seq+1 && e.epoch == p.epoch
}
