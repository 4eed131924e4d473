package session

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

// transaction is the session's explicit or implicit transaction. The backend's
// block opens only when a statement needs it.
type transaction struct {
	revertible
	active, explicit, failed bool
	savepoints               []savepoint
	isolation                string // as it was set; read uncommitted runs as read committed

	// unreported is why the backend has failed or rolled back the transaction without the client's knowledge.
	unreported error

	triesToWrite    bool // it has a write, even one that failed before it had a plan
	hasWritten      bool
	usedSequence    bool
	hasSnapshot     bool
	snapshotVersion int64 // of the catalog, as a repeatable read snapshot sees it

	countedAsDDL bool             // in Engine.activeDDL
	baseCatalog  *catalog.Catalog // when the catalog was locked
	resources    []string         // registered by then, or by this transaction
}

// revertible is the state that ROLLBACK TO restores.
type revertible struct {
	catalog     *catalog.Catalog // with the transaction's changes; nil unless it holds the catalog lock
	lasting     settings         // to keep after a commit; nil if there was no SET
	readOnly    bool
	changedRows bool
}

type savepoint struct {
	id       uint64
	name     string
	state    revertible
	settings settings
}

var transactionTags = map[ast.TransactionStmtKind]string{
	ast.TransactionStmtKind_TRANS_STMT_BEGIN:       "BEGIN",
	ast.TransactionStmtKind_TRANS_STMT_START:       "START TRANSACTION",
	ast.TransactionStmtKind_TRANS_STMT_COMMIT:      "COMMIT",
	ast.TransactionStmtKind_TRANS_STMT_ROLLBACK:    "ROLLBACK",
	ast.TransactionStmtKind_TRANS_STMT_SAVEPOINT:   "SAVEPOINT",
	ast.TransactionStmtKind_TRANS_STMT_RELEASE:     "RELEASE",
	ast.TransactionStmtKind_TRANS_STMT_ROLLBACK_TO: "ROLLBACK",
}

// Status is the transaction status of ReadyForQuery: 'I', 'T' or 'E'.
func (s *Session) Status() byte {
	switch {
	case s.tx.failed:
		return 'E'
	case s.tx.explicit:
		return 'T'
	}
	return 'I'
}

// Admit refuses statements in a failed transaction, except those that end it.
func (s *Session) Admit(st *Statement) error {
	if s.tx.failed && st.node != nil && st.Info.Command != "COMMIT" && st.Info.Command != "ROLLBACK" {
		return pgerr.New(pgerr.FailedTransaction, "current transaction is aborted, commands ignored until end of transaction block")
	}
	return nil
}

// Savepoint identifies the innermost savepoint, or is 0. A later savepoint has a higher number.
func (s *Session) Savepoint() uint64 {
	if len(s.tx.savepoints) == 0 {
		return 0
	}
	return s.tx.savepoints[len(s.tx.savepoints)-1].id
}

func levelOf(name string) db.Level {
	switch name {
	case db.RepeatableRead.String():
		return db.RepeatableRead
	case db.Serializable.String():
		return db.Serializable
	}
	return db.ReadCommitted
}

// begin starts an implicit transaction, unless one is active.
func (s *Session) begin() {
	if !s.tx.active {
		s.tx.active, s.tx.readOnly = true, s.engine.replica || s.current["default_"+readOnly] == "on"
		s.tx.isolation = cmp.Or(s.current["default_"+isolation], db.ReadCommitted.String())
		s.ctx.Level, s.ctx.Start = levelOf(s.tx.isolation), s.engine.m.Wall()
	}
}

func (s *Session) openBlock() {
	if !s.ctx.Conn.InBlock() {
		s.ctx.Conn.Begin(s.ctx.Level)
	}
}

// takeSnapshot opens the block, and fixes the snapshot of a repeatable read transaction.
func (s *Session) takeSnapshot() error {
	if s.openBlock(); s.ctx.Level == db.ReadCommitted || s.tx.hasSnapshot {
		return nil
	}
	stamp, err := catalog.ReadStamp(s.ctx.Conn, db.DefaultSnapshot)
	s.tx.hasSnapshot, s.tx.snapshotVersion = err == nil, stamp.Version
	return err
}

// FixSnapshot takes the snapshot of a repeatable read transaction before st runs. PostgreSQL
// does so when it parses or binds a query or a write, even one that uses no table.
func (s *Session) FixSnapshot(st *Statement) error {
	level := s.ctx.Level
	if !s.tx.active {
		level = levelOf(s.current["default_"+isolation])
	}
	if _, isCopy := st.node.(*ast.CopyStmt); isCopy || !st.needsPlan() || level == db.ReadCommitted {
		return nil
	}
	s.begin()
	if err := s.takeSnapshot(); err != nil {
		return s.fail(err)
	}
	return nil
}

// Sync commits the implicit transaction, if there is one.
func (s *Session) Sync() error {
	if !s.tx.active || s.tx.explicit {
		return nil
	}
	return s.commit()
}

// SyncWithNotices is Sync, and sends the commit's warnings to out.
func (s *Session) SyncWithNotices(out Output) error {
	s.out = out
	err := s.Sync()
	s.out, s.interrupt = nil, nil
	s.serial++ // a cancel request during the commit must not interrupt the next statement
	return err
}

