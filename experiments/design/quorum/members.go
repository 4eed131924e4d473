package quorum

import (
	"slices"

	"tornpage/engine/quorum/member"
)

// MemberGauge is the gauge with a storage node's part in the volume, for demos and the playground.
// Only a volume with more nodes than a group has members reports it.
const MemberGauge = "membership"

// The values of MemberGauge. A node that is in several groups has the highest.
const (
	Spare   = iota // it has no segment, or has been replaced
	Joining        // it is being filled
	Member
)

// shownGroup is the newest membership of a group that was sent to a node or published.
type shownGroup struct {
	members member.Group
	by      uint64 // the epoch of the writer or monitor that it is from
}

// showMembers keeps a membership if it is the newest of its group, and updates MemberGauge.
func (c *protocolChecker) showMembers(number uint32, members *member.Group, by uint64) {
	nodes, shown := c.cfg.Node.Nodes, &c.volume.group(number).shown
	if !members.Newer(by, &shown.members, shown.by) {
		return
	}
	*shown = shownGroup{*members, by}
	if c.env.OnGauge == nil || len(nodes) == members.Scheme.Size() {
		return
	}

	parts := make([]int64, len(nodes))
	for _, group := range c.volume.groups {
		for _, m := range group.shown.members.Members() {
			if parts[m.Node] = max(parts[m.Node], Joining); slices.Contains(group.shown.members.Sets[0], m) {
				parts[m.Node] = Member
			}
		}
	}
	for i, name := range nodes {
		c.env.Gauge(name, MemberGauge, parts[i])
	}
}
