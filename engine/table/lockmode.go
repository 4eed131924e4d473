package table

import (
	"tornpage/engine/heap"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// lockModes has the lock table's mode for each strength of a row lock.
var lockModes = [...]txn.Mode{
	heap.ForKeyShare: txn.ForKeyShare, heap.ForShare: txn.ForShare, heap.ForNoKeyUpdate: txn.ForNoKeyUpdate, heap.ForUpdate: txn.ForUpdate,
}

// intent says why a statement locks a row.
type intent struct {
	strength heap.Strength
	sets     []Set // of an update, which needs ForUpdate only for a row whose key it changes
	// isSQL asks for two details of PostgreSQL that only SQL clients can notice. A row that has changed
	// since a repeatable read snapshot fails without a wait, and any update under ForUpdate counts as one of a key.
	isSQL bool
}

var deleting = intent{strength: heap.ForUpdate}

func updating(sets []Set) intent { return intent{strength: heap.ForNoKeyUpdate, sets: sets} }

// lockMode returns the mode in which the statement of w locks rows.
func (w *work) lockMode() txn.Mode { return lockModes[w.strength] }

// chooseStrength strengthens the lock of an update that changes a key of r. That must happen before
// the update waits: if it held the weaker lock meanwhile, a holder of ForKeyShare could deadlock with it.
func (t *Table) chooseStrength(w *work, r heap.Row) {
	if t.changesKey(r, w.sets) {
		w.strength = heap.ForUpdate
	}
}

// changesKey reports whether assignments change a column that a foreign key could refer to.
func (t *Table) changesKey(r heap.Row, sets []Set) bool {
	for _, ix := range t.indexes {
		for _, s := range sets {
			if !ix.def.Unique || ix.def.Partial || !ix.key.Has(s.Column) {
				continue
			}
			old, err := t.schema.DecodeColumn(r.Tuple, s.Column) // the update itself reports an error
			if err != nil || s.Add && s.Value.N != 0 || !s.Add && row.Compare(old, s.Value) != 0 {
				return true
			}
		}
	}
	return false
}

// lockForUpdateKind takes the lock that an update of the row's latest version needs, and returns ChangesKey or 0.
func (t *Table) lockForUpdateKind(x *txn.Xact, w *work, r heap.Row, sets []Set) (heap.UpdateKind, error) {
	id := txn.RowLock(t.rel, r.Root)
	if t.changesKey(r, sets) {
		return heap.ChangesKey, t.env.Locks.Acquire(x.Owner(), id, txn.ForUpdate)
	}
	if w.isSQL && t.env.Locks.Holds(x.Owner(), id, txn.ForUpdate) {
		return heap.ChangesKey, nil
	}
	return 0, nil
}

// acquire takes the row lock of a version that the statement has found.
func (t *Table) acquire(x *txn.Xact, w *work, r heap.Row) error {
	id := txn.RowLock(t.rel, r.Root)
	if w.isSQL && x.Level() != txn.ReadCommitted && t.env.Locks.Busy(x.Owner(), id, w.lockMode()) {
		latest, found, err := t.heap.Latest(x, r.TID, w.rival)
		if err != nil {
			return err
		}
		if !found || latest.KeysUpdated || latest.TID != r.TID && w.strength != heap.ForKeyShare {
			return ErrConflict
		}
	}
	return t.env.Locks.AcquireRow(x.Owner(), id, w.lockMode())
}

func (t *Table) releaseRow(x *txn.Xact, w *work, root page.TID) {
	t.env.Locks.Release(x.Owner(), txn.RowLock(t.rel, root), w.lockMode())
}

// followKey is followUpdates for ForKeyShare. Updates that have kept the row's keys are no
// conflict, even at repeatable read: the lock moves along, and the visible version is returned.
func (t *Table) followKey(x *txn.Xact, w *work, seen heap.Row) (heap.Row, bool, error) {
	for r := seen; x.AsOf() != t.env.Txns.Published() || x.HidesWrites(); {
		latest, found, err := t.heap.Latest(x, r.TID, w.rival)
		if err != nil {
			return r, false, err
		}
		if !found || latest.KeysUpdated || x.Hides(latest.Tuple.Xmin()) {
			return t.followUpdates(x, w, r)
		}
		if latest.Root == r.Root {
			break
		}

		t.releaseRow(x, w, r.Root)
		if err := t.acquire(x, w, latest); err != nil {
			return r, false, err
		}
		r = latest
	}
	return seen, true, nil
}
