package checkers

import (
	"cmp"
	"math"
	"slices"

	"tornpage/engine/page"
	"tornpage/model"
)

// place is the position of an operation in the order of commits.
type place struct {
	lsn   page.LSN // or what commitOrder.rank has in its stead; 0: not known yet
	tie   int64    // the start of the operation's interval
	i     int32    // the operation
	class uint8
}

// The classes order the operations at one LSN.
const (
	classAhead  uint8 = iota // an unknown write whose value the commit swapped
	classCommit              // the commit itself
	classSeen                // an unknown write that a read of this snapshot saw
	classRead                // the reads of this snapshot
)

// atEnd is the place of an unknown write that nobody saw. There it affects nothing, as if it had never happened.
const atEnd = page.LSN(math.MaxUint64)

// compare is spelled out: it is a quarter of the time of a check.
func (p place) compare(q place) int {
	switch {
	case p.lsn != q.lsn:
		return cmp.Compare(p.lsn, q.lsn)
	case p.class != q.class:
		return int(p.class) - int(q.class)
	case p.tie != q.tie:
		return cmp.Compare(p.tie, q.tie)
	}
	return int(p.i) - int(q.i)
}

// suspect is a key group that the witness did not clear.
type suspect struct {
	root int32 // the group's smallest key number
	at   int32 // the operation at which the commit order fails, or nobody
	why  why
	n    int    // illegal: at which of its keys
	want uint64 // illegal: what that key held
}

type why uint8

const (
	untried  why = iota
	illegal      // the answer is not what the commits ahead of it left
	late         // it ended before something ahead of it began
	unplaced     // a write whose LSN nobody knows
)

// witness tries the order in which the writer showed its commits. If every answer is legal
// in that order, and it respects real time, it is a linearization and no search is needed.
// If not, another order may still be legal, so the group of keys is only a suspect.
type witness struct {
	s      *spans
	places []place // the order to try
	where  []place // the same, by operation
	byEnd  []int32 // a buffer of placeReads

	state       model.State // after the operations replayed so far
	latestBegin []int64     // of those operations, by the root of their group
	failed      []bool      // by the root of a group
	found       []suspect
}

// suspects returns the groups for which the commit order is no linearization, by their roots. With all, it returns every group.
func (w *witness) suspects(s *spans, all bool) []suspect {
	w.s, w.found, w.latestBegin, w.failed = s, w.found[:0], w.latestBegin[:0], w.failed[:0]
	w.state = append(w.state[:0], s.x.initial...)
	for key := range int32(len(s.x.name)) {
		w.latestBegin, w.failed = append(w.latestBegin, before), append(w.failed, false)
		if all && s.groups.find(key) == key {
			w.fail(suspect{root: key, at: nobody})
		}
	}
	if all {
		return w.found
	}

	w.arrange()
	for _, p := range w.places {
		w.replay(p.i)
	}
	slices.SortFunc(w.found, func(a, b suspect) int { return cmp.Compare(a.root, b.root) })
	return w.found
}

// replay applies the next operation of the order. A view can span several groups, each of which judges its own keys.
func (w *witness) replay(i int32) {
	interval, op := &w.s.of[i], w.s.op(i)
	for n, key := range op.Keys {
		switch root := w.s.groups.find(key); {
		case w.failed[root]: // only a group's first failure is kept
		case interval.end < w.latestBegin[root]:
			w.fail(suspect{root: root, at: i, why: late})
		case !w.legal(&op, n):
			w.fail(suspect{root: root, at: i, why: illegal, n: n, want: w.state[key]})
		default:
			w.latestBegin[root] = max(w.latestBegin[root], interval.begin)
		}
	}
	model.Apply(w.state, &op)
}

// legal reports whether the state explains the answer of an operation at its n-th key.
func (w *witness) legal(op *model.Op, n int) bool {
	at := w.state[op.Keys[n]]
	switch op.Verb {
	case model.Read:
		return at == op.Values[n]
	case model.Swap:
		return at == op.Old
	case model.Keep:
		return at != op.Old && (len(op.Values) == 0 || at == op.Values[0])
	}
	return true
}

func (w *witness) fail(s suspect) {
	if !w.failed[s.root] {
		w.failed[s.root] = true
		w.found = append(w.found, s)
	}
}

