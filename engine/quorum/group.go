package quorum

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// group is a protection group as its writer sees it.
type group struct {
	number  uint32
	members member.Group
	counted member.Group // members, without replacements that are being filled
	change  *change      // of members, under way; nil: none
	config  []byte       // encoded, of the change if there is one
	all     []member.Member
	addrs   []host.Addr // of all
	joined  wal.LSN     // PGCL when the last replacement joined, or began to count

	backedUp wal.LSN // the backup has all of the group's WAL up to here

	born uint64 // the epoch in which it began

	installed bool // a write quorum has this writer's history
	ready     bool // and group 0 knows of the group: entries may be sent

	// Invariant: need <= pgcl <= sent <= tail.
	tail        wal.LSN // the end of the last entry
	sent        wal.LSN // the end of the entries that have been sent at least once
	pgcl        wal.LSN // the protection group complete LSN: a write quorum has every entry up to here
	need        wal.LSN // the end of the last entry at or below VDL
	unsentBytes int     // of the entries above sent
	batcher     policy.Batcher

	// Entries above VDL, encoded, for sending again.
	kept  []byte
	index []place
	count int // of index: up to pgcl

	peers []peer // by node number
	sclOf func(member.Node) wal.LSN
	told  wal.LSN // the VDL that the segments were told last
	spoke time.Duration
}

// place is one entry in kept.
type place struct {
	end wal.LSN
	off int    // behind it, from the start of all that was ever kept
	seq uint64 // of its record
}

// peer is a segment as the writer knows it.
type peer struct {
	scl       wal.LSN // the highest that it has acknowledged
	now       wal.LSN // what it said last: it may have lost its disk
	member    uint32  // the epoch of the membership that it last said it has stored
	groups    uint32  // the number of groups that it knows of
	installed bool    // it has this writer's history
	joins     bool    // it takes another's place, and begins with nothing
	votes     bool    // it has a say in what the group has
	filled    bool    // it votes, and has the pages that its role needs
	counts    bool    // it was filled: log needs a quorum with it, too
	leaves    bool    // it is to be replaced though it answers
	asked     bool    // it owes an answer
	heard     time.Duration
	timedLSN  wal.LSN // the end of the message whose answer is being timed; 0: none
	timedAt   time.Duration
}

func (w *Writer) newGroup(number uint32, members member.Group) *group {
	g := &group{number: number, members: members, config: members.Encode(nil), peers: make([]peer, len(w.nodes))}
	g.sclOf = func(n member.Node) wal.LSN { return g.peers[n].scl }
	g.batcher = policy.Batcher{Machine: w.m, Delay: w.policies.CommitDelay, Wake: w.unsent.Signal}
	g.counted = g.counting()
	w.address(g)
	return g
}

// address looks up where a group's members are.
func (w *Writer) address(g *group) {
	g.all, g.addrs = g.everybody(), nil
	for _, m := range g.all {
		g.addrs = append(g.addrs, w.nodes[m.Node])
	}
}

// put adds an entry behind the last one.
func (g *group) put(lsn wal.LSN, refs []wire.Ref, record []byte, seq uint64) {
	from := len(g.kept)
	g.kept = wire.AppendEntry(g.kept, lsn, g.tail, refs, record)
	g.tail = lsn + wire.Space(len(record))
	g.index = append(g.index, place{end: g.tail, off: g.base() + len(g.kept) - from, seq: seq})
	g.unsentBytes += len(g.kept) - from
}

// landed takes in what a write quorum has, and reports whether there is room for
// another message.
func (g *group) landed() bool {
	if g.pgcl > g.sent { // an older writer had sent it
		g.sent = g.pgcl
		_, from := g.offsets(g.after(g.sent))
		g.unsentBytes = g.base() - from
	}
	return g.batcher.Acknowledged(g.pgcl) && g.sent < g.tail
}

// base is where the last kept entry ends.
func (g *group) base() int {
	if n := len(g.index); n > 0 {
		return g.index[n-1].off
	}
	return 0
}

// after is the index of the first kept entry above lsn.
func (g *group) after(lsn wal.LSN) int {
	i, _ := slices.BinarySearchFunc(g.index, lsn, func(p place, lsn wal.LSN) int {
		if p.end <= lsn {
			return -1
		}
		return 1
	})
	return i
}

// offsets are those of what is kept, and of its i-th entry.
func (g *group) offsets(i int) (start, of int) {
	start = g.base() - len(g.kept)
	if i > 0 {
		return start, g.index[i-1].off
	}
	return start, start
}

// batch is a message's worth of entries from the i-th on, and their end.
func (g *group) batch(i int) ([]byte, wal.LSN) {
	if i == len(g.index) {
		return nil, 0
	}
	start, from := g.offsets(i)
	last := i
	for last+1 < len(g.index) && g.index[last+1].off-from <= maxBatch {
		last++
	}
	return g.kept[from-start : g.index[last].off-start], g.index[last].end
}

// forget gives up what lies at or below VDL.
func (g *group) forget(vdl wal.LSN) {
	n := min(g.after(vdl), g.count)
	if n == 0 {
		return
	}
	g.need = g.index[n-1].end
	bytes := g.index[n-1].off - (g.base() - len(g.kept))
	if n < len(g.index) && bytes < len(g.kept)/2 && bytes < 1<<16 {
		return // moving the rest would cost more
	}
	if n == len(g.index) { // all of it: numbers begin again
		g.kept, g.index, g.count = g.kept[:0], g.index[:0], 0
		return
	}
	g.kept = dropFirst(g.kept, bytes)
	g.index = dropFirst(g.index, n)
	g.count -= n
}

// dropFirst removes the first n elements of a queue. It moves the rest to reuse their memory, unless the
// rest is the longer part: a bulk load would otherwise move megabytes for each acknowledgement.
func dropFirst[T any](queue []T, n int) []T {
	if rest := queue[n:]; len(rest) > n {
		return rest
	}
	return append(queue[:0], queue[n:]...)
}
