package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

const mapRel = extent.MapRel

func isNoPage(err error) bool { return errors.Is(err, engine.ErrNoPage) }

// found is what one segment has above the point that was asked for.
type found struct {
	from    int     // node
	base    wal.LSN // the end of its last entry at or below that point
	next    uint32
	entries []wire.Entry
	more    bool // there are more
}

// said is the end of the last entry.
func (f *found) said() wal.LSN {
	if n := len(f.entries); n > 0 {
		return f.entries[n-1].End()
	}
	return 0
}

// cut is the second step of Open: where the log ends. Each group's entries above
// v.start are kept for settleLog.
func (w *Writer) cut(v *volume) (end wal.LSN, next uint32, err error) {
	w.found, w.volume = make([][]found, len(w.groups)), v
	for !w.haveFound() {
		if err := w.lostTo(); err != nil {
			return 0, 0, err
		}
		w.askForPromises() // a node of the first read quorum may be gone for good
	}
	union, next := w.unite(v)
	w.stream.from = v.start
	w.recent = recent{from: v.start}
	end = walk(union, v, func(e wire.Entry) {
		w.stream.keep(e)
		w.recent.add(e)
	})
	var rec wal.Record
	for i, g := range w.groups {
		g.need = g.tail
		g.pgcl = g.tail
		for _, e := range union[i] {
			if e.End() <= end && e.Prev() != g.tail { // rule V3
				return 0, 0, fmt.Errorf("%w: in group %d the entry at %v follows %v, but the last one that survives ends at %v",
					node.ErrDiverged, g.number, e.LSN(), e.Prev(), g.tail)
			}
			if e.End() <= end {
				w.again(g, e)
				next = max(next, node.Horizon(e, &rec))
			}
		}
		g.joined = g.tail // a replacement under way must have all that
	}
	return end, max(next, firstXID), nil
}

// unite puts together what the segments of each group have above v.start, which
// rises: a segment that has answered late may know of a later point. next is the
// XID horizon at that point.
func (w *Writer) unite(v *volume) (union [][]wire.Entry, next uint32) {
	for _, list := range w.found {
		for _, f := range list {
			v.start = max(v.start, f.base)
		}
	}
	var rec wal.Record
	union = make([][]wire.Entry, len(w.groups))
	for i, g := range w.groups {
		for _, f := range w.found[g.number] {
			next = max(next, f.next)
			g.tail = max(g.tail, f.base)
			for _, e := range f.entries {
				if e.End() > v.start {
					union[i] = append(union[i], e)
					continue
				}
				next = max(next, node.Horizon(e, &rec))
				g.tail = max(g.tail, e.End())
			}
		}
		slices.SortStableFunc(union[i], byLSN)
		union[i] = slices.CompactFunc(union[i], func(a, b wire.Entry) bool { return a.LSN() == b.LSN() })
	}
	return union, next
}

func byLSN(a, b wire.Entry) int { return cmp.Compare(a.LSN(), b.LSN()) }

// walk follows the volume's log from its start to the first record that is
// missing in one of its groups, and gives each record to keep. That may be in an
// epoch before the last one: its writer has found more, and died before a write
// quorum had it.
func walk(union [][]wire.Entry, v *volume, keep func(wire.Entry)) (end wal.LSN) {
	var all []wire.Entry
	for _, list := range union {
		all = append(all, list...)
	}
	slices.SortStableFunc(all, byLSN)
	end = v.start
	if epoch := node.Epoch(end); end == node.First(epoch) {
		end = survived(v.history, epoch) // its writer opened, and died before its first record
	}
	for _, e := range all {
		if e.LSN() < end {
			continue // the same record in another group
		}
		epoch := node.Epoch(e.LSN())
		follows := e.LSN() == end || e.LSN() == node.First(epoch) && end == survived(v.history, epoch)
		if !follows || !complete(union, e) {
			return end
		}
		end = e.End()
		keep(e)
	}
	return end
}

// complete reports whether every group that a record went to has it.
func complete(union [][]wire.Entry, e wire.Entry) bool {
	for i := range max(1, e.Refs()) {
		group := uint32(0)
		if e.Refs() > 0 {
			group = e.Ref(i).Group
		}
		if int(group) >= len(union) {
			return false
		}
		if _, has := slices.BinarySearchFunc(union[group], e, byLSN); !has {
			return false
		}
	}
	return true
}

// haveFound asks for what is missing, waits a little, and reports whether each
// group has a read quorum of answers.
func (w *Writer) haveFound() bool {
	// On a slow link an answer takes longer than Retry. Asking again would queue copies of
	// it faster than they drain, and the takeover would never end.
	answersArriving := w.port.Receiving(4 * w.cfg.Retry)

	for _, g := range w.groups {
		for i, m := range g.all {
			if !answersArriving && w.votes(m.Node, g.number, g.born) && !w.saidAll(m.Node, g.number) {
				w.fetch(g.addrs[i], m.Node, g.number)
			}
		}
	}
	w.await(w.allFound)
	return w.enoughFound()
}

// fetch asks a node for what it has not yet said.
func (w *Writer) fetch(to host.Addr, n member.Node, group uint32) {
	out := wire.Message{Kind: wire.Fetch, Group: group, Epoch: w.epoch, Owner: w.owner, At: w.volume.start, History: w.volume.history}
	if f := w.foundOn(n, group); f != nil {
		out.Need = f.said()
	}
	w.port.Send(to, w.cfg.Node.Port, &out)
}

// allFound reports that whoever has a vote and has answered once has said all.
func (w *Writer) allFound() bool {
	return !slices.ContainsFunc(w.groups, func(g *group) bool {
		return slices.ContainsFunc(g.all, func(m member.Member) bool {
			return w.votes(m.Node, g.number, g.born) && !w.saidAll(m.Node, g.number)
		})
	})
}

