package compute

import (
	"tornpage/engine/db"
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
	// Confirmed returns the LSN up to which the standbys have the log. It is below Released if waits were cancelled.
	Confirmed() wal.LSN
}

// warningUnconfirmed is the db.Outcome.Text of a commit whose wait for the standbys was cancelled.
const warningUnconfirmed = "the wait for the synchronous standby was cancelled: the transaction is committed on this server, but a failover may lose it"

// committed returns the outcome of a commit that has been published.
func (e *Engine) committed(lsn wal.LSN, async bool) db.Outcome {
	o := db.Outcome{Status: db.Committed, Token: lsn}
	if e.standbys != nil && !async && e.standbys.Confirmed() < lsn {
		e.m.Mark("commit.unconfirmed")
		o.Text = warningUnconfirmed
	}
	return o
}

// WaitForStandbys makes each commit wait for the standbys after its own WAL flush, as PostgreSQL's
// SyncRepWaitForLSN does. Nothing else waits for them. Call it before Open.
func (e *Engine) WaitForStandbys(s Standbys) { e.standbys = s }

// AllowCancel lets clients end a commit's wait for the standbys, through a function such as
// standby.Writer.CancelWait. It requires PublishOnWake.
func (e *Engine) AllowCancel(cancelWait func(commit wal.LSN) bool) { e.cancelWait = cancelWait }

// CancelCommitWait ends the session's wait for the standbys, and reports whether it had one. The commit succeeds with a warning.
func (s *Session) CancelCommitWait() bool {
	x := s.ending
	if s.inDDL {
		x = s.e.ddlCommit
	}
	if x == nil || s.e.cancelWait == nil {
		return false
	}
	xid, _ := x.Tree()
	return s.e.cancelWait(s.e.queue.LSNOf(xid))
}

// PublishOnWake makes each commit visible when its own session runs again, as in PostgreSQL, and
// not in LSN order. The session calls onWake just before, which may block. Call it before Open.
func (e *Engine) PublishOnWake(onWake func()) { e.onWake = onWake }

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
