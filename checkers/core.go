package checkers

import (
	"fmt"
	"maps"
	"slices"

	"github.com/anishathalye/porcupine"

	"tornpage/model"
)

// farthest bounds how far around an operation core looks.
const farthest = 8

// core finds few operations that have no legal order by themselves, given that
// the group has none and that this showed at the return of operation at. Leaving
// operations out is fair: a legal order of all stays legal without some, as long
// as what they wrote is not asked for either (see asks).
//
// It looks at the keys of at, what was done to them last, who wrote and who last
// saw the values met, and on from there to other keys; further back and wider
// until that has no legal order. Then it leaves out what is not needed for that.
func (s *sweep) core(at int32) []int32 {
	for reach := 1; reach <= farthest; reach++ {
		if near := s.near(at, reach); s.refutes(near) {
			return s.shrink(near)
		}
	}
	return nil
}

// refutes reports whether operations have no legal order by themselves.
func (s *sweep) refutes(ops []int32) bool {
	at, spent := s.run(ops, false, false, s.c.Options.steps())
	return at != nobody && !spent
}

// near gathers operations around one, in order of call: reach steps from key to
// key, and on each key as many operations back as reach doublings give.
func (s *sweep) near(at int32, reach int) []int32 {
	x := &s.c.x
	found := map[int32]bool{at: true}
	keys := slices.Clone(x.keysOf(at))
	for from, round := 0, 0; round < reach; round++ {
		to := len(keys)
		for _, k := range keys[from:to] {
			for _, i := range s.around(k, s.c.s.of[at].end, 2<<reach) {
				if found[i] {
					continue
				}
				found[i] = true
				for _, other := range x.keysOf(i) {
					if s.c.s.groups.find(other) == s.root && !slices.Contains(keys, other) {
						keys = append(keys, other)
					}
				}
			}
		}
		from = to
	}
	return slices.SortedFunc(maps.Keys(found), x.earlier)
}

// around returns the last operations of a key that began by an event, and for
// each value that they wrote or saw its writer and who saw it last.
func (s *sweep) around(k int32, by int64, most int) []int32 {
	all := s.c.x.touch.of(k)
	var found []int32
	values := map[int32]bool{fromStart: true} // by writer
	for _, i := range slices.Backward(all) {
		p := &s.c.s.of[i]
		if !p.kept || p.begin > by {
			continue
		}
		if len(found) == most {
			break
		}
		found = append(found, i)
		if p.changes() {
			values[i] = true
		}
		values[s.wrote(i, k)] = true
	}
	last := map[int32]int32{} // by writer: who saw the value, and began last
	for _, i := range all {
		w := s.wrote(i, k)
		if was, ok := last[w]; s.c.s.of[i].kept && values[w] && (!ok || s.c.s.of[i].begin >= s.c.s.of[was].begin) {
			last[w] = i
		}
	}
	for _, w := range slices.Sorted(maps.Keys(last)) {
		found = append(found, last[w])
		if w >= 0 && s.c.s.of[w].kept {
			found = append(found, w)
		}
	}
	return found
}

// wrote returns who wrote what an operation saw at a key, or nobody.
func (s *sweep) wrote(i, k int32) int32 {
	n := slices.Index(s.c.x.keysOf(i), k)
	if _, told := s.c.s.saw(i, n); !told {
		return nobody
	}
	return s.c.x.from[s.c.x.off[i]+int32(n)]
}

// shrink leaves out operations, many at a time and then one by one, as long as
// the rest has no legal order.
func (s *sweep) shrink(ops []int32) []int32 {
	for size := len(ops) / 2; size > 0; size /= 2 {
		for from := 0; from < len(ops) && len(ops) > 1; {
			rest := slices.Delete(slices.Clone(ops), from, min(from+size, len(ops)))
			if s.refutes(rest) {
				ops = rest
			} else {
				from += size
			}
		}
	}
	return ops
}

