package checkers

import "tornpage/model"

// span is an operation as the sequential model sees it.
type span struct {
	begin, end int64
	verb       model.Verb
	kept       bool
}

// spans turns recorded operations into what the model must order: aborted ones
// and unknown reads fall away, unknown writes get the tightest interval that
// is still certain, replica views get the interval of their commit prefix.
type spans struct {
	x      *index
	of     []span
	queue  []int32
	blind  []bool // by key number: a failed CAS that told no value may have seen anything
	gone   []bool // by key number: some kept write deletes it
	groups groups
}

// before stands for an event ahead of all recorded ones.
const before int64 = -1

func (s *spans) build(x *index) {
	s.x = x
	n := len(x.h.Ops)
	if cap(s.of) < n {
		s.of = make([]span, n)
	}
	s.of = s.of[:n]
	s.queue = s.queue[:0]
	s.blind = append(s.blind[:0], make([]bool, len(x.name))...)
	for i := range s.of {
		s.of[i] = s.first(int32(i))
	}
	s.observe()
	s.loose()
	s.gone = append(s.gone[:0], make([]bool, len(x.name))...)
	for i := range s.of {
		if p := &s.of[i]; p.kept && p.changes() {
			for n, k := range x.keysOf(int32(i)) {
				s.gone[k] = s.gone[k] || x.h.Ops[i].Values[n] == 0
			}
		}
	}
	s.groups.build(x, s.of)
}

// first is the interval that an operation has on its own.
func (s *spans) first(i int32) span {
	o := &s.x.h.Ops[i]
	p := span{begin: o.Call, end: o.Return, verb: model.Write}
	switch {
	case o.Reads():
		p.verb = model.Read
	case o.Kind == CAS && o.Outcome == Committed && !o.OK:
		p.verb = model.Keep
	case o.Kind == CAS:
		p.verb = model.Swap
	}
	switch {
	case o.Outcome == Committed:
		p.kept = true
		if o.Kind == View && !s.x.h.Contract.LinearizableViews {
			// Only the writer's snapshots have gaps, and a read there keeps its own interval.
			if view := s.x.snapshot(o); view.gaps == 0 {
				p.begin, p.end, p.kept = view.current()
			}
		}
		// If the key may have held Old, something unseen may have replaced it.
		if p.verb == model.Keep && len(o.Results) == 0 && s.x.from[s.x.off[i]] != nobody {
			s.blind[s.x.keysOf(i)[0]] = true
		}
	case o.Outcome != Aborted && o.Writes(): // kept once a read proves that it happened
		p.end = Open
	}
	return p
}

// op is an operation as the sequential model has it.
func (s *spans) op(i int32) model.Op {
	o := &s.x.h.Ops[i]
	op := model.Op{Verb: s.of[i].verb, Keys: s.x.keysOf(i), Values: o.Values, Old: o.Old}
	if !s.of[i].changes() {
		op.Values = o.Results
	}
	return op
}

// changes reports whether an operation may change a key.
func (p *span) changes() bool { return p.verb != model.Read && p.verb != model.Keep }

// saw returns what an answer says of an operation's n-th key, if anything.
func (s *spans) saw(i int32, n int) (val uint64, told bool) {
	o := &s.x.h.Ops[i]
	switch verb := s.of[i].verb; {
	case !s.of[i].kept:
	case verb == model.Swap:
		return o.Old, true
	case verb == model.Read, verb == model.Keep && len(o.Results) > 0:
		return o.Results[n], true
	}
	return 0, false
}

// observe keeps the unknown writes that somebody saw. Each ends at the
// earliest return that saw it, and at the latest when the writer's next boot
// opens: what that boot did not find must never come back.
func (s *spans) observe() {
	for i := range s.of {
		if s.of[i].kept {
			s.queue = append(s.queue, int32(i))
		}
	}
	for len(s.queue) > 0 {
		i := s.queue[len(s.queue)-1]
		s.queue = s.queue[:len(s.queue)-1]
		p := &s.of[i]
		for n := range s.x.keysOf(i) {
			if _, told := s.saw(i, n); told {
				s.seen(s.x.from[s.x.off[i]+int32(n)], p.end)
			}
		}
	}
}

// seen keeps an unknown write that was seen by an operation with that end.
func (s *spans) seen(i int32, by int64) {
	if i < 0 || s.x.h.Ops[i].Outcome == Aborted || s.x.h.Ops[i].Outcome == Committed {
		return
	}
	p := &s.of[i]
	if !p.kept {
		p.end = s.x.nextBoot(i)
	} else if by >= p.end {
		return
	}
	p.kept = true
	// A read that returned before the write was called saw the future; the
	// interval stays sane and the model refuses the read.
	p.end = max(p.begin, min(p.end, by))
	s.queue = append(s.queue, i) // a swap saw the value before it
}

// loose keeps, without an end, the unseen unknown writes that a read may have
// seen without naming them: deletes, writes under a CAS that failed without
// telling why, and what such a write may itself have swapped.
func (s *spans) loose() {
	for i := range s.of {
		p := &s.of[i]
		if o := &s.x.h.Ops[i]; p.kept || o.Outcome == Aborted || !o.Writes() {
			continue
		}
		for n, k := range s.x.keysOf(int32(i)) {
			if s.x.h.Ops[i].Values[n] == 0 || s.blind[k] {
				s.keepOpen(int32(i))
				break
			}
		}
	}
}

// keepOpen keeps an unknown write, and back along a chain of unknown swaps
// those that it may have built on.
func (s *spans) keepOpen(i int32) {
	for i >= 0 && !s.of[i].kept && s.x.h.Ops[i].Outcome != Aborted {
		p := &s.of[i]
		p.kept, p.end = true, Open
		if p.verb != model.Swap {
			return
		}
		p.verb = model.Try
		i = s.x.from[s.x.off[i]]
	}
}

// groups joins keys that one transaction wrote, or one snapshot read, into
// groups; each group is checked on its own. Views are not joined: they are
// projected, and the views check holds them against the commit order whole.
type groups struct {
	parent []int32
	next   []int32 // the next key of the same group, or nobody
	last   []int32 // by root, while next is built
}

func (g *groups) find(k int32) int32 {
	for g.parent[k] != k {
		g.parent[k] = g.parent[g.parent[k]]
		k = g.parent[k]
	}
	return k
}

func (g *groups) build(x *index, of []span) {
	g.parent = g.parent[:0]
	for k := range x.name {
		g.parent = append(g.parent, int32(k))
	}
	for i := range of {
		if !of[i].kept || x.h.Ops[i].Kind == View {
			continue
		}
		keys := x.keysOf(int32(i))
		for _, k := range keys[1:] {
			a, b := g.find(keys[0]), g.find(k)
			g.parent[max(a, b)] = min(a, b)
		}
	}
	g.next = append(g.next[:0], g.parent...)
	g.last = append(g.last[:0], g.parent...)
	for k := range g.parent {
		g.next[k] = nobody
		if root := g.find(int32(k)); root != int32(k) { // the smallest key of its group
			g.next[g.last[root]] = int32(k)
			g.last[root] = int32(k)
		} else {
			g.last[k] = root
		}
	}
}
