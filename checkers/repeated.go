package checkers

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"tornpage/model"
)

// Porcupine's budget for a key group with repeated values, where no other check can help.
const (
	repeatedSteps = 50_000_000
	repeatedBytes = 1_500_000_000
	// quickShare divides both limits for a first attempt, which decides most groups.
	quickShare = 250
	// windowOps is how many committed operations porcupine gets at once in a long key group.
	windowOps = 1000
)

// repeatedValueError says that a history is well formed, except that a value is
// written to a key more than once. A read then does not identify its write.
type repeatedValueError struct{ error }

// checkRepeated is Check for a history with repeated values.
func (c *Checker) checkRepeated(why error) []Verdict {
	h, all := c.x.h, withCounts(c.x.h, c.linearRepeated())
	if h.hasSnapshotReads() {
		all = append(all, undecided("views", nil, "%v", why))
	}
	if len(h.Boots)+len(h.Durable) > 0 {
		all = append(all, undecided("durable", nil, "%v", why))
	}
	return all
}

// linearRepeated checks every key group. A write of unknown outcome may take effect at
// any time after its call, or never. All groups get the cheap checks before any gets
// porcupine's full budget.
func (c *Checker) linearRepeated() Verdict {
	var undecidedRoots []int32
	for _, root := range c.groupRepeated() {
		if v := c.checkQuickly(root); v.Result == Broken {
			return v
		} else if v.Result == Undecided {
			undecidedRoots = append(undecidedRoots, root)
		}
	}
	result := holds("linear")
	for _, root := range undecidedRoots {
		if result.Result != Broken {
			result = Worst([]Verdict{result, c.searchRepeated(root, 1)})
		}
	}
	return result
}

// checkQuickly runs the refuter and a short search on one key group.
func (c *Checker) checkQuickly(root int32) Verdict {
	keys, members := c.s.members(root)
	if len(keys) > 1 || c.Options.SearchOnly {
		return c.searchRepeated(root, quickShare)
	}
	r := c.newRefuter(keys[0], members)
	if v := r.findStaleRead(); v.Result == Broken {
		return v
	}
	v := c.searchRepeated(root, quickShare)
	if v.Result == Undecided {
		return Worst([]Verdict{v, r.searchRelaxed()})
	}
	return v
}

// groupRepeated groups the keys and returns the root of each group.
func (c *Checker) groupRepeated() (roots []int32) {
	s := &c.s
	s.build(&c.x)
	for i := range s.of { // undo what build inferred from values
		s.of[i] = s.first(int32(i))
		s.of[i].kept = s.of[i].kept || c.x.h.Ops[i].Writes() && c.x.h.Ops[i].Outcome != Aborted
	}
	s.groups.build(&c.x, s.of)
	for root := range int32(len(c.x.name)) {
		if s.groups.find(root) == root {
			roots = append(roots, root)
		}
	}
	return roots
}

// partialOrder is porcupine's state: a valid order of some operations.
type partialOrder struct {
	values model.State
	// beforeUnknown is the state before the unknown writes that end the order, if any do.
	beforeUnknown model.State

	last        int32
	previous    *partialOrder
	lastUnknown *partialOrder // the longest prefix that ends with an unknown write
	committed   int           // number of committed operations
}

// repeatedSearch is the model for one key group. Each unknown write would double
// porcupine's search space, so the model accepts only canonical orders: identical
// unknown writes take effect in the order of their calls, and each only if it is needed.
type repeatedSearch struct {
	*Checker
	keys      []int32
	committed []porcupine.Operation
	twin      map[int32]int32 // the previous identical unknown write
	longest   *partialOrder

	goal                  int // the number of committed operations with which an order is accepted
	stepsLeft, statesLeft int
}

// searchRepeated has porcupine check a key group with its budget divided by share.
func (c *Checker) searchRepeated(root int32, share int) Verdict {
	keys, members := c.s.members(root)
	ops := c.projectAll(keys, members)
	s, empty := &repeatedSearch{Checker: c, keys: keys, twin: map[int32]int32{}}, &partialOrder{}
	for _, k := range keys {
		empty.values = append(empty.values, c.x.initial[k])
	}
	latest := map[string]int32{}
	for _, o := range ops {
		in := o.Input.(step)
		if c.x.h.Ops[in.i].Outcome == Committed {
			s.committed = append(s.committed, o)
			continue
		}
		text := fmt.Sprint(*in.op)
		if twin, ok := latest[text]; ok {
			s.twin[in.i] = twin
		}
		latest[text] = in.i
	}
	switch {
	case s.searchWindows(empty, ops), s.search(empty, ops, len(s.committed), share):
		return holds("linear")
	case s.stepsLeft < 0:
		return undecided("linear", nil, "keys %s: porcupine reached its search limit on %d operations, %d of them with unknown outcome; "+
			"spread the operations over more keys, or write each value only once", c.keyList(keys), len(ops), len(ops)-len(s.committed))
	}
	return s.counterexample()
}

// search has porcupine extend an order with ops until it has goal committed operations. The result is s.longest.
func (s *repeatedSearch) search(from *partialOrder, ops []porcupine.Operation, goal, share int) bool {
	s.longest, s.goal = from, goal
	s.stepsLeft = cmp.Or(max(0, s.Options.Steps), repeatedSteps) / share
	s.statesLeft = repeatedBytes / share / (300 + len(ops)/8 + 8*len(s.keys))
	return porcupine.CheckOperations(s.model(from), ops)
}

