package compute

import (
	"cmp"
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/invariant"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/txn"
)

// Session is one connection: at most one transaction at a time. A statement
// that fails fails its transaction, of which only the rollback is left.
type Session struct {
	e         *Engine
	x         *txn.Xact // nil: none
	ending    *txn.Xact // the former x, while it commits and still holds its locks
	between   *txn.Xact // the former x, if the session holds advisory locks through it
	inDDL     bool      // it runs a statement that commits by itself
	block     bool      // x was begun by Begin
	failed    bool      // a statement of the block has failed
	gone      bool      // the client is
	async     bool      // Stmt.Async of the running statement
	lastAsync db.Token  // of the session's newest asynchronous commit
	touched   []touch
	sets      []table.Set
	frozen    table.Rows  // of InsertFrozen, while it runs
	projected []row.Value // the row being returned
}

// touch is what a transaction has done to a table, for autovacuum.
type touch struct {
	t                          *table.Table
	inserted, updated, deleted uint64
}

// NewSession makes a session (db.Backend).
func (e *Engine) NewSession() db.Session { return &Session{e: e} }

var _ db.Freezer = (*Session)(nil)

// Cancel makes a statement that waits for a lock fail, and all after it.
func (s *Session) Cancel() {
	s.gone = true
	s.Interrupt()
}

// Interrupt fails a statement that is waiting for a lock.
func (s *Session) Interrupt() {
	if s.x != nil {
		s.e.lockTable.Cancel(s.x.Owner(), errCancelled)
	}
}

// LockOwner returns the owner of the open transaction's locks, or nil.
func (s *Session) LockOwner() *txn.Owner {
	if x := cmp.Or(s.x, s.ending, s.between); x != nil {
		return x.Owner()
	}
	return nil
}

// Close rolls back what is open and flushes the session's asynchronous commits, so
// that a clean shutdown loses none.
func (s *Session) Close() {
	if s.x != nil {
		s.end(false)
	}
	s.block, s.failed = false, false
	if s.between != nil {
		s.e.lockTable.ReleaseSessionLocks(s.between.Owner())
	}
	s.e.flushAsync(s.lastAsync)
}

// Execute executes statements up to the first that fails, and adds a result for
// each (db.Session).
func (s *Session) Execute(stmts []db.Stmt, out *db.Results) {
	for i := range stmts {
		out.Add()
		if !s.execute(&stmts[i], out) {
			break
		}
	}
	if s.failed && s.x != nil {
		s.abortFailed()
	}
	out.State = s.state()
}

// abortFailed rolls back the innermost savepoint, or else the whole transaction, as
// soon as a statement fails, so that others need not wait for the client's rollback.
func (s *Session) abortFailed() {
	if name, ok := s.x.InnermostSavepoint(); ok {
		_ = s.rollbackTo(name) // it is open
	} else {
		s.end(false)
	}
}

func (s *Session) rollbackTo(name string) error {
	if s.x == nil {
		return fmt.Errorf("%w: %q is not open in this transaction", txn.ErrNoSavepoint, name)
	}
	dead, err := s.x.RollbackTo(name)
	if len(dead) > 0 {
		s.e.logAbortTree(dead[0], dead[1:])
	}
	return err
}

func (s *Session) state() db.State {
	switch {
	case s.failed:
		return db.Failed
	case s.block:
		return db.Open
	}
	return db.Idle
}

// execute executes one statement; false: it failed.
func (s *Session) execute(st *db.Stmt, out *db.Results) bool {
	r := out.Last()
	if err := s.e.usable(); err != nil {
		s.drop()
		r.Fail(db.Errorf(db.CodeClosed, "connect again", "%v", err))
		return false
	}
	if s.gone {
		r.Fail(errorOf(errCancelled))
		return false
	}
	if err := s.refused(st); err != nil {
		s.failed = s.block
		r.Fail(err)
		return false
	}
	s.async = st.Async
	if st.Kind.Control() {
		return s.control(st, r)
	}
	var err error
	switch st.Kind {
	case db.CreateTable, db.CreateIndex, db.DropTable, db.Vacuum:
		err = s.alone(st, r)
	default:
		err = s.within(st, out)
		r = out.Last()
	}
	if err != nil {
		outcome := r.Outcome // it tells an unknown commit from an abort (D7)
		r.Fail(errorOf(err))
		r.Outcome = outcome
	}
	return err == nil
}

// refused gives the reason why a statement is not executed.
func (s *Session) refused(st *db.Stmt) *db.Error {
	if err := st.Refused(s.state()); err != nil || !s.e.reader {
		return err
	}
	return readOnly(st)
}

// drop forgets the transaction of a boot that has failed.
func (s *Session) drop() {
	if s.x != nil {
		s.x.Abandon()
		s.x = nil
	}
	s.block, s.failed, s.touched = false, false, s.touched[:0]
}

