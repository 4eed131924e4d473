package quorum

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Inspector reads pages from every segment that should have them, where others
// are content with one: for checks, at a moment when nobody writes.
type Inspector struct {
	w     *Writer
	reads *reader
	read  page.Page
}

// NewInspector makes an inspector, on a machine of its own, of the volume that w
// writes. It asks w where pages lie, and nothing else.
func NewInspector(m host.Machine, w *Writer) *Inspector {
	i := &Inspector{w: w}
	port := wire.NewPort(m, w.cfg.Node.Port, func(from host.Addr, in *wire.Message) { i.reads.answered(from, in) })
	i.reads = newReader(m, &w.cfg, w.cfg.defaultPolicies(), port, w.nodes)
	return i
}

// Copies gives f each full segment's version of a page as of the durable point,
// nil if it has none. The error names a segment that did not catch up in time.
func (i *Inspector) Copies(id page.ID, bound time.Duration, f func(node string, at wal.LSN, p *page.Page)) error {
	number, placed := i.w.extents.Group(id)
	if !placed {
		return nil
	}
	for _, m := range i.w.groups[number].members.Members() {
		if m.Tail {
			continue
		}
		if err := i.copyOn(m.Node, number, id, bound, f); err != nil {
			return fmt.Errorf("%v of group %d on %s: %w", id, number, i.w.cfg.Node.Nodes[m.Node], err)
		}
	}
	return nil
}

// copyOn asks one segment until it answers, or is no full member any more.
func (i *Inspector) copyOn(n member.Node, number uint32, id page.ID, bound time.Duration, f func(node string, at wal.LSN, p *page.Page)) error {
	s := i.w.source(number)
	s.scl, s.only, s.bound = nil, []member.Node{n}, bound/16

	// Between two attempts the node can leave the group and return as a tail, which has no pages.
	isFullSegment := func(m member.Member) bool { return m.Node == n && !m.Tail }

	for begun := i.reads.m.Now(); ; {
		at, _ := s.point()
		switch err := i.reads.page(s, id, at, &i.read); {
		case isNoPage(err):
			f(i.w.cfg.Node.Nodes[n], at, nil)
			return nil
		case err == nil:
			f(i.w.cfg.Node.Nodes[n], at, &i.read)
			return nil
		case !slices.ContainsFunc(i.w.groups[number].members.Members(), isFullSegment):
			return nil
		case i.reads.m.Now()-begun > bound:
			return err
		}
	}
}

// Register is the record that a volume with a storage monitor keeps in an object store.
type Register = register.Record

// DecodeRegister decodes that object, for tools that inspect the store.
func DecodeRegister(b []byte) (Register, error) { return register.Decode(b) }

// GroupStatus is a writer's view of one protection group.
type GroupStatus struct {
	Members  member.Group // the membership in force
	Proposed member.Group // the newest membership, which may still await its write quorum
	Tail     wal.LSN      // end of the last entry appended
	PGCL     wal.LSN      // end of the last entry counted as durable in this group
}

// Group returns the status of a group, or false if the writer has no such group yet.
func (w *Writer) Group(number uint32) (GroupStatus, bool) {
	if int(number) >= len(w.groups) {
		return GroupStatus{}, false
	}
	g := w.groups[number]
	status := GroupStatus{Members: g.members, Proposed: g.members, Tail: g.tail, PGCL: g.pgcl}
	if g.change != nil {
		status.Proposed = g.change.to
	}
	return status, true
}

// LaggingNode names a member that has not acknowledged its group's WAL up to lsn or is being filled, or returns "".
func (w *Writer) LaggingNode(lsn wal.LSN) string {
	for _, g := range w.groups {
		for _, m := range g.all {
			if p := &g.peers[m.Node]; p.now < min(lsn, g.pgcl) || !p.filled {
				return w.cfg.Node.Nodes[m.Node]
			}
		}
	}
	return ""
}