// arrange sorts the operations of the model into w.places.
func (w *witness) arrange() {
	ops := w.s.of
	w.where = slices.Grow(w.where[:0], len(ops))[:len(ops)]
	clear(w.where)

	// Most operations have an LSN of their own.
	hasUnplacedWrite := false
	for i := range ops {
		if ops[i].kept {
			w.where[i] = w.s.place(int32(i))
			hasUnplacedWrite = hasUnplacedWrite || w.where[i].lsn == 0 && ops[i].changes()
		}
	}
	for i := 0; hasUnplacedWrite && i < len(ops); i++ {
		w.placeWritesSeenBy(int32(i))
	}

	hasUnplacedRead := false
	for i := range ops {
		switch op := &ops[i]; {
		case !op.kept || w.where[i].lsn != 0:
		case !op.changes():
			hasUnplacedRead = true
		case op.end == Open:
			w.where[i].lsn = atEnd
		default: // the write happened, but only a search can say when
			for _, key := range w.s.x.keysOf(int32(i)) {
				w.fail(suspect{root: w.s.groups.find(key), at: int32(i), why: unplaced})
			}
		}
	}
	if hasUnplacedRead {
		w.placeReads()
	}

	w.places = w.places[:0]
	for i := range ops {
		if ops[i].kept {
			w.places = append(w.places, w.where[i])
		}
	}
	slices.SortFunc(w.places, place.compare)
}

// place returns the place that an operation's own LSN gives it.
func (s *spans) place(i int32) place {
	op := &s.of[i]
	if op.changes() {
		return place{lsn: s.x.shown.rank(s.x.lsnOf[i], true), class: classCommit, tie: op.begin, i: i}
	}
	return place{lsn: s.x.shown.rank(s.x.h.Ops[i].Token, false), class: classRead, tie: op.begin, i: i}
}

// placeWritesSeenBy puts each unknown write that an operation saw just before it, unless an earlier one saw it too.
func (w *witness) placeWritesSeenBy(reader int32) {
	x, lsn, class := w.s.x, w.where[reader].lsn, classSeen
	if w.s.of[reader].verb == model.Swap {
		class = classAhead
	}

	for n := range x.keysOf(reader) {
		_, hasValue := w.s.saw(reader, n)
		write := x.sourceOf(reader, n)
		isUnknown := write >= 0 && x.lsnOf[write] == 0 && x.h.Ops[write].Outcome != Committed
		if lsn == 0 || !hasValue || !isUnknown {
			continue
		}

		here := place{lsn: lsn, class: class, tie: w.s.of[write].begin, i: write}
		if w.where[write].lsn == 0 || here.compare(w.where[write]) < 0 {
			w.where[write] = here
		}
	}
}

// placeReads gives each read without a place the earliest one possible: after the
// writes that it saw, and after all operations of its groups that ended before it began.
func (w *witness) placeReads() {
	s, x := w.s, w.s.x
	w.byEnd = w.byEnd[:0]
	for i := range s.of {
		if s.of[i].kept {
			w.byEnd = append(w.byEnd, int32(i))
		}
	}
	slices.SortFunc(w.byEnd, func(a, b int32) int { return cmp.Or(cmp.Compare(s.of[a].end, s.of[b].end), cmp.Compare(a, b)) })

	running := w.byEnd
	ended := make([]page.LSN, len(x.name)) // by the root of a group: the latest place of the others
	for _, read := range x.byCall {
		op, at := &s.of[read], &w.where[read]
		if !op.kept || at.lsn != 0 || op.changes() {
			continue
		}

		for ; len(running) > 0 && s.of[running[0]].end < op.begin; running = running[1:] {
			for _, key := range x.keysOf(running[0]) {
				root := s.groups.find(key)
				ended[root] = max(ended[root], w.where[running[0]].lsn)
			}
		}

		for n, key := range x.keysOf(read) {
			at.lsn = max(at.lsn, ended[s.groups.find(key)])
			if _, hasValue := s.saw(read, n); hasValue && x.sourceOf(read, n) >= 0 {
				at.lsn = max(at.lsn, w.where[x.sourceOf(read, n)].lsn)
			}
		}
	}
}
