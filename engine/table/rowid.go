package table

import (
	"tornpage/engine/heap"
	"tornpage/engine/page"
	"tornpage/engine/txn"
)

// RowID addresses a row without an index: it is the root of the row's HOT chain.
// It is valid under the snapshot that found the row, or while the row is locked.
type RowID int64

func rowID(r heap.Row) RowID { return RowID(r.Root.Block)<<16 | RowID(r.Root.Offset) }

// ScanWithIDs is Scan that sets *id before it emits each row.
func (t *Table) ScanWithIDs(x *txn.Xact, s Scan, id *RowID, emit Emit) error {
	if err := t.Lock(x, txn.AccessShare); err != nil {
		return err
	}
	w := t.take()
	defer t.give(w)
	return t.scan(x, w, s, func(r heap.Row, position []byte) error {
		*id = rowID(r)
		return t.emit(w, r, position, emit)
	})
}

// LockByID locks a row, sets *id to the ID of its latest version, and emits that version.
func (t *Table) LockByID(x *txn.Xact, id *RowID, strength heap.Strength, emit Emit) error {
	return t.lockByID(x, id, strength, emit, func(x *txn.Xact, _ *work, r heap.Row) (heap.Result, error) {
		return t.heap.Lock(x, r.TID, strength)
	})
}

// LockToChange is LockByID that logs the lock only if another transaction has changed the row meanwhile.
func (t *Table) LockToChange(x *txn.Xact, id *RowID, strength heap.Strength, emit Emit) error {
	return t.lockByID(x, id, strength, emit, t.logLockIfOvertaken)
}

func (t *Table) lockByID(x *txn.Xact, id *RowID, strength heap.Strength, emit Emit,
	logLock func(*txn.Xact, *work, heap.Row) (heap.Result, error)) error {
	_, err := t.changeByID(x, *id, intent{strength: strength}, func(w *work, r heap.Row) (heap.Result, error) {
		res, err := logLock(x, w, r)
		if res == heap.Done && err == nil {
			*id = rowID(r)
			err = t.emit(w, r, nil, emit)
		}
		return res, err
	})
	return err
}

// UpdateByID updates a row and reports whether it exists.
func (t *Table) UpdateByID(x *txn.Xact, id RowID, sets []Set) (bool, error) {
	return t.changeByID(x, id, updating(sets), func(w *work, r heap.Row) (heap.Result, error) { return t.update(x, w, r, sets) })
}

// DeleteByID deletes a row and reports whether it existed.
func (t *Table) DeleteByID(x *txn.Xact, id RowID) (bool, error) {
	return t.changeByID(x, id, deleting, func(_ *work, r heap.Row) (heap.Result, error) { return t.delete(x, r) })
}

// changeByID locks a row and calls f with its latest version.
func (t *Table) changeByID(x *txn.Xact, id RowID, why intent, f func(*work, heap.Row) (heap.Result, error)) (bool, error) {
	if err := t.Lock(x, txn.RowExclusive); err != nil {
		return false, err
	}
	w := t.take()
	defer t.give(w)
	w.intent, w.isSQL = why, true
	r, found, err := t.heap.Refetch(x, page.TID{Block: uint32(id >> 16), Offset: uint16(id)}, w.tuple)
	if found && err == nil {
		w.tuple = r.Tuple
		r, found, err = t.lockLatest(x, w, r)
	}
	if found && err == nil {
		err = conflictUnlessDone(f(w, r))
	}
	return found && err == nil, err
}
