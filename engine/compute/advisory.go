package compute

import (
	"tornpage/engine/db"
	"tornpage/engine/txn"
)

// start begins the session's next transaction.
func (s *Session) start(level txn.Level) (err error) {
	if s.between == nil {
		s.x, err = s.e.txns.Start(level)
		return err
	}

	s.x, s.between = s.between, nil
	s.x.Restart(level)
	return nil
}

// advisory executes AdvisoryLock and AdvisoryUnlock, and reports whether it has got or released a lock.
func (s *Session) advisory(st *db.Stmt) (bool, error) {
	locks, owner := s.e.lockTable, s.x.Owner()
	if len(st.Key) == 0 {
		locks.ReleaseSessionLocks(owner)
		return true, nil
	}

	key := uint64(st.Key[0].N)
	if len(st.Key) == 2 {
		key = key<<32 | uint64(uint32(st.Key[1].N))
	}
	id, mode := txn.AdvisoryLock(key, len(st.Key)), txn.Share
	if st.ForUpdate {
		mode = txn.Exclusive
	}

	if st.Kind == db.AdvisoryUnlock {
		return locks.ReleaseSessionLock(owner, id, mode), nil
	}
	if st.NoWait {
		if granted, err := locks.TryAdvisory(owner, id, mode); !granted {
			return false, err
		}
	} else if err := locks.Acquire(owner, id, mode); err != nil {
		return false, err
	}
	if st.ForSession {
		locks.KeepForSession(owner, id, mode)
	}
	return true, nil
}
