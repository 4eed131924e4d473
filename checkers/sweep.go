package checkers

import (
	"cmp"
	"slices"

	"tornpage/model"
)

// sweep passes once over the calls and returns of operations of one key group
// and keeps the configurations that the answers so far allow (Lowe, "Testing for
// linearizability", 2017). Most often there is one, so the pass is linear, where
// a search needs room for the square of the history.
//
// Values are unique, so it is known ahead who will see a value, and until the
// last of them has, nothing else can be written to its key. Hence some of what
// is under way takes effect as soon as it can, since any legal order in which
// it comes later stays legal when it is moved to the front:
//
//   - a read, which changes nothing;
//   - writes together with all that sees them, if all of that is under way: once
//     done they hold nobody up, and nobody else looks at what they wrote.
//
// What is left waits until its return forces it. Then each order is tried in
// which writes under way can come first, of those that share keys with it,
// directly or through others; the rest commutes with it.
//
// This decides a group, but for two kinds of answers. Where deletes are, absence
// has no single cause; and a swap that failed without telling why proves only
// what the key did not hold. So there are two passes. The loose one asks less:
// absence needs a moment at which nobody has yet to see what the key holds, an
// untold failure needs nothing. What it refutes has no legal order. The strict
// one asks everything, but follows a few configurations only. What it accepts
// has a legal order.
type sweep struct {
	c      *Checker
	root   int32
	strict bool
	wide   bool
	steps  int  // left
	cells  int  // of all configurations
	spent  bool // a bound was met

	in    []bool  // by operation: it takes part
	place []int32 // by key number of the history: position here, or nobody
	keys  []int32 // by position: key number
	gone  []bool  // by position: 0 was written
	sight []int32 // by operation and key of it, as index.num: what the answer asks
	sees  []int32 // the same: how many see what it wrote
	ahead []int32 // the same, of those that were not called yet
	calls []stamp
	ends  []stamp
	when  []int64         // by operation: see rank
	until map[int32]int64 // idle writes: when the next boot ruled them out

	expecting map[uint64]int // by value: the failed swaps that expected it and have not returned

	front, next, tried, spare []*config

	undo []cellWas
	took []int32
}

// What an answer asks of a key: a place in sees is that of the value's write.
const (
	askInitial = fromStart // what was there from the start
	askFalse   = nobody    // what nobody wrote
	askNothing = nobody - 1
	askAbsence = nobody - 2 // where deletes are
)

// stamp is when an operation begins or ends.
type stamp struct {
	at int64
	i  int32
}

func (a stamp) compare(b stamp) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.i, b.i)) }

// few is how many configurations a strict pass keeps, and how many it tries to
// reach an answer.
const few = 32

// many replaces few in a wide pass, the last attempt before a group is undecided.
const many = 512

func (s *sweep) width() int {
	if s.wide {
		return many
	}
	return few
}

// maxCells bounds the memory of a sweep: so many keys in all configurations,
// of twelve bytes each.
const maxCells = 16 << 20

// run returns the operation at whose return no configuration is left, or nobody.
// If a bound was met first, spent is true. A ranked pass holds to the order of
// commit LSNs.
func (s *sweep) run(ops []int32, strict, ranked bool, steps int) (at int32, spent bool) {
	s.strict, s.steps, s.spent = strict, steps, false
	s.gather(ops)
	defer s.forget(ops)
	if ranked && !s.rank() {
		return nobody, true
	}
	next := 0
	for _, e := range s.ends {
		for ; next < len(s.calls) && s.calls[next].at <= e.at; next++ {
			s.call(s.calls[next].i)
		}
		if s.idle(e.i) {
			continue // it need not take effect
		}
		ok := s.answer(e.i)
		if s.c.s.of[e.i].verb == model.Keep {
			s.expecting[s.c.x.h.Ops[e.i].Old]--
		}
		if s.spent {
			return nobody, true
		}
		if !ok {
			return e.i, false
		}
	}
	return nobody, false
}

// idle reports an unknown write without an end that nobody saw.
func (s *sweep) idle(i int32) bool {
	if p := &s.c.s.of[i]; p.end != Open || !p.changes() {
		return false
	}
	return !s.seen(i)
}

// seen reports whether an answer names a value that an operation wrote.
func (s *sweep) seen(i int32) bool {
	saw := func(n int32) bool { return n > 0 }
	return slices.ContainsFunc(s.sees[s.c.x.off[i]:s.c.x.off[i+1]], saw)
}

// call adds an operation to what is under way.
func (s *sweep) call(i int32) {
	for _, ref := range s.sight[s.c.x.off[i]:s.c.x.off[i+1]] {
		if ref >= 0 {
			s.ahead[ref]--
		}
	}
	idle := s.idle(i)
	if idle && s.strict {
		s.until[i] = s.c.x.nextBoot(i)
	}
	for _, c := range s.front {
		switch {
		case !idle:
			c.todo = append(c.todo, i)
			s.settle(c)
		case s.strict:
			c.idle = append(c.idle, i)
		}
	}
}

// answer forces an operation to have taken effect, in each configuration. It
// reports whether any is left.
func (s *sweep) answer(i int32) bool {
	s.next = s.next[:0]
	s.spent = s.steps < 0
	for _, c := range s.front {
		if slices.Contains(c.idle, i) { // it has been overwritten, or it takes effect now
			s.drop(c, i)
			s.keep(s.copy(c))
			c.todo = append(c.todo, i)
		}

		switch {
		case !slices.Contains(c.todo, i):
			s.keep(c)
		case s.can(c, i) && !s.contested(c, i):
			s.do(c, i)
			s.drop(c, i)
			s.settle(c)
			s.keep(c)
		default:
			s.orders(c, i)
		}
	}
	if s.strict && len(s.next) > s.width() { // the likeliest are those where little is late
		slices.SortStableFunc(s.next, func(a, b *config) int { return len(a.todo) - len(b.todo) })
		for _, c := range s.next[s.width():] {
			s.recycle(c)
		}
		s.next = s.next[:s.width()]
	}
	s.front, s.next = s.next, s.front
	s.bury(i)
	return len(s.front) > 0
}

