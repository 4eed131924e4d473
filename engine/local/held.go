package local

import (
	"maps"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// heldPages are the pages that redo has changed but must not write yet, because the WAL has no image
// to repair a torn write (rule L15). Redo has them only under ImagePolicy.OnWrite and LogWrite. The writer had each of
// them dirty at the same point of the WAL, so its buffer pool limits their number.
type heldPages struct {
	pages       map[page.ID]*page.Page
	firstChange map[page.ID]wal.LSN // of each page that redo has changed since it last wrote it

	// nextRedo is the redo start in the latest checkpoint record. The writer's control file may
	// not have it yet, but a standby's may.
	nextRedo wal.LSN
	// restartpoint is the writer's checkpoint for which the latest restartpoint has begun.
	restartpoint wal.Control
}

func newHeldPages(s *Storage) *heldPages {
	if !s.policy.seesWrites() || !s.cfg.FullPageWrites {
		return nil
	}
	return &heldPages{pages: map[page.ID]*page.Page{}, firstChange: map[page.ID]wal.LSN{}}
}

// noteChange records that redo has changed a page.
func (h *heldPages) noteChange(id page.ID, lsn wal.LSN) {
	if h.firstChange[id] == 0 {
		h.firstChange[id] = lsn
	}
}

func (h *heldPages) release(id page.ID) {
	delete(h.pages, id)
	delete(h.firstChange, id)
}

// hold keeps a page instead of its write, unless the write is safe or a restartpoint needs it.
func (r *redo) hold(id page.ID, p *page.Page) bool {
	h, s := r.held, r.s
	hasImage := s.policy.lastImage[id] > max(s.control.Redo, h.nextRedo)
	if hasImage || id.Rel.HasParts() || r.restartpointWrites(id) {
		h.release(id)
		return false
	}
	h.pages[id] = new(*p)
	return true
}

// restartpointWrites reports whether a changed page is one that the latest restartpoint writes and syncs.
func (r *redo) restartpointWrites(id page.ID) bool {
	h := r.held
	if h.firstChange[id] <= h.restartpoint.Redo {
		return true // the writer's checkpoint wrote it too, with whatever image its policy wanted
	}

	// That checkpoint may also have written later changes, relying on an image before its redo
	// start. No other image need follow, so this is the last chance to write them safely.
	return h.firstChange[id] <= h.restartpoint.Checkpoint && r.s.policy.lastImage[id] > r.s.control.Redo
}

// releaseForRestartpoint puts the held pages that a restartpoint writes back into the buffer pool.
func (r *redo) releaseForRestartpoint(at wal.Control) error {
	h := r.held
	h.restartpoint = at

	for _, id := range sortedIDs(h.pages) {
		if h.pages[id] == nil || !r.restartpointWrites(id) {
			continue
		}
		f, err := r.pool.Pin(id)
		if err != nil {
			return err
		}
		f.Lock()
		if h.pages[id] != nil { // it may have been written or truncated meanwhile
			f.MarkDirty()
		}
		f.Unlock()
		r.pool.Unpin(f)
	}
	return nil
}

// writeHeld ends a crash recovery: the WAL is open again, so the held pages can get their images.
func (r *redo) writeHeld() error {
	h, s := r.held, r.s
	for _, id := range r.pool.Dirty(nil) {
		if err := s.writeBack(r.pool, id); err != nil {
			return err
		}
	}
	if len(h.pages) == 0 {
		return nil
	}

	// A boot must begin with a checkpoint record (rule L1). An image could equal a record that
	// the crash lost, and the WAL behind that one would be valid again.
	s.logCheckpoint(s.control.Redo, recovered)
	ids := sortedIDs(h.pages)
	for _, id := range ids {
		s.logImageForWrite(id, h.pages[id], max(s.control.Redo, h.nextRedo))
	}
	if err := s.await(s.ins.End); err != nil {
		return err
	}

	for _, id := range ids {
		if err := r.write(id, h.pages[id]); err != nil {
			return err
		}
	}
	return nil
}

// dropTruncated deletes the entries of a relation's blocks from the given one on.
func dropTruncated[V any](pages map[page.ID]V, rel page.Rel, blocks uint32) {
	//tornvet:ordered deletions commute
	maps.DeleteFunc(pages, func(id page.ID, _ V) bool { return id.Rel == rel && id.Block >= blocks })
}

func sortedIDs[V any](pages map[page.ID]V) []page.ID {
	return slices.SortedFunc(maps.Keys(pages), page.ID.Compare)
}
