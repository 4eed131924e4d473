package table

import (
	"fmt"

	"tornpage/engine/heap"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// Filter decides whether a locking scan wants a row. It is called before the row
// is locked, and again if a newer version takes its place (rule R2). ErrStop ends
// the scan without locking the row.
type Filter func(values []row.Value) (bool, error)

// ScanLocked is Scan that locks each row the filter accepts and emits its latest
// version (SELECT FOR UPDATE). Rows come in the order of the versions that the
// snapshot sees.
func (t *Table) ScanLocked(x *txn.Xact, s Scan, strength heap.Strength, filter Filter, emit Emit) error {
	return t.ScanLockedWithIDs(x, s, strength, new(RowID), filter, emit)
}

// ScanLockedWithIDs is ScanLocked that sets *id before it emits each row.
func (t *Table) ScanLockedWithIDs(x *txn.Xact, s Scan, strength heap.Strength, id *RowID, filter Filter, emit Emit) error {
	if err := t.Lock(x, txn.RowExclusive); err != nil {
		return err
	}
	w := t.take()
	defer t.give(w)
	w.strength = strength
	accepts := func(r heap.Row) (bool, error) {
		if err := t.decode(w, r); err != nil {
			return false, err
		}
		return filter(w.values)
	}
	return t.scan(x, w, s, func(seen heap.Row, position []byte) error {
		if ok, err := accepts(seen); !ok || err != nil {
			return err
		}
		r, ok, err := t.lockLatest(x, w, seen)
		if ok && r.TID != seen.TID {
			if ok, err = t.inRange(x, w, r, s); ok {
				ok, err = accepts(r)
			}
		}
		if !ok || err != nil {
			return err
		}
		if err := conflictUnlessDone(t.heap.Lock(x, r.TID, strength)); err != nil {
			return err
		}
		*id = rowID(r)
		return t.emit(w, r, position, emit)
	})
}

// change locks the row with a whole key of a unique index and calls f with its
// latest version, if that still has the key (rules R1, R2).
func (t *Table) change(x *txn.Xact, index string, key []row.Value, why intent, f func(*work, heap.Row) (heap.Result, error)) (bool, error) {
	if err := t.Lock(x, txn.RowExclusive); err != nil {
		return false, err
	}
	ix, err := t.index(x, index)
	if err != nil {
		return false, err
	}
	w := t.take()
	defer t.give(w)
	w.intent = why
	seen, found, err := t.findAndLock(x, w, ix, key)
	r := seen
	if found {
		r, found, err = t.followUpdates(x, w, seen)
	}
	if found && r.TID != seen.TID {
		found, err = t.inRange(x, w, r, KeyScan(index, key))
	}
	if found {
		err = conflictUnlessDone(f(w, r))
	}
	if err == ErrConflict {
		err = fmt.Errorf("%w: table %q, key %v", err, t.def.Name, key)
	}
	if err == nil {
		err = t.markDead(x, w, ix)
	}
	return found && err == nil, err
}

// logLockIfOvertaken logs the lock of a row that the statement has had to check again.
// PostgreSQL logs no other lock for UPDATE or DELETE.
func (t *Table) logLockIfOvertaken(x *txn.Xact, w *work, r heap.Row) (heap.Result, error) {
	if !w.overtaken {
		return heap.Done, nil
	}
	return t.heap.Lock(x, r.TID, w.strength)
}

// conflictUnlessDone turns the heap's refusal to change a locked version into an error.
func conflictUnlessDone(res heap.Result, err error) error {
	if err == nil && res != heap.Done {
		return ErrConflict
	}
	return err
}

// findAndLock returns the version of a key that the statement's snapshot sees,
// with its row lock held. A wait may renew the snapshot (rule R8).
func (t *Table) findAndLock(x *txn.Xact, w *work, ix *Index, key []row.Value) (heap.Row, bool, error) {
	for {
		r, found, err := t.find(x, w, ix, key)
		if found && mayRepeatKeys(x) {
			err = t.refuseSecondRow(x, w, r)
		}
		if !found || err != nil {
			return r, false, err
		}
		t.chooseStrength(w, r)
		id := txn.RowLock(t.rel, r.Root)
		if ix.keysReleased || x.Level() != txn.ReadCommitted || !t.env.Locks.Busy(x.Owner(), id, w.lockMode()) {
			err := t.acquire(x, w, r)
			return r, err == nil, err
		}
		seen := r.Tuple.Xmin()
		if err := t.waitWithoutSnapshot(x, w, ix, id); err != nil {
			return r, false, err
		}
		// The row may have moved, and another may have taken its line pointer.
		if r, found, err = t.heap.Fetch(x, r.Root, w.tuple); found && err == nil {
			w.tuple = r.Tuple
			found, err = t.hasKey(r, ix, key)
		}
		w.overtaken = w.overtaken || !found || r.Tuple.Xmin() != seen
		if found || err != nil {
			return r, err == nil, err
		}
		t.env.Locks.Release(x.Owner(), id, w.lockMode())
	}
}

// hasKey compares a row's indexed columns with a key, without decoding the others.
func (t *Table) hasKey(r heap.Row, ix *Index, key []row.Value) (bool, error) {
	for i := range key {
		v, err := t.schema.DecodeColumn(r.Tuple, ix.key.Column(i))
		if err != nil || row.Compare(v, key[i]) != 0 {
			return false, err
		}
	}
	return true, nil
}

// mayRepeatKeys reports whether x can see two rows with one unique key: a row that
// was deleted after its snapshot, and the row that x then gave the key.
func mayRepeatKeys(x *txn.Xact) bool {
	xid, _ := x.Tree()
	return xid != 0 && x.Level() != txn.ReadCommitted
}

// refuseSecondRow fails with ErrConflict if the lookup that found x's own row r
// leads to another visible one, which a concurrent transaction must have changed.
func (t *Table) refuseSecondRow(x *txn.Xact, w *work, r heap.Row) error {
	if !x.Own(r.Tuple.Xmin()) || row.HasNull(w.search) {
		return nil
	}
	for _, tid := range w.dead.rest {
		_, found, err := t.heap.Fetch(x, tid, w.rival)
		if err != nil {
			return err
		}
		if found {
			return ErrConflict
		}
	}
	return nil
}

// waiter is a statement in Index.waiters.
type waiter struct {
	x    *txn.Xact
	next *waiter
	link **waiter // the pointer that leads here
}

// waitWithoutSnapshot acquires a row lock and leaves x with a newer snapshot. A
// queue of waiters with snapshots would keep every version of a hot row from
// being pruned.
func (t *Table) waitWithoutSnapshot(x *txn.Xact, w *work, ix *Index, id txn.LockID) error {
	self := &w.waiter
	*self = waiter{x: x, next: ix.waiters, link: &ix.waiters}
	if ix.waiters = self; self.next != nil {
		self.next.link = &self.next
	}
	x.EndStatement()
	err := t.env.Locks.Acquire(x.Owner(), id, w.lockMode())
	if !ix.keysReleased {
		if *self.link = self.next; self.next != nil {
			self.next.link = self.link
		}
		x.Statement()
	}
	return err
}

// releaseKey is called before a row loses its key in the index. From then on a key
// no longer identifies a row across snapshots, so waiters need theirs (rule R8).
func (ix *Index) releaseKey() {
	for w := ix.waiters; w != nil; w = w.next {
		w.x.Statement()
	}
	ix.keysReleased, ix.waiters = true, nil
}

// lockLatest locks the row of a visible version and returns its latest version.
func (t *Table) lockLatest(x *txn.Xact, w *work, r heap.Row) (heap.Row, bool, error) {
	// PostgreSQL waits for the newer versions even under NOWAIT and SKIP LOCKED.
	if owner := x.Owner(); owner.NoRowWait && w.strength == heap.ForKeyShare && heap.UpdatedKeepingKeys(r.Tuple, x) {
		owner.NoRowWait = false
		defer func() { owner.NoRowWait = true }()
	}

	t.chooseStrength(w, r)
	if err := t.acquire(x, w, r); err != nil {
		return r, false, err
	}
	if w.strength == heap.ForKeyShare {
		return t.followKey(x, w, r)
	}
	return t.followUpdates(x, w, r)
}

// followUpdates goes from a visible version, whose row lock x holds, to the row's
// latest version, and moves the lock along. It returns false if the row was
// deleted. The statement's snapshot keeps the versions in between from being pruned.
func (t *Table) followUpdates(x *txn.Xact, w *work, r heap.Row) (heap.Row, bool, error) {
	if x.AsOf() == t.env.Txns.Published() && !x.HidesWrites() {
		return r, true, nil
	}
	for {
		latest, found, err := t.heap.Latest(x, r.TID, w.tuple)
		if err != nil {
			return r, false, err
		}
		if x.Hides(latest.Since) || found && x.Hides(latest.Tuple.Xmin()) {
			return r, false, nil // the same SQL statement has changed the row, which it does only once
		}
		if found {
			if w.tuple = latest.Tuple; latest.TID == r.TID {
				return latest, true, nil
			}
		}
		t.m.Mark("table.row-changed-meanwhile")
		w.overtaken = true
		if x.Level() != txn.ReadCommitted {
			return r, false, ErrConflict
		}
		if !found {
			x.Observe(latest.Since)
			t.releaseRow(x, w, r.Root)
			return r, false, nil
		}
		x.Observe(latest.Tuple.Xmin())
		if latest.Root == r.Root {
			return latest, true, nil
		}
		t.releaseRow(x, w, r.Root)
		if err := t.acquire(x, w, latest); err != nil {
			return r, false, err
		}
		r = latest
	}
}

// inRange reports whether a row's key lies within the bounds of a scan.
func (t *Table) inRange(x *txn.Xact, w *work, r heap.Row, s Scan) (bool, error) {
	if s.Heap {
		return true, nil
	}
	ix, err := t.index(x, s.Index)
	if err == nil {
		err = t.decode(w, r)
	}
	if err != nil {
		return false, err
	}
	return ix.between(s.From, s.To, w.values), nil
}
