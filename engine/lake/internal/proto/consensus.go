// Package proto defines lake's messages and the values they carry: term
// histories, safekeeper memberships and the cluster map. It performs no I/O.
package proto

import (
	"cmp"
	"slices"

	"tornpage/engine/internal/codec"
	"tornpage/engine/wal"
)

// TermStart records where a term's WAL begins.
type TermStart struct {
	Term uint64
	LSN  wal.LSN
}

// History lists the terms that wrote a log, oldest first. It begins with term 0
// at the timeline's start and is never modified in place.
type History []TermStart

// Fields implements codec.Value.
func (h *History) Fields(c *codec.Codec) {
	for i := range codec.Slice(c, h, 16) {
		c.U64(&(*h)[i].Term)
		c.LSN(&(*h)[i].LSN)
	}
	if len(*h) == 0 {
		c.Fail("empty term history")
	}
}

// Last returns the newest term.
func (h History) Last() TermStart { return h[len(h)-1] }

// UpTo returns the terms that a log ending at end has reached.
func (h History) UpTo(end wal.LSN) History {
	for len(h) > 1 && h.Last().LSN > end {
		h = h[:len(h)-1]
	}
	return slices.Clip(h)
}

// CommonPoint returns the LSN up to which a log with history h, ending at end,
// equals the leader's log.
func (h History) CommonPoint(end wal.LSN, leader History) wal.LSN {
	shared := 0
	for shared < min(len(h), len(leader)) && h[shared] == leader[shared] {
		shared++
	}
	if shared < len(h) {
		end = min(end, h[shared].LSN)
	}
	if shared < len(leader) {
		end = min(end, leader[shared].LSN)
	}
	return end
}

// Position is the end of a log, ordered by term and then by LSN.
type Position struct {
	Term uint64
	LSN  wal.LSN
}

// Less reports whether p is behind q.
func (p Position) Less(q Position) bool {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.LSN, q.LSN)) < 0
}

// Member is one safekeeper's copy of a timeline. A safekeeper that loses its
// disk creates a copy with a new ID, so it cannot vote as its former self.
type Member struct {
	Node string
	Copy uint64
}

// Fields implements codec.Value.
func (m *Member) Fields(c *codec.Codec) {
	c.Text(&m.Node)
	c.U64(&m.Copy)
}

// Membership says which safekeepers store a timeline. Its slices are indexed by
// slot and never modified in place.
type Membership struct {
	Generation uint64 // 0: the timeline has no safekeepers yet
	Members    []Member
	Next       []Member // during a change, the set that will replace Members
}

// Fields implements codec.Value.
func (m *Membership) Fields(c *codec.Codec) {
	c.U64(&m.Generation)
	codec.List(c, &m.Members)
	codec.List(c, &m.Next)
}

// Joint reports whether a change is in progress.
func (m *Membership) Joint() bool { return len(m.Next) > 0 }

// Contains reports whether either set includes the member.
func (m *Membership) Contains(member Member) bool {
	return slices.Contains(m.Members, member) || slices.Contains(m.Next, member)
}

// Nodes returns the safekeepers of both sets, each once.
func (m *Membership) Nodes() []string {
	nodes := make([]string, 0, len(m.Members)+len(m.Next))
	for _, set := range [][]Member{m.Members, m.Next} {
		for _, member := range set {
			if !slices.Contains(nodes, member.Node) {
				nodes = append(nodes, member.Node)
			}
		}
	}
	return nodes
}

// Quorum reports whether agrees holds for size members of each set.
func (m *Membership) Quorum(size int, agrees func(Member) bool) bool {
	return atLeast(size, m.Members, agrees) && (!m.Joint() || atLeast(size, m.Next, agrees))
}

// atLeast reports whether agrees holds for size or more members of set.
func atLeast(size int, set []Member, agrees func(Member) bool) bool {
	n := 0
	for _, member := range set {
		if agrees(member) {
			n++
		}
	}
	return n >= size
}

// CopyState is the durable state of a safekeeper's copy of a timeline.
type CopyState struct {
	Timeline   TimelineID
	Member     Member
	CreatedIn  uint64 // the membership generation when the copy was created
	Membership Membership
	Term       uint64  // the highest term seen; lower terms are refused
	History    History // of the newest leader followed; may extend past FlushLSN
	StartLSN   wal.LSN // WAL below has been removed
	FlushLSN   wal.LSN // the end of the WAL
	CommitLSN  wal.LSN
	ArchiveLSN wal.LSN // WAL below has been offloaded to the object store
}

// Fields implements codec.Value.
func (s *CopyState) Fields(c *codec.Codec) {
	CodeTimeline(c, &s.Timeline)
	s.Member.Fields(c)
	c.U64(&s.CreatedIn)
	s.Membership.Fields(c)
	c.U64(&s.Term)
	s.History.Fields(c)
	c.LSN(&s.StartLSN)
	c.LSN(&s.FlushLSN)
	c.LSN(&s.CommitLSN)
	c.LSN(&s.ArchiveLSN)
}

// LogPosition returns the last log term and flush LSN, which rank logs in an election.
func (s *CopyState) LogPosition() Position {
	return Position{s.History.UpTo(s.FlushLSN).Last().Term, s.FlushLSN}
}

// Following returns the term of the leader whose log this is a prefix of, and the flush LSN.
func (s *CopyState) Following() Position { return Position{s.History.Last().Term, s.FlushLSN} }
