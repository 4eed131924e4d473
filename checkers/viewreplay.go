package checkers

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
)

// viewReplay applies the commits in LSN order, and compares each read with the state at its snapshot.
//
// A write with an unknown outcome may have no LSN. Such a write is unplaced: it takes effect at
// the first snapshot that shows it, and from then on it must be shown whole.
type viewReplay struct {
	*Checker
	order []place    // commits and reads
	keys  []keyState // by key number
	forks []longFork

	above map[int32]page.LSN // by unplaced write: the newest commit that it is known to follow
	shown map[kv]bool        // the values of unplaced writes that a snapshot has shown
}

// keyState is what one key holds at the LSN that the replay has reached.
type keyState struct {
	value    uint64
	writer   int32
	lsn      page.LSN // of the writer's commit; 0 for the initial state and for an unplaced write
	lastRead page.LSN // the last snapshot that showed the value
	pending  int32    // an unplaced write of this key that was seen at another of its keys, or nobody
}

func (p *viewReplay) run(c *Checker) Verdict {
	p.reset(c)
	for _, at := range p.order {
		o := &p.x.h.Ops[at.i]
		if at.class == classCommit {
			for n, key := range p.x.keysOf(at.i) {
				p.keys[key] = keyState{value: o.Values[n], writer: at.i, lsn: at.lsn, pending: nobody}
			}
			continue
		}

		if s := p.x.snapshot(o); s.gaps > 0 {
			if v := p.readWithGaps(at, &s); v.Result == Broken {
				return v
			}
			continue
		}
		for n, key := range p.x.keysOf(at.i) {
			if v := p.readKey(at, n, key); v.Result == Broken {
				return v
			}
		}
	}
	return holds(viewsCheck)
}

// reset sorts the operations that have an LSN, and returns to the initial state.
func (p *viewReplay) reset(c *Checker) {
	*p = viewReplay{Checker: c, order: c.w.places[:0], keys: p.keys[:0]} // the witness is done with its buffer
	for _, value := range p.x.initial {
		p.keys = append(p.keys, keyState{value: value, writer: fromStart, pending: nobody})
	}

	for i := range p.x.h.Ops {
		switch o := &p.x.h.Ops[i]; {
		case o.Writes() && p.x.lsnOf[i] != 0:
			p.order = append(p.order, place{lsn: p.x.lsnOf[i], class: classCommit, tie: o.Call, i: int32(i)})
		case o.Reads() && o.Outcome == Committed && (o.Kind == View || o.Token != 0):
			p.order = append(p.order, place{lsn: p.x.snapshot(o).newest, class: classRead, tie: o.Call, i: int32(i)})
		}
	}
	slices.SortFunc(p.order, place.compare)
	c.w.places = p.order
}

// readKey checks the n-th key of a read that must see all commits so far.
func (p *viewReplay) readKey(read place, n int, key int32) Verdict {
	got, source, state := p.x.h.Ops[read.i].Results[n], p.x.sourceOf(read.i, n), &p.keys[key]
	switch {
	case got == state.value:
		if write := state.pending; write != nobody && p.mustReplace(key, p.above[write]) {
			return p.partialWrite(read, write, key, "key %d still holds")
		}
	case got == 0 && p.hasUnplacedDelete(key):
		// Deletes have no unique value, so nothing says which one this is, or where it belongs.
		return holds(viewsCheck)
	case !p.isUnplaced(source), // its LSN is too new or too old
		p.shown[kv{int64(key), got}],                // it was shown and then overwritten
		state.lastRead == read.lsn && read.lsn != 0: // the same snapshot has shown another value
		return p.wrongValue(read, n, key)
	default:
		if v := p.placeWrite(read, source, key); v.Result == Broken {
			return v
		}
	}

	state.lastRead, state.pending = read.lsn, nobody
	return holds(viewsCheck)
}

// placeWrite lets an unplaced write take effect at the first read that shows it at a key.
func (p *viewReplay) placeWrite(read place, write, key int32) Verdict {
	if p.above == nil {
		p.above, p.shown = map[int32]page.LSN{}, map[kv]bool{}
	}
	p.shown[kv{int64(key), p.x.written(write, key)}] = true
	p.above[write] = max(p.above[write], p.keys[key].lsn)

	for _, other := range p.x.keysOf(write) {
		switch state, value := &p.keys[other], p.x.written(write, other); {
		case other == key:
			*state = keyState{value: value, writer: write}
		case state.value == value:
		case state.lastRead == read.lsn && read.lsn != 0 && p.mustReplace(other, p.above[write]):
			return p.partialWrite(read, write, other, "at the same LSN key %d still held")
		default: // the key's value may be newer than the write; its next read decides
			state.pending = write
		}
	}
	return holds(viewsCheck)
}

