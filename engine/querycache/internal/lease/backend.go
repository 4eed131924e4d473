package lease

import (
	"slices"

	"tornpage/engine/db"
)

// Serving implements db.Backend.
func (t *Tracker) Serving() bool { return t.backend.Serving() }

// Vouch implements db.Backend: it reports whether no other writer has taken over.
func (t *Tracker) Vouch() bool { return t.backend.Vouch() }

// Do implements db.Backend.
func (t *Tracker) Do(req *db.Request, resp *db.Response) {
	t.awaitGrace()
	if !req.Op.Writes() || req.Rollback {
		t.backend.Do(req, resp)
		return
	}
	tables := TablesOfKeys(nil, req.Keys)
	t.beginCommit(tables)
	t.backend.Do(req, resp)
	if resp.Outcome.Status != db.Unknown {
		t.endCommit(tables)
	}
}

// NewSession implements db.Backend.
func (t *Tracker) NewSession() db.Session {
	return &session{Session: t.backend.NewSession(), tracker: t}
}

// session collects the tables that a transaction writes. It sits below SQL, so it
// also sees the writes of triggers and cascades.
type session struct {
	db.Session
	tracker *Tracker
	state   db.State
	written []Table // since the session was last idle
}

// TableWritten returns the Table that a writing statement invalidates.
func TableWritten(stmt *db.Stmt) Table {
	if stmt.Kind == db.Insert || stmt.Kind == db.Update || stmt.Kind == db.Delete {
		return TableNamed(stmt.Table)
	}
	return Catalog
}

func (s *session) Execute(stmts []db.Stmt, out *db.Results) {
	s.tracker.awaitGrace()
	commits := s.collect(stmts)
	if commits {
		s.tracker.beginCommit(s.written)
	}
	s.Session.Execute(stmts, out)
	if commits && !inDoubt(out) {
		s.tracker.endCommit(s.written)
	}
	if s.state = out.State; s.state == db.Idle {
		s.written = s.written[:0]
	}
}

// collect adds a batch's writes to s.written and reports whether it may commit any.
func (s *session) collect(stmts []db.Stmt) (commits bool) {
	inBlock := s.state != db.Idle
	for i := range stmts {
		switch stmt := &stmts[i]; {
		case stmt.Kind == db.Begin:
			inBlock = true
		case stmt.Kind == db.Rollback:
			inBlock = false
		case stmt.Kind == db.Commit:
			commits = true
		case stmt.Kind.Writes():
			commits = commits || !inBlock
			if table := TableWritten(stmt); !slices.Contains(s.written, table) {
				s.written = append(s.written, table)
			}
		}
	}
	return commits && len(s.written) > 0
}

func inDoubt(results *db.Results) bool {
	for i := range results.Len() {
		if results.At(i).Outcome.Status == db.Unknown {
			return true
		}
	}
	return false
}
