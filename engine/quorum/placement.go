package quorum

import (
	"math"
	"slices"

	"tornpage/engine/quorum/member"
)

// This file chooses nodes on a volume with a storage monitor, where a zone may be gone
// for good. Each slot of a group has a home zone, which the scheme names.

// pickSpare returns a usable node for a slot that is not among members: one of the slot's
// zone, or else, if the scheme allows it, of the zone with the fewest members. turn rotates among equal choices.
func (c *Config) pickSpare(members []member.Member, slot, turn int, usable func(member.Node) bool) (best member.Node, ok bool) {
	crowding := func(n member.Node) (count int) {
		if c.Scheme.IsHome(n, slot) {
			return -1
		}
		for _, m := range members {
			if c.Scheme.ZoneOf(m.Node) == c.Scheme.ZoneOf(n) {
				count++
			}
		}
		return count
	}

	for i := range c.Node.Nodes {
		n := member.Node((i + turn) % len(c.Node.Nodes))
		isMember := slices.ContainsFunc(members, func(m member.Member) bool { return m.Node == n })
		fits := c.Scheme.IsHome(n, slot) || !c.Scheme.IsZoneAware()
		if !isMember && fits && usable(n) && (!ok || crowding(n) < crowding(best)) {
			best, ok = n, true
		}
	}
	return best, ok
}

// published returns the members of a group according to the register (rule V14). A group that
// it does not list begins with spares in place of the lost nodes, as far as there are any.
func (w *Writer) published(group uint32) (member.Group, error) {
	if int(group) < len(w.record.Groups) {
		return w.record.Groups[group], nil
	}
	first, err := w.cfg.first(group)
	if err != nil || len(w.record.Lost) == 0 {
		return first, err
	}

	members := slices.Clone(first.Members())
	usable := func(n member.Node) bool { return !slices.Contains(w.record.Lost, n) }
	for slot, m := range members {
		if spare, ok := w.cfg.pickSpare(members, slot, int(group), usable); ok && !usable(m.Node) {
			members[slot].Node = spare
		}
	}
	return member.New(w.cfg.Scheme, members)
}

// liveSpare returns a node that is up and can take a slot of a group.
func (w *Writer) liveSpare(members *member.Group, slot int) (member.Node, bool) {
	usable := w.leastFailed(members, w.isUp)
	return w.cfg.pickSpare(members.Members(), slot, int(w.m.Now()/w.cfg.Suspect), usable)
}

// leastFailed narrows the usable spares of a group to those that have failed to be filled least
// often. Otherwise one that answers but stores nothing would be picked for ever, if its zone suits best.
func (w *Writer) leastFailed(members *member.Group, usable func(member.Node) bool) func(member.Node) bool {
	isSpare := func(n member.Node) bool {
		return usable(n) && !slices.ContainsFunc(members.Members(), func(m member.Member) bool { return m.Node == n })
	}

	fewest := math.MaxInt
	for n, failures := range w.failedFills {
		if isSpare(member.Node(n)) {
			fewest = min(fewest, failures)
		}
	}
	return func(n member.Node) bool { return w.failedFills[n] == fewest && isSpare(n) }
}

// replacementFor returns the node that is to replace a silent member.
func (w *Writer) replacementFor(g *group, old member.Member) (member.Node, bool) {
	if w.register == nil {
		return w.spare(g, old.Node)
	}

	// A third copy in one zone makes the loss of that zone worse, so a brief outage is waited out.
	slot := slices.Index(g.members.Sets[0], old)
	spare, ok := w.liveSpare(&g.members, slot)
	isBrief := w.open && w.m.Now()-g.peers[old.Node].heard < w.cfg.Rebuild
	return spare, ok && (w.cfg.Scheme.IsHome(spare, slot) || !isBrief)
}

// moveHome begins to move one segment back to its zone, if that has a spare again.
func (w *Writer) moveHome(g *group) {
	for slot, m := range g.members.Sets[0] {
		if w.cfg.Scheme.IsHome(m.Node, slot) {
			continue
		}
		if spare, ok := w.liveSpare(&g.members, slot); ok && w.cfg.Scheme.IsHome(spare, slot) && g.members.Write(w.isUp) {
			w.m.Mark("rebuild.moving-home")
			w.replace(g, m, spare)
			g.peers[m.Node].leaves = true
			return
		}
	}
}
