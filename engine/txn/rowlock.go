package txn

// The modes of row locks. As in PostgreSQL, each conflicts like one mode of table locks.
const (
	ForKeyShare    = AccessShare     // keeps the row from being deleted, and its keys from changing
	ForShare       = RowShare        // keeps the row from changing
	ForNoKeyUpdate = Exclusive       // changes the row, but none of its keys
	ForUpdate      = AccessExclusive // deletes the row, or changes a key
)

// AcquireRow is Acquire for a row. ForKeyShare does not wait for a transaction that is updating the
// row, so it also takes the locks of the places to which that transaction has moved the row.
func (l *LockTable) AcquireRow(o *Owner, id LockID, mode Mode) error {
	err := l.Acquire(o, id, mode)
	if mode != ForKeyShare {
		return err
	}

	for k := l.find(id); err == nil && l.isMoving(k); k = l.find(id) {
		id = k.movedTo
		err = l.Acquire(o, id, mode)
	}
	return err
}

// isMoving reports whether a running transaction has given the row of k, which may be nil, another lock.
func (l *LockTable) isMoving(k *lock) bool {
	return k != nil && k.movedBy != 0 && l.t.Running(k.movedBy)
}

// ClearRow is called when a new version takes a place. It drops the locks ForKeyShare that have stayed
// there since an update moved their row away, or was rolled back.
func (l *LockTable) ClearRow(id LockID) {
	k := l.find(id)
	if k == nil {
		return
	}
	for h := k.first; h != nil; {
		next := h.lockNext
		if h.mode == ForKeyShare && h.owner.lock != k { // a waiter's place in the queue depends on what it holds
			l.drop(h)
		}
		h = next
	}
}

// MoveRow records that o has updated under xid a row whose lock it holds, and that the new
// version has another lock. Those who hold the old lock ForKeyShare get the new one too.
func (l *LockTable) MoveRow(o *Owner, xid uint32, from, to LockID) error {
	l.ClearRow(to)
	old := l.find(from)
	if old.granted[ForKeyShare] > 0 {
		// Somebody may still hold the lock for a row that was in the new place before.
		if err := l.Acquire(o, to, ForNoKeyUpdate); err != nil {
			return err
		}
	}
	old.movedBy, old.movedTo = xid, to

	for h := old.first; h != nil; h = h.lockNext {
		if h.mode != ForKeyShare || h.owner == o || l.Holds(h.owner, to, ForKeyShare) {
			continue
		}
		l.grant(l.find(to), h.owner, ForKeyShare)
		h.owner.moveLastHoldBehind(h)
	}
	return nil
}

// moveLastHoldBehind makes the newest hold as old as an earlier one, so that a rollback to a
// savepoint releases both or neither.
func (o *Owner) moveLastHoldBehind(earlier *hold) {
	h := o.last
	h.seq = earlier.seq
	if h.ownerPrev == earlier {
		return
	}

	o.last, h.ownerPrev.ownerNext = h.ownerPrev, nil
	h.ownerPrev, h.ownerNext = earlier, earlier.ownerNext
	earlier.ownerNext.ownerPrev, earlier.ownerNext = h, h
}
