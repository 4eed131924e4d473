package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// told is what a storage node has said of itself to this writer's epoch.
type told struct {
	segments []wire.Message // of kind State
	all      int            // how many there are, -1: not known yet
	born     uint64         // the epoch in which its disk was first used
}

// Open takes over the volume. It reads no log but what may be incomplete, and
// replays nothing, so that it takes as long after any load:
//
//  1. every storage node promises itself to this writer and says what it has,
//     until each group has a read quorum: older writers can get nothing through
//     any more, and whatever a write quorum has, somebody here has;
//  2. the newest history counts; what lies above the point up to which the
//     volume is known to be complete is read from a read quorum, and the log
//     ends before the first record that is missing in one of its groups;
//  3. the history with that end goes to a write quorum of every group, and so
//     does what is left of the log, before anything of it is shown.
func (w *Writer) Open() (engine.State, error) {
	if w.register != nil {
		w.keepProbing()
	}
	for {
		st, err := w.tryOpen()
		if !errors.Is(err, errUnseen) {
			return st, err
		}
		w.m.Mark("quorum.takeover-again")
		w.restarts++
		for _, g := range w.groups {
			g.ready = false // the sender may be in the middle of them (rule V9)
		}
		w.groups, w.under, w.first, w.found = nil, nil, 0, nil
		w.history = nil // the sender runs, and must not give the old one to anybody
		w.stream.log, w.stream.index, w.stream.from = nil, nil, 0
		w.rival, w.unseen = max(w.rival, w.epoch), false
	}
}

func (w *Writer) tryOpen() (engine.State, error) {
	v, err := w.takeOver()
	if err != nil {
		return engine.State{}, err
	}
	end, next := v.start, uint32(firstXID)
	if len(v.history) > 0 {
		if end, next, err = w.cut(&v); err != nil {
			return engine.State{}, err
		}
	}
	if err := w.settleLog(&v, end); err != nil {
		return engine.State{}, err
	}
	if err := w.durable.Err(); err != nil { // fenced since the last answer
		return engine.State{}, err
	}
	left := survived(w.history, w.epoch)
	w.durable.Advance(left)
	w.m.Mark("quorum.took-over")
	w.durable.Advance(node.First(w.epoch))
	if w.cfg.Synced != nil {
		w.cfg.Synced(w.durable.LSN()) // before replicas can begin there
	}
	w.open, w.began = true, node.First(w.epoch)
	w.stream.running = wal.Running{Next: next}
	w.m.Listen(w.cfg.StreamPort, w.stream.accept)
	if err := w.extents.Load(w.mapPage); err != nil {
		return engine.State{}, fmt.Errorf("quorum: %w", err)
	}
	for uint32(len(w.groups)) < w.extents.Groups() {
		// Its first extent was placed, and then the writer died: nothing was sent.
		w.grow(w.epoch)
	}
	var m wal.MTR
	wal.CheckpointRecord(&m, wal.Checkpoint{Redo: left, NextXID: next, Time: w.m.Wall().Unix()}, true)
	m.Build(0)
	last, err := w.Append(&m, 0)
	if err == nil {
		err = w.WaitDurable(last)
	}
	w.m.Logf("quorum: open: epoch %d, log ended at %v, next XID %d, %d groups", w.epoch, left, next, len(w.groups))
	return engine.State{Survived: left, End: last, Epoch: w.epoch, NextXID: next}, err
}

// firstXID is PostgreSQL's FirstNormalTransactionId.
const firstXID = 3

// volume is what the storage nodes agree on.
type volume struct {
	history []wire.Span // none: the volume begins now
	start   wal.LSN     // complete up to here at least
}

// takeOver is the first step of Open: it blocks until every group has a read
// quorum of promises.
func (w *Writer) takeOver() (v volume, err error) {
	r := w.m.Rand("quorum.owner", 2*w.cfg.Turn) // odd ones are Restore's
	w.owner = r.N(1<<62) + 1
	for refused := 0; ; {
		if err := w.durable.Err(); err != nil {
			return v, err
		}
		if w.rival >= w.epoch {
			if w.register == nil {
				w.epoch = w.rival + 1
			} else if err := w.reserve(); err != nil {
				return v, err
			}
			w.told = slices.Repeat([]told{{all: -1}}, len(w.nodes))
		}
		w.askForPromises()
		w.await(func() bool { return w.rival >= w.epoch || w.allTold() })
		if w.rival >= w.epoch {
			w.m.Mark("quorum.takeover-retried")
			if refused++; refused > 1 { // the first epoch was a guess; now there may be two candidates
				w.m.Sleep(w.cfg.Retry + time.Duration(r.N(uint64(w.cfg.Retry))))
			}
			continue
		}
		if done, err := w.survey(&v); done || err != nil {
			return v, err
		}
		if w.allTold() {
			// Too few have a vote yet: they are asked again.
			w.m.Mark("quorum.takeover-waits")
			w.m.Sleep(w.cfg.Retry)
			w.told = slices.Repeat([]told{{all: -1}}, len(w.nodes))
		}
	}
}

// askForPromises sends the takeover to the nodes that have not answered it.
func (w *Writer) askForPromises() {
	for i, t := range w.told {
		if len(t.segments) != t.all {
			w.port.Send(w.nodes[i], w.cfg.Node.Port, &wire.Message{Kind: wire.TakeOver, Epoch: w.epoch, Owner: w.owner})
		}
	}
}

