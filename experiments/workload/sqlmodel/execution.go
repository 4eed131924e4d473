package sqlmodel

import (
	"iter"
	"slices"
)

// window is a range of committed states, by their position in the commit order. Both ends belong to it.
type window struct{ from, to int }

// session is what a transaction has done so far in one possible execution.
type session struct {
	pending
	savepoints []savepoint
	failed     bool
	// fixed has the possible snapshots of a repeatable read transaction. Each read narrows it.
	fixed window
}

type savepoint struct {
	name string
	pending
}

func (s *session) equal(other *session) bool {
	return s.fixed == other.fixed && s.pending.equal(&other.pending) &&
		slices.EqualFunc(s.savepoints, other.savepoints, func(a, b savepoint) bool { return a.equal(&b.pending) })
}

// choices enumerates the sequences of decisions of a function that is run repeatedly.
type choices struct {
	made []choice
	used int
}

type choice struct{ taken, count int }

// choose returns a number below count.
func (c *choices) choose(count int) int {
	if count == 1 {
		return 0
	}
	if c.used == len(c.made) {
		c.made = append(c.made, choice{0, count})
	}
	c.used++
	return c.made[c.used-1].taken
}

// next prepares the next run, or returns false after the last.
func (c *choices) next() bool {
	for c.used = 0; len(c.made) > 0; c.made = c.made[:len(c.made)-1] {
		if last := &c.made[len(c.made)-1]; last.taken+1 < last.count {
			last.taken++
			return true
		}
	}
	return false
}

// execution is one way in which a statement may have run.
type execution struct {
	session
	*choices
	schema      *Schema
	txn         *Transaction
	states      []state
	during      window // the states that were current at some time during the statement
	definitions window // the one among them that has the statement's definitions
	nextRowID   int64
	anyOrder    bool // rows may be processed in any order
	mustFail    bool // the recorded response is an error
}

// sqlState is the panic that ends a statement with an error.
type sqlState string

func fail(code string) { panic(sqlState(code)) }

const serializationFailure = "40001"

// narrow chooses one of the answers that the states of a window give, and shrinks the window to states that give it.
func narrow[T comparable](x *execution, w *window, ask func(state) T) T {
	if w.from == w.to {
		return ask(x.states[w.from])
	}
	var answers []T
	var starts []int
	for i := w.from; i <= w.to; i++ {
		if answer := ask(x.states[i]); i == w.from || answer != answers[len(answers)-1] {
			answers, starts = append(answers, answer), append(starts, i)
		}
	}
	chosen := x.choose(len(answers))
	starts = append(starts, w.to+1)
	*w = window{starts[chosen], starts[chosen+1] - 1}
	return answers[chosen]
}

// latest asks about a table as it was at any time during the statement, with the transaction's changes.
func latest[T comparable](x *execution, t *table, ask func([]*row) T) T {
	w := x.during
	return narrow(x, &w, func(s state) T { return ask(x.overlay(t, x.base(t, s))) })
}

// inOrder yields the items as they are, or with anyOrder in an order of the execution's choice.
func inOrder[T any](x *execution, items []T) iter.Seq[T] {
	if !x.anyOrder {
		return slices.Values(items)
	}
	return func(yield func(T) bool) {
		for rest := slices.Clone(items); len(rest) > 0; {
			i := x.choose(len(rest))
			if !yield(rest[i]) {
				return
			}
			rest = slices.Delete(rest, i, i+1)
		}
	}
}

// options returns the definition of a relation. It is the latest even at repeatable read.
func (x *execution) options(t *table) optionSet {
	if a := x.alteration(t); a != nil {
		return x.toggled(t, a.options)
	}
	return x.toggled(t, narrow(x, &x.definitions, func(s state) optionSet { return s[t.number].options }))
}

func (x *execution) option(t *table, kind optionKind) *option {
	if t.find(kind, allOptions) == nil {
		return nil
	}
	return t.find(kind, x.options(t))
}

// snapshot is what the scans of one statement see: one committed state, and the
// transaction's changes from before the statement.
type snapshot struct {
	x      *execution
	window *window
	own    pending
}

// newSnapshot returns the snapshot for a statement that begins now, perhaps in a trigger or cascade.
func (x *execution) newSnapshot() *snapshot {
	if x.txn.repeatable {
		return &snapshot{x, &x.fixed, x.pending.clone()}
	}
	return &snapshot{x, new(x.during), x.pending.clone()}
}

func (s *snapshot) rows(t *table) []*row {
	return s.own.overlay(t, narrow(s.x, s.window, func(st state) *tableState { return s.own.base(t, st) }))
}

// follow returns the version of a row that a lock request gets, or nil if the row was deleted.
func (s *snapshot) follow(t *table, r *row) *row {
	x := s.x
	if c := x.change(t, r.id); c != nil {
		return c.row
	}
	w := window{max(s.window.from, x.during.from), max(s.window.from, x.during.to)}
	newest := narrow(x, &w, func(st state) *row { return x.base(t, st).row(r.id) })
	if newest != r && x.txn.repeatable {
		fail(serializationFailure)
	}
	return newest
}

// lock records that the transaction holds a row until it ends.
func (x *execution) lock(t *table, r *row) *change {
	if x.change(t, r.id) == nil {
		x.changes = append(x.changes, change{t, r.id, r, r})
	}
	return x.change(t, r.id)
}

// store replaces a row, or deletes it if values is nil.
func (x *execution) store(t *table, r *row, values []value) {
	c := x.lock(t, r)
	if c.row = nil; values != nil {
		c.row = &row{r.id, x.txn.ID, values}
	}
}

// alter locks a whole relation for DDL.
func (x *execution) alter(t *table) *alteration {
	if x.alteration(t) == nil {
		base := narrow(x, new(x.during), func(s state) *tableState { return s[t.number] })
		x.alterations = append(x.alterations, alteration{t, base, base.options})
	}
	return x.alteration(t)
}
