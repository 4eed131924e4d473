package node

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// A segment whose log ends below where its peers' logs begin copies the pages of
// one of them, and then the log. While it does, its own pages are of no use, but
// its log still counts.

const (
	// copyBatch is how many pages one message has: as many as fit a datagram.
	copyBatch = 7
	// leaseTimeouts is for how many copy timeouts a peer keeps its pages as they are for the next request.
	leaseTimeouts = 5
)

// copying is a segment's copy under way.
type copying struct {
	from  host.Addr
	id    uint64
	at    wal.LSN // the peer's pages are as of this
	more  wal.LSN // but some may have more, up to here
	next  uint32
	count uint32
	seen  map[page.ID]bool
	got   *host.Cond
	reply wire.Status
	done  bool // there is a reply
}

// copied is a handler. A word that nobody waits for comes from a peer that was
// asked for log which it has given up.
func (n *node) copied(from host.Addr, m *wire.Message) {
	s := n.segment(m.Group)
	switch {
	case s == nil || s.epoch != m.Epoch:
	case m.ID == 0 && m.Status == wire.TooOld:
		if m.Need >= s.end() { // otherwise another peer has supplied that WAL meanwhile
			n.startFill(s, from) // that one is well
		}
	case s.copy != nil && s.copy.id == m.ID && s.copy.from == from && !s.copy.done:
		c := s.copy
		c.reply, c.done = m.Status, true
		if m.Status == wire.OK || m.Status == wire.Absent {
			c.at, c.more, c.next, c.count = m.At, m.Need, m.Next, m.Count
			if err := n.store(s, m.Body); err != nil {
				c.reply = wire.Failed
				n.m.Logf("quorum: copy of group %d from %s: %v", s.group, n.m.NameOf(from), err)
			}
		}
		n.stored += uint32(len(m.Body) / page.Size)
		c.got.Signal()
	}
}

// startFill has a segment's pages copied: from the peers named first, then from any.
func (n *node) startFill(s *segment, first ...host.Addr) {
	if !s.filling {
		s.filling = true
		n.m.Go("fill", func() { n.fill(s, first) })
	}
}

// store puts copied pages in place: each is its name, then 8 KiB.
func (n *node) store(s *segment, b []byte) error {
	const each = 8 + page.Size
	if len(b)%each != 0 {
		return fmt.Errorf("%d bytes are no pages", len(b))
	}
	for ; len(b) > 0; b = b[each:] {
		id := page.ID{Rel: page.Rel(binary.LittleEndian.Uint32(b)), Block: binary.LittleEndian.Uint32(b[4:])}
		if s.logOnly {
			continue // where the copy is as of is all that it needs
		}
		s.copy.seen[id] = true
		n.pages.Put(blocks.Key{Group: s.group, Page: id}, (*page.Page)(b[8:each]))
		n.reportImage(id, page.LSNOf(id, (*page.Page)(b[8:each])))
	}
	return nil
}

// fill is the task that copies pages until some peer's were had whole.
func (n *node) fill(s *segment, first []host.Addr) {
	n.m.Mark("quorum.filling")
	s.mixed = true
	clear(s.mending) // an answer could put an older page over the copied one
	if err := n.log.Wait(n.save(s)); err != nil {
		n.m.Exit(fmt.Errorf("quorum: storage node: hot log: %w", err))
	}
	for n.coalescing == s { // it has begun to change pages, and will cut the chain
		n.m.Sleep(n.cfg.Keep)
	}
	var peer host.Addr
	for done, ok := false, false; !done; {
		peer, ok = n.drawPeer(s)
		if len(first) > 0 {
			peer, ok, first = first[0], true, first[1:]
		}
		if ok && n.copyFrom(s, peer) {
			var err error
			if done, err = n.filledFrom(s, s.copy); err != nil {
				n.m.Exit(fmt.Errorf("quorum: storage node: group %d: %w", s.group, err))
			}
		}
		if !done {
			n.m.Sleep(n.cfg.Gossip)
		}
	}
	// Only the lender is sure to have the WAL since its pages. Another peer would
	// answer that it is gone, and the copy would start again.
	if s.gapEnd = s.missing(); s.gapEnd != 0 {
		n.askPeer(s, peer)
	}
	s.filling, s.copy = false, nil
	n.m.Mark("quorum.filled")
}

// drawPeer is another member of the group that has pages.
func (n *node) drawPeer(s *segment) (host.Addr, bool) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return 0, false
	}
	peers := slices.DeleteFunc(slices.Clone(g.Members()), func(m member.Member) bool {
		return m.Tail || int(m.Node) == n.self || int(m.Node) >= len(n.peers)
	})
	if len(peers) == 0 {
		return 0, false
	}
	return n.peers[peers[n.rand.N(uint64(len(peers)))].Node], true
}