// await blocks until done, or for as long as an answer may take.
func (w *Writer) await(done func() bool) {
	// A node that always answers later than the others would never be read, and
	// would refuse every cut of the log. Each restart therefore waits longer.
	timeout := w.cfg.Retry * time.Duration(max(1, w.restarts))
	for until := w.m.Now() + timeout; !done() && w.m.Now() < until; {
		w.answered.WaitFor(int64(until - w.m.Now()))
	}
}

// allTold reports that every node has answered.
func (w *Writer) allTold() bool {
	return !slices.ContainsFunc(w.told, func(t told) bool { return len(t.segments) != t.all })
}

// stated is a handler.
func (w *Writer) stated(from host.Addr, m *wire.Message) {
	n, known := w.numbers[from]
	if !known || m.Epoch != w.epoch || m.Owner != w.owner || w.open {
		return
	}
	t := &w.told[n]
	if m.Status == wire.Unknown {
		t.all, t.born = int(m.Groups), m.Born
	} else if !slices.ContainsFunc(t.segments, func(s wire.Message) bool { return s.Group == m.Group }) {
		s := *m
		s.History, s.Config, s.Body = slices.Clone(m.History), slices.Clone(m.Config), nil
		t.segments = append(t.segments, s)
	}
	if len(t.segments) == t.all {
		w.answered.Signal()
	}
}

// survey looks whether each group has a read quorum, and makes the groups.
func (w *Writer) survey(v *volume) (done bool, err error) {
	groups, answered := uint32(0), 0
	for _, t := range w.told {
		if len(t.segments) != t.all {
			continue
		}
		answered++
		for _, s := range t.segments {
			groups = max(groups, s.Groups)
			v.start = max(v.start, s.VDL, s.At) // pages are made of what is complete
			if n := len(s.History); n > 0 && (len(v.history) == 0 || s.History[n-1].Epoch > v.history[len(v.history)-1].Epoch) {
				v.history = s.History
			}
		}
	}
	w.groups = w.groups[:0]
	if groups == 0 {
		// Nobody has anything. Only if all nodes say so does a volume begin: a
		// lost one must not be taken for a new one.
		if answered < len(w.nodes) || len(w.record.Groups) > 0 {
			return false, nil
		}
		for range w.cfg.Extent.Groups {
			w.grow(w.epoch)
		}
		return true, nil
	}
	for number := range max(groups, uint32(len(w.record.Groups))) {
		members, born, known, err := w.membership(number)
		if err != nil {
			return false, err
		}
		since := born
		if !known {
			// Nobody has it: who began the volume died before it was there. Then
			// nothing was written, and the group begins now.
			since, born = w.start(v), w.epoch
		}
		votes := func(n member.Node) bool { return w.votes(n, number, since) }
		if !members.Read(votes) || !members.Heard(func(n member.Node) bool { return votes(n) || w.joined(n, number) }) {
			return false, nil
		}
		g := w.newGroup(number, members)
		g.born = born
		for _, c := range members.Changes() {
			g.peers[c.Fresh.Node].joins = true
		}
		w.groups = append(w.groups, g)
	}
	return true, nil
}

// start is the epoch in which the volume began; 0: it is being restored.
func (w *Writer) start(v *volume) uint64 {
	for _, t := range w.told {
		if slices.ContainsFunc(t.segments, func(s wire.Message) bool { return s.Born == 0 }) {
			return 0
		}
	}
	return v.history[0].Epoch
}

// membership is the newest that any node or the register knows of a group, and the epoch in
// which the group began (0: it was restored, and no disk is older).
func (w *Writer) membership(number uint32) (g member.Group, born uint64, known bool, err error) {
	by := w.record.PublishedBy // the writer that it is from
	if g, err = w.published(number); err != nil {
		return g, 0, false, err
	}
	for _, t := range w.told {
		for _, s := range t.segments {
			if s.Group != number {
				continue
			}
			got, _, err := member.Decode(s.Config)
			if err != nil {
				return g, 0, false, fmt.Errorf("quorum: group %d: %w", number, err)
			}
			from := uint64(0)
			if n := len(s.History); n > 0 {
				from = s.History[n-1].Epoch
			}
			if !known && by == 0 || got.Newer(from, &g, by) {
				g, by = got, from
			}
			born, known = s.Born, true
		}
	}
	return g, born, known, nil
}

// votes reports whether a node has a say in what a group has. One that lost its
// disk has not until its peers have filled it; one that has nothing of a group,
// and its disk since before the group, knows that it acknowledged nothing.
func (w *Writer) votes(n member.Node, group uint32, born uint64) bool {
	t := &w.told[n]
	if len(t.segments) != t.all {
		return false
	}
	for _, s := range t.segments {
		if s.Group == group {
			return s.Status == wire.OK || s.Status == wire.Failed
		}
	}
	return born > 0 && t.born <= born
}

// joined reports that a node has no say in what a group has only because it is still
// being filled: it knows who the members are.
func (w *Writer) joined(n member.Node, group uint32) bool {
	t := &w.told[n]
	if len(t.segments) != t.all { // survey takes no history from an incomplete answer, so it is no promise yet
		return false
	}
	return slices.ContainsFunc(t.segments, func(s wire.Message) bool { return s.Group == group && s.Count == 1 })
}

// mapPage reads a page of the extent map.
func (w *Writer) mapPage(block uint32, p *page.Page) (exists bool, err error) {
	err = w.reads.page(w.source(0), page.ID{Rel: mapRel, Block: block}, 0, p)
	if isNoPage(err) {
		return false, nil
	}
	return err == nil, err
}
