package oracle

import (
	"encoding/binary"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

func isHeap(id page.ID, p *page.Page) bool {
	return p != nil && !id.Rel.HasParts() && p.Special() == page.Size
}

// deleterOf returns the XID that has deleted or updated a version, or 0.
func deleterOf(t page.Tuple) uint32 {
	if t.Infomask()&page.XmaxLockOnly != 0 {
		return 0
	}
	return t.Xmax()
}

// createdAt returns the LSN from which snapshots see a version.
func (c *rowChecker) createdAt(t page.Tuple) (lsn wal.LSN, committed bool) {
	if t.Infomask()&page.XminFrozen == page.XminFrozen {
		return 0, true
	}
	lsn, committed = c.commits[t.Xmin()]
	return lsn, committed
}

func keyOf(t page.Tuple) int64 {
	if data := t.Data(); len(data) >= 8 {
		return int64(binary.LittleEndian.Uint64(data))
	}
	return -1
}

// endingOf says until when snapshots see a version that the engine is discarding.
func (c *rowChecker) endingOf(t page.Tuple) ending {
	if _, committed := c.createdAt(t); !committed {
		c.presumeAborted(t.Xmin(), "one of its row versions or index entries was discarded")
		return ending{}
	}
	if lsn, ok := c.commits[deleterOf(t)]; ok {
		return ending{lsn, keyOf(t)}
	}
	return ending{forever, keyOf(t)}
}

// endingOfRow is endingOf for all the versions to which an index entry leads.
func (c *rowChecker) endingOfRow(rel page.Rel, tid page.TID) (last ending) {
	p, offset := c.o.Oracle.Peek(page.ID{Rel: rel, Block: tid.Block}), tid.Offset
	if p == nil || offset == 0 || offset > p.MaxOffset() {
		return last
	}

	switch item, t := p.ItemID(offset), p.Tuple(offset); {
	case item.Flags() == page.Dead:
		return c.diedAt[rowID{rel, tid}]
	case item.Flags() == page.Redirect:
		offset = uint16(item.Offset())
	case t != nil && t.Infomask2()&page.HeapOnly != 0:
		return last
	}

	// Follow the HOT chain. A line pointer that was used again ends it.
	for previous, n := uint32(0), 0; 0 < offset && offset <= p.MaxOffset() && n < page.MaxItems; n++ {
		t := p.Tuple(offset)
		if t == nil || previous != 0 && t.Xmin() != previous {
			break
		}
		if e := c.endingOf(t); e.Horizon > last.Horizon {
			last = e
		}
		if t.Infomask2()&page.HotUpdated == 0 {
			break
		}
		offset, previous = t.Ctid().Offset, t.Xmax()
	}
	return last
}

// checkVersions verifies that a record removes only versions that no snapshot sees (E3), and replaces no deleter that commits (E2).
func (c *rowChecker) checkVersions(id page.ID, old, p *page.Page) {
	if !isHeap(id, old) {
		return
	}

	for offset := uint16(1); offset <= old.MaxOffset(); offset++ {
		var now page.Tuple
		if offset <= p.MaxOffset() {
			now = p.Tuple(offset)
			if p.ItemID(offset).Flags() == page.Dead && old.ItemID(offset).Flags() != page.Dead {
				tid := page.TID{Block: id.Block, Offset: offset}
				c.diedAt[rowID{id.Rel, tid}] = c.endingOfRow(id.Rel, tid)
			}
		}

		switch was := old.Tuple(offset); {
		case was == nil:
		case now == nil || now.Xmin() != was.Xmin():
			c.remove(c.endingOf(was), "removes a row version from", id)
		case deleterOf(was) != 0 && deleterOf(now) != deleterOf(was):
			c.presumeAborted(deleterOf(was), "its delete of a row version was overwritten")
		}
	}
}

// checkAllVisible verifies that the visibility map's bit implies the page's flag (V3), and the flag that every snapshot sees every row (V4).
func (c *rowChecker) checkAllVisible(id page.ID, p, visibilityMap *page.Page) {
	if p.Flags()&page.AllVisible == 0 {
		if visibilityMap == nil {
			visibilityMap = c.o.Oracle.Peek(page.VMID(id.Rel, id.Block))
		}
		if visibilityMap != nil && page.VMGet(visibilityMap, id.Block)&page.VMAllVisible != 0 {
			c.failRecord("leaves the visibility map's bit of %v set, although the page is not all-visible", id)
		}
		return
	}

	for offset := uint16(1); offset <= p.MaxOffset(); offset++ {
		if p.ItemID(offset).Flags() == page.Dead {
			c.failRecord("leaves %v all-visible with the dead line pointer %d", id, offset)
		}
		t := p.Tuple(offset)
		if t == nil {
			continue
		}

		created, committed := c.createdAt(t)
		if !committed {
			c.failRecord("leaves %v all-visible, although its version %d is not committed", id, offset)
		}
		c.remove(ending{created, keyOf(t)}, "turns off the visibility checks of", id)
		if xid := deleterOf(t); xid != 0 {
			c.presumeAborted(xid, "a row that it deleted was on an all-visible page")
		}
	}
}

// checkTruncation verifies that only empty pages are truncated (V5).
func (c *rowChecker) checkTruncation(rel page.Rel, blocks uint32) {
	for id := (page.ID{Rel: rel, Block: blocks}); c.o.Oracle.Latest(id) != 0; id.Block++ {
		p := c.o.Oracle.Peek(id)
		for offset := uint16(1); isHeap(id, p) && offset <= p.MaxOffset(); offset++ {
			if p.ItemID(offset).Flags() != page.Unused {
				c.failRecord("truncates %v, although its line pointer %d is in use", id, offset)
			}
		}
	}
}

// checkHintBits verifies that a hint bit names only an abort, or a commit that is durable (E10).
func (c *rowChecker) checkHintBits(id page.ID, p *page.Page, durable wal.LSN) {
	check := func(xid uint32, saysCommitted, saysAborted bool) {
		if saysAborted {
			c.presumeAborted(xid, "a hint bit said that it had aborted")
		}
		if !saysCommitted {
			return
		}
		if lsn, ok := c.commits[xid]; !ok || lsn > durable {
			c.fail("a hint bit on %v says that transaction %d has committed, but the WAL is flushed only to %v, and has no such commit up to there", id, xid, durable)
		}
	}

	for offset := uint16(1); offset <= p.MaxOffset(); offset++ {
		t := p.Tuple(offset)
		if t == nil {
			continue
		}
		mask := t.Infomask()
		check(t.Xmin(), mask&page.XminFrozen == page.XminCommitted, mask&page.XminFrozen == page.XminInvalid)
		if xid := deleterOf(t); xid != 0 {
			check(xid, mask&page.XmaxCommitted != 0, mask&page.XmaxInvalid != 0)
		}
	}
}