// searchWindows orders a long group piece by piece, because porcupine stores a bit per operation
// for each state. It never revises an earlier piece, so only its success is a verdict.
func (s *repeatedSearch) searchWindows(order *partialOrder, ops []porcupine.Operation) bool {
	if len(s.committed) <= windowOps {
		return false
	}
	later := slices.SortedStableFunc(slices.Values(ops), func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })

	// Whatever stays outside a window is called after all within it, so it never has to precede them.
	var window []porcupine.Operation
	for entered := 0; ; {
		for ; len(later) > 0 && entered < order.committed+windowOps; later = later[1:] {
			window = append(window, later[0])
			if s.x.h.Ops[later[0].Input.(step).i].Outcome == Committed {
				entered++
			}
		}
		if len(later) == 0 {
			return s.search(order, window, len(s.committed), quickShare)
		}

		// The last operations may depend on some outside the window. Of the others, the later ones only confirm the earlier ones.
		if !s.search(order, window, order.committed+windowOps*3/4, quickShare) {
			return false
		}
		kept, ordered := s.longest, map[int32]bool{}
		for kept.committed > order.committed+windowOps/2 {
			kept = kept.previous
		}
		for p := kept; p != order; p = p.previous {
			ordered[p.last] = true
		}
		order, window = kept, slices.DeleteFunc(window, func(o porcupine.Operation) bool { return ordered[o.Input.(step).i] })
	}
}

func (s *repeatedSearch) model(from *partialOrder) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return from },
		Step: func(state, input, _ any) (bool, any) {
			next := s.extend(state.(*partialOrder), input.(step))
			return next != nil, next
		},
		Equal: func(a, b any) bool {
			p, q := a.(*partialOrder), b.(*partialOrder)
			equal := slices.Equal(p.values, q.values) && slices.Equal(p.beforeUnknown, q.beforeUnknown)
			if equal {
				s.statesLeft++ // porcupine does not store it again
			}
			return equal
		},
		Hash: func(state any) uint64 { return model.Hash(state.(*partialOrder).values) },
	}
}

// extend appends an operation to an order, or returns nil.
func (s *repeatedSearch) extend(p *partialOrder, in step) *partialOrder {
	if p.committed == s.goal {
		return p // the remaining unknown writes never happened, or a later window orders them
	}
	if s.stepsLeft--; s.stepsLeft < 0 || s.statesLeft < 0 {
		s.stepsLeft = -1
		return nil
	}
	unknown := s.x.h.Ops[in.i].Outcome != Committed
	if !model.Legal(p.values, in.op) || p.beforeUnknown != nil && model.Legal(p.beforeUnknown, in.op) || unknown && !s.twinApplied(p, in.i) {
		return nil
	}
	next := &partialOrder{last: in.i, previous: p, lastUnknown: p.lastUnknown, committed: p.committed}
	next.values, _ = model.Next(p.values, in.op)
	switch {
	case !unknown:
		if next.committed++; next.committed > s.longest.committed {
			s.longest = next
		}
	case slices.Equal(next.values, p.values):
		return nil
	default:
		next.lastUnknown, next.beforeUnknown = next, p.beforeUnknown
		if p.beforeUnknown == nil && len(s.keys) == 1 { // a write of several keys may be needed much later
			next.beforeUnknown = p.values
		}
	}
	s.statesLeft--
	return next
}

func (s *repeatedSearch) twinApplied(p *partialOrder, i int32) bool {
	twin, ok := s.twin[i]
	for p = p.lastUnknown; ok && p != nil && p.last != twin; {
		p = p.previous.lastUnknown
	}
	return !ok || p != nil
}

// counterexample names the operation that cannot extend the longest valid order, the
// last writes of that order, and the operations concurrent with it.
func (s *repeatedSearch) counterexample() Verdict {
	const maxWrites, maxShown = 2, 10
	ordered := map[int32]bool{}
	var writes []int32
	for p := s.longest; p.previous != nil; p = p.previous {
		if ordered[p.last] = true; s.s.of[p.last].changes() && len(writes) < maxWrites {
			writes = append(writes, p.last)
		}
	}
	rest := slices.DeleteFunc(slices.Clone(s.committed), func(o porcupine.Operation) bool { return ordered[o.Input.(step).i] })
	blocked := slices.MinFunc(rest, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	in := blocked.Input.(step)
	shown := append([]int32{in.i}, writes...)
	if s.longest.previous != nil {
		shown = append(shown, s.longest.last)
	}
	for _, o := range s.committed {
		if o.Call <= blocked.Return && blocked.Call <= o.Return && len(shown) < maxShown {
			shown = append(shown, o.Input.(step).i)
		}
	}
	key, saw := in.op.Keys[0], "saw "+value(in.op.Old)
	if in.op.Verb == model.Keep {
		saw = "did not find " + value(in.op.Old)
	}
	for n, v := range in.op.Values {
		if in.op.Verb != model.Swap && s.longest.values[in.op.Keys[n]] != v {
			key, saw = in.op.Keys[n], "saw "+value(v)
		}
	}
	return broken("linear", s.identities(shown...), "%s %s at key %d, but the longest valid order, of %d completed operations, leaves it %s",
		s.describe(in.i), saw, s.x.name[s.keys[key]], s.longest.committed, value(s.longest.values[key]))
}
