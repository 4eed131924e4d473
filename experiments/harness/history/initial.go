package history

import (
	"cmp"
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/internal/shell"
)

// suggestInitial adds a warning if a broken history holds with another initial value, and reports whether it does.
func (f *file) suggestInitial(opt Options) bool {
	if f.names == nil || f.Verdict.Result != checkers.Broken {
		return false
	}

	initial, found := f.findInitialOfRegisters()
	if f.Transactions {
		initial, found = f.findInitialOfTransactions(opt)
	}
	if found {
		f.warn("the history holds if registers start with %s; if they do, pass --initial=%s", f.names.text(initial), shell.Quote(f.names.full(initial)))
	}
	return found
}

// findInitialOfRegisters returns an initial value with which the history is linearizable.
func (f *file) findInitialOfRegisters() (initial uint64, found bool) {
	if f.registers == nil || len(f.Verdict.Ops) == 0 {
		return 0, false
	}

	// Only a value that repairs the broken key can repair the history, and one key is quicker to check.
	all := f.registers.Ops
	culprit := all[slices.IndexFunc(all, func(o checkers.Op) bool { return o.ID == f.Verdict.Ops[0] })]
	var onKey []checkers.Op
	firstReturn := int64(checkers.Open)
	for _, o := range all {
		if o.Keys[0] != culprit.Keys[0] {
			continue
		}
		if onKey = append(onKey, o); o.Outcome == checkers.Committed {
			firstReturn = min(firstReturn, o.Return)
		}
	}

	// The initial value matters only if the operation that takes effect first reads it.
	isTried := map[uint64]bool{f.registers.Initial[0].Value: true}
	for _, o := range onKey {
		seen := valueSeenBy(o)
		if seen == 0 || o.Call > firstReturn || isTried[seen] {
			continue
		}

		isTried[seen] = true
		if f.holdsWithInitial(onKey, seen) && (len(onKey) == len(all) || f.holdsWithInitial(all, seen)) {
			return seen, true
		}
	}
	return 0, false
}

// valueSeenBy returns what an operation has read if it took effect, or 0.
func valueSeenBy(o checkers.Op) uint64 {
	switch {
	case o.Kind == checkers.Get && o.Outcome == checkers.Committed:
		return o.Results[0]
	case o.Kind == checkers.CAS && o.Outcome != checkers.Aborted:
		return o.Old
	}
	return 0
}

func (f *file) holdsWithInitial(ops []checkers.Op, initial uint64) bool {
	h := &checkers.History{Ops: ops, Initial: slices.Clone(f.registers.Initial)}
	for i := range h.Initial {
		h.Initial[i].Value = initial
	}
	return checkers.Worst(new(checkers.Checker).Check(h)).Green()
}

// findInitialOfTransactions returns an initial value with which the transactions have their isolation level.
// No transaction may write the initial value, so it can only be one that is read and never written.
func (f *file) findInitialOfTransactions(opt Options) (initial uint64, found bool) {
	isWritten := map[uint64]bool{}
	for _, t := range f.transactions.Txns {
		for _, o := range t.Ops {
			if o.Kind == isolation.Write {
				isWritten[o.Value] = true
			}
		}
	}
	for _, t := range f.transactions.Txns {
		for _, o := range t.Ops {
			if o.Kind == isolation.Read && !isWritten[o.Value] {
				initial = cmp.Or(initial, o.Value)
			}
		}
	}

	other := &file{foreign: f.foreign, names: f.names}
	if initial == 0 || other.convertTransactions(f.foreign, value(f.names.full(initial))) != nil {
		return 0, false
	}
	other.checkTransactions(opt)
	return initial, other.Verdict.Green()
}
