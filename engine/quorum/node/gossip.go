package node

import (
	"slices"
	"time"
	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Gossip fills the gaps in a segment's WAL from its peers, so that the writer need not wait for slow
// segments or resend to them (SIGMOD 2017, §3.2). It affects only when a segment is complete: an entry
// from a peer counts toward a quorum like any other, once this node has synced and acknowledged it.

// minGossipDelay keeps a policy from asking in a busy loop.
const minGossipDelay = 100 * time.Microsecond

// defaultPolicies asks the peers in turn, at a fixed interval. Neighbours in a group lie in
// different zones, so a zone that is down does not cost two turns in a row.
func (c *Config) defaultPolicies() policy.Set {
	return policy.Set{
		GossipWith:  func(gap policy.Gap) policy.Copy { return gap.Peers[0] },
		GossipDelay: func(int) time.Duration { return c.Gossip },
	}
}

// missing returns the end of the last entry that the group is known to have, or 0 if the
// segment is complete up to there.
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

// watch starts the gossip timer if a segment has a gap, or needs pages from a peer.
func (n *node) watch(s *segment) {
	to := s.missing()
	if to == 0 && !s.mixed {
		return
	}

	// An open gap keeps its end. Under steady load the end would otherwise always lie
	// among entries that are still on their way from the writer.
	if s.gapEnd <= s.end() {
		s.gapEnd = to
	}
	if s.askedAfter != s.end() {
		s.askedAfter, s.attempts = s.end(), 0
	}

	if !n.gossiping {
		n.gossiping = true
		n.m.After(min(max(n.policies.GossipDelay(s.attempts), minGossipDelay), policy.Never), n.gossip)
	}
}

// gossip is the handler of that timer. Each segment whose gap has outlasted it asks one peer.
func (n *node) gossip() {
	n.gossiping = false
	for _, s := range n.segments {
		if s.gapEnd > s.end() {
			n.ask(s)
		}
		s.gapEnd = 0
		if s.mixed {
			n.startFill(s)
		}
		n.watch(s)
	}
}

// ask requests the entries that follow the segment's chain from the peer that the policy chooses.
func (n *node) ask(s *segment) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return // no writer has installed a membership yet, so there are no peers
	}

	members := g.Members()
	if s.turn == 0 {
		s.turn = n.rand.N(uint64(len(members))) // or all segments would ask the same peer first
	}

	var peers []policy.Copy
	var turns []uint64
	for turn := s.turn + 1; turn <= s.turn+uint64(len(members)); turn++ {
		if peer := members[turn%uint64(len(members))].Node; int(peer) != n.self && int(peer) < len(n.peers) {
			peers, turns = append(peers, n.cfg.Describe(n.m, g.Scheme, peer)), append(turns, turn)
		}
	}
	if len(peers) == 0 {
		return // the membership names only nodes that this one is not configured with
	}

	// The turn passes only when it is taken, so a policy that mixes it with other choices still reaches every peer.
	next := peers[0].Node
	chosen := n.policies.GossipWith(policy.Gap{Attempts: s.attempts, Peers: peers})
	if chosen.Node == next {
		s.turn = turns[0]
	}
	s.attempts++
	n.askPeer(s, n.peers[slices.Index(n.cfg.Nodes, chosen.Node)])
}

// askPeer requests the entries that follow the segment's chain.
func (n *node) askPeer(s *segment, peer host.Addr) {
	n.port.Send(peer, n.cfg.Port, &wire.Message{Kind: wire.Ask, Group: s.group, Epoch: s.epoch, SCL: s.end()})
}

// asked answers a peer with the entries that follow its chain.
func (n *node) asked(from host.Addr, m *wire.Message) {
	// With another history, one of the two may have entries that a takeover has annulled (rule V7).
	// A node that has nothing to offer stays silent, and the peer asks another at its next timer.
	s := n.segment(m.Group)
	if s == nil || s.epoch != m.Epoch || s.end() <= m.SCL {
		return
	}

	// If the entries have gone into pages, the peer must copy those instead. That is
	// possible only while they are all as of one LSN.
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
		if s.gapEnd > s.end() { // it did not fit one message; other peers may have dropped the rest
			n.askPeer(s, from)
		}
	}
	n.watch(s)
}
