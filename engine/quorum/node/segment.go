package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// held is an entry that the pages do not have yet.
type held struct {
	wire.Entry
	at hotlog.Pos // where the node's log has it
}

// segment is one protection group's part on this node.
type segment struct {
	group uint32

	// What survives every crash, as the last state chunk has it.
	epoch   uint64 // of the writer that installed history
	history []wire.Span
	config  []byte  // encoded membership
	member  uint32  // its epoch
	groups  uint32  // of the volume
	born    uint64  // the epoch in which the group began
	logOnly bool    // it is a tail: it keeps the log until the full segments' pages have it
	partial bool    // it has lost log that it may have acknowledged: no say in quorums
	joined  bool    // that is so because it began in another's place: it has lost nothing
	mixed   bool    // its pages are of different times: they are being copied
	next    uint32  // XID horizon, of group 0's
	flushed wal.LSN // the pages on the disk have every entry up to here
	flush   uint64  // the last one before that was saved

	applied wal.LSN // the pages have every entry up to here
	making  wal.LSN // and some have more already, up to here
	before  wal.LSN // or may have it from a boot before, and some may be cut off
	saved   hotlog.Pos

	installed hotlog.Pos // the end of the state chunk that has what a writer installed last

	// The chain: chain[0] follows applied, each entry the one before.
	chain  []held
	loose  []held // behind a gap, by LSN
	past   past
	memory memory
	// changes tells reads where to enter the chain.
	changes changeIndex
	// marks tell how far the chain is durable once the node's log is.
	marks []mark
	scl   wal.LSN

	// What a partial segment may have acknowledged, its writer says: in answer to a
	// question that is younger than the loss.
	question uint64
	owes     wal.LSN // everything up to here
	told     bool    // owes is known

	mending map[page.ID]uint64 // pages that the disk has lost, with the ID of the first request for each
	filling bool               // a task copies pages from a peer
	copy    *copying           // what it waits for
	lent    time.Duration      // until then the pages stay as they are: a peer copies them
	staging staging
	origin  *origin      // the backup that some of the pages are only in; nil: none
	list    []blocks.Key // of the pages lent

	vdl   wal.LSN // the highest that this segment has heard of
	floor wal.LSN // nobody asks for older pages
	tail  wal.LSN // the group's last entry that has left the writer, as far as known

	gapEnd     wal.LSN // the end of the gap that gossip asks for, if it is above the chain's end
	askedAfter wal.LSN // the chain's end when attempts was last reset
	attempts   int     // the requests to peers that have not moved the chain's end
	turn       uint64  // of the peer that was asked last
}

// mark says that the chain up to end is durable once the log is up to at.
type mark struct {
	end wal.LSN
	at  hotlog.Pos
}

// end is the end of the chain, durable or not.
func (s *segment) end() wal.LSN {
	if n := len(s.chain); n > 0 {
		return s.chain[n-1].End()
	}
	return s.applied
}

// lives reports whether a history lets an entry live: it lies within its
// epoch's span. LSNs carry the epoch (Epoch).
func lives(history []wire.Span, end wal.LSN) bool {
	epoch := Epoch(end)
	for i := len(history) - 1; i >= 0; i-- {
		switch s := history[i]; {
		case s.Epoch == epoch:
			return s.End == 0 || end <= s.End
		case s.Epoch < epoch:
			return false
		}
	}
	return false
}

// epochBits is how many low bits of an LSN are a place in its epoch's log.
const epochBits = 40

// Epoch is the writer's epoch that an LSN belongs to.
func Epoch(lsn wal.LSN) uint64 { return uint64(lsn) >> epochBits }

// First is the first LSN of an epoch's log.
func First(epoch uint64) wal.LSN { return wal.LSN(epoch<<epochBits) + 4096 }

// add files an entry, and reports whether it is new. SCL moves only along the
// group's chain.
func (s *segment) add(e wire.Entry, at hotlog.Pos) bool {
	end := s.end()
	switch {
	case e.End() <= end:
		return false
	case e.Prev() == end:
		s.chain = append(s.chain, held{e, at})
		s.link()
		return true
	}
	i, found := slices.BinarySearchFunc(s.loose, e.LSN(), byLSN)
	if !found {
		s.loose = slices.Insert(s.loose, i, held{e, at})
	}
	return !found
}

