package checkers

import (
	"slices"

	"github.com/anishathalye/porcupine"
)

// Porcupine's budget for a key group that the linear-time check has decided.
// For each state it visits, porcupine stores a bit per operation and a word per
// key, so larger groups are left to the linear-time check.
const (
	crossCheckMaxOps     = 10_000
	crossCheckMaxCells   = 1 << 20 // operations times keys
	crossCheckStepsPerOp = 16      // of the unguided search
)

// PorcupineOps returns how many operations porcupine has found linearizable,
// over all histories that c has checked. Aborted operations, unobserved writes
// of unknown outcome and operations beyond porcupine's budget are not counted.
func (c *Checker) PorcupineOps() uint64 { return c.porcupineOps }

// crossCheck has porcupine check a key group for which the linear-time check
// returned fast. inCommitOrder says that the commit order is a linearization.
func (c *Checker) crossCheck(root int32, fast Verdict, inCommitOrder bool) Verdict {
	keys, members := c.s.members(root)
	if fast.Result == Undecided || c.accepted[root] || len(members) == 0 ||
		len(members) > crossCheckMaxOps || len(keys) > crossCheckMaxCells/len(members) {
		return fast
	}
	ops := c.project(keys, members)
	result := c.runPorcupine(keys, ops, min(c.Options.steps(), crossCheckStepsPerOp*len(ops)))
	if result == Undecided && inCommitOrder {
		result = c.runPorcupineInCommitOrder(keys, ops)
	}
	if result != Undecided && result != fast.Result {
		return c.disagreement(keys, len(members), fast)
	}
	c.accepted[root] = result == Holds
	return fast
}

// runPorcupine searches for a linearization. It returns Undecided if the steps
// run out, which porcupine itself cannot tell from a rejection.
func (c *Checker) runPorcupine(keys []int32, ops []porcupine.Operation, steps int) Result {
	b := &budget{left: steps}
	return b.result(porcupine.CheckOperations(c.porcupine(keys, b), ops))
}

func (b *budget) result(accepted bool) Result {
	switch {
	case accepted:
		return Holds
	case b.spent():
		return Undecided
	}
	return Broken
}

// runPorcupineInCommitOrder checks ops against a stricter model, which takes
// them only in commit order. An unguided search is exponential in the size of a
// group commit; this one never backtracks. Porcupine still verifies real-time
// order and every result, so what it accepts is linearizable.
func (c *Checker) runPorcupineInCommitOrder(keys []int32, ops []porcupine.Operation) Result {
	b := &budget{left: c.Options.steps()}
	return b.result(porcupine.CheckOperations(c.inCommitOrder(c.porcupine(keys, b), ops), ops))
}

// inCommitOrder restricts a model to the commit order of ops.
func (c *Checker) inCommitOrder(plain porcupine.Model, ops []porcupine.Operation) porcupine.Model {
	order := make([]place, len(ops))
	for n, o := range ops {
		order[n] = c.w.where[o.Input.(step).i]
	}
	slices.SortFunc(order, place.compare)
	type prefix struct {
		applied int
		values  any // state of the plain model
	}
	return porcupine.Model{
		Init: func() any { return prefix{values: plain.Init()} },
		Step: func(state, input, output any) (bool, any) {
			p := state.(prefix)
			if order[p.applied].i != input.(step).i {
				return false, state
			}
			ok, values := plain.Step(p.values, input, output)
			return ok, prefix{p.applied + 1, values}
		},
		Equal: func(a, b any) bool { return a.(prefix).applied == b.(prefix).applied },
		Hash:  func(s any) uint64 { return uint64(s.(prefix).applied) << 32 },
	}
}

// disagreement fails a run on which porcupine contradicts the linear-time check.
func (c *Checker) disagreement(keys []int32, ops int, fast Verdict) Verdict {
	accepts, rejects := "porcupine", "the linear-time check"
	if fast.Green() {
		accepts, rejects = rejects, accepts
	}
	v := broken("linear", fast.Ops, "checker bug: %s accepts %d operations on keys %s, but %s rejects them",
		accepts, ops, c.keyList(keys), rejects)
	if fast.What != "" {
		v.Details = append([]string{fast.What}, fast.Details...)
	}
	return v
}

// countAccepted adds the operations that porcupine accepted to PorcupineOps.
func (c *Checker) countAccepted() {
	for i := range c.s.of {
		if c.wasAccepted(i) {
			c.porcupineOps++
		}
	}
}

// wasAccepted reports whether porcupine accepted an operation in every key group
// that it touches. A replica's read view can touch several.
func (c *Checker) wasAccepted(op int) bool {
	unchecked := func(k int32) bool { return !c.accepted[c.s.groups.find(k)] }
	return c.s.of[op].kept && !slices.ContainsFunc(c.x.keysOf(int32(op)), unchecked)
}
