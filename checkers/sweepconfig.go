package checkers

import (
	"math"
	"slices"

	"tornpage/model"
)

// config is one state that the keys of a sweep may be in.
type config struct {
	now  []uint64 // by position: what the key holds
	left []int32  // how many have yet to see it
	todo []int32  // called, and without effect so far, in order of call
	idle []int32  // the same, of unseen writes that need never take effect
}

// cellWas is what a key held before a change.
type cellWas struct {
	at    int32
	left  int32
	now   uint64
	wrote bool
}

// gather numbers the keys, and finds out who sees what.
func (s *sweep) gather(ops []int32) {
	x := &s.c.x
	for len(s.place) < len(x.name) {
		s.place = append(s.place, nobody)
	}
	if len(s.sees) < len(x.num) {
		s.sight, s.sees, s.ahead = make([]int32, len(x.num)), make([]int32, len(x.num)), make([]int32, len(x.num))
	}
	if s.until == nil {
		s.until = make(map[int32]int64)
		s.expecting = make(map[uint64]int)
	}
	clear(s.expecting)
	clear(s.until)
	if len(s.in) < len(s.c.s.of) {
		s.in = make([]bool, len(s.c.s.of))
	}
	s.keys, s.gone = s.keys[:0], s.gone[:0]
	s.calls, s.ends = s.calls[:0], s.ends[:0]
	first := s.fresh()
	for _, i := range ops {
		p := &s.c.s.of[i]
		s.in[i] = true
		if p.verb == model.Keep {
			s.expecting[x.h.Ops[i].Old]++
		}
		s.calls, s.ends = append(s.calls, stamp{p.begin, i}), append(s.ends, stamp{p.end, i})
		for n, k := range x.keysOf(i) {
			s.sees[x.off[i]+int32(n)], s.ahead[x.off[i]+int32(n)] = 0, 0
			if s.place[k] == nobody && s.c.s.groups.find(k) == s.root {
				s.place[k] = int32(len(s.keys))
				s.keys, s.gone = append(s.keys, k), append(s.gone, s.c.s.gone[k])
				first.now, first.left = append(first.now, x.initial[k]), append(first.left, 0)
			}
		}
	}
	for _, i := range ops {
		for n, k := range x.keysOf(i) {
			ref := s.asks(i, n)
			s.sight[x.off[i]+int32(n)] = ref
			switch {
			case ref >= 0:
				s.sees[ref]++
				s.ahead[ref]++
			case ref == askInitial:
				first.left[s.place[k]]++
			}
		}
	}
	slices.SortFunc(s.calls, stamp.compare)
	slices.SortFunc(s.ends, stamp.compare)
	s.front, s.cells = append(s.front[:0], first), len(s.keys)
}

// asks finds out what an operation's answer asks of its n-th key. What was
// written by somebody who takes no part is not asked for: without that, the
// rest of a legal order stays legal.
func (s *sweep) asks(i int32, n int) int32 {
	x, k := &s.c.x, s.c.x.keysOf(i)[n]
	at := s.place[k]
	val, told := s.c.s.saw(i, n)
	w := x.from[x.off[i]+int32(n)]
	switch {
	case at < 0:
		return askNothing
	case !told:
		return askNothing
	case val == 0 && s.gone[at]:
		return askAbsence
	case w < 0:
		return w
	case !s.c.s.of[w].kept:
		return askFalse
	case !s.in[w]:
		return askNothing
	}
	return x.off[w] + int32(slices.Index(x.keysOf(w), k))
}

// forget makes the sweep ready for other operations.
func (s *sweep) forget(ops []int32) {
	for _, i := range ops {
		s.in[i] = false
	}
	for _, k := range s.keys {
		s.place[k] = nobody
	}
	for _, c := range s.front {
		s.recycle(c)
	}
	s.front = s.front[:0]
}

// single reports a key at which what all have seen may be forgotten.
func (s *sweep) single(at int32) bool {
	return !s.strict || !s.gone[at] && !s.c.s.blind[s.keys[at]]
}

// can reports whether an operation can take effect now.
func (s *sweep) can(c *config, i int32) bool {
	s.steps--
	p := s.c.s.op(i)
	for n, k := range p.Keys {
		at := s.place[k]
		if at < 0 {
			continue
		}
		ok, now, left := false, c.now[at], c.left[at]
		switch s.sight[s.c.x.off[i]+int32(n)] {
		case askFalse:
		case askAbsence:
			ok = left == 0 && (!s.strict || now == 0) && (p.Verb != model.Keep || p.Old != 0)
		case askNothing:
			switch p.Verb {
			case model.Write, model.Swap:
				ok = left == 0
			case model.Try:
				ok = left == 0 && now == p.Old
			default:
				ok = !s.strict || p.Verb == model.Read || now != p.Old
			}
		default:
			val, _ := s.c.s.saw(i, n)
			ok = now == val && (p.Verb != model.Keep || val != p.Old) && (p.Verb != model.Swap || left == 1)
		}
		if !ok {
			return false
		}
	}
	return true
}