// shed takes the first entries off the chain, whose memory is used again.
func (s *segment) shed(count int) {
	s.changes.indexed = max(s.changes.indexed-count, 0)

	rest := s.chain[count:]
	if len(rest) > count { // moving them would cost more
		clear(s.chain[:count])
		s.chain = rest
		return
	}
	n := copy(s.chain, rest)
	clear(s.chain[n:])
	s.chain = s.chain[:n]
}

func byLSN(h held, lsn wal.LSN) int { return cmp.Compare(h.LSN(), lsn) }

// link takes in what no longer lies behind a gap.
func (s *segment) link() {
	n := 0
	for end := s.end(); n < len(s.loose); n++ {
		if h := s.loose[n]; h.Prev() == end {
			s.chain = append(s.chain, h)
			end = h.End()
		} else if h.End() > end {
			break
		}
	}
	s.loose = slices.Delete(s.loose, 0, n)
}

// synced moves SCL to what is durable, and reports whether it has moved.
func (s *segment) synced(durable hotlog.Pos) bool {
	n := 0
	for n < len(s.marks) && s.marks[n].at <= durable {
		n++
	}
	if n == 0 {
		return false
	}
	to := s.marks[n-1].end
	s.marks = slices.Delete(s.marks, 0, n)
	if to <= s.scl {
		return false
	}
	s.scl = to
	return true
}

// annulled reports whether a new history takes away what lives by this one's.
func (s *segment) annulled(history []wire.Span) bool {
	for _, list := range [][]held{s.chain, s.loose} {
		if slices.ContainsFunc(list, func(h held) bool { return lives(s.history, h.End()) && !lives(history, h.End()) }) {
			return true
		}
	}
	return false
}

// install makes history the segment's: what it annuls goes, and the chain is
// tied again. It fails if the history annuls what the pages include, since those cannot be rolled back (rule G3).
func (s *segment) install(history []wire.Span) error {
	if s.applied != 0 && !lives(history, s.applied) {
		return fmt.Errorf("%w: the pages of group %d include %v, which epoch %d annuls", ErrDiverged, s.group, s.applied, s.epoch)
	}

	all := append(s.chain, s.loose...)
	slices.SortStableFunc(all, func(a, b held) int { return cmp.Compare(a.LSN(), b.LSN()) })
	s.changes = changeIndex{}
	s.history = slices.Clone(history)
	s.chain, s.loose, s.marks, s.scl, s.gapEnd = nil, nil, nil, s.applied, 0
	for _, h := range all {
		if lives(history, h.End()) {
			s.add(h.Entry, h.at)
		}
	}
	// What lies between the chain's end and the floor is missing, and the tail that
	// told so may be annulled.
	s.floor = min(s.floor, s.end())
	if !lives(history, s.before) {
		s.before = min(s.before, s.end())
	}
	return nil
}

// past is the last entries that the pages have: a peer that lacks a few of them
// need not copy pages, and who stages need not read the log.
type past struct {
	list  []held
	bytes int
	gone  wal.LSN // the end of the last one that was forgotten
}

func (p *past) add(list []held) {
	p.list = append(p.list, list...)
	for _, h := range list {
		p.bytes += len(h.Entry)
	}
}

// excess counts the oldest entries that are too many: those beyond a bound in bytes,
// once they are twice as much; and of those behind staged only what is beyond most.
func (p *past) excess(bound, most int, staged wal.LSN) (count int) {
	if p.bytes <= 2*bound {
		return 0
	}
	for left := p.bytes; left > bound; count++ {
		if p.list[count].End() > staged && len(p.list)-count <= most {
			break
		}
		left -= len(p.list[count].Entry)
	}
	return count
}

// forget forgets the oldest entries.
func (p *past) forget(count int) {
	for _, h := range p.list[:count] {
		p.bytes -= len(h.Entry)
	}
	p.gone = p.list[count-1].End()
	p.list = slices.Delete(p.list, 0, count)
}

// after gives the entries that follow the one that ends at lsn; none: it is
// forgotten.
func (p *past) after(lsn wal.LSN) []held {
	i, found := slices.BinarySearchFunc(p.list, lsn, func(h held, lsn wal.LSN) int { return cmp.Compare(h.Prev(), lsn) })
	if !found {
		return nil
	}
	return p.list[i:]
}

// after is the index in the chain of the first entry above lsn.
func (s *segment) after(lsn wal.LSN) int {
	i, _ := slices.BinarySearchFunc(s.chain, lsn, func(h held, lsn wal.LSN) int {
		if h.End() <= lsn {
			return -1
		}
		return 1
	})
	return i
}
