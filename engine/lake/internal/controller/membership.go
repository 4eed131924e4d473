package controller

import (
	"slices"

	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/wal"
)

// syncPoint is what a quorum of the new safekeepers must reach before the old ones may
// leave. It is taken from old members that have entered the joint generation. They meet
// every quorum, and so it covers every vote and commit of earlier generations.
type syncPoint struct {
	generation uint64
	term       uint64
	position   proto.Position
	commitLSN  wal.LSN
}

// reportedCopy returns a safekeeper's copy of t. It returns nil if the safekeeper
// has none, or has not replied since t's membership last changed.
func (c *controller) reportedCopy(name string, t *proto.Timeline) *proto.CopyState {
	n := c.nodes[name]
	if n.sentMap == nil {
		return nil
	}
	if sent := n.sentMap.Timeline(t.ID); sent == nil || sent.Membership.Generation != t.Membership.Generation {
		return nil
	}
	for i := range n.reply.Copies {
		if n.reply.Copies[i].Timeline == t.ID {
			return &n.reply.Copies[i]
		}
	}
	return nil
}

// memberStates returns the states that members of set reported in t's generation.
func (c *controller) memberStates(t *proto.Timeline, set []proto.Member) (states []*proto.CopyState) {
	for _, member := range set {
		if s := c.reportedCopy(member.Node, t); s != nil && s.Member == member {
			states = append(states, s)
		}
	}
	return states
}

// preferred returns the safekeeper that should store t in a slot: the operator's
// choice, else the present member, else a spare. It returns "" if none is online.
func (c *controller) preferred(t *proto.Timeline, slot int) string {
	if name := c.stateOf(t.ID).wanted[slot]; c.online(name) {
		return name
	}
	if members := t.Membership.Members; len(members) > 0 && c.online(members[slot].Node) {
		return members[slot].Node
	}
	for i := slot; i < len(c.cfg.Safekeepers); i += c.cfg.Quorum.Members {
		if c.online(c.cfg.Safekeepers[i]) {
			return c.cfg.Safekeepers[i]
		}
	}
	return ""
}

// directives returns what a node should do; nothing for a pageserver.
func (c *controller) directives(name string) (list []proto.Directive) {
	index := slices.Index(c.cfg.Safekeepers, name)
	if index < 0 {
		return nil
	}
	for i := range c.current.Timelines {
		t := &c.current.Timelines[i]
		d := proto.Directive{Timeline: t.ID, MinTerm: c.stateOf(t.ID).sync.term}
		d.Create = !t.Membership.Joint() && c.preferred(t, index%c.cfg.Quorum.Members) == name
		archiver := ""
		for _, s := range c.memberStates(t, slices.Concat(t.Membership.Members, t.Membership.Next)) {
			if archiver == "" && c.online(s.Member.Node) {
				archiver = s.Member.Node
			}
			if d.Following.Less(s.Following()) {
				d.Following = s.Following()
			}
			d.CommitLSN = max(d.CommitLSN, s.CommitLSN)
		}
		d.Archive = archiver == name
		list = append(list, d)
	}
	return list
}

// placeTimeline takes the next step towards t's preferred safekeepers.
func (c *controller) placeTimeline(t *proto.Timeline) {
	old := t.Membership
	if old.Joint() {
		if c.newSetCaughtUp(t) {
			t.Membership = proto.Membership{Generation: old.Generation + 1, Members: old.Next}
			c.m.Mark("controller.membership-changed")
		}
		return
	}
	next := make([]proto.Member, c.cfg.Quorum.Members)
	copy(next, old.Members)
	for slot := range next {
		if name := c.preferred(t, slot); name != "" {
			s := c.reportedCopy(name, t)
			if s == nil {
				return // its next heartbeat creates the copy
			}
			next[slot] = s.Member
		}
	}
	switch {
	case slices.Contains(next, proto.Member{}) || slices.Equal(next, old.Members):
	case old.Generation == 0:
		t.Membership = proto.Membership{Generation: 1, Members: next}
	default:
		t.Membership = proto.Membership{Generation: old.Generation + 1, Members: old.Members, Next: next}
		c.m.Mark("controller.joint-membership")
	}
}

// newSetCaughtUp reports whether a joint membership can end.
func (c *controller) newSetCaughtUp(t *proto.Timeline) bool {
	sync := &c.stateOf(t.ID).sync

	// Waiting for a whole quorum of the old set would keep 3 of 3 from ever replacing a lost copy.
	meetsEveryQuorum := c.cfg.Quorum.Members - c.cfg.Quorum.Size + 1
	if states := c.memberStates(t, t.Membership.Members); len(states) >= meetsEveryQuorum {
		now := syncPoint{generation: t.Membership.Generation}
		for _, s := range states {
			now.term, now.commitLSN = max(now.term, s.Term), max(now.commitLSN, s.CommitLSN)
			if now.position.Less(s.LogPosition()) {
				now.position = s.LogPosition()
			}
		}
		// Any such point is safe. Keep the lowest: a higher one may include an
		// uncommitted tail that has since been lost.
		if sync.generation != now.generation || now.position.Less(sync.position) || now.commitLSN < sync.commitLSN {
			*sync = now
			c.heartbeatNow()
		}
	}
	caughtUp := slices.DeleteFunc(c.memberStates(t, t.Membership.Next), func(s *proto.CopyState) bool {
		return s.Term < sync.term || s.LogPosition().Less(sync.position) || s.CommitLSN < sync.commitLSN
	})
	return sync.generation == t.Membership.Generation && len(caughtUp) >= c.cfg.Quorum.Size
}
