package sqlgen

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/engine/wal"
	tables "tornpage/experiments/workload/session"
	"tornpage/experiments/workload/sqlmodel"
)

// lsnRecorder is a backend that notes the commit LSN of each transaction that adds its ID to
// the table commits. The PostgreSQL protocol does not report LSNs to clients.
type lsnRecorder struct {
	db.Backend
	table string // the storage name of the table commits
	lsns  map[int64]wal.LSN
}

// NewSession implements db.Backend.
func (b lsnRecorder) NewSession() db.Session {
	return &lsnSession{Session: b.Backend.NewSession(), recorder: b}
}

// Observe implements pgwire.Observable, for a query cache.
func (b lsnRecorder) Observe(params map[string]string, s *sql.Session) pgwire.Observer {
	if inner, ok := b.Backend.(pgwire.Observable); ok {
		return inner.Observe(params, s)
	}
	return nil
}

type lsnSession struct {
	db.Session
	recorder lsnRecorder
	id       int64 // that the open transaction has inserted, or 0
}

func (s *lsnSession) Execute(stmts []db.Stmt, out *db.Results) {
	s.Session.Execute(stmts, out)
	for i := range out.Len() {
		if st := &stmts[i]; st.Kind == db.Insert && st.Table == s.recorder.table {
			s.id = st.Row[0].N
		}
		if o := out.At(i).Outcome; s.id != 0 && o.Status == db.Committed {
			s.recorder.lsns[s.id], s.id = o.Token, 0
		}
	}
	if out.State == db.Idle {
		s.id = 0
	}
}

// publishLSNs gives the runner's history the LSNs of the commits that the final audit found,
// as targets for restores. A crash may have lost other asynchronous commits.
func (d *driver) publishLSNs() {
	for _, t := range d.history.Committed(d.final) {
		if i, found := d.operation[t]; found && d.env.Restores {
			d.env.Recorder.History.Ops[i].Token = d.commitLSN[t.ID]
		}
	}
}

// Writes implements scenario.PastAuditor.
func (d *driver) Writes(op *checkers.Op) bool { return !d.readOnly[op.ID] }

// AuditAsOf implements scenario.PastAuditor. It checks which commits a restored database has.
// Verdicts compares its rows and query results with the model's state after those commits.
func (d *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) (wrong error) {
	if d.final == nil { // the check "results" reports why
		return nil
	}
	native := tables.NewAudit(d.env)
	native.Pin(server)
	name := fmt.Sprintf("the audit of the restore to %v", at)
	native.Retry(m, r, func(conn *db.Conn) error {
		s, err := newSession(m, conn, server, native.Timeout)
		if err != nil {
			return err
		}
		defer s.Close()
		audit, direct := d.history.Schema.Audit(true), &directConn{session: s, stamp: d.env.Recorder.Stamp}
		if audit.Name = name; !audit.Run(direct) {
			if wrong = audit.UnexplainedError(); wrong != nil {
				return nil
			}
			return host.ErrBroken
		}
		queries := d.history.Schema.RestoreQueries(r)
		for _, t := range queries {
			t.Run(direct)
		}
		if err := d.checkTables(s, conn); err != nil {
			return err
		}
		wrong = d.history.AddRestored(d.final, audit, queries, func(t *sqlmodel.Transaction) (restored, known bool) {
			lsn, known := d.commitLSN[t.ID]
			return lsn <= at, known
		})
		return nil
	})
	return wrong
}

// directConn is a sqlmodel.Conn whose statements run in the caller's process. A restored
// database serves only the native protocol.
type directConn struct {
	discard
	session *sql.Session
	stamp   func() int64
	columns []sql.Column
	step    *sqlmodel.Step
}

// Exchange implements sqlmodel.Conn, with a request for each statement.
func (c *directConn) Exchange(steps []*sqlmodel.Step) bool {
	for _, c.step = range steps {
		c.step.Call = c.stamp()
		err := c.session.Query(c.step.Text, c)
		if c.step.Return = c.stamp(); err != nil {
			c.step.Code, c.step.Message = sql.AsError(err).Code, err.Error()
			break
		}
	}
	return true
}

func (c *directConn) Pipeline(steps []*sqlmodel.Step) bool { return c.Exchange(steps) }
func (*directConn) CancelAfter(time.Duration)              {}
func (*directConn) Sleep(time.Duration)                    {}
func (*directConn) Close()                                 {}
func (c *directConn) Columns(columns []sql.Column)         { c.columns = columns }
func (c *directConn) Complete(tag string)                  { c.step.Tag = tag }

func (c *directConn) Row(values []sql.Value) error {
	fields := make([]string, len(values))
	for i, v := range values {
		if fields[i] = sqlmodel.Null; !v.IsNull() {
			fields[i] = string(c.columns[i].Type.Append(nil, v, false))
		}
	}
	c.step.Rows = append(c.step.Rows, fields)
	return nil
}