// operations returns a core as porcupine takes it: of each answer what is asked.
// whole is false if that leaves out what the core needs.
func (s *sweep) operations(core []int32) (ops []porcupine.Operation, keys []int32, whole bool) {
	s.gather(core)
	defer s.forget(core)
	whole = true
	for _, i := range core {
		p, all := &s.c.s.of[i], s.c.s.op(i)
		op := model.Op{Verb: all.Verb, Old: all.Old}
		for n, k := range all.Keys {
			ref := s.sight[s.c.x.off[i]+int32(n)]
			whole = whole && ref != askAbsence
			switch {
			case s.place[k] < 0 || ref <= askNothing && !p.changes():
				continue
			case ref <= askNothing && all.Verb == model.Swap:
				op.Verb = model.Write
			}
			op.Keys = append(op.Keys, s.place[k])
			if n < len(all.Values) {
				op.Values = append(op.Values, all.Values[n])
			}
		}
		if len(op.Keys) > 0 {
			ops = append(ops, porcupine.Operation{ClientId: s.c.x.h.Ops[i].Client, Input: step{&op, i}, Call: p.begin, Return: p.end})
		}
	}
	return ops, slices.Clone(s.keys), whole
}

// fault says where the order of commit LSNs, or else of calls, fails for a core:
// since no other does better, that is the operation to look at.
func (s *sweep) fault(core []int32) suspect {
	where := func(i int32) place { return s.c.w.where[i] }
	order := slices.Clone(core)
	hasLSNs := !slices.ContainsFunc(core, func(i int32) bool { return where(i).lsn == 0 })
	if hasLSNs {
		slices.SortFunc(order, func(a, b int32) int { return where(a).compare(where(b)) })
	}
	s.gather(core)
	defer s.forget(core)
	now, reach := s.front[0].now, before
	for _, i := range order {
		p, op := &s.c.s.of[i], s.c.s.op(i)
		for n, k := range op.Keys {
			at, ref := s.place[k], s.sight[s.c.x.off[i]+int32(n)]
			val, _ := s.c.s.saw(i, n)

			// The core may lack the delete that explains an absence. The reader is then not to blame.
			if !hasLSNs && ref == askAbsence && s.c.mayBeDeleted(k, now[at], i) {
				now[at] = 0
			}
			if at >= 0 && ref != askNothing && (now[at] != val || op.Verb == model.Keep && val == op.Old) {
				return suspect{at: i, why: illegal, n: n, want: now[at]}
			}
		}
		if p.end < reach {
			return suspect{at: i, why: late}
		}
		reach = max(reach, p.begin)
		for n, k := range op.Keys {
			if p.changes() && op.Verb != model.Try && s.place[k] >= 0 {
				now[s.place[k]] = op.Values[n]
			}
		}
	}
	return suspect{at: nobody}
}

// mayBeDeleted reports whether a delete of a key may lie between the write of a value and operation i.
func (c *Checker) mayBeDeleted(k int32, val uint64, i int32) bool {
	writer := c.x.writerOf(k, val)
	if writer < 0 {
		return false
	}
	c.fin.study(c, k)
	return c.deleted(writer, i)
}

// refuted puts into words that a group has no legal order, which showed at the
// return of operation at.
func (c *Checker) refuted(ops, keys []int32, at int32) Verdict {
	core := c.sweep.core(at)
	if core == nil {
		return broken("linear", c.identities(at), "keys %s: the %d operations are not linearizable; the violation shows at the return of %s",
			c.keyList(keys), len(ops), c.describe(at))
	}
	return c.explain(core)
}

// explain reports a few operations that are not linearizable by themselves, and
// asks porcupine to confirm that.
func (c *Checker) explain(core []int32) Verdict {
	few, on, whole := c.sweep.operations(core)
	v := broken("linear", c.identities(core...), "keys %s: these operations are not linearizable:", c.keyList(on))
	c.reason(&v, c.sweep.fault(core))
	for n, i := range core {
		if n == 8 {
			v.Details = append(v.Details, fmt.Sprintf("and %d more", len(core)-n))
			break
		}
		v.Details = append(v.Details, c.opText(i))
	}
	if !whole { // the core depends on deletes outside it, so porcupine cannot judge it alone
		return v
	}
	switch c.runPorcupine(on, few, c.Options.steps()) {
	case Holds:
		return c.disagreement(on, len(core), v)
	case Undecided:
		v.Details = append(v.Details, fmt.Sprintf("found by the linear-time check; porcupine did not confirm it within %d steps", c.Options.steps()))
	}
	return v
}
