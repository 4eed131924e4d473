package backup

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

var le = binary.LittleEndian

// Index says where a group's pages as of one LSN are.
type Index struct {
	At   wal.LSN
	Next uint32 // XID horizon as of At
	Runs []Run  // sorted by page
}

// Run is Count blocks that follow each other, in a part from the Slot-th page on.
type Run struct {
	First page.ID
	Count uint32
	Slot  uint32
	Part  uint64
}

const (
	indexHeader = 4
	runSize     = 24
	// maxRuns bounds an index to an object.
	maxRuns = (objects.MaxObject - indexHeader) / runSize
)

// Add puts a page behind all others. full: the index would be too long; then it
// is better to put all pages anew, which makes longer runs.
func (x *Index) Add(id page.ID, part uint64, slot uint32) (full bool) {
	if n := len(x.Runs); n > 0 {
		if r := &x.Runs[n-1]; r.First.Rel == id.Rel && r.First.Block+r.Count == id.Block && r.Part == part && r.Slot+r.Count == slot {
			r.Count++
			return false
		}
	}
	x.Runs = append(x.Runs, Run{First: id, Count: 1, Slot: slot, Part: part})
	return len(x.Runs) > maxRuns
}

// Find tells where a page is.
func (x *Index) Find(id page.ID) (part uint64, slot uint32, ok bool) {
	i, found := slices.BinarySearchFunc(x.Runs, id, func(r Run, id page.ID) int {
		return cmp.Or(cmp.Compare(r.First.Rel, id.Rel), cmp.Compare(r.First.Block, id.Block))
	})
	if !found {
		i--
	}
	if i < 0 {
		return 0, 0, false
	}
	r := x.Runs[i]
	if r.First.Rel != id.Rel || id.Block-r.First.Block >= r.Count {
		return 0, 0, false
	}
	return r.Part, r.Slot + id.Block - r.First.Block, true
}

// Encode returns the body of an index object.
func (x *Index) Encode() []byte {
	b := le.AppendUint32(make([]byte, 0, indexHeader+runSize*len(x.Runs)), x.Next)
	for _, r := range x.Runs {
		b = le.AppendUint32(b, uint32(r.First.Rel))
		b = le.AppendUint32(b, r.First.Block)
		b = le.AppendUint32(b, r.Count)
		b = le.AppendUint32(b, r.Slot)
		b = le.AppendUint64(b, r.Part)
	}
	return b
}

// DecodeIndex decodes an index object. At is not set.
func DecodeIndex(b []byte) (x Index, err error) {
	if len(b) < indexHeader || (len(b)-indexHeader)%runSize != 0 {
		return x, fmt.Errorf("%d bytes, want %d and %d for each run", len(b), indexHeader, runSize)
	}
	x.Next = le.Uint32(b)
	for b = b[indexHeader:]; len(b) > 0; b = b[runSize:] {
		r := Run{
			First: page.ID{Rel: page.Rel(le.Uint32(b)), Block: le.Uint32(b[4:])},
			Count: le.Uint32(b[8:]), Slot: le.Uint32(b[12:]), Part: le.Uint64(b[16:]),
		}
		if r.Count == 0 || r.Slot >= PartPages || r.Count > PartPages-r.Slot || r.First.Block > ^uint32(0)-r.Count {
			return x, fmt.Errorf("run %d has %d pages from %v on, in a part from %d on", len(x.Runs), r.Count, r.First, r.Slot)
		}
		if n := len(x.Runs); n > 0 {
			if p := x.Runs[n-1]; p.First.Rel > r.First.Rel || p.First.Rel == r.First.Rel && p.First.Block+p.Count > r.First.Block {
				return x, fmt.Errorf("run %d begins with %v, behind %v", n, r.First, p.First)
			}
		}
		x.Runs = append(x.Runs, r)
	}
	return x, nil
}

// EncodeHistory returns the body of the object that lists a volume's epochs.
func EncodeHistory(spans []wire.Span) (b []byte) {
	for _, s := range spans {
		b = le.AppendUint64(b, s.Epoch)
		b = le.AppendUint64(b, uint64(s.End))
	}
	return b
}

// DecodeHistory is the inverse of EncodeHistory.
func DecodeHistory(b []byte) (spans []wire.Span, err error) {
	if len(b) == 0 || len(b)%16 != 0 {
		return nil, fmt.Errorf("%d bytes, want 16 for each epoch", len(b))
	}
	for ; len(b) > 0; b = b[16:] {
		s := wire.Span{Epoch: le.Uint64(b), End: wal.LSN(le.Uint64(b[8:]))}
		if n := len(spans); n > 0 && spans[n-1].Epoch >= s.Epoch {
			return nil, fmt.Errorf("epoch %d behind epoch %d", s.Epoch, spans[n-1].Epoch)
		}
		spans = append(spans, s)
	}
	return spans, nil
}
