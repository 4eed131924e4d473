package quorum

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/policy"
	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

// change is a membership on its way: it counts once a write quorum of the one
// before has stored it.
type change struct {
	to     member.Group
	config []byte
}

// repair looks after a group's members: who has been silent for too long gets a
// replacement, which is filled by its peers while writes go on; then one of the
// two leaves. It decides one thing at a time. Unless mayBegin is set, it leaves a group
// alone that is not under repair already.
func (w *Writer) repair(g *group, mayBegin bool) {
	if w.rebuilding || !w.cfg.Scheme.Repairable() {
		return
	}
	if g.change != nil {
		if w.isStranded(g) {
			w.stop(ErrStranded)
			return
		}
		w.adopt(g)
		return
	}
	changes := g.members.Changes()
	for _, c := range changes {
		fresh, old := &g.peers[c.Fresh.Node], &g.peers[c.Old.Node]
		switch {
		case fresh.now >= g.joined && fresh.installed && fresh.filled:
			if !fresh.counts {
				w.m.Mark("quorum.member-filled")
				fresh.counts, g.joined = true, g.pgcl
				g.counted = g.counting()
				return
			}
			w.m.Mark("quorum.member-replaced")
			if old.leaves {
				w.m.Mark("quorum.segment-moved")
			}
			w.propose(g)(g.members.Complete(c.Old.Node))
		case !old.leaves && !w.isSuspect(g, c.Old.Node, w.policies) && old.now >= g.joined && old.votes:
			w.m.Mark("quorum.member-returned")
			w.propose(g)(g.members.Revert(c.Fresh.Node))
		case w.isSuspect(g, c.Fresh.Node, w.cfg.defaultPolicies()):
			w.m.Mark("quorum.replacement-failed")
			w.failedFills[c.Fresh.Node]++
			old.leaves = false
			w.propose(g)(g.members.Revert(c.Fresh.Node))
		default:
			continue
		}
		return
	}
	if len(changes) == 2 || len(changes) == 0 && !mayBegin {
		return
	}
	for _, m := range g.members.Members() {
		replaced := slices.ContainsFunc(changes, func(c member.Change) bool { return c.Old == m || c.Fresh == m })
		if replaced || !w.isSuspect(g, m.Node, w.policies) {
			continue
		}
		if !g.members.Write(func(n member.Node) bool { return !w.overdue(&g.peers[n]) }) {
			return // no change could be stored now, and the delay may be the writer's own
		}
		if spare, ok := w.replacementFor(g, m); ok {
			w.m.Mark("quorum.member-suspected")
			w.replace(g, m, spare)
			return
		}
	}
	if w.register != nil && len(changes) == 0 {
		w.moveHome(g)
	}
}

// replace lets a node join beside a member, in whose place it is to come.
func (w *Writer) replace(g *group, old member.Member, by member.Node) {
	g.joined = g.pgcl
	g.peers[by] = peer{heard: w.m.Now(), joins: true}
	w.propose(g)(g.members.Suspect(old.Node, member.Member{Node: by, Tail: old.Tail}))
}

// Move takes a group's segment off a node that has too much to do, and gives it to
// the node named to, or if that is empty to one that has none of the group. It goes
// as with a silent member (V10): the new segment is filled by its peers while writes
// go on, and then takes over. Move only begins that; an error says why it cannot.
// A writer that finds a move half done lets the old segment stay.
func (w *Writer) Move(group uint32, from, to string) error {
	if int(group) >= len(w.groups) {
		return fmt.Errorf("quorum: the volume has %d groups: there is no number %d", len(w.groups), group)
	}
	if !w.cfg.Scheme.Repairable() {
		return fmt.Errorf("quorum: the members of %v cannot change safely", w.cfg.Scheme)
	}
	g := w.groups[group]
	if !g.ready { // a later writer may not know of it, and would begin it anew
		return fmt.Errorf("quorum: group %d has only begun: ask again later", group)
	}
	if g.underRepair() {
		return fmt.Errorf("quorum: group %d has a change of its members on its way: ask again later", group)
	}
	members := g.members.Members()
	at := func(name string) int {
		return slices.IndexFunc(members, func(m member.Member) bool { return w.cfg.Node.Nodes[m.Node] == name })
	}
	i := at(from)
	if i < 0 {
		return fmt.Errorf("quorum: node %q has no segment of group %d", from, group)
	}
	by, ok := w.spare(g, members[i].Node)
	if to != "" {
		n := slices.Index(w.cfg.Node.Nodes, to)
		by, ok = member.Node(n), n >= 0 && at(to) < 0
	}
	if !ok {
		return fmt.Errorf("quorum: no node %s can take a segment of group %d: it must be one of the volume's and have none of that group", to, group)
	}
	w.replace(g, members[i], by)
	g.peers[members[i].Node].leaves = true
	return nil
}

