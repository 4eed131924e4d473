package node

import (
	"tornpage/engine/host"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// missing is the end of the last entry that the group is known to have, if the
// segment has not all up to there; else 0.
func (s *segment) missing() wal.LSN {
	to := s.tail
	if n := len(s.loose); n > 0 {
		to = max(to, s.loose[n-1].End())
	}
	if to <= s.end() {
		return 0
	}
	return to
}

// watch has gossip come by if a segment lacks something.
func (n *node) watch(s *segment) {
	to := s.missing()
	if to == 0 && !s.mixed {
		return
	}
	if s.lacked <= s.end() {
		s.lacked = to
	}
	if !n.gossiping {
		n.gossiping = true
		n.m.After(n.cfg.Gossip, n.gossip)
	}
}

// gossip is a handler: each segment that still lacks what it has lacked for a while
// asks one peer for it. What is on its way from the writer comes by itself.
func (n *node) gossip() {
	n.gossiping = false
	for _, s := range n.segments {
		if s.lacked > s.end() {
			n.ask(s)
		}
		s.lacked = 0
		if s.mixed {
			n.startFill(s)
		}
		n.watch(s)
	}
}

// ask asks a peer for what follows the chain: the next one in turn each time, so
// that one zone that is down never costs two turns.
func (n *node) ask(s *segment) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return
	}
	peers := g.Members()
	if s.turn == 0 {
		s.turn = n.rand.N(uint64(len(peers)))
	}
	s.turn++
	if int(peers[s.turn%uint64(len(peers))].Node) == n.self {
		s.turn++
	}
	to := int(peers[s.turn%uint64(len(peers))].Node)
	if to == n.self || to >= len(n.peers) {
		return
	}
	n.askPeer(s, n.peers[to])
}

// askPeer requests the entries that follow the segment's chain.
func (n *node) askPeer(s *segment, peer host.Addr) {
	n.port.Send(peer, n.cfg.Port, &wire.Message{Kind: wire.Ask, Group: s.group, Epoch: s.epoch, SCL: s.end()})
}

// asked answers with entries that follow, if they are here.
func (n *node) asked(from host.Addr, m *wire.Message) {
	s := n.segment(m.Group)
	if s == nil || s.epoch != m.Epoch || s.end() <= m.SCL {
		return
	}
	past := s.past.after(m.SCL)
	if m.SCL < s.applied && len(past) == 0 {
		if !s.mixed {
			n.m.Mark("quorum.log-gone")
			n.port.Send(from, n.cfg.Port, &wire.Message{Kind: wire.Copied, Group: s.group, Epoch: s.epoch, Status: wire.TooOld, Need: m.SCL})
		}
		return
	}
	out := wire.Message{Kind: wire.Fill, Group: m.Group, Epoch: m.Epoch, SCL: s.scl}
	room := true
	add := func(e wire.Entry) {
		if room = room && (len(out.Body) == 0 || len(out.Body)+len(e) <= maxFill); room {
			out.Body = append(out.Body, e...)
		}
	}
	for _, h := range past {
		add(h.Entry)
	}
	for i := s.after(m.SCL); i < len(s.chain) && room; i++ {
		add(s.chain[i].Entry)
	}
	n.port.Send(from, n.cfg.Port, &out)
}

// filled takes entries from a peer that has the same history. They count
// towards quorums only by the acknowledgement that follows.
func (n *node) filled(from host.Addr, m *wire.Message) {
	s := n.segment(m.Group)
	if s == nil || s.epoch != m.Epoch {
		return
	}
	fresh, err := n.take(s, m.Body)
	if err != nil {
		n.m.Logf("quorum: gossip: %v; ignored", err)
	}
	if fresh {
		n.m.Mark("quorum.gossip-filled")
		if s.lacked > s.end() { // it did not fit one message; other peers may have dropped the rest
			n.askPeer(s, from)
		}
	}
	n.watch(s)
}
