package compute

import (
	"tornpage/engine/txn"
	"tornpage/engine/wal"
)

// Standbys are the synchronous standbys of a storage that does not wait for them itself.
// standby.Writer implements it.
type Standbys interface {
	// Released returns the LSN up to which commits need not wait any more.
	Released() wal.LSN
	// WaitReleased blocks until Released has reached lsn.
	WaitReleased(lsn wal.LSN) error
}

// WaitForStandbys makes each commit wait for the standbys after its own WAL flush, as PostgreSQL's
// SyncRepWaitForLSN does. Nothing else waits for them. Call it before Open.
func (e *Engine) WaitForStandbys(s Standbys) { e.standbys = s }

// commitLog returns what commits wait for.
func (e *Engine) commitLog() txn.Log {
	if e.standbys == nil {
		return e.st
	}
	return replicatedLog{e.st, e.standbys}
}

// replicatedLog is a log that counts as durable once the standbys have released it, too.
type replicatedLog struct {
	local    txn.Log
	standbys Standbys
}

func (l replicatedLog) Durable() wal.LSN { return min(l.local.Durable(), l.standbys.Released()) }

func (l replicatedLog) WaitDurable(lsn wal.LSN) error {
	if err := l.local.WaitDurable(lsn); err != nil {
		return err
	}
	return l.standbys.WaitReleased(lsn)
}
