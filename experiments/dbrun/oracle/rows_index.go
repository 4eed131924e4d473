package oracle

import (
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// appendEntries appends the rows to which a leaf leads, or only those whose entries are marked dead.
func appendEntries(rows []page.TID, p *page.Page, onlyMarked bool) []page.TID {
	if p == nil {
		return rows
	}
	opaque, isIndex := p.IndexOpaque()
	if !isIndex || !opaque.Has(page.IndexLeaf) || opaque.Ignored() {
		return rows
	}

	for offset := opaque.First(); offset <= p.MaxOffset(); offset++ {
		if onlyMarked && !p.IndexDead(offset) {
			continue
		}
		switch t := p.IndexTuple(offset); {
		case t == nil:
		case t.List():
			for _, tid := range t.Rows().All() {
				rows = append(rows, tid)
			}
		default:
			rows = append(rows, t.TID())
		}
	}
	return rows
}

// findHeap returns the table of an index. It does not know that of an index that is still being built.
func (c *rowChecker) findHeap(index page.Rel) (heap page.Rel, known bool) {
	if heap, known = c.heapOf[index]; known || c.writer.eng == nil {
		return heap, known
	}

	for _, t := range c.writer.eng.OpenTables() {
		rels := t.Rels()
		for _, rel := range rels.Indexes {
			c.heapOf[rel] = rels.Heap
		}
	}
	heap, known = c.heapOf[index]
	return heap, known
}

// checkEntries verifies that a record loses no index entry through which a snapshot sees a row (X8).
func (c *rowChecker) checkEntries(leaf page.ID) {
	if len(c.before) == 0 {
		return
	}
	heap, known := c.findHeap(leaf.Rel)
	if !known {
		return
	}

	slices.SortFunc(c.after, page.TID.Compare)
	for _, tid := range c.before {
		if _, kept := slices.BinarySearchFunc(c.after, tid, page.TID.Compare); !kept {
			c.remove(c.endingOfRow(heap, tid), "removes the index entry of a row from", leaf)
		}
	}
}

// checkMarks verifies that an entry is marked dead only once its row has ended for every snapshot, and durably so (X8).
func (c *rowChecker) checkMarks(leaf page.ID, p *page.Page, durable wal.LSN) (marked []ending) {
	var buffer [16]page.TID
	for _, tid := range appendEntries(buffer[:0], p, true) {
		heap, known := c.findHeap(leaf.Rel)
		if !known {
			return nil
		}

		row := c.endingOfRow(heap, tid)
		if oldest := c.oldestSnapshot(); row.Horizon > min(durable, oldest) {
			c.fail("an entry on %v is marked dead, although its row %v is visible to the oldest snapshot (%v) or at the flush LSN (%v)", leaf, tid, oldest, durable)
		}
		marked = append(marked, row)
	}
	return marked
}

// noteReuse notes when an index page is unlinked. A replica's older snapshots may be on their way to it, and so conflict with its reuse (X6).
func (c *rowChecker) noteReuse(id page.ID, old, p *page.Page) {
	if old == nil {
		return
	}

	was, _ := old.IndexOpaque()
	switch is, _ := p.IndexOpaque(); {
	case is.Has(page.IndexDeleted) && !was.Has(page.IndexDeleted):
		c.unlinkedAt[id] = c.record.End
	case was.Has(page.IndexDeleted) && !is.Has(page.IndexDeleted):
		c.noteRemoval(Removal{ending: ending{c.unlinkedAt[id], -1}, Page: id, What: "reuses the deleted index page"})
	}
}