// mustReplace reports whether a write that follows the commit at an LSN is certain to replace a key's value.
func (p *viewReplay) mustReplace(key int32, above page.LSN) bool {
	state := &p.keys[key]
	isOlder := state.writer == fromStart || state.lsn != 0 && state.lsn <= above
	return isOlder && (state.value != 0 || !p.hasUnplacedDelete(key))
}

// readWithGaps checks a read on a writer that had not shown all commits so far. Whether the
// read shows whole transactions, in one order with other reads, is for the check "linear".
func (p *viewReplay) readWithGaps(read place, s *snapshot) Verdict {
	var missed []int32
	for n, key := range p.x.keysOf(read.i) {
		got, state := p.x.h.Ops[read.i].Results[n], &p.keys[key]
		if p.isUnplaced(p.x.sourceOf(read.i, n)) || got == 0 && p.hasUnplacedDelete(key) {
			continue
		}
		if got == state.value && (state.lsn == 0 || p.x.visibility(s, state.writer) != mustNotSee) {
			continue
		}

		if !slices.Contains(missed, state.writer) {
			missed = append(missed, state.writer)
		}
		if len(missed) > s.gaps || !p.mayShow(s, key, got) {
			return p.wrongValue(read, n, key)
		}
	}

	if fork, found := p.findFork(read.i); found {
		p.forks = append(p.forks, fork)
	}
	return holds(viewsCheck)
}

// mayShow reports whether a snapshot may see a commit that gave a key a value, and need not see a later one of that key.
func (p *viewReplay) mayShow(s *snapshot, key int32, value uint64) bool {
	var required, source page.LSN
	for _, write := range p.x.touch.of(key) {
		lsn := p.x.lsnOf[write]
		if lsn == 0 {
			continue
		}

		visibility := p.x.visibility(s, write)
		if visibility == mustSee {
			required = max(required, lsn)
		}
		if visibility != mustNotSee && p.x.written(write, key) == value {
			source = max(source, lsn)
		}
	}
	return source >= required && (source != 0 || value == p.x.initial[key])
}

func (p *viewReplay) isUnplaced(write int32) bool {
	return write >= 0 && p.x.lsnOf[write] == 0 && p.x.h.Ops[write].Outcome != Aborted
}

func (p *viewReplay) hasUnplacedDelete(key int32) bool {
	return slices.ContainsFunc(p.x.touch.of(key), func(i int32) bool {
		return p.x.h.Ops[i].Writes() && p.isUnplaced(i) && p.x.written(i, key) == 0
	})
}

// partialWrite reports a key that lacks a write which the snapshot shows elsewhere. where is a format for the key.
func (p *viewReplay) partialWrite(read place, write, key int32, where string) Verdict {
	state, name := &p.keys[key], p.x.name[key]
	return broken(viewsCheck, p.identities(read.i, write, state.writer), "%s saw only part of %s: "+where+" %s from %s",
		p.describe(read.i), p.describe(write), name, value(state.value), p.describe(state.writer)).onKey(name)
}

// wrongValue reports that the n-th key of a read contradicts its snapshot.
func (p *viewReplay) wrongValue(read place, n int, key int32) Verdict {
	state, name, source := p.keys[key], p.x.name[key], p.x.sourceOf(read.i, n)
	want := fmt.Sprintf("%s from %s", value(state.value), p.describe(state.writer))
	v := broken(viewsCheck, p.identities(read.i, state.writer, source), "%s saw %s at key %d, from %s",
		p.describe(read.i), value(p.x.h.Ops[read.i].Results[n]), name, p.describe(source)).onKey(name)

	switch {
	case source == state.writer:
		v.What += ", which the writer had not made visible yet"
		return v
	case source >= 0 && p.x.lsnOf[source] > read.lsn:
		v.What += ", which committed after its snapshot; want " + want
		return v
	}

	v.What += fmt.Sprintf("; the commits up to %v give %s", read.lsn, want)
	for m, other := range p.x.keysOf(read.i) {
		switch write := p.x.sourceOf(read.i, m); {
		case m == n || write < 0:
		case write == source:
			v.Details = append(v.Details, fmt.Sprintf("partial transaction: key %d shows %s where key %d does too", name, p.describe(write), p.x.name[other]))
		case write == state.writer:
			v.Details = append(v.Details, fmt.Sprintf("partial transaction: %s is visible at key %d but not at key %d", p.describe(write), p.x.name[other], name))
		}
	}
	slices.Sort(v.Details)
	return v
}
