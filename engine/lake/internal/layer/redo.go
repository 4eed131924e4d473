package layer

import (
	"encoding/binary"
	"fmt"
	"slices"

	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// PackImage returns a page without its longest run of zeros, preceded by the
// two-byte offset of that run.
func PackImage(p *page.Page) []byte {
	const step = 64
	var holeStart, holeEnd, start int
	for end := step; end <= page.Size; end += step {
		if [step]byte(p[end-step:end]) != [step]byte{} {
			start = end
		} else if end-start > holeEnd-holeStart {
			holeStart, holeEnd = start, end
		}
	}
	return slices.Concat([]byte{byte(holeStart), byte(holeStart >> 8)}, p[:holeStart], p[holeEnd:])
}

func unpackImage(b []byte, p *page.Page) error {
	if len(b) < 2 || len(b)-2 > page.Size || int(binary.LittleEndian.Uint16(b)) > len(b)-2 {
		return fmt.Errorf("malformed page image of %d bytes", len(b))
	}
	holeStart, b := int(binary.LittleEndian.Uint16(b)), b[2:]
	holeEnd := holeStart + page.Size - len(b)
	copy(p[:], b[:holeStart])
	clear(p[holeStart:holeEnd])
	copy(p[holeEnd:], b[holeStart:])
	return nil
}

// noteEntrySize is the size of a heap block's number and its cleared bits.
const noteEntrySize = 5

// PackNote returns the data of a delta that only clears bits of a visibility map. A note has at
// most two entries, so it is shorter than any WAL record, and is recognized by that.
func PackNote(cleared []wal.ClearedBits) (note []byte) {
	for _, c := range cleared {
		note = append(binary.LittleEndian.AppendUint32(note, c.Heap.Block), c.Bits)
	}
	return note
}

func replayNote(v Version, id page.ID, p *page.Page) error {
	if !id.Rel.IsVM() || len(v.Data) == 0 || len(v.Data)%noteEntrySize != 0 {
		return fmt.Errorf("a delta of %d bytes is neither a WAL record nor a note for a visibility map", len(v.Data))
	}

	for entry := range slices.Chunk(v.Data, noteEntrySize) {
		heap := page.ID{Rel: id.Rel.Main(), Block: binary.LittleEndian.Uint32(entry)}
		wal.ClearedBits{Heap: heap, Bits: entry[noteEntrySize-1]}.Apply(id, p, v.LSN)
	}
	return nil
}

// Number returns the version of a size or XID key that holds n.
func Number(lsn wal.LSN, n uint32) Version {
	return Version{lsn, Image, binary.LittleEndian.AppendUint32(nil, n)}
}

// Number returns the value of a size or XID key, or 0 if it was never written.
func (c Chain) Number() uint32 {
	if len(c) == 0 || len(c[0].Data) != 4 {
		return 0
	}
	return binary.LittleEndian.Uint32(c[0].Data)
}

// Replayer reconstructs pages. It reuses its memory between calls.
type Replayer struct {
	redo   wal.Redo
	record wal.Record
}

// NewReplayer returns a replayer with the engine's redo functions.
func NewReplayer() *Replayer { return &Replayer{redo: wal.StandardRedo()} }

// Reconstruct replays a chain into p, oldest version first, and reports
// whether the page exists. Deltas without a base are an error.
func (r *Replayer) Reconstruct(c Chain, id page.ID, p *page.Page) (exists bool, err error) {
	for _, v := range slices.Backward(c) {
		switch {
		case v.Kind == Tombstone:
			continue
		case v.Kind == Image:
			err = unpackImage(v.Data, p)
		case v.Kind == Delta && !exists:
			err = fmt.Errorf("a delta has no base image")
		case v.Kind == Delta && len(v.Data) < wal.RecordHeader:
			err = replayNote(v, id, p)
		default:
			err = r.replay(v, id, p)
		}
		if err != nil {
			return false, fmt.Errorf("%v at %v: %w", id, v.LSN, err)
		}
		exists = true
	}
	return exists, nil
}

func (r *Replayer) replay(v Version, id page.ID, p *page.Page) error {
	rec := &r.record
	if _, err := proto.DecodeRecord(rec, v.Data, v.LSN-wal.LSN(len(v.Data))); err != nil {
		return err
	}
	block, ok := rec.Find(id)
	if !ok {
		return fmt.Errorf("record %v does not change the page", rec)
	}
	_, err := r.redo.Apply(rec, block, p)
	return err
}
