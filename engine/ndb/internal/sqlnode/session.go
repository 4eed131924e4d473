package sqlnode

import (
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/row"
)

// session executes one connection's statements at read committed.
type session struct {
	node       *Node
	txn        *transaction
	state      db.State
	savepoints []savepoint
	cancelled  bool

	values, selected []row.Value
	merged           []proto.ScanRow
}

type savepoint struct {
	name string
	undo int // length of the transaction's undo list

	pinned  bool     // by db.PinnedSnapshot
	written []string // the tables changed since then
}

// A schema change reaches the catalog's primary replica last, so a statement may have
// to fetch the definition more than once.
const (
	schemaAttempts = 10
	schemaPause    = time.Millisecond
)

func cancelled() error { return db.Errorf(db.CodeCancelled, "", "the statement was cancelled") }

// NewSession implements db.Backend.
func (n *Node) NewSession() db.Session { return &session{node: n, txn: n.newTransaction()} }

// Cancel implements db.Session.
func (s *session) Cancel() {
	s.cancelled = true
	s.Interrupt()
}

// Interrupt implements db.Session.
func (s *session) Interrupt() {
	if !s.txn.committing {
		s.txn.fail(cancelled())
	}
}

// Close implements db.Session.
func (s *session) Close() { s.txn.abort() }

// Execute implements db.Session.
func (s *session) Execute(stmts []db.Stmt, out *db.Results) {
	for first := out.Len(); out.Len()-first < len(stmts); {
		rest := stmts[out.Len()-first:]
		out.Add()
		if err := s.execute(rest, out); err != nil {
			s.fail(out.Last(), err)
			break
		}
	}
	out.State = s.state
}

func (s *session) fail(r *db.Result, err error) {
	outcome := r.Outcome
	r.Fail(proto.ClientError(err))
	if s.state != db.Idle {
		s.state = db.Failed
	} else if r.Outcome = outcome; outcome.Status == 0 {
		r.Outcome = aborted(err)
	}
	// Release the locks at once, unless a rollback to a savepoint can still use them.
	if broken := s.txn.broken; len(s.savepoints) == 0 {
		s.txn.abort()
	} else if broken != nil {
		s.txn.abort()
		s.txn.broken = broken
	}
}

// execute executes the first statement, and with an insert those that can be sent with it.
func (s *session) execute(stmts []db.Stmt, out *db.Results) (err error) {
	st := &stmts[0]
	switch refused := st.Refused(s.state); {
	case s.cancelled:
		return cancelled()
	case st.Kind == db.Begin && st.Level != db.ReadCommitted:
		return db.Errorf(db.CodeNotSupported, "use read committed, and lock what must not change with for update",
			"isolation level %v: NDB offers only read committed", st.Level)
	case refused != nil:
		return refused
	case st.Kind.Advisory():
		return db.Errorf(db.CodeNotSupported, "lock a row with FOR UPDATE, or use another design", "advisory locks on ndb")
	case st.Kind.Control():
		return s.control(st, out.Last())
	case st.Kind == db.CreateTable || st.Kind == db.CreateIndex || st.Kind == db.DropTable:
		return s.changeSchema(st, out.Last())
	}
	for attempt := range schemaAttempts {
		if err = s.access(stmts, out); err != proto.ErrSchemaVersion {
			break
		}
		delete(s.node.schemas, st.Table)
		out.Last().Fail(nil) // discards its rows
		s.node.m.Sleep(time.Duration(attempt) * schemaPause)
	}
	r := out.Last()
	if r.At = s.txn.seen; err == nil && s.state == db.Idle {
		r.Outcome, err = s.txn.commit()
	}
	return err
}

func (s *session) access(stmts []db.Stmt, out *db.Results) error {
	st := &stmts[0]
	if st.Kind == db.LockTable {
		return s.lockTable(st, out.Last())
	}
	if err := s.checkPinned(st); err != nil {
		return err
	}
	_, cached := s.node.schemas[st.Table]
	t, err := s.table(st.Table)
	if err != nil {
		return err
	}
	lastCall := s.node.lastCall
	switch st.Kind {
	case db.Insert:
		err = s.insert(t, stmts, out)
	case db.Update, db.Delete:
		err = s.modify(t, st, out.Last())
	case db.Get, db.Scan:
		err = s.read(t, st, out)
	case db.Check:
		err = s.check(t.Def.Name, out)
	case db.Vacuum: // there are no dead rows; it serves as CHECKPOINT
		err = s.txn.awaitCheckpoint()
	default:
		err = db.Errorf(db.CodeNotSupported, "", "%v on NDB", st.Kind)
	}
	if err != nil && cached && lastCall == s.node.lastCall { // no data node has confirmed the definition
		return proto.ErrSchemaVersion
	}
	return err
}

// checkPinned refuses a read that must not see the transaction's own writes, since rows have no older versions.
func (s *session) checkPinned(st *db.Stmt) error {
	for i := range s.savepoints {
		switch sp := &s.savepoints[i]; {
		case !sp.pinned:
		case !slices.Contains(sp.written, st.Table):
			if st.Kind.Writes() {
				sp.written = append(sp.written, st.Table)
			}
		case st.Snapshot == db.PinnedSnapshot:
			return db.Errorf(db.CodeNotSupported, "use two statements", "reading a table that WITH has changed, on ndb")
		}
	}
	return nil
}

func (s *session) control(st *db.Stmt, r *db.Result) (err error) {
	switch st.Kind {
	case db.Begin:
		s.state = db.Open
	case db.Commit, db.Rollback:
		if st.Kind == db.Commit && s.state == db.Open {
			r.Outcome, err = s.txn.commit()
		} else {
			s.txn.abort()
			r.Outcome = db.Outcome{Status: db.Aborted, Why: db.WhyRollback}
		}
		s.state, s.savepoints = db.Idle, nil
	case db.Savepoint:
		s.savepoints = append(s.savepoints, savepoint{name: st.Name, undo: len(s.txn.undo), pinned: st.Snapshot == db.PinnedSnapshot})
	default:
		err = s.endSavepoint(st)
	}
	s.txn.keepUndo = len(s.savepoints) > 0
	return err
}

func (s *session) endSavepoint(st *db.Stmt) error {
	for i, sp := range slices.Backward(s.savepoints) {
		if sp.name != st.Name {
			continue
		}
		if st.Kind == db.Release {
			s.savepoints = s.savepoints[:i]
			return nil
		}
		s.savepoints, s.state = s.savepoints[:i+1], db.Open
		return s.txn.undoTo(sp.undo)
	}
	return db.Errorf(db.CodeRequest, "", "no such savepoint: %q is not open in this transaction", st.Name)
}
