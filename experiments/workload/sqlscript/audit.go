package sqlscript

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
	"tornpage/experiments/workload/session"
)

const undefinedTable, duplicateTable, serializationFailure, queryCanceled = "42P01", "42P07", "40001", "57014"

// maxCheckAttempts is how often sql.check may exceed its own statement_timeout.
const maxCheckAttempts = 10

var createTable = regexp.MustCompile(`(?i)\bcreate\s+(?:unlogged\s+)?table\s+(?:if\s+not\s+exists\s+)?((?:"[^"]*"|[\pL\w$.])+)`)

// audit runs sql.check after the final recovery, and has the server verify the tables
// and indexes. It returns a wrong result, or the error with which reading failed.
func (w *workload) audit(m host.Machine) (wrong, refused error) {
	r, router := m.Rand("audit", 0), w.env.NewRouter()
	connect := func() (conn *db.Conn) {
		s := session.NewAudit(w.env)
		for s.Router = router; conn == nil; {
			conn = s.Connect(m, &r)
		}
		return conn
	}
	for attempt := 1; ; attempt++ {
		tables, err := w.runChecks(m, func() (sql.Backend, error) { return connect(), nil })
		if err == nil {
			err = verifyTables(connect(), tables)
		}
		switch {
		case attempt >= maxCheckAttempts && hasState(err, queryCanceled):
			return err, nil
		case errors.Is(err, db.ErrUnanswered), session.Code(err) == db.CodeClosed, hasState(err, outageStates...):
		case session.Code(err) == db.CodeSerialization, hasState(err, serializationFailure): // NDB's temporary errors
		case session.Code(err) != 0, hasState(err, storageStates...):
			return nil, err
		default:
			return w.refuseIfUnsupported(err), nil
		}
		m.Sleep(retryPause)
	}
}

// runChecks reads every table that sql.init creates, runs sql.check, and returns
// the storage tables that were used.
func (w *workload) runChecks(m host.Machine, connect func() (sql.Backend, error)) (tables []string, err error) {
	s, err := openDirect(m, connect, func(st *db.Stmt) error {
		if st.Kind == db.Scan && !slices.Contains(tables, st.Table) {
			tables = append(tables, st.Table)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for _, text := range w.init.Statements() {
		if name := createTable.FindStringSubmatch(text); name != nil {
			// Class 42 and 3F: the table was dropped or renamed since.
			if err := s.query("SELECT count(*) FROM " + name[1]); err != nil && !hasState(err, "42", "3F") {
				return nil, err
			}
		}
	}
	completed := max(0, w.completed-int64(w.env.Recorder.Rollbacks.Commits())) // without lost asynchronous commits
	in := w.newInterpreter(m, 0, s.assert)
	in.Set("completed", completed)
	in.Set("started", w.started)
	if w.env.Offers.Has(scenario.EpochCommits) { // acknowledged commits may be lost
		in.Set("completed", 0)
	}
	if w.env.Mode == scenario.Real { // the clients counted in other processes
		in.Set("started", math.MaxInt64)
	}
	return tables, in.Run(w.check)
}

// assert executes a statement of sql.check.
func (s directSession) assert(st script.Statement) (*pgwire.Result, error) {
	result, err := s.exec(st)
	if err != nil || st.Stored || result.Columns == nil {
		return result, err
	}
	if len(result.Rows) == 0 {
		return nil, fmt.Errorf("%s returned no rows, expected true", st.Text)
	}
	for _, row := range result.Rows {
		if slices.ContainsFunc(row, func(v []byte) bool { return string(v) != "t" }) {
			return nil, fmt.Errorf("%s returned %q, expected only true", st.Text, row)
		}
	}
	return result, nil
}

func verifyTables(conn *db.Conn, tables []string) error {
	defer conn.Close()
	for _, table := range tables {
		findings, err := conn.Check(table)
		if err != nil {
			return err
		}
		if len(findings) > 0 {
			return errors.New(findings[0])
		}
	}
	return nil
}
