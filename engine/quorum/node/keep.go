package node

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// keep is the task of what has time: pages are made from the log up to the
// floor, written, and then the log that they cover is given up. It gives way to
// what comes in (the foreground) until too much is kept.
func (n *node) keep() error {
	for wasInterrupted := false; ; {
		if !wasInterrupted {
			n.rest()
		}
		n.vouch()
		if err := n.scrub(); err != nil {
			return err
		}

		wasInterrupted = false
		for _, s := range n.segments {
			n.coalescing = s
			hasMore, err := n.coalesce(s)
			if err != nil {
				return fmt.Errorf("group %d: %w", s.group, err)
			}
			n.coalescing = nil
			wasInterrupted = wasInterrupted || hasMore
		}

		if n.full() {
			if err := n.flush(); err != nil {
				return err
			}
		}
	}
}

// rest blocks until there is something to do, and then a little longer, so that
// more of it comes together.
func (n *node) rest() {
	for until := n.scrubbed + n.cfg.Scrub; n.vouched && n.m.Now() < until && !n.full() && !slices.ContainsFunc(n.segments, (*segment).due); {
		n.resting = true
		n.idle.WaitFor(int64(until - n.m.Now()))
		n.resting = false
	}
	n.m.Sleep(n.cfg.Keep)
}

// wake ends keep's rest if a segment has something for it.
func (n *node) wake(s *segment) {
	if n.resting && s.due() {
		n.idle.Signal()
	}
}

// due reports that pages can be made.
func (s *segment) due() bool { return len(s.chain) > 0 && s.chain[0].End() <= min(s.floor, s.scl) }

// full reports that it is time to write pages.
func (n *node) full() bool {
	return n.pages.Dirty() >= n.cfg.Dirty || n.log.Size() > 4*n.logBound()+n.left
}

// logBound is the size of one file of the log.
func (n *node) logBound() int64 { return max(n.cfg.HotLog.FileSize, 64<<10) }

// busy: the foreground has work, and there is room to let it go first.
func (n *node) busy(s *segment) bool {
	return int(n.log.End()-n.log.Durable()) > n.cfg.Busy && len(s.chain) < n.cfg.Retain
}

// coalesce makes a segment's pages as of the floor. Entries at or below it are
// durable at a quorum and are never annulled. It reports whether it has stopped early, for a flush.
func (n *node) coalesce(s *segment) (hasMore bool, err error) {
	for {
		count := min(s.after(min(s.floor, s.scl)), n.cfg.Batch)
		if count == 0 || s.mixed || s.origin != nil || len(s.mending) > 0 || n.busy(s) || n.m.Now() < s.lent || s.staging.frozen {
			return false, nil
		}
		s.making = s.chain[count-1].End() // others run while a page is read
		for i := range count {
			// A segment that is installed anew ties its chain again, but for what
			// lies at or below the floor.
			switch err := n.settle(s, s.chain[i].Entry); {
			case errors.Is(err, blocks.ErrDamaged):
				return false, nil // until a peer has helped
			case err != nil:
				return false, err
			}
		}
		last := s.chain[count-1]
		s.next = max(s.next, n.horizons(s.chain[:count]))
		s.applied = last.End()
		n.retire(s, s.chain[:count])
		s.shed(count)
		s.memory.forget(s.past.gone)
		n.m.Mark("quorum.coalesced")
		n.m.Pay()

		// Dirty pages cannot be evicted, so the cache would grow with a long step of the floor.
		// A flush costs two syncs, which for only a few pages would keep the node from catching up.
		const fewestPages = 128
		if n.pages.Dirty() >= max(n.cfg.Dirty, fewestPages) {
			return s.due(), nil
		}
	}
}

// horizons is the highest XID horizon that entries log.
func (n *node) horizons(list []held) (next uint32) {
	for _, h := range list {
		next = max(next, Horizon(h.Entry, &n.rec))
	}
	return next
}

// settle makes an entry's changes to this group's pages.
func (n *node) settle(s *segment, e wire.Entry) error {
	if s.logOnly {
		return nil
	}
	for i := range e.Refs() {
		ref := e.Ref(i)
		if ref.Group != s.group {
			continue
		}
		if ref.Page.Block == wire.Cut {
			n.cut(s, ref)
			continue
		}
		if err := n.change(s, e, ref); err != nil {
			return err
		}
		n.reportImage(ref.Page, e.End())
	}
	return nil
}

func (n *node) cut(s *segment, ref wire.Ref) {
	for _, k := range n.pages.Keys(s.group) {
		if k.Page.Rel == ref.Page.Rel && uint64(k.Page.Block) >= uint64(ref.Before) {
			n.pages.Remove(k)
		}
	}
	n.m.Mark("quorum.cut")
}

func (n *node) change(s *segment, e wire.Entry, ref wire.Ref) error {
	id := ref.Page
	key := blocks.Key{Group: s.group, Page: id}
	p, exists, known := n.pages.Edit(key)
	for !known {
		if _, err := n.pages.Get(key, &n.read); err != nil {
			n.mend(s, id, err)
			return err
		}
		p, exists, known = n.pages.Edit(key)
	}
	if !exists && ref.Before != 0 {
		// The pages can be newer than the log says. If one is gone already, it cannot
		// tell which changes it had.
		if s.cutAfter(e.End(), id) {
			return nil
		}
		err := fmt.Errorf("not there for the change at %v: %w", e.LSN(), blocks.ErrDamaged)
		n.mend(s, id, err)
		return err
	}
	if !exists {
		p = n.pages.Create(key)
	}
	n.m.Charge(host.WorkRedo, 1)
	return n.redo(e, id, p)
}

// cutAfter reports that the relation is to end before a page, by an entry above lsn.
func (s *segment) cutAfter(lsn wal.LSN, id page.ID) bool {
	return slices.ContainsFunc(s.chain[s.after(lsn):], func(h held) bool {
		_, cut, _ := find(h.Entry, id)
		return cut
	})
}

// flush writes the pages, and gives up the log that they cover.
func (n *node) flush() error {
	keep := n.log.End()
	applied := make([]wal.LSN, len(n.segments))
	segments := slices.Clone(n.segments)
	for i, s := range segments {
		applied[i] = s.applied
		keep = min(keep, n.awaited(s))
		for _, list := range [][]held{s.chain, s.loose} {
			for _, h := range list {
				keep = min(keep, h.at)
			}
		}
	}
	if err := n.pages.Flush(); err != nil {
		return fmt.Errorf("pages: %w", err)
	}
	for i, s := range segments {
		s.flushed = max(s.flushed, applied[i]) // it may have been filled meanwhile
	}
	return n.forget(keep)
}

// forget writes all that the log must go on to say and drops what lies before
// keep.
func (n *node) forget(keep hotlog.Pos) error {
	at := n.promise()
	for _, s := range n.segments {
		at = n.save(s)
	}
	if err := n.log.Wait(at); err != nil {
		return fmt.Errorf("hot log: %w", err)
	}
	if err := n.log.Drop(keep); err != nil {
		return fmt.Errorf("hot log: %w", err)
	}
	n.left = n.log.Size()
	n.m.Mark("quorum.log-dropped")
	return nil
}
