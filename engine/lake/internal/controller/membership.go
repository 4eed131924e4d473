package controller

import (
	"slices"

	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/wal"
)

// syncPoint is what a majority of the new safekeepers must reach before the old
// ones may leave. It is taken from a majority of the old set that has entered the
// joint generation, and so covers every vote and commit of earlier generations.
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

// majority reports whether the reported states of most of set satisfy ok.
func (c *controller) majority(t *proto.Timeline, set []proto.Member, ok func(*proto.CopyState) bool) bool {
	return proto.Majority(set, func(member proto.Member) bool {
		s := c.reportedCopy(member.Node, t)
		return s != nil && s.Member == member && ok(s)
	})
}

// preferred returns the safekeeper that should store t in a zone: the operator's
// choice, else the present member, else a spare. It returns "" if none is online.
func (c *controller) preferred(t *proto.Timeline, zone int) string {
	if name := c.stateOf(t.ID).wanted[zone]; c.online(name) {
		return name
	}
	if members := t.Membership.Members; len(members) > 0 && c.online(members[zone].Node) {
		return members[zone].Node
	}
	for i := zone; i < len(c.cfg.Safekeepers); i += config.Zones {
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
		d.Create = !t.Membership.Joint() && c.preferred(t, index%config.Zones) == name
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
	next := make([]proto.Member, config.Zones)
	copy(next, old.Members)
	for zone := range next {
		if name := c.preferred(t, zone); name != "" {
			s := c.reportedCopy(name, t)
			if s == nil {
				return // its next heartbeat creates the copy
			}
			next[zone] = s.Member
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
	if states := c.memberStates(t, t.Membership.Members); len(states) > len(t.Membership.Members)/2 {
		now := syncPoint{generation: t.Membership.Generation}
		for _, s := range states {
			now.term, now.commitLSN = max(now.term, s.Term), max(now.commitLSN, s.CommitLSN)
			if now.position.Less(s.LogPosition()) {
				now.position = s.LogPosition()
			}
		}
		// Any majority's point is safe. Keep the lowest: a higher one may include an
		// uncommitted tail that has since been lost.
		if sync.generation != now.generation || now.position.Less(sync.position) || now.commitLSN < sync.commitLSN {
			*sync = now
			c.heartbeatNow()
		}
	}
	return sync.generation == t.Membership.Generation && c.majority(t, t.Membership.Next, func(s *proto.CopyState) bool {
		return s.Term >= sync.term && !s.LogPosition().Less(sync.position) && s.CommitLSN >= sync.commitLSN
	})
}
