// Package pgwal reads the write-ahead log of PostgreSQL 14 to 18, from segment
// files or from the output of pg_waldump, as one stream of records.
//
// It is separate from engine/wal because the two have opposite duties. Recovery
// reads one format and takes any invalid byte for the end of the log. This package
// reads five formats and any resource manager, and reports damage as an error.
//
// Read (input.go) is the entry point. archive.go finds the files, timeline.go orders them, scan.go
// splits them into records and decode.go decodes those; text.go parses pg_waldump.
// omitted.go works out the data that a full-page image replaced.
//
// This package is not supported API and may change in any release.
package pgwal

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"tornpage/engine/page"
)

// The supported major versions.
const MinVersion, MaxVersion = 14, 18

const recordHeader = 24

var le = binary.LittleEndian

// LSN is a position in the log.
type LSN = page.LSN

// ParseLSN parses an LSN such as "0/8118630".
func ParseLSN(s string) (LSN, error) {
	hi, lo, _ := strings.Cut(s, "/")
	h, errHi := strconv.ParseUint(hi, 16, 32)
	l, errLo := strconv.ParseUint(lo, 16, 32)
	if errHi != nil || errLo != nil {
		return 0, fmt.Errorf("%.40q is not an LSN such as 0/8118630", s)
	}
	return LSN(h<<32 | l), nil
}

// Record is one WAL record. It is valid until the callback of Read returns.
type Record struct {
	LSN        LSN
	Type       *Type
	Len        int // including images, excluding padding and page headers
	ImageBytes int
	Blocks     []Block
	Redo       LSN  // of a Checkpoint or CheckpointStart
	FPW        bool // full_page_writes, in a Checkpoint or FPWChange
	// Time is that of a commit, an abort or a checkpoint's redo point, in microseconds since 1970; otherwise 0.
	Time int64

	version int    // 0 for text
	main    []byte // segments only
	desc    string // text only
}

// Relation identifies one fork of a relation.
type Relation struct{ Tablespace, Database, Filenode, Fork uint32 }

var forkNames = []string{"main", "fsm", "vm", "init"}

// String returns "tablespace/database/filenode", plus the fork unless it is the main one.
func (r Relation) String() string {
	s := fmt.Sprintf("%d/%d/%d", r.Tablespace, r.Database, r.Filenode)
	if r.Fork != 0 {
		s += " " + forkNames[r.Fork]
	}
	return s
}

// Block is a record's reference to a page.
type Block struct {
	Relation Relation
	Number   uint32
	ID       uint8
	WillInit bool // redo rebuilds the page without reading it
	HasImage bool
	Verify   bool // the image is only for wal_consistency_checking
	// Payload is the length of the block's data. Text does not give that, so there
	// the first block has all of the record's data, including the main data.
	Payload int
	Image   Image // valid if HasImage
}

// hasBlock reports whether the record has a block with this ID.
func (r *Record) hasBlock(id uint8) bool {
	for i := range r.Blocks {
		if r.Blocks[i].ID == id {
			return true
		}
	}
	return false
}

// MovesRow reports whether the record is an update from one page to another. Those
// log the whole row, whereas an update within a page logs the changed bytes.
func (r *Record) MovesRow() bool { return r.Type.Kind == heapUpdate && r.hasBlock(1) }

// ForcesImage reports whether PostgreSQL logs b's image regardless of full_page_writes.
func (r *Record) ForcesImage(b *Block) bool {
	const ginChildBlock = 3
	return b.Verify || r.Type.Kind == newPage || r.Type.Kind == ginSplit && b.ID < ginChildBlock
}
