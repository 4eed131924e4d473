package doublewrite

import (
	"bytes"
	"errors"
	"hash/crc32"

	"tornpage/engine/errkind"
	"tornpage/engine/page"
)

// fileName is the name of the buffer file on the data disk.
const fileName = "doublewrite"

// ring is the header of the buffer file, in its first page. The slots follow, and batch
// number n is in slot n modulo their count. The header fits into one sector, so a power
// cut cannot tear it:
//
//	magic (8) | tail (8) | slots (4) | pages per batch (4) | CRC-32 of these (4)
type ring struct {
	tail       uint64 // sequence number of the oldest batch that is not retired
	slots      uint32
	batchPages uint32
}

// ringMagic is no valid start of the older format, which would read it as a batch of 1.7 GB.
const ringMagic = "dblwring"

const ringHeaderBytes = 28

// maxCount limits both the slots of a ring and the pages of a batch.
const maxCount = 1 << 16

var (
	errNoHeader      = errors.New("no header")
	errDamagedHeader = errkind.New("the header of the file "+fileName+" is damaged; "+
		"remove the file to start without repairing torn pages", errkind.ErrDamaged)
)

func (r ring) slotBytes() int { return wholePages(batchHeader + int(r.batchPages)*maxEntry) }

// offset returns where in the buffer file a batch is.
func (r ring) offset(sequence uint64) int64 {
	return page.Size + int64(sequence%uint64(r.slots))*int64(r.slotBytes())
}

func (r ring) encode() []byte {
	out := append(make([]byte, 0, page.Size), ringMagic...)
	out = le.AppendUint64(out, r.tail)
	out = le.AppendUint32(out, r.slots)
	out = le.AppendUint32(out, r.batchPages)
	out = le.AppendUint32(out, crc32.ChecksumIEEE(out))
	return out[:page.Size]
}

func decodeRing(data []byte) (ring, error) {
	if !bytes.HasPrefix(data, []byte(ringMagic)) {
		return ring{}, errNoHeader
	}
	const sumAt = ringHeaderBytes - 4
	if len(data) < ringHeaderBytes || le.Uint32(data[sumAt:]) != crc32.ChecksumIEEE(data[:sumAt]) {
		return ring{}, errDamagedHeader
	}
	r := ring{tail: le.Uint64(data[8:]), slots: le.Uint32(data[16:]), batchPages: le.Uint32(data[20:])}
	if min(r.slots, r.batchPages) == 0 || max(r.slots, r.batchPages) > maxCount {
		return ring{}, errDamagedHeader
	}
	return r, nil
}