// isSuspect reports whether a member has owed an answer for so long that the policies would replace it.
func (w *Writer) isSuspect(g *group, n member.Node, policies policy.Set) bool {
	p, now := &g.peers[n], w.m.Now()
	if !p.asked {
		return false // silence means nothing while no answer is due
	}

	silence := policy.Silence{Member: w.reads.copies[n], For: now - p.heard, NodeFor: now - w.heard[n]}
	for _, other := range g.all {
		silence.Members = append(silence.Members, w.reads.copies[other.Node])
		if other.Node != n && g.peers[other.Node].asked {
			silence.Others = append(silence.Others, w.reads.copies[other.Node])
		}
	}
	return policies.Replace(silence)
}

func (w *Writer) overdue(p *peer) bool { return p.asked && w.m.Now()-p.heard > w.cfg.Suspect }

// underRepair reports whether the group's membership is changing.
func (g *group) underRepair() bool { return g.change != nil || len(g.members.Sets) > 1 }

// spare is a node that is no member of the group, of the same zone if there is
// one, another one from time to time.
func (w *Writer) spare(g *group, old member.Node) (best member.Node, ok bool) {
	usable := w.leastFailed(&g.members, func(member.Node) bool { return true })
	scheme, turn := w.cfg.Scheme, int(w.m.Now()/max(w.cfg.Suspect, time.Nanosecond))
	for i := range w.nodes {
		n := member.Node((i + turn) % len(w.nodes))
		same := scheme.ZoneOf(n) == scheme.ZoneOf(old)
		if !usable(n) || !same && scheme.IsZoneAware() {
			continue
		}
		if !ok || same && scheme.ZoneOf(best) != scheme.ZoneOf(old) {
			best, ok = n, true
		}
	}
	return best, ok
}

// propose begins a change of a group's membership.
func (w *Writer) propose(g *group) func(to member.Group, err error) {
	return func(to member.Group, err error) {
		if err != nil {
			w.m.Logf("quorum: group %d: %v", g.number, err)
			return
		}
		g.change = &change{to: to, config: to.Encode(nil)}
		g.config = g.change.config
		w.address(g)
	}
}

// adopt takes the change for the membership once it counts.
func (w *Writer) adopt(g *group) {
	epoch := g.change.to.Epoch
	if !g.members.Write(func(n member.Node) bool { return g.peers[n].member >= epoch }) {
		return
	}
	w.m.Logf("quorum: group %d: members %v", g.number, &g.change.to)
	g.members, g.change = g.change.to, nil
	g.counted = g.counting()
	w.address(g)
	w.stream.changed(g)
	w.count(g)
}

// epochOf is the newest epoch of a group's membership, stored or not.
func (g *group) epochOf() uint32 {
	if g.change != nil {
		return g.change.to.Epoch
	}
	return g.members.Epoch
}

// everybody is all members, those of a change included.
func (g *group) everybody() []member.Member {
	all := g.members.Members()
	if g.change == nil {
		return all
	}
	all = slices.Clone(all)
	for _, m := range g.change.to.Members() {
		if !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// counting is the group by which log counts: nobody waits for a replacement that is
// still being filled.
func (g *group) counting() member.Group {
	return g.members.With(func(fresh member.Node) bool { return g.peers[fresh].counts })
}

// reached keeps the highest answer: a replacement may lag behind when it begins to count.
func (g *group) reached() wal.LSN { return max(g.pgcl, g.counted.Reached(g.sclOf)) }
