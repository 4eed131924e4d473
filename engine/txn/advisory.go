package txn

import (
	"slices"

	"tornpage/engine/page"
)

// AdvisoryLock is the lock of a 64-bit key. A key that was given in two parts names another lock than the same key in one.
func AdvisoryLock(key uint64, parts int) LockID {
	return LockID{Kind: KindAdvisory, Rel: page.Rel(key >> 32), Block: uint32(key), Offset: uint16(parts)}
}

// TryAdvisory is TryAcquire that, as in PostgreSQL, passes no waiter even if that one waits for o.
func (l *LockTable) TryAdvisory(o *Owner, id LockID, mode Mode) (bool, error) {
	if k := l.find(id); k != nil && !l.Holds(o, id, mode) {
		for w := k.queue.first; w != nil; w = w.next {
			if w.mode.Conflicts(mode) {
				return false, nil
			}
		}
	}
	return l.TryAcquire(o, id, mode)
}

// KeepForSession makes the last Acquire of a lock outlast savepoints and the transaction, until ReleaseSessionLock.
//
// The session must then run its later transactions with Xact.Restart. They all have one owner, so
// they do not wait for the session's own locks, and deadlock detection sees both kinds of lock.
func (l *LockTable) KeepForSession(o *Owner, id LockID, mode Mode) {
	_, h := l.ownHolds(l.find(id), o, mode)
	if h.sessionCount == 0 {
		o.sessionHolds = append(o.sessionHolds, h)
	}
	h.sessionCount++

	if h.count--; h.count == 0 {
		o.removeHold(h)
	}
}

// ReleaseSessionLock undoes one KeepForSession, and reports whether there was one.
func (l *LockTable) ReleaseSessionLock(o *Owner, id LockID, mode Mode) bool {
	i := slices.IndexFunc(o.sessionHolds, func(h *hold) bool { return h.lock.id == id && h.mode == mode })
	if i < 0 {
		return false
	}

	h := o.sessionHolds[i]
	if h.sessionCount--; h.sessionCount == 0 {
		o.sessionHolds = slices.Delete(o.sessionHolds, i, i+1)
		l.freeIfUnused(h)
	}
	return true
}

// ReleaseSessionLocks undoes every KeepForSession of o.
func (l *LockTable) ReleaseSessionLocks(o *Owner) {
	for _, h := range o.sessionHolds {
		h.sessionCount = 0
		l.freeIfUnused(h)
	}
	o.sessionHolds = nil
}

// HasSessionLocks reports whether o holds locks that outlast its transaction.
func (o *Owner) HasSessionLocks() bool { return len(o.sessionHolds) > 0 }
