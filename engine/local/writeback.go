package local

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// cleanedPages is a Pages whose background writer reports the pages that it writes.
type cleanedPages interface {
	OnCleaned(func(page.ID))
}

// writeback collects the pages that one task has written, and asks the kernel to send
// them to the device in small groups. Otherwise they would all go at a checkpoint's
// sync, and delay every commit on the same device.
type writeback struct {
	storage *Storage
	after   int // pages in a group; 0: the kernel is not asked
	pending []page.ID
}

// add records a written page. It may block while the device's queue is full.
func (w *writeback) add(id page.ID) {
	if w.after == 0 {
		return
	}
	w.pending = append(w.pending, id)
	if len(w.pending) >= w.after {
		w.start()
	}
}

// start asks for the pending pages, with one call for each run of adjacent blocks.
func (w *writeback) start() {
	slices.SortFunc(w.pending, page.ID.Compare)
	for rest := slices.Compact(w.pending); len(rest) > 0; {
		first := rest[0]
		blocks := 1
		for blocks < len(rest) && rest[blocks] == (page.ID{Rel: first.Rel, Block: first.Block + uint32(blocks)}) {
			blocks++
		}
		if r := w.storage.rels[first.Rel]; r != nil {
			host.StartWriteback(r.file, int64(first.Block)*page.Size, blocks*page.Size)
			w.storage.m.Mark("local.writeback-started")
		}
		rest = rest[blocks:]
	}
	w.pending = w.pending[:0]
}