// do lets an operation take effect.
func (s *sweep) do(c *config, i int32) {
	writes := s.c.s.of[i].changes()
	for n, k := range s.c.x.keysOf(i) {
		at, ref := s.place[k], s.c.x.off[i]+int32(n)
		if at < 0 {
			continue
		}
		s.undo = append(s.undo, cellWas{at, c.left[at], c.now[at], writes})
		if writes {
			c.now[at], c.left[at] = s.c.x.h.Ops[i].Values[n], s.sees[ref]
		} else if s.sight[ref] >= askInitial {
			c.left[at]--
		}
	}
}

// settle lets everything take effect that can come first in any order.
func (s *sweep) settle(c *config) {
	// Thousands of operations can be called between two answers, so the bound applies here too.
	for n := 0; n < len(c.todo) && s.steps >= 0; n++ {
		i := c.todo[n]
		if !s.can(c, i) {
			continue
		}
		s.undo = s.undo[:0]
		if !s.c.s.of[i].changes() {
			s.do(c, i)
			c.todo = slices.Delete(c.todo, n, n+1)
		} else if !s.whole(c, i) {
			continue
		}
		n = -1 // what it did may let others go
	}
}

// whole lets a write take effect with all that sees its values, if that can be
// now, and with those that see the values of swaps among them.
func (s *sweep) whole(c *config, i int32) bool {
	s.took = s.took[:0]
	for next := i; next != nobody && s.lone(next); {
		s.do(c, next)
		s.took = append(s.took, next)
		next = nobody
		for _, j := range c.todo {
			if !slices.Contains(s.took, j) && s.c.s.of[j].verb != model.Write && s.can(c, j) {
				next = j
				break
			}
		}
	}
	held := len(s.took) == 0
	for _, u := range s.undo {
		held = held || u.wrote && c.left[u.at] > 0
	}
	if !held {
		c.todo = slices.DeleteFunc(c.todo, func(j int32) bool { return slices.Contains(s.took, j) })
		return true
	}
	for _, u := range slices.Backward(s.undo) {
		c.now[u.at], c.left[u.at] = u.now, u.left
	}
	return false
}

// lone reports an operation whose values, if it wrote any, nobody will see who
// was not called yet.
func (s *sweep) lone(i int32) bool {
	off := s.c.x.off[i]
	for n, k := range s.c.x.keysOf(i) {
		if at := s.place[k]; at >= 0 && (s.ahead[off+int32(n)] > 0 || !s.single(at)) {
			return false
		}
	}
	return true
}

func (s *sweep) fresh() *config {
	if n := len(s.spare); n > 0 {
		c := s.spare[n-1]
		s.spare = s.spare[:n-1]
		c.now, c.left, c.todo, c.idle = c.now[:0], c.left[:0], c.todo[:0], c.idle[:0]
		return c
	}
	return &config{}
}

func (s *sweep) copy(c *config) *config {
	d := s.fresh()
	d.now, d.left = append(d.now, c.now...), append(d.left, c.left...)
	d.todo, d.idle = append(d.todo, c.todo...), append(d.idle, c.idle...)
	s.cells += len(s.keys)
	s.steps -= len(s.keys) / 8
	s.spent = s.spent || s.steps < 0 || s.cells > maxCells
	return d
}

func (s *sweep) recycle(c *config) {
	s.cells -= len(s.keys)
	s.spare = append(s.spare, c)
}

// drop takes an operation off what is under way.
func (s *sweep) drop(c *config, i int32) {
	is := func(j int32) bool { return j == i }
	c.todo, c.idle = slices.DeleteFunc(c.todo, is), slices.DeleteFunc(c.idle, is)
}

// same reports whether two configurations allow the same, or in a strict pass
// nearly. At a single key, what all have seen follows from what is still to come.
func (s *sweep) same(c, d *config) bool {
	if !slices.Equal(c.todo, d.todo) {
		return false
	}
	for at := range s.keys {
		if !s.single(int32(at)) && s.visible(c, at) != s.visible(d, at) {
			return false
		}
	}
	return true
}

// anyValue stands for the values that no remaining answer can tell apart.
const anyValue = math.MaxUint64

// visible returns what the remaining answers can learn about the value of a key.
func (s *sweep) visible(c *config, at int) uint64 {
	value := c.now[at]
	if value == 0 || c.left[at] > 0 || s.expecting[value] > 0 {
		return value
	}
	return anyValue
}

// covers reports whether c can still apply each overwritten write that d can. It ignores
// writes of unknown outcome: they never return, so their subsets would fill the front.
func (s *sweep) covers(c, d *config) bool {
	used := func(i int32) bool { return s.c.s.of[i].end != Open && !slices.Contains(c.idle, i) }
	return !slices.ContainsFunc(d.idle, used)
}