func (s *Session) commit() error {
	err := s.runDeferredChecks()
	if err == nil && (s.tx.hasWritten || s.tx.usedSequence) {
		err = s.saveSequences()
	}
	if err != nil {
		s.rollback()
		return err
	}
	commit := s.ctx.Conn.Commit
	// DDL always commits synchronously, because tables that it leaves unused are dropped next.
	if s.current[synchronousCommit] == "off" && !s.tx.countedAsDDL {
		commit = s.ctx.Conn.CommitAsync
	}
	if err := commit(); err != nil {
		if s.tx.catalog != nil && pgerr.Is(err, pgerr.ResolutionUnknown) {
			s.engine.cfg.SingleNode = false // the catalog may change at any later time
		}
		s.tx.changedRows = false
		s.end(nil) // which resources are garbage may be unknown
		return err
	}
	if onCommit := s.engine.cfg.OnCommit; onCommit != nil && s.tx.hasWritten {
		onCommit(s.current["application_name"])
	}
	if warning := s.ctx.Conn.TakeCommitWarning(); warning != "" {
		s.warn(pgerr.Warning, warning)
	}
	if s.tx.lasting != nil {
		s.committed = s.tx.lasting
	}
	if s.tx.catalog != nil {
		s.engine.catalog = s.tx.catalog // saves the next load, which still checks its stamp
	}
	s.end(cmp.Or(s.tx.catalog, s.tx.baseCatalog))
	return nil
}

func (s *Session) runDeferredChecks() error {
	if !s.ctx.HasDeferredChecks() {
		return nil
	}
	if err := s.refreshCatalog(); err != nil {
		return err
	}
	return s.ctx.RunDeferredChecks()
}

func (s *Session) rollback() {
	s.ctx.Conn.Rollback()
	s.tx.changedRows = false
	s.end(s.tx.baseCatalog)
}

// end forgets the transaction, and discards the resources that the surviving catalog does not use.
func (s *Session) end(surviving *catalog.Catalog) {
	if s.tx.countedAsDDL {
		s.engine.activeDDL--
		s.engine.epoch++
	}
	if surviving != nil {
		s.engine.discard(surviving.Garbage(s.tx.resources))
	}
	if s.tx.lasting != nil {
		s.useSettings(s.committed)
	}
	if onWriteEnd := s.engine.cfg.OnWriteEnd; onWriteEnd != nil && s.tx.triesToWrite {
		onWriteEnd(s.tx.changedRows)
	}
	s.ctx.DiscardDeferredChecks()
	s.tx = transaction{}
	s.ended++
}

// Abort fails the transaction after an error outside the session, such as a
// malformed parameter. Locks taken since the last savepoint are released at once.
func (s *Session) Abort() {
	if s.tx.failed && len(s.tx.savepoints) == 0 {
		return // nothing is left to roll back
	}
	explicit := s.tx.explicit
	if last := len(s.tx.savepoints) - 1; last < 0 {
		s.rollback()
	} else if err := s.rollbackTo(last); err != nil {
		s.rollback()
		s.tx.unreported = pgerr.New(pgerr.SerializationFailure, "the whole transaction was rolled back, including its savepoints: %s", pgerr.From(err).Message)
	}
	s.tx.active, s.tx.explicit, s.tx.failed = explicit, explicit, explicit
}

func (s *Session) rollbackTo(i int) error {
	target := s.tx.savepoints[i]
	s.tx.savepoints, s.tx.revertible, s.tx.failed = s.tx.savepoints[:i+1], target.state, false
	s.tx.unreported = nil
	s.useSettings(target.settings)
	return s.ctx.Conn.Run(db.Stmt{Kind: db.RollbackTo, Name: strconv.Itoa(i)})
}

func (s *Session) control(st *Statement, n *ast.TransactionStmt) (tag string, err error) {
	if !st.checked {
		var u syntax.Usage
		if st.checked = u.Use(n, "Kind", "Options", "SavepointName"); !st.checked {
			return "", u.Err
		}
	}
	switch tag = st.Info.Command; {
	case tag == "":
		return "", pgerr.Unsupported("two-phase commit")
	case n.SavepointName != "":
		return tag, s.savepoint(tag, n.SavepointName)
	case tag != "COMMIT" && tag != "ROLLBACK":
		if s.tx.explicit {
			s.warn(pgerr.ActiveTransaction, "there is already a transaction in progress")
		}
		if len(n.Options) > 0 {
			err = s.setTransaction(n.Options, "")
		}
		s.tx.explicit = true // even after an error, so that the next statements do not commit on their own
		return tag, err
	case !s.tx.explicit:
		s.warn(pgerr.NoActiveTransaction, "there is no transaction in progress")
	}
	if tag == "COMMIT" && !s.tx.failed {
		return tag, s.commit()
	}
	s.rollback()
	return "ROLLBACK", nil
}

// savepoint runs SAVEPOINT, RELEASE or ROLLBACK TO. The backend knows savepoints by their depth.
func (s *Session) savepoint(command, name string) error {
	if !s.tx.explicit {
		return pgerr.New(pgerr.NoActiveTransaction, "savepoints can only be used in transaction blocks")
	}
	if command == "SAVEPOINT" {
		s.openBlock()
		err := s.ctx.Conn.Run(db.Stmt{Kind: db.Savepoint, Name: strconv.Itoa(len(s.tx.savepoints))})
		if err == nil {
			s.savepointCount++
			s.tx.savepoints = append(s.tx.savepoints, savepoint{s.savepointCount, strings.Clone(name), s.tx.revertible, s.current})
		}
		return err
	}
	for i, candidate := range slices.Backward(s.tx.savepoints) {
		switch {
		case candidate.name != name:
		case command == "ROLLBACK":
			return s.rollbackTo(i)
		default:
			s.tx.savepoints, s.tx.readOnly = s.tx.savepoints[:i], candidate.state.readOnly
			return s.ctx.Conn.Run(db.Stmt{Kind: db.Release, Name: strconv.Itoa(i)})
		}
	}
	if s.tx.failed && s.tx.unreported != nil {
		return s.tx.unreported
	}
	return pgerr.New(pgerr.InvalidSavepoint, "savepoint %q does not exist", name)
}
