package node

import (
	"fmt"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// serves says whether a segment can answer for pages as of m.At: between what
// its pages have already and what its log has come to.
func (n *node) serves(m *wire.Message) (s *segment, why wire.Status) {
	s = n.segment(m.Group)
	switch {
	case s == nil || s.logOnly:
		return nil, wire.Unknown
	case s.end() < m.Need || s.unready() || s.epoch < Epoch(m.At): // it may have log that was annulled
		n.m.Mark("quorum.read-behind")
		return s, wire.Behind
	case m.At < max(s.applied, s.making):
		n.m.Mark("quorum.read-too-old")
		return s, wire.TooOld
	}
	return s, wire.OK
}

// getPage answers at once if the page is in memory; else a task reads it.
func (n *node) getPage(from host.Addr, m *wire.Message) {
	s, why := n.serves(m)
	if why != wire.OK {
		n.port.Send(from, n.cfg.Port, &wire.Message{Kind: wire.GotPage, ID: m.ID, Page: m.Page, Status: why})
		return
	}
	key := blocks.Key{Group: m.Group, Page: m.Page}
	if kept, exists, known := n.pages.Cached(key); known && (exists || !n.lacks(s, m.Page)) {
		if exists {
			n.served = *kept
		}
		n.answer(from, m, s, &n.served, exists)
		return
	}
	r := n.newPageRead()
	r.from, r.request = from, *m
	n.m.Go("page read", r.run)
}

// pageRead is the reusable memory of a task that serves a page from disk.
type pageRead struct {
	from    host.Addr
	request wire.Message
	page    *page.Page
	run     func()
}

func (n *node) newPageRead() *pageRead {
	if last := len(n.spare) - 1; last >= 0 {
		r := n.spare[last]
		n.spare = n.spare[:last]
		return r
	}
	r := &pageRead{page: (*page.Page)(n.m.Room(page.Size))}
	r.run = func() {
		n.readAndAnswer(r.from, &r.request, r.page)
		n.spare = append(n.spare, r)
	}
	return r
}

// readAndAnswer reads the page first. The segment may have moved on meanwhile.
func (n *node) readAndAnswer(to host.Addr, m *wire.Message, p *page.Page) {
	unavailable := n.bring(n.segment(m.Group), m.Page)
	exists, err := n.pages.Get(blocks.Key{Group: m.Group, Page: m.Page}, p)
	s, why := n.serves(m)
	if why == wire.OK && unavailable != nil && n.lacks(s, m.Page) {
		why = wire.Behind // another segment may have it, or object storage come back
	}
	if why == wire.OK && err != nil {
		why = wire.Failed
		n.mend(s, m.Page, err)
	}
	if why != wire.OK {
		out := wire.Message{Kind: wire.GotPage, ID: m.ID, Page: m.Page, Status: why}
		if err != nil {
			out.Body = errkind.Encode(err)
		}
		n.port.Send(to, n.cfg.Port, &out)
		return
	}
	n.answer(to, m, s, p, exists)
}

// answer sends a page as of m.At; p is the version that is kept.
func (n *node) answer(to host.Addr, m *wire.Message, s *segment, p *page.Page, exists bool) {
	out := wire.Message{Kind: wire.GotPage, ID: m.ID, Page: m.Page}
	exists, err := n.version(s, m.Page, m.At, p, exists)
	n.m.Charge(host.WorkPageCopy, 1)
	switch {
	case err != nil:
		n.m.Mark("quorum.page-failed")
		out.Status, out.Body = wire.Failed, errkind.Encode(err)
	case !exists:
		out.Status = wire.Absent
	case page.LSNOf(m.Page, p) > m.At: // written before a crash ended what was being made
		n.m.Mark("quorum.read-too-old")
		out.Status = wire.TooOld
	default:
		out.PackPage(p, p)
	}
	n.port.Send(to, n.cfg.Port, &out)
}

// version makes of p, the version that is kept, that as of at. It finds the
// changes since by the page's own backlinks, from the last one on.
func (n *node) version(s *segment, id page.ID, at wal.LSN, p *page.Page, exists bool) (bool, error) {
	var few [32]int
	path := few[:0]
	for i := s.after(min(at, s.changes.lastChange(s.chain, id))) - 1; i >= 0; {
		ref, cut, touches := find(s.chain[i].Entry, id)
		if !touches {
			i--
			continue
		}
		path = append(path, i)
		if cut || ref.Before <= s.applied {
			break
		}
		before := s.after(ref.Before) - 1
		if before < 0 || before >= i || s.chain[before].End() != ref.Before {
			return false, fmt.Errorf("the change of %v at %v follows one at %v, which group %d does not have", id, s.chain[i].LSN(), ref.Before, s.group)
		}
		i = before
	}
	n.m.Charge(host.WorkRedo, len(path))
	for i := len(path) - 1; i >= 0; i-- {
		var err error
		if exists, err = n.apply(s.chain[path[i]].Entry, id, p); err != nil {
			return false, err
		}
	}
	return exists, nil
}

// find looks for a page among an entry's refs. cut: the entry ends the relation
// before it.
func find(e wire.Entry, id page.ID) (ref wire.Ref, cut, touches bool) {
	for i := range e.Refs() {
		ref = e.Ref(i)
		if ref.Page == id {
			return ref, false, true
		}
		if ref.Page.Block == wire.Cut && ref.Page.Rel == id.Rel && id.Block >= uint32(ref.Before) {
			return ref, true, true
		}
	}
	return ref, false, false
}

// apply makes the change that an entry makes to a page. exists: there is a page
// then.
func (n *node) apply(e wire.Entry, id page.ID, p *page.Page) (exists bool, err error) {
	if _, cut, _ := find(e, id); cut {
		*p = page.Page{}
		return false, nil
	}
	err = n.redo(e, id, p)
	return err == nil, err
}

// redo is apply for an entry that cuts nothing.
func (n *node) redo(e wire.Entry, id page.ID, p *page.Page) error {
	if err := e.Decode(&n.rec); err != nil {
		return err
	}
	block, ok := n.rec.Find(id)
	if !ok {
		return fmt.Errorf("the record at %v does not change %v", e.LSN(), id)
	}
	_, err := n.cfg.Redo.Apply(&n.rec, block, p)
	return err
}

// getSize tells how many of the blocks from m.Page.Block on there are, up to the
// last that exists as of m.At.
func (n *node) getSize(from host.Addr, m *wire.Message) {
	out := wire.Message{Kind: wire.GotSize, ID: m.ID, Page: m.Page}
	s, why := n.serves(m)
	if out.Status = why; why == wire.OK {
		out.Count = n.size(s, m.Page, m.Count, m.At)
	}
	n.port.Send(from, n.cfg.Port, &out)
}

func (n *node) size(s *segment, first page.ID, blocksAsked uint32, at wal.LSN) (count uint32) {
	for i := blocksAsked; i > 0 && count == 0; i-- {
		id := page.ID{Rel: first.Rel, Block: first.Block + i - 1}
		if _, exists, known := n.pages.Cached(blocks.Key{Group: s.group, Page: id}); exists || !known || n.lacks(s, id) {
			count = i
		}
	}
	for _, h := range s.chain[:s.after(at)] {
		for i := range h.Refs() {
			ref := h.Ref(i)
			switch {
			case ref.Page.Rel != first.Rel || ref.Group != s.group:
			case ref.Page.Block == wire.Cut:
				count = min(count, uint32(ref.Before)-min(uint32(ref.Before), first.Block))
			case ref.Page.Block >= first.Block && ref.Page.Block-first.Block < blocksAsked:
				count = max(count, ref.Page.Block-first.Block+1)
			}
		}
	}
	return count
}
