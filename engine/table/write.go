package table

import (
	"fmt"

	"tornpage/engine/heap"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// Insert adds a row.
func (t *Table) Insert(x *txn.Xact, values []row.Value) error { return t.insert(x, values, false) }

// InsertAndConfirm is Insert with the further record of PostgreSQL's INSERT ... ON CONFLICT.
func (t *Table) InsertAndConfirm(x *txn.Xact, values []row.Value) error {
	return t.insert(x, values, true)
}

func (t *Table) insert(x *txn.Xact, values []row.Value, confirm bool) error {
	if err := t.Lock(x, txn.RowExclusive); err != nil {
		return err
	}
	if err := t.check(values); err != nil { // of the indexes that there are now
		return err
	}
	w := t.take()
	defer t.give(w)
	t.noteNewVersion(x, values)
	t.entries(w, values)
	defer t.release(x, w)
	if err := t.claimKeys(x, w, nil); err != nil {
		return err
	}
	xid, err := x.XID()
	if err != nil {
		return err
	}
	w.fresh = t.schema.AppendTuple(w.fresh[:0], xid, values)
	tid, err := t.heap.Insert(x, w.fresh)
	if err != nil {
		return err
	}
	t.env.Locks.ClearRow(txn.RowLock(t.rel, tid))
	if err := t.addEntries(w, xid, tid); err != nil || !confirm {
		return err
	}
	return t.heap.Confirm(xid, tid)
}

// check refuses a row that cannot be stored, and notes one that is oversized.
func (t *Table) check(values []row.Value) error {
	if err := t.schema.Check(values); err != nil {
		return err
	}
	for _, ix := range t.indexes {
		if ix.omits(values) {
			continue
		}
		if err := ix.key.Check(values); err != nil {
			return err
		}
		t.noteKeySize(ix, values)
	}
	t.noteRowSize(values)
	return nil
}

// omits reports whether the index is partial and needs no entry for a row.
func (ix *Index) omits(values []row.Value) bool {
	return ix.def.Partial && values[ix.def.Columns[len(ix.def.Columns)-1].Column].IsNull()
}

// entries makes the row's entry of each index. It is empty if the index omits the row.
func (t *Table) entries(w *work, values []row.Value) {
	for i, ix := range t.indexes {
		if w.entry[i] = w.entry[i][:0]; !ix.omits(values) {
			w.entry[i] = ix.key.AppendRow(w.entry[i], values)
		}
	}
}

func (t *Table) addEntries(w *work, xid uint32, tid page.TID) error {
	t.IndexedVersions++
	for i, ix := range t.indexes {
		if len(w.entry[i]) == 0 {
			continue
		}
		if err := ix.tree.Insert(xid, w.entry[i], tid); err != nil {
			return fmt.Errorf("index %q: %w", ix.def.Name, err)
		}
	}
	return nil
}

// Set gives a column a new value, or adds to what it holds.
type Set struct {
	Column int
	Add    bool
	Value  row.Value
}

// Update changes the row with a whole key of a unique index; false: there is
// none.
func (t *Table) Update(x *txn.Xact, index string, key []row.Value, sets []Set) (bool, error) {
	return t.change(x, index, key, updating(sets), func(w *work, r heap.Row) (heap.Result, error) { return t.update(x, w, r, sets) })
}

// Delete removes the row with a whole key of a unique index; false: there is
// none.
func (t *Table) Delete(x *txn.Xact, index string, key []row.Value) (bool, error) {
	return t.change(x, index, key, deleting, func(_ *work, r heap.Row) (heap.Result, error) { return t.delete(x, r) })
}

// Modify is Update, or Delete if there are no sets. It first logs the row's lock if another
// transaction has changed the row meanwhile.
func (t *Table) Modify(x *txn.Xact, index string, key []row.Value, sets []Set) (bool, error) {
	why := deleting
	if len(sets) > 0 {
		why = updating(sets)
	}
	why.isSQL = true
	return t.change(x, index, key, why, func(w *work, r heap.Row) (heap.Result, error) {
		if res, err := t.logLockIfOvertaken(x, w, r); res != heap.Done || err != nil {
			return res, err
		}
		if len(sets) == 0 {
			return t.delete(x, r)
		}
		return t.update(x, w, r, sets)
	})
}

func (t *Table) delete(x *txn.Xact, r heap.Row) (heap.Result, error) {
	x.NoteWrite(t.rel, r.Tuple)
	for _, ix := range t.indexes {
		ix.releaseKey()
	}
	return t.heap.Delete(x, r.TID)
}

// IsUniqueKey reports whether key is a whole key of a unique index, without nulls.
func (t *Table) IsUniqueKey(x *txn.Xact, index string, key []row.Value) bool {
	ix, err := t.index(x, index)
	return err == nil && ix.single(key)
}

// GetLocked locks the row with a whole key of a unique index, and hands its
// latest version to emit (SELECT FOR UPDATE).
func (t *Table) GetLocked(x *txn.Xact, index string, key []row.Value, emit Emit) error {
	_, err := t.change(x, index, key, intent{strength: heap.ForUpdate}, func(w *work, r heap.Row) (heap.Result, error) {
		res, err := t.heap.Lock(x, r.TID, heap.ForUpdate)
		if res == heap.Done && err == nil {
			err = t.emit(w, r, nil, emit)
		}
		return res, err
	})
	if err == ErrStop {
		return nil
	}
	return err
}

// update makes the new version of a row that is locked.
func (t *Table) update(x *txn.Xact, w *work, r heap.Row, sets []Set) (heap.Result, error) {
	if err := t.decode(w, r); err != nil {
		return heap.Done, err
	}
	w.want = append(w.want[:0], w.values...)
	if err := t.apply(w.want, sets); err != nil {
		return heap.Done, err
	}
	inPlace := t.rewrite(w, r, sets)
	if !inPlace {
		if err := t.check(w.want); err != nil {
			return heap.Done, err
		}
	}
	kind, err := t.lockForUpdateKind(x, w, r, sets)
	if err != nil {
		return heap.Done, err
	}
	x.NoteWrite(t.rel, r.Tuple)
	t.noteNewVersion(x, w.want)
	same := func(ix *Index) bool { return ix.key.Same(w.values, w.want) }
	hot := true
	for _, ix := range t.indexes {
		if ix.touched(sets) && !same(ix) {
			hot = false
			ix.releaseKey()
		}
	}
	defer t.release(x, w)
	if hot {
		kind |= heap.KeepsIndexes
	} else {
		t.entries(w, w.want)
		if err := t.claimKeys(x, w, same); err != nil {
			return heap.Done, err
		}
	}
	xid, err := x.XID()
	if err != nil {
		return heap.Done, err
	}
	if !inPlace {
		w.fresh = t.schema.AppendTuple(w.fresh[:0], xid, w.want)
	}
	t.env.Locks.NoteUpdate(txn.RowLock(t.rel, r.Root), xid)
	res, tid, wasHot, err := t.heap.Update(x, r.TID, w.fresh, kind)
	if err != nil || res != heap.Done || wasHot {
		return res, err
	}
	if err := t.env.Locks.MoveRow(x.Owner(), xid, txn.RowLock(t.rel, r.Root), txn.RowLock(t.rel, tid)); err != nil {
		return res, err
	}
	if hot { // but there was no room on the page
		t.entries(w, w.want)
		if err := t.claimKeys(x, w, same); err != nil {
			return res, err
		}
	}
	return res, t.addEntries(w, xid, tid)
}

// rewrite makes the new version out of the old one's bytes, as long as only columns
// change that lie where they lay. False: it has to be built anew.
func (t *Table) rewrite(w *work, r heap.Row, sets []Set) bool {
	w.fresh = append(w.fresh[:0], r.Tuple...)
	for i := range sets {
		if c := sets[i].Column; !t.schema.Put(w.fresh, c, &w.want[c]) {
			return false
		}
	}
	return true
}

// touched reports whether an assignment is to a column of the index.
func (ix *Index) touched(sets []Set) bool {
	for i := range sets {
		if ix.key.Has(sets[i].Column) {
			return true
		}
	}
	return false
}

// apply changes values as told.
func (t *Table) apply(values []row.Value, sets []Set) error {
	for _, s := range sets {
		if s.Column < 0 || s.Column >= len(values) {
			return fmt.Errorf("column %d of table %q, which has %d: %w", s.Column, t.def.Name, len(values), row.ErrType)
		}
		v := s.Value
		if s.Add {
			var err error
			if v, err = row.Add(values[s.Column], v); err != nil {
				return fmt.Errorf("column %q of table %q: %w", t.def.Columns[s.Column].Name, t.def.Name, err)
			}
		}
		values[s.Column] = v
	}
	return nil
}