// within executes a statement in the session's transaction, or in one of its
// own.
func (s *Session) within(st *db.Stmt, out *db.Results) error {
	if err := s.e.refresh(); err != nil { // before the snapshot, which is to fit the definitions
		s.failed = s.block
		return err
	}
	if s.x == nil {
		if err := s.start(txn.ReadCommitted); err != nil {
			return err
		}
	}
	if st.Snapshot != db.ReuseSnapshot || s.x.Snapshot() == nil {
		s.x.Statement()
	}
	if sn := s.x.Snapshot(); sn != nil {
		out.Last().At = sn.LSN
	}
	err := s.statement(st, out)
	err = cmp.Or(s.x.Doomed(), err) // a unique violation, say, might not occur in any serial order
	if s.conflicted() {
		err = errConflict
	}
	switch {
	case s.e.failed != nil && err != nil:
		s.drop()
		return err
	case err != nil && s.block:
		s.failed = true
		s.x.EndStatement()
		return err
	case err != nil:
		s.end(false)
		return err
	}
	out.Last().At = s.x.ReadLSN() // it may have waited for a row and read a newer version
	if keep := st.Snapshot == db.HoldSnapshot || st.Snapshot == db.ReuseSnapshot; !keep || !s.block {
		s.x.EndStatement()
	}
	if s.block {
		return nil
	}
	r := out.Last()
	xid, _ := s.x.Tree()
	r.Outcome = s.end(true)
	if xid == 0 && r.Outcome.Status == db.Committed {
		r.Outcome.Token = r.At
	}
	return failure(r.Outcome)
}

// conflicted reports that the statement's snapshot is cancelled, so that nothing
// that it has read counts. That happens on a replica only.
func (s *Session) conflicted() bool {
	sn := s.x.Snapshot()
	return sn != nil && sn.Cancelled()
}

// end ends the transaction.
func (s *Session) end(commit bool) (o db.Outcome) {
	x := s.x
	s.x, s.ending = nil, x
	if x.Owner().HasSessionLocks() {
		s.between = x
	}
	switch {
	case s.e.failed != nil:
		x.Abandon()
		o = unknown(s.e.failed)
		if !commit {
			o = aborted(db.WhyRollback, nil)
		}
	case commit:
		if o = s.e.commitXact(x, s.async, nil); s.async {
			s.lastAsync = max(s.lastAsync, o.Token)
		}
	default:
		s.e.abortXact(x)
		o = db.Outcome{Status: db.Aborted, Why: db.WhyRollback}
	}
	s.ending = nil
	for _, t := range s.touched {
		t.t.Counters.Ended(t.inserted, t.updated, t.deleted, o.Status == db.Committed)
	}
	s.touched = s.touched[:0]
	return o
}

// control executes a statement about transactions.
func (s *Session) control(st *db.Stmt, r *db.Result) bool {
	switch st.Kind {
	case db.Begin:
		return s.begin(st, r)
	case db.Commit:
		if s.failed { // the outcome says that it was rolled back
			r.Outcome = s.endBlock(false)
			return true
		}
		if err := s.x.PrepareCommit(); err != nil {
			r.Fail(errorOf(err))
			s.endBlock(false)
			return false
		}
		o := s.endBlock(true)
		if err := failure(o); err != nil {
			r.Fail(errorOf(err))
		}
		r.Outcome = o
		return o.Status == db.Committed
	case db.Rollback:
		r.Outcome = s.endBlock(false)
		return true
	}
	return s.savepoint(st, r)
}

func (s *Session) begin(st *db.Stmt, r *db.Result) bool {
	if err := s.start(txn.Level(st.Level)); err != nil {
		r.Fail(errorOf(err))
		return false
	}
	s.block = true
	return true
}

// endBlock ends a transaction block. Its transaction may be gone already.
func (s *Session) endBlock(commit bool) db.Outcome {
	s.block, s.failed = false, false
	if s.x == nil && commit {
		invariant.Broken("C8", "a transaction block without a transaction")
	}
	if s.x == nil {
		return db.Outcome{Status: db.Aborted, Why: db.WhyRollback}
	}
	return s.end(commit)
}

// savepoint executes Savepoint, RollbackTo and Release.
func (s *Session) savepoint(st *db.Stmt, r *db.Result) bool {
	var err error
	switch st.Kind {
	case db.Savepoint:
		if err = s.x.Savepoint(st.Name); err == nil && st.Snapshot == db.PinnedSnapshot {
			s.x.PinSnapshot()
		}
	case db.Release:
		err = s.x.Release(st.Name)
	default:
		if err = s.rollbackTo(st.Name); err == nil {
			s.failed = false
		}
	}
	if err == nil {
		return true
	}
	r.Fail(errorOf(err))
	s.failed = true
	return false
}

// touch notes what a statement did.
func (s *Session) touch(t *table.Table, inserted, updated, deleted uint64) {
	for i := range s.touched {
		if s.touched[i].t == t {
			s.touched[i].inserted += inserted
			s.touched[i].updated += updated
			s.touched[i].deleted += deleted
			return
		}
	}
	s.touched = append(s.touched, touch{t, inserted, updated, deleted})
}
