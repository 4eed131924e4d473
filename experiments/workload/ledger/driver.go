package ledger

import (
	"errors"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// driver moves amounts between accounts. Each transfer writes its number
// into a journal in the same transaction, which makes a ledger of it.
type driver struct {
	Schema
	recorder
	session.Integrity
	made    bool // somebody has seen all rows
	indexed bool // the journal's second index was asked for

	priority session.AuditPriority
}

func (l *driver) Client(share *scenario.Client) func(host.Machine) {
	c := &client{Session: session.New(l.Env, share), l: l}
	if l.Env.Endpoints.Replica != "" {
		c.view = &client{Session: c.Replica(), l: l}
	}
	return c.boot
}

// Ledger returns the transfers and audits of the run.
func (l *driver) Ledger() *checkers.Ledger { return &l.ledger }

// Writes distinguishes transfers from audits.
func (l *driver) Writes(op *checkers.Op) bool {
	_, found := slices.BinarySearch(l.ops, op.ID)
	return found
}

// AuditAsOf checks a restored database as an audit whose snapshot is at the restore's LSN.
func (l *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) error {
	c := &client{Session: session.NewAudit(l.Env), l: l}
	c.Pin(server)
	var a checkers.Audit
	c.Retry(m, r, func(conn *db.Conn) error {
		a = checkers.Audit{ID: 1, Return: checkers.Open}
		return c.readAll(r, conn, &a)
	})
	a.LSN = at
	past := l.ledger
	past.Audits, past.Boots = []checkers.Audit{a}, nil
	if v := past.Check(); !v.Green() {
		return errors.New(v.What)
	}
	return nil
}

func (l *driver) Verdicts() []checkers.Verdict {
	l.ledger.VisibleOnWake, l.ledger.Commits = l.Env.LikePostgres, l.rec.History.Commits
	return []checkers.Verdict{l.recorder.verdict(), l.Verdict()}
}

func (l *driver) journal() string { return l.Tables()[0].Name }

// prepare makes the tables and their rows.
func (l *driver) prepare(conn *db.Conn) error {
	for _, t := range l.Tables() {
		if err := session.EnsureTable(conn, t); err != nil {
			return err
		}
	}
	for table, values := range l.Rows() {
		if err := session.EnsureRow(conn, table, values...); err != nil {
			return err
		}
	}
	return nil
}

// Audit looks at everything after the last recovery.
func (l *driver) Audit(m host.Machine) {
	c := &client{Session: session.NewAudit(l.Env), l: l}
	r := m.Rand("audit", 0)
	tables := l.Tables()
	for step := 0; step <= len(tables); {
		conn := c.Connect(m, &r)
		if conn == nil {
			continue
		}
		if !l.made { // no client had anything to do
			l.made = l.Filled(conn) || l.prepare(conn) == nil
			continue
		}
		ok := false
		if step == 0 {
			ok = c.audit(&r, conn)
		} else {
			ok = l.CheckTable(conn, tables[step-1].Name) == nil
		}
		if ok {
			step++
		} else {
			c.AwaitRetry(m)
		}
	}
}

// client is one client.
type client struct {
	session.Session
	l       *driver
	flight  *transfer // the process died while it was under way
	looked  int       // one more than the operation of such an audit
	sighted string    // the replica that it last saw with the first rows
	through *db.Conn  // the connection on which it did
	view    *client   // its other session, on the replica; nil: there is none
}

func (c *client) boot(m host.Machine) {
	r := m.Rand("teller", uint64(c.Worker))
	c.restart()
	if c.view != nil {
		c.view.restart()
	}
	ready := false
	for c.Next(m, &r) {
		if c.view != nil && ready && c.UsesReplica(r.Chance(1, 5)) {
			if conn := c.view.Connect(m, &r); conn != nil {
				c.Count(c.view.readReplica(&r, conn))
			}
			continue
		}
		c.l.priority.Yield(m, &c.Session)
		conn := c.Connect(m, &r)
		if conn == nil {
			continue
		}
		if !ready {
			if ready = c.l.Filled(conn) && session.AwaitDurable(c.Env, conn, c.l.journal()) == nil; ready {
				c.l.made = true
			} else if c.First() {
				_ = c.l.prepare(conn) // whatever failed is tried again
			} else {
				c.AwaitSetup(m)
			}
			continue
		}
		c.Count(c.operate(&r, conn))
	}
}

// restart begins a boot of the client's process.
func (c *client) restart() {
	if c.flight != nil { // the process died and will never know
		c.l.end(*c.flight, checkers.Unknown, 0)
		c.flight = nil
	}
	if c.looked > 0 {
		c.Recorder.End(c.looked-1, checkers.Unknown, 0)
		c.looked = 0
	}
	c.Reset()
}

// readReplica does one operation on the replica, once that has the rows that were there
// when the load began: it may be far behind.
func (c *client) readReplica(r *host.Rand, conn *db.Conn) bool {
	hasMoved := c.sighted != c.Host                           // a reader endpoint may have moved it to one that lags
	mayHaveRewound := c.Env.LikePostgres && c.through != conn // a restarted standby serves from its minimum recovery point
	if hasMoved || mayHaveRewound {
		if c.l.Filled(conn) {
			c.sighted, c.through = c.Host, conn
		}
		return false
	}
	if r.Chance(1, 16) && !c.Router.Dynamic() { // else it may be the writer
		c.l.CheckReadOnly(conn, c.l.journal())
		return false
	}
	return c.audit(r, conn)
}

// operate does one operation; true: it committed.
func (c *client) operate(r *host.Rand, conn *db.Conn) bool {
	tables := c.l.Tables()
	switch n := r.N(60); {
	case n < 8 && c.Settings.Relaxed && !c.Env.Offers.Has(scenario.RepeatableRead): // an audit would lock the tables
		return c.move(r, conn)
	case n < 6:
		return c.audit(r, conn)
	case n == 6 && c.mayReadJournal(r):
		_ = conn.Vacuum(tables[r.N(uint64(len(tables)))].Name) // autovacuum does it too
	case n == 7 && c.mayReadJournal(r):
		_ = c.l.CheckTable(conn, tables[r.N(uint64(len(tables)))].Name)
	case n == 8 && !c.l.indexed && !c.Env.Quiet():
		c.l.indexed = true // once a run; whether it took effect is nobody's business
		_ = conn.CreateIndex(c.l.journal(), c.l.Index())
	default:
		return c.move(r, conn)
	}
	return false
}

// move does one transfer, or takes it back in the end.
func (c *client) move(r *host.Rand, conn *db.Conn) bool {
	postings := c.l.Transfer(r)
	t := c.l.begin(c.NewOp(), postings...)
	c.flight = &t
	var b db.Batch
	b.Add(db.Begin).Level = min(db.Level(r.N(2)), session.StrongestLevel(c.Env))
	c.l.Statements(r, &b, t.id, postings)
	end := db.Commit
	if r.Chance(1, 10) {
		end = db.Rollback
	}
	b.Add(end)
	o, token := c.Send(r, conn, &b)
	c.l.end(t, o, token)
	c.flight = nil
	if o == checkers.Unknown {
		c.ID = c.Recorder.NewClientID()
	}
	return o == checkers.Committed
}

// audit reads the whole journal and every balance in one snapshot.
func (c *client) audit(r *host.Rand, conn *db.Conn) bool {
	i, a := c.l.beginAudit(c.NewOp())
	c.looked = i + 1
	if c.OnReplica {
		a.Call = 0 // what has returned before need not have come to a replica
	}
	err := c.l.priority.Audit(&c.Session, func() error { return c.readAll(r, conn, &a) })
	if err == nil {
		c.l.endAudit(i, a)
	} else {
		c.Recorder.End(i, c.Fail(err), 0)
		if c.OnReplica {
			c.l.CheckReplicaError(err)
		}
	}
	c.looked = 0
	return err == nil
}

// mayReadJournal makes a client's reads of the whole journal rarer as that grows, so that their share of its time stays the same.
func (c *client) mayReadJournal(r *host.Rand) bool {
	const rowsPerAudit = 300
	return c.Worker == 0 || c.l.ids <= rowsPerAudit || r.Chance(rowsPerAudit, uint64(c.l.ids))
}

// readAll reads the journal and the balances in one snapshot.
func (c *client) readAll(r *host.Rand, conn *db.Conn, a *checkers.Audit) error {
	if err := session.BeginSnapshot(c.Env, conn, c.l.Tables()); err != nil {
		return err
	}
	journal := db.Stmt{Kind: db.Scan, Table: c.l.journal(), Desc: r.Chance(1, 2), Limit: int(r.N(40))}
	if r.Chance(1, 4) {
		journal.Desc, journal.Heap = false, true
	}
	if c.Settings.Relaxed {
		journal.Limit = 0
	}
	if a.Whole = c.mayReadJournal(r); a.Whole {
		if err := session.ScanAll(conn, journal, &a.LSN, func(v []row.Value) { a.Journal = append(a.Journal, v[0].N) }); err != nil {
			return err
		}
	}
	if err := c.l.Balances(r, conn, a); err != nil {
		return err
	}
	a.All = true
	return session.EndSnapshot(c.Env, conn, &a.LSN)
}
