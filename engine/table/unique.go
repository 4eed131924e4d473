package table

import (
	"errors"
	"fmt"

	"tornpage/engine/heap"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// claim is a key that a statement is about to add to a unique index.
type claim struct {
	ix   *Index
	lock txn.LockID
}

// claimKeys judges the entries of w that go into unique indexes, and leaves
// their keys locked until release (rule R3). skip selects the indexes whose key
// an update does not change: those keys are locked, but need no check.
func (t *Table) claimKeys(x *txn.Xact, w *work, skip func(*Index) bool) error {
	for {
		wait, err := t.tryClaim(x, w, skip)
		if err == nil && wait == 0 {
			return nil
		}
		t.release(x, w)
		if err == nil {
			t.m.Mark("table.waited-for-key")
			err = t.env.Locks.WaitEnd(x.Owner(), wait)
		}
		if err != nil {
			return err
		}
	}
}

// tryClaim judges all keys once. wait is a transaction whose end decides.
func (t *Table) tryClaim(x *txn.Xact, w *work, skip func(*Index) bool) (wait uint32, err error) {
	for i, ix := range t.indexes {
		if !ix.def.Unique || len(w.entry[i]) == 0 || row.HasNull(w.entry[i]) {
			continue
		}
		id := txn.KeyLock(ix.rel, hash(w.entry[i]))
		if err := t.env.Locks.Acquire(x.Owner(), id, txn.Exclusive); err != nil {
			return 0, err
		}
		w.claims = append(w.claims, claim{ix, id})
		if skip != nil && skip(ix) {
			continue
		}
		if w.tids, _, err = ix.tree.Lookup(w.entry[i], w.tids[:0]); err != nil {
			return 0, err
		}
		if wait, err := t.judge(x, w, ix, w.entry[i]); wait != 0 || err != nil {
			return wait, err
		}
	}
	return 0, nil
}

// judge looks at the rows that the entries in w.tids lead to. An entry may be
// of a row that is gone, and its place another row's by now.
func (t *Table) judge(x *txn.Xact, w *work, ix *Index, entry []byte) (wait uint32, err error) {
	freedAfterSnapshot := false
	for _, tid := range w.tids {
		t.m.Mark("table.unique-check-fetch")
		d, err := t.heap.Alive(x, tid, w.rival)
		if err != nil {
			return 0, err
		}
		if !d.Found {
			freedAfterSnapshot = freedAfterSnapshot || x.Level() == txn.Serializable && d.Ender != 0 && x.SeesCommitted(d.Ender) == heap.No
			continue
		}
		w.rival = d.Row.Tuple
		if w.rivals, err = t.schema.Decode(d.Row.Tuple, w.rivals[:0]); err != nil {
			return 0, fmt.Errorf("rel %d row %v: %w", t.rel, d.Row.TID, err)
		}
		w.search = ix.key.AppendRow(w.search[:0], w.rivals)
		switch {
		case ix.key.Compare(w.search, entry) != 0:
		case d.Wait != 0:
			return d.Wait, nil
		default:
			return 0, t.violation(ix, entry)
		}
	}

	// Taking the key would put x after a commit that its reads come before.
	if freedAfterSnapshot {
		return 0, ErrConflict
	}
	return 0, nil
}

// release gives the key locks of a statement back.
func (t *Table) release(x *txn.Xact, w *work) {
	for _, c := range w.claims {
		t.env.Locks.Release(x.Owner(), c.lock, txn.Exclusive)
	}
	w.claims = w.claims[:0]
}

func (t *Table) violation(ix *Index, entry []byte) error {
	key, err := ix.key.Decode(entry, nil)
	if err != nil {
		return err
	}
	return UniqueError{fmt.Errorf("%w: index %q of table %q has the key %v already", ErrUnique, ix.def.Name, t.def.Name, key), ix.def.Name}
}

// UniqueError wraps ErrUnique, and names the index that has the key already.
type UniqueError struct {
	error
	Index string
}

func (e UniqueError) Unwrap() error { return e.error }

// hash is FNV-1a of an entry's key. Equal keys have equal bytes, since chars
// are padded and alignment is zeros.
func hash(entry []byte) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211
	h := uint64(offset)
	for _, b := range entry[6:] { // behind the TID
		h = (h ^ uint64(b)) * prime
	}
	return h
}

// AwaitWriters blocks until no other running transaction has inserted, updated or deleted the row
// with a whole key of a unique index. It takes no lock on the row.
func (t *Table) AwaitWriters(x *txn.Xact, index string, key []row.Value) error {
	if err := t.Lock(x, txn.AccessShare); err != nil {
		return err
	}
	ix, err := t.index(x, index)
	if err != nil {
		return err
	}
	w := t.take()
	defer t.give(w)

	for {
		if err := t.lookup(w, ix, key); err != nil {
			return err
		}
		w.fresh = append(w.fresh[:0], w.search...) // judge overwrites w.search
		wait, err := t.judge(x, w, ix, w.fresh)
		if errors.Is(err, ErrUnique) {
			return nil
		}
		if wait == 0 {
			return err
		}
		if err := t.env.Locks.WaitEnd(x.Owner(), wait); err != nil {
			return err
		}
	}
}
