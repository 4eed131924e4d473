package pagehistory

import (
	"encoding/binary"

	"tornpage/engine/page"
	"tornpage/sim/trace"
)

// The buffer file of package doublewrite, whose type batch describes the format.
const (
	bufferFile  = "doublewrite"
	batchHeader = 8
	entryHeader = 5
)

// noteBatch remembers the pages in a write to a double-write buffer.
func (h *History) noteBatch() {
	a := h.access
	if h.TearsOnly || h.event.Kind != trace.Write || a.File != bufferFile || a.Length < page.Size || h.layout == nil {
		return
	}
	disk, err := h.world.Disk(a.Machine, a.Disk)
	if err != nil {
		return
	}
	data := make([]byte, a.Length)
	disk.Peek(a.File, data, a.Offset)

	// The batch's padding is shorter than a page, and so is the rest of the file's header.
	pages := map[page.ID]*Version{}
	for rest := data[batchHeader:]; len(rest) >= entryHeader; {
		nameEnd := entryHeader + int(rest[4])
		if len(rest) < nameEnd+page.Size {
			break
		}
		if id, ok := h.layout(string(rest[entryHeader:nameEnd]), int64(binary.LittleEndian.Uint32(rest))); ok {
			pages[id] = newVersion((*page.Page)(rest[nameEnd:]), nil)
		}
		rest = rest[nameEnd+page.Size:]
	}
	h.batches[a.Machine] = pages
}

// batchSynced tells the pages of the latest batch that their second copy is durable.
func (h *History) batchSynced() {
	a := h.access
	if a.File != bufferFile {
		return
	}
	for _, c := range h.Copies {
		if v := h.batches[a.Machine][c.ID]; v != nil && c.Machine == a.Machine && a.LostSectors() == 0 {
			h.add(c, Event{Kind: Buffered, Buffer: v})
		}
	}
	delete(h.batches, a.Machine)
}