// bury gives up idle writes that an operation came behind: they had to take
// effect before a boot that opened before it was called.
func (s *sweep) bury(i int32) {
	if len(s.until) == 0 || !s.c.s.of[i].changes() {
		return
	}
	x := s.c.x
	late := func(j int32) bool {
		return s.idle(j) && s.until[j] < s.c.s.of[i].begin &&
			slices.ContainsFunc(x.keysOf(j), func(k int32) bool { return slices.Contains(x.keysOf(i), k) })
	}
	for _, c := range s.front {
		c.idle = slices.DeleteFunc(c.idle, late)
	}
}

// keep adds a configuration to the next front, unless it is there.
func (s *sweep) keep(c *config) {
	n := slices.IndexFunc(s.next, func(d *config) bool { return s.same(c, d) && (s.covers(c, d) || s.covers(d, c)) })
	if n < 0 {
		s.next = append(s.next, c)
		return
	}

	// More idle writes can explain more of the later answers.
	if d := s.next[n]; s.covers(c, d) && (!s.covers(d, c) || len(c.idle) > len(d.idle)) {
		c, s.next[n] = d, c
	}
	s.recycle(c)
}

// markOverwritten makes idle the unseen writes that can be placed just before a write
// that overwrites them, except the one that is returning. Each may still take effect
// later instead, so one configuration stands for all subsets of them.
func (s *sweep) markOverwritten(c *config, write, returning int32) {
	if !s.strict || s.c.s.of[write].verb != model.Write {
		return
	}

	x := &s.c.x
	survives := func(k int32) bool { return !slices.Contains(x.keysOf(write), k) }
	c.todo = slices.DeleteFunc(c.todo, func(j int32) bool {
		if j == returning || s.c.s.of[j].verb != model.Write || s.seen(j) || slices.ContainsFunc(x.keysOf(j), survives) {
			return false
		}
		c.idle = append(c.idle, j)
		return true
	})
}

// contested reports whether some write under way could be held up by write i
// if that comes first. If none could, i may as well come first.
func (s *sweep) contested(c *config, i int32) bool {
	x := s.c.x
	for n, k := range x.keysOf(i) {
		at := s.place[k]
		if at < 0 || s.sees[x.off[i]+int32(n)] == 0 && s.single(at) {
			continue
		}
		rival := func(j int32) bool { return j != i && slices.Contains(x.keysOf(j), k) }
		// An idle write is wanted only where absence is seen, and here it would be
		// overwritten before anyone looks.
		wide := func(j int32) bool {
			return len(x.keysOf(j)) > 1 && slices.Contains(x.h.Ops[j].Values, 0) && rival(j)
		}
		if slices.ContainsFunc(c.todo, rival) || slices.ContainsFunc(c.idle, wide) {
			return true
		}
	}
	return false
}

// orders tries what can come before operation i, and i, in every order.
func (s *sweep) orders(c *config, i int32) {
	s.tried = append(s.tried[:0], c)
	for n := 0; n < len(s.tried) && !s.spent; n++ {
		d := s.tried[n]
		related := s.related(d, i)
		for m, j := range related {
			if !s.c.s.of[j].changes() || !s.can(d, j) || s.twin(related[:m], j) {
				continue
			}
			e := s.copy(d)
			s.do(e, j)
			s.drop(e, j)
			s.markOverwritten(e, j, i)
			s.settle(e)
			replaces := func(t *config) bool { return s.same(e, t) && s.covers(t, e) }
			switch {
			case !slices.Contains(e.todo, i):
				s.keep(e)
			case s.strict && len(s.tried) == s.width(), slices.ContainsFunc(s.tried, replaces):
				s.recycle(e)
			default:
				s.tried = append(s.tried, e)
			}
		}
	}
	for _, d := range s.tried {
		s.recycle(d)
	}
}

// related returns what is under way that shares keys with operation i, directly
// or through others, i included.
func (s *sweep) related(c *config, i int32) []int32 {
	x := s.c.x
	near := slices.Clone(x.keysOf(i))
	meets := func(j int32) bool {
		return slices.ContainsFunc(x.keysOf(j), func(k int32) bool { return s.place[k] >= 0 && slices.Contains(near, k) })
	}
	under := slices.Concat(c.todo, c.idle)
	for size := 0; size != len(near); {
		size = len(near)
		for _, j := range under {
			if s.steps--; len(x.keysOf(j)) == 1 || !meets(j) {
				continue
			}
			for _, k := range x.keysOf(j) {
				if !slices.Contains(near, k) {
					near = append(near, k)
				}
			}
		}
	}
	return slices.DeleteFunc(under, func(j int32) bool { return !meets(j) })
}

// twin reports whether an idle write does what one tried before does: their
// values are seen by nobody, so that only absence counts.
func (s *sweep) twin(tried []int32, i int32) bool {
	alike := func(j int32) bool {
		a, b := s.c.s.op(i), s.c.s.op(j)
		return s.idle(j) && b.Verb == model.Write && slices.Equal(a.Keys, b.Keys) && (a.Values[0] == 0) == (b.Values[0] == 0)
	}
	return len(s.c.x.keysOf(i)) == 1 && s.idle(i) && s.c.s.of[i].verb == model.Write && slices.ContainsFunc(tried, alike)
}
