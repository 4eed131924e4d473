package quorum

import (
	"errors"
	"slices"

	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

// rebuildPlan is the three memberships through which a group regains its write quorum.
type rebuildPlan struct {
	reverted member.Group // without the changes that were under way, whose replacements may be dead too
	filling  member.Group // with a spare beside as few failed members as suffice
	rebuilt  member.Group // with the spares in their places
}

var errNoSpare = errors.New("quorum: no spare storage node answers")

// planRebuild chooses spares for a group, and fails if there are too few. It leaves a group with a write quorum unchanged.
func (w *Writer) planRebuild(members member.Group) (p rebuildPlan, ok bool) {
	// A replacement may answer and still never be filled, so a group must not depend on one.
	changes := members.Changes()
	isEstablished := func(n member.Node) bool {
		return w.isUp(n) && !slices.ContainsFunc(changes, func(c member.Change) bool { return c.Fresh.Node == n })
	}
	if members.Write(isEstablished) {
		return rebuildPlan{members, members, members}, true
	}

	p.reverted = members
	for _, c := range changes {
		p.reverted, _ = p.reverted.Revert(c.Fresh.Node) // it is a replacement
	}

	for p.filling, p.rebuilt = p.reverted, p.reverted; !p.rebuilt.Write(w.isUp); {
		var best *member.Change
		for slot, old := range p.rebuilt.Sets[0] {
			spare, ok := w.liveSpare(&p.filling, slot)
			if ok && !w.isUp(old.Node) && (best == nil || w.cfg.Scheme.IsHome(spare, slot)) {
				best = &member.Change{Old: old, Fresh: member.Member{Node: spare, Tail: old.Tail}}
			}
		}
		if best == nil {
			return p, false
		}

		var err error
		if p.filling, err = p.filling.Suspect(best.Old.Node, best.Fresh); err != nil {
			return p, false // more than two are needed, so no read quorum is up any more
		}
		p.rebuilt, _ = p.rebuilt.Suspect(best.Old.Node, best.Fresh) // as filling has accepted it
		p.rebuilt, _ = p.rebuilt.Complete(best.Old.Node)
	}
	return p, true
}

// lacksWriteQuorum reports whether some group has too few members that are up, or the next new group would.
func (w *Writer) lacksWriteQuorum() bool {
	next, err := w.published(uint32(len(w.groups)))
	return err == nil && !next.Write(w.isUp) || slices.ContainsFunc(w.groups, func(g *group) bool { return !g.members.Write(w.isUp) })
}

// rebuild restores the write quorum of every group. The caller has fenced a read quorum of
// each, and has found the end of the WAL. It returns errIdle on success.
func (mon *Monitor) rebuild(w *Writer, v *volume, end wal.LSN) error {
	w.rebuilding = true
	var copies, spares []member.Node
	var reverted, rebuilt []member.Group

	for _, g := range w.groups {
		p, ok := w.planRebuild(g.members)
		if !ok {
			return errNoSpare
		}
		reverted, rebuilt = append(reverted, p.reverted), append(rebuilt, p.rebuilt)
		w.beginFilling(g, &p)

		for _, m := range p.rebuilt.Sets[0] {
			if !slices.Contains(p.reverted.Sets[0], m) {
				spares = append(spares, m.Node)
			} else if w.isUp(m.Node) && !p.reverted.Write(w.isUp) {
				copies = append(copies, m.Node)
			}
		}
	}

	// Rule V13: a change is reverted in the register first. Otherwise a later writer could still find
	// it completed on the nodes that are cut off, and commit on members that this rebuild forgets.
	if err := w.publish(reverted); err != nil {
		return err
	}
	if len(spares) > 0 {
		mon.Report(RebuildEvent{Step: RebuildBegun, Copies: copies, Spares: spares})
		w.m.Mark("rebuild.filling")
	}

	// Rule V13: the spares are filled before they are published. An empty one would vote (rule G5).
	if err := w.fill(v, end); err != nil {
		return err
	}
	if err := w.publish(rebuilt); err != nil {
		return err
	}
	if len(spares) > 0 {
		mon.Report(RebuildEvent{Step: RebuildPublished, Copies: copies, Spares: spares})
		w.m.Mark("rebuild.published")
	}
	return errIdle
}

// beginFilling counts a group's quorums among its future members. The nodes are told only of a
// change under way, which is harmless if this monitor dies before it has published them.
func (w *Writer) beginFilling(g *group, p *rebuildPlan) {
	g.members, g.config = p.rebuilt, p.filling.Encode(nil)
	g.change = &change{to: p.filling, config: g.config}
	for _, c := range p.filling.Changes() {
		g.peers[c.Fresh.Node].joins = true
	}
	g.counted = g.counting()
	w.address(g)
}

// fill blocks until, in every group, a write quorum of the future members votes and has synced
// the history and all WAL up to end. Every spare must be among them, with its pages.
func (w *Writer) fill(v *volume, end wal.LSN) error {
	isFilling := func(g *group) bool { return !g.members.Write(g.hasWAL) || len(g.emptySpares()) > 0 }

	err := w.settleLog(v, end)
	for ; err == nil && slices.ContainsFunc(w.groups, isFilling); err = w.lostTo() {
		w.answered.WaitFor(int64(w.cfg.Retry))
	}

	if errors.Is(err, errIdle) { // the supervisor has found that the copies make no progress
		for _, g := range w.groups {
			for _, spare := range g.emptySpares() {
				w.failedFills[spare.Node]++
			}
		}
	}
	return err
}

// hasWAL reports whether a node votes, and has synced the history and all WAL of the group.
func (g *group) hasWAL(n member.Node) bool {
	p := &g.peers[n]
	return p.installed && p.votes && p.now >= g.tail
}

// emptySpares returns the spares of a rebuild that still lack WAL or pages.
func (g *group) emptySpares() []member.Member {
	return slices.DeleteFunc(slices.Clone(g.members.Sets[0]), func(m member.Member) bool {
		return slices.Contains(g.change.to.Sets[0], m) || g.hasWAL(m.Node) && g.peers[m.Node].filled
	})
}

// publish makes memberships those of all later writers and monitors, unless one of them has reserved an epoch already.
func (w *Writer) publish(groups []member.Group) error {
	var lost []member.Node
	for n := range member.Node(len(w.nodes)) {
		if !w.isUp(n) {
			lost = append(lost, n)
		}
	}

	for ; w.durable.Err() == nil; w.m.Sleep(w.cfg.Retry) {
		err := w.rewrite(func(r *register.Record) { r.PublishedBy, r.Groups, r.Lost = w.epoch, groups, lost })
		if err == nil || errors.Is(err, errRival) {
			return err
		}
	}
	return w.durable.Err()
}

// rewrite changes the register, unless a newer epoch has been reserved (rule V13).
func (w *Writer) rewrite(change func(*register.Record)) error {
	w.rewriting.Lock()
	defer w.rewriting.Unlock()

	current, err := w.register.Read()
	if err != nil {
		return err
	}
	if current.Epoch != w.epoch {
		return errRival
	}

	next := current
	change(&next)
	return w.register.Swap(current, next)
}
