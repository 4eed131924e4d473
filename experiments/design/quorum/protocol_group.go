package quorum

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// groupModel is what the segments of one protection group have acknowledged to one writer.
type groupModel struct {
	quorums  *quorums
	seen     quorum.GroupStatus // when it was last checked
	first    wal.LSN            // of the writer's epoch; earlier WAL may have been acknowledged to earlier writers
	segments []segmentAcks      // by node
}

// segmentAcks has the highest values that a node has acknowledged since it joined.
type segmentAcks struct {
	scl        wal.LSN
	membership uint32
	joined     uint32 // the membership that added it; 0: it was a member when the writer began
	hasPages   bool
}

func (g *groupModel) record(from member.Node, ack *wire.Message, tail wal.LSN) {
	s := &g.segments[from]
	if ack.SCL <= tail {
		s.scl = max(s.scl, ack.SCL)
	}
	s.membership = max(s.membership, ack.Member)
	s.hasPages = s.hasPages || ack.Status == wire.OK && ack.Member >= s.joined
}

// checkMembership verifies the steps of a membership change (rule V10).
func (g *groupModel) checkMembership(now *quorum.GroupStatus) error {
	old, proposed := g.seen.Members, g.seen.Proposed
	if now.Members.Epoch == old.Epoch && now.Proposed.Epoch == proposed.Epoch {
		return nil
	}
	g.seen.Members, g.seen.Proposed = now.Members, now.Proposed
	if now.Members.Epoch > old.Epoch {
		stored := g.reached(&old, func(s segmentAcks) wal.LSN { return wal.LSN(s.membership) })
		if stored < wal.LSN(now.Members.Epoch) {
			return fmt.Errorf("membership %d took effect before a write quorum of membership %d had stored it", now.Members.Epoch, old.Epoch)
		}
	}
	for _, m := range now.Proposed.Members() {
		if !slices.Contains(proposed.Members(), m) {
			g.segments[m.Node] = segmentAcks{joined: now.Proposed.Epoch}
		}
	}
	for _, m := range now.Proposed.Sets[0] {
		if !slices.Contains(proposed.Sets[0], m) && !g.segments[m.Node].hasPages {
			return fmt.Errorf("%s replaces a member before it has copied its pages", nodeName(int(m.Node)+1))
		}
	}
	return g.checkReadQuorums(&now.Proposed, now.PGCL)
}

// checkPGCL verifies that the writer counts no more than every recovery would find, and no less
// than a write quorum has. It may wait for a replacement only once that has its pages.
func (g *groupModel) checkPGCL(now *quorum.GroupStatus) error {
	if now.PGCL > g.seen.PGCL {
		g.seen.PGCL = now.PGCL
		return g.checkReadQuorums(&now.Members, now.PGCL)
	}
	if now.PGCL == now.Tail {
		return nil
	}
	required := now.Members
	if len(required.Sets) > 1 {
		required = required.With(func(n member.Node) bool { return g.segments[n].hasPages })
	}
	if acked := g.reached(&required, func(s segmentAcks) wal.LSN { return s.scl }); acked > max(now.PGCL, g.first) {
		return fmt.Errorf("a write quorum has acknowledged %v, but the writer still waits at %v", acked, now.PGCL)
	}
	return nil
}

// checkReadQuorums verifies that the members that lack durable WAL are not a read quorum (rule Q4).
func (g *groupModel) checkReadQuorums(members *member.Group, durable wal.LSN) error {
	// Quorums that do not overlap would fail here at the first commit. Such a run goes on until it loses one.
	if !g.quorums.overlap {
		return nil
	}

	lacks := func(n member.Node) bool { return g.segments[n].scl < durable }
	if durable <= g.first || !g.quorums.isRead(members.Sets[0], lacks) {
		return nil
	}
	var names []string
	for _, m := range members.Members() {
		if lacks(m.Node) {
			names = append(names, nodeName(int(m.Node)+1))
		}
	}
	return fmt.Errorf("%v counts as durable, but %s have not acknowledged it and form a read quorum of membership %d", durable, strings.Join(names, ", "), members.Epoch)
}

// reached returns the highest value that a write quorum of every set has acknowledged.
func (g *groupModel) reached(members *member.Group, value func(segmentAcks) wal.LSN) wal.LSN {
	const top = ^wal.LSN(0)
	reached := top
	for _, set := range members.Sets {
		var best wal.LSN
		for _, write := range g.quorums.writes.minimal {
			lowest := top
			for slot, m := range set {
				if write.Has(slot) {
					lowest = min(lowest, value(g.segments[m.Node]))
				}
			}
			best = max(best, lowest)
		}
		reached = min(reached, best)
	}
	return reached
}
