package wire

import (
	"encoding/binary"
	"fmt"

	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

var le = binary.LittleEndian

// Entry is a log record as one protection group gets it, encoded:
//
//	LSN     8  where the record begins
//	Prev    8  End of the group's entry before, 0: none
//	length  4  of the record
//	refs    4  their number
//	refs   20  each: group, relation, block, LSN of the page before
//	record     padded to a multiple of 8
//
// It aliases the bytes that it was read from.
type Entry []byte

const (
	entryHeader = 24
	refSize     = 20
	// maxRefs bounds the refs: a truncation goes to every group with an extent
	// of the relation.
	maxRefs = 1 << 16
)

// Ref is a page that a record changes. Before is the page's LSN before the
// change (the block's backlink), so that a page's own changes can be followed
// backwards; 0 if the page is built from nothing.
type Ref struct {
	Group  uint32
	Page   page.ID
	Before wal.LSN
}

// Cut is the block of a Ref that tells of a truncation: Before is then the
// relation's new number of blocks.
const Cut = ^uint32(0)

// AppendEntry appends an entry to dst.
func AppendEntry(dst []byte, lsn, prev wal.LSN, refs []Ref, record []byte) []byte {
	dst = codec.Reserve(dst, entryHeader+len(refs)*refSize+int(Space(len(record))))
	dst = le.AppendUint64(dst, uint64(lsn))
	dst = le.AppendUint64(dst, uint64(prev))
	dst = le.AppendUint32(dst, uint32(len(record)))
	dst = le.AppendUint32(dst, uint32(len(refs)))
	for _, r := range refs {
		dst = le.AppendUint32(dst, r.Group)
		dst = le.AppendUint32(dst, uint32(r.Page.Rel))
		dst = le.AppendUint32(dst, r.Page.Block)
		dst = le.AppendUint64(dst, uint64(r.Before))
	}
	dst = append(dst, record...)
	for n := len(record); n%8 != 0; n++ {
		dst = append(dst, 0)
	}
	return dst
}

// NextEntry takes the first entry off b.
func NextEntry(b []byte) (e Entry, rest []byte, err error) {
	if len(b) < entryHeader {
		return nil, nil, fmt.Errorf("log entry of %d bytes, a header has %d", len(b), entryHeader)
	}
	record, refs := le.Uint32(b[16:]), le.Uint32(b[20:])
	if record < wal.RecordHeader || record > wal.MaxRecord || refs > maxRefs {
		return nil, nil, fmt.Errorf("log entry at %v with a record of %d bytes and %d refs", wal.LSN(le.Uint64(b)), record, refs)
	}
	n := entryHeader + int(refs)*refSize + int(pad(record))
	if n > len(b) {
		return nil, nil, fmt.Errorf("log entry at %v of %d bytes, have %d", wal.LSN(le.Uint64(b)), n, len(b))
	}
	return Entry(b[:n:n]), b[n:], nil
}

// pad is a record's length with its padding.
func pad(n uint32) uint32 { return (n + 7) &^ 7 }

// Space is how much of the LSN space a record of n bytes takes.
func Space(n int) wal.LSN { return wal.LSN(pad(uint32(n))) }

// LSN is where the record begins.
func (e Entry) LSN() wal.LSN { return wal.LSN(le.Uint64(e)) }

// Prev is the End of the group's entry before, 0 if there was none.
func (e Entry) Prev() wal.LSN { return wal.LSN(le.Uint64(e[8:])) }

// SetPrev sets it: the sender knows it last.
func (e Entry) SetPrev(prev wal.LSN) { le.PutUint64(e[8:], uint64(prev)) }

// End is what the record stamps its pages with.
func (e Entry) End() wal.LSN { return e.LSN() + wal.LSN(pad(le.Uint32(e[16:]))) }

// Refs is the number of refs.
func (e Entry) Refs() int { return int(le.Uint32(e[20:])) }

// Ref is the i-th.
func (e Entry) Ref(i int) Ref {
	b := e[entryHeader+i*refSize:]
	return Ref{
		Group:  le.Uint32(b),
		Page:   page.ID{Rel: page.Rel(le.Uint32(b[4:])), Block: le.Uint32(b[8:])},
		Before: wal.LSN(le.Uint64(b[12:])),
	}
}

// Record is the record's bytes.
func (e Entry) Record() []byte {
	from := entryHeader + e.Refs()*refSize
	return e[from : from+int(le.Uint32(e[16:]))]
}

// Decode reads the record into r.
func (e Entry) Decode(r *wal.Record) error {
	_, err := r.Decode(e.Record(), e.LSN(), 0)
	return err
}