// copyFrom copies a peer's pages; ok false: not all, or not as of one LSN.
func (n *node) copyFrom(s *segment, peer host.Addr) (ok bool) {
	c := &copying{from: peer, seen: map[page.ID]bool{}, got: n.m.NewCond(host.WaitPageServer)}
	s.copy = c
	for tries := 0; tries < 3; {
		n.lastCopy++
		c.id, c.done = n.lastCopy, false
		n.port.Send(peer, n.cfg.Port, &wire.Message{Kind: wire.Copy, Group: s.group, Epoch: s.epoch, ID: c.id, At: c.at, Need: s.applied, Count: c.count})
		for until := n.m.Now() + n.cfg.CopyTimeout; !c.done && n.m.Now() < until; {
			c.got.WaitFor(int64(until - n.m.Now()))
		}
		switch {
		case !c.done && c.count == 0:
			return false // perhaps it is down: another one may be well
		case !c.done:
			tries++
		case c.reply == wire.Absent:
			return c.at >= s.applied && s.copy == c
		case c.reply != wire.OK:
			return false
		default:
			tries = 0
		}
		for n.pages.Dirty() > 2*n.cfg.Dirty {
			n.idle.Signal()
			n.m.Sleep(n.cfg.Keep)
		}
	}
	return false
}

// filledFrom takes the copied pages for the segment's own; not done: they stopped
// to count meanwhile.
func (n *node) filledFrom(s *segment, c *copying) (done bool, err error) {
	for _, k := range n.pages.Keys(s.group) {
		if !c.seen[k.Page] {
			n.pages.Remove(k)
		}
	}
	if err := n.pages.Flush(); err != nil || s.copy != c {
		return false, err
	}
	n.leave(s, s.past.list)
	n.leave(s, s.chain[:s.after(c.at)])
	s.past = past{}
	s.applied, s.making, s.before, s.flushed, s.next = c.at, 0, c.more, c.at, max(s.next, c.next)
	s.vdl, s.floor = max(s.vdl, s.applied), max(s.floor, s.applied)
	if err := s.install(s.history); err != nil {
		return false, err
	}
	s.mixed, s.origin = false, nil
	n.marked(s, n.save(s))
	n.whenDurable(n.log.End(), func() { n.ack(s) }) // a replacement may take over now
	return true, nil
}

// lend answers a peer that copies this segment's pages. They stay as they are
// for a while; if they have moved on since the peer began, it begins again.
func (n *node) lend(to host.Addr, m *wire.Message) {
	s := n.segment(m.Group)
	out := wire.Message{Kind: wire.Copied, Group: m.Group, Epoch: m.Epoch, ID: m.ID}

	// m.At cannot tell this. After a restart, a segment can have pages that count as of LSN 0.
	isFirst := m.Count == 0
	switch {
	case s == nil || s.epoch != m.Epoch || s.mixed || s.logOnly || s.origin != nil:
		out.Status = wire.Unknown
	case s.applied < max(m.Need, s.making):
		// Pages that are too old are not lent: lent ones stay as they are. The peer's own were made
		// below some floor (rule G3). After a restart, and without a writer, nobody else would tell it.
		floor := min(m.Need, s.scl) // the backup would take a higher one for a stretch without entries
		s.vdl, s.floor = max(s.vdl, floor), max(s.floor, floor)
		n.wake(s)
		out.Status = wire.Unknown
	case !isFirst && (m.At != s.applied || int(m.Count) > len(s.list)):
		out.Status = wire.TooOld // or this is another boot, which has listed nothing
	}
	if out.Status != wire.OK {
		n.port.Send(to, n.cfg.Port, &out)
		return
	}
	if isFirst {
		s.list = n.pages.Keys(s.group)
	}
	s.lent = n.m.Now() + leaseTimeouts*n.cfg.CopyTimeout
	out.At, out.Need, out.Next = s.applied, s.before, s.next
	from := min(int(m.Count), len(s.list))
	keys := s.list[from:min(from+copyBatch, len(s.list))]
	out.Count = uint32(from + len(keys))
	if int(out.Count) == len(s.list) {
		out.Status = wire.Absent
	}
	n.m.Go("lend", func() { n.sendPages(to, &out, keys) })
}

func (n *node) sendPages(to host.Addr, out *wire.Message, keys []blocks.Key) {
	r := n.newPageRead()
	p := r.page
	defer func() { n.spare = append(n.spare, r) }()
	out.Body = make([]byte, 0, len(keys)*(8+page.Size))
	for _, k := range keys {
		exists, err := n.pages.Get(k, p)
		if errors.Is(err, blocks.ErrDamaged) || !exists {
			out.Status, out.Body = wire.Failed, nil
			break
		} else if err != nil {
			n.m.Exit(fmt.Errorf("quorum: storage node: %v: %w", k, err))
		}
		out.Body = binary.LittleEndian.AppendUint32(out.Body, uint32(k.Page.Rel))
		out.Body = binary.LittleEndian.AppendUint32(out.Body, k.Page.Block)
		out.Body = append(out.Body, p[:]...)
	}
	n.m.Charge(host.WorkPageCopy, len(keys))
	n.port.Send(to, n.cfg.Port, out)
}