func (w *Writer) enoughFound() bool {
	return !slices.ContainsFunc(w.groups, func(g *group) bool {
		return !g.members.Read(func(n member.Node) bool { return w.votes(n, g.number, g.born) && w.saidAll(n, g.number) })
	})
}

// saidAll reports that a node has said what it has of a group, or has nothing.
func (w *Writer) saidAll(n member.Node, group uint32) bool {
	f := w.foundOn(n, group)
	return !w.holds(n, group) || f != nil && !f.more
}

// foundOn is what a node has said until now; nil: nothing.
func (w *Writer) foundOn(n member.Node, group uint32) *found {
	i := slices.IndexFunc(w.found[group], func(f found) bool { return f.from == int(n) })
	if i < 0 {
		return nil
	}
	return &w.found[group][i]
}

// hasRead reports that this writer knows all that a node had of a group when it
// promised itself.
func (w *Writer) hasRead(n member.Node, group uint32) bool {
	return len(w.told[n].segments) == w.told[n].all && (int(group) >= len(w.found) || w.saidAll(n, group) || !w.votes(n, group, w.groups[group].born))
}

// holds reports whether a node has a segment of the group.
func (w *Writer) holds(n member.Node, group uint32) bool {
	return slices.ContainsFunc(w.told[n].segments, func(s wire.Message) bool { return s.Group == group })
}

// gotFound is a handler.
func (w *Writer) gotFound(from host.Addr, m *wire.Message) {
	n, known := w.numbers[from]
	if !known || m.Epoch != w.epoch || w.open || m.Group >= uint32(len(w.found)) || w.saidAll(member.Node(n), m.Group) {
		return
	}
	f := w.foundOn(member.Node(n), m.Group)
	if f == nil {
		w.found[m.Group] = append(w.found[m.Group], found{from: n, base: m.SCL, next: m.Next, more: true})
		f = w.foundOn(member.Node(n), m.Group)
	}
	if m.Need != f.said() {
		return // a double
	}
	for rest := slices.Clone(m.Body); len(rest) > 0; {
		e, more, err := wire.NextEntry(rest)
		if err != nil {
			w.m.Logf("quorum: from %s: %v; ignored", w.m.NameOf(from), err)
			return
		}
		f.entries = append(f.entries, e)
		rest = more
	}
	if f.more = m.Count > 0; f.more {
		w.m.Mark("quorum.found-more")
		w.fetch(from, member.Node(n), m.Group)
	}
	w.answered.Signal()
}

// again takes an entry of an older writer into the log that is on its way: what
// has no write quorum gets one before it is shown.
func (w *Writer) again(g *group, e wire.Entry) {
	var refs []wire.Ref
	for i := range e.Refs() {
		refs = append(refs, e.Ref(i))
	}
	i, has := slices.BinarySearchFunc(w.under, e.End(), func(r record, end wal.LSN) int { return cmp.Compare(r.end, end) })
	if !has {
		w.under = slices.Insert(w.under, i, record{end: e.End()})
	}
	w.under[i].parts++
	g.put(e.LSN(), refs, e.Record(), 0) // numbered by settleLog
}

// settleLog is the third step of Open: it blocks until the new history, and the
// log that it lets live, have a write quorum in every group.
func (w *Writer) settleLog(v *volume, end wal.LSN) error {
	w.history = slices.Clone(v.history)
	for i := range w.history {
		switch s := &w.history[i]; {
		case s.Epoch > node.Epoch(end):
			s.End = node.First(s.Epoch) // nothing of it
		case s.Epoch == node.Epoch(end):
			s.End = end
		}
	}
	w.history = append(w.history, wire.Span{Epoch: w.epoch})
	for _, g := range w.groups {
		for i := range g.index {
			at, _ := slices.BinarySearchFunc(w.under, g.index[i].end, func(r record, end wal.LSN) int { return cmp.Compare(r.end, end) })
			g.index[i].seq = uint64(at)
		}
		g.sent = g.pgcl
	}
	w.pos = wal.Position{End: node.First(w.epoch), Prev: end}
	w.wanted = w.pos.End
	if !w.sending {
		w.sending = true
		w.m.Go("log sender", w.runSender)
		w.beat()
	}
	for !w.settled() {
		if err := w.durable.Err(); err != nil { // stopped earlier, so nothing would wake it
			return err
		}
		w.answered.Wait()
		if err := w.lostTo(); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) settled() bool {
	return len(w.under) == 0 && !slices.ContainsFunc(w.groups, func(g *group) bool { return !g.ready })
}

// lostTo is an error if another writer has taken over meanwhile, or if this one
// was about to annul what it has not read.
func (w *Writer) lostTo() error {
	switch {
	case w.rival >= w.epoch:
		return errRival
	case w.unseen:
		return errUnseen
	}
	return w.durable.Err()
}

// errUnseen: a segment that answered late has log that nobody else had. An older
// writer may have completed it since: a node that lost its disk in between has
// forgotten its promise, and took part.
var errUnseen = errors.New("quorum: a segment has log that this writer has not read")

var errRival = fmt.Errorf("quorum: %w while this one opened; boot again", engine.ErrFenced)

// survived is the end of the last record that lives of the epochs before one: an
// epoch may have none.
func survived(history []wire.Span, before uint64) wal.LSN {
	for i := len(history) - 1; i >= 0; i-- {
		if s := history[i]; s.Epoch < before && s.End > node.First(s.Epoch) {
			return s.End
		}
	}
	return 0
}
