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
)

// mend has a peer asked for a page that this node's disk has lost. err is what
// the disk said.
func (n *node) mend(s *segment, id page.ID, err error) {
	if !errors.Is(err, blocks.ErrDamaged) || s.mending[id] != 0 || s.filling { // a copy replaces every page
		return
	}
	if s.mending == nil {
		s.mending = map[page.ID]uint64{}
	}
	s.mending[id] = n.lastCopy + 1
	n.m.Mark("quorum.page-damaged")
	n.m.Logf("quorum: group %d: %v: %v; asking a peer", s.group, id, err)
	n.askForPage(s, id)
}

// askForPage is a handler: it asks one peer after the other, until the page is
// there. As of the floor is soon enough: nobody reads older pages, and redo
// passes over what a page has already.
func (n *node) askForPage(s *segment, id page.ID) {
	if s.mending[id] == 0 {
		return
	}
	if peer, ok := n.drawPeer(s); ok {
		n.lastCopy++
		n.port.Send(peer, n.cfg.Port, &wire.Message{Kind: wire.GetPage, Group: s.group, ID: n.lastCopy, Page: id, At: max(s.floor, s.applied), Need: s.applied})
	}
	n.m.After(n.cfg.CopyTimeout, func() { n.askForPage(s, id) })
}

// gotPage is a handler. The answer does not name the group, the page does.
func (n *node) gotPage(m *wire.Message) {
	i := slices.IndexFunc(n.segments, func(s *segment) bool { return s.mending[m.Page] != 0 })
	if i < 0 || m.ID < n.segments[i].mending[m.Page] || m.ID > n.lastCopy { // an earlier repair's answer may be too old
		return
	}
	s := n.segments[i]
	key := blocks.Key{Group: s.group, Page: m.Page}
	switch {
	case m.Status == wire.Absent:
		n.pages.Remove(key)
		s.before = max(s.before, min(s.floor, max(s.tail, s.end()))) // cut off by then, at the latest
	case m.Status == wire.OK && m.UnpackPage(&n.served):
		n.pages.Put(key, &n.served)
	default:
		return
	}
	delete(s.mending, m.Page)
	n.m.Mark("quorum.page-mended")
}

// scrub verifies a part of what lies on the disks, from time to time. Pages are
// mended by peers. What the log has lost and the pages do not have yet is in
// memory, and is written again.
func (n *node) scrub() error {
	if n.m.Now()-n.scrubbed < n.cfg.Scrub {
		return nil
	}
	n.scrubbed = n.m.Now()
	next, bad, err := n.pages.Scrub(n.scrubPages)
	if err != nil {
		return fmt.Errorf("scrub pages: %w", err)
	}
	n.scrubPages = next
	for _, k := range bad {
		if s := n.segment(k.Group); s != nil {
			n.mend(s, k.Page, fmt.Errorf("scrub: %w", blocks.ErrDamaged))
		}
	}
	from, lost, err := n.log.Scrub(n.scrubLog)
	if err != nil {
		return fmt.Errorf("scrub hot log: %w", err)
	}
	n.scrubLog = from
	if len(lost) > 0 {
		n.m.Mark("quorum.log-damaged")
		n.writeAgain(lost)
	}
	return nil
}

// writeAgain puts what damaged chunks had into the log once more.
func (n *node) writeAgain(lost []hotlog.Pos) {
	n.promise()
	for _, s := range n.segments {
		for _, list := range [][]held{s.chain, s.loose} {
			for i, h := range list {
				if slices.Contains(lost, h.at) {
					list[i].at = n.log.End()
					n.log.Append(entriesChunk(s.group), h.Entry)
				}
			}
		}
		n.save(s)
	}
	n.m.Charge(host.WorkMessage, len(lost))
}
