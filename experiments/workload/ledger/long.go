package ledger

import (
	"strconv"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// longDriver is a load with a ledger for as long as one likes: what the accounts
// must hold is kept instead of a history, and the journal is trimmed, so that
// memory and tables stay as they are and vacuum has work.
type longDriver struct {
	Schema
	session.Integrity
	exact
	clients []*longClient // the clients, then the janitor
	ready   bool          // the tables are filled
	begun   time.Duration
	rests   int // tasks beside the clients that have not ended
}

func newLongDriver(env *scenario.Env, schema Schema) *longDriver {
	l := &longDriver{Schema: schema, Integrity: session.Integrity{Env: env}}
	l.open(schema.Opening())
	return l
}

func (l *longDriver) LongStats() scenario.LongStats {
	s := scenario.LongStats{Commits: l.commits, Aborted: l.aborted, Deleted: l.deleted, Audits: l.audits,
		JournalRows: l.lines(), TrimBatch: trimBatch, LoadTime: l.begun}
	for _, t := range l.Tables() {
		s.Relations = append(s.Relations, t.Name)
		for _, index := range t.Indexes {
			s.Relations = append(s.Relations, index.Name)
		}
	}
	return s
}

func (l *longDriver) Client(share *scenario.Client) func(host.Machine) {
	return l.newClient(share).boot
}

func (l *longDriver) newClient(share *scenario.Client) *longClient {
	c := &longClient{Session: session.New(l.Env, share), l: l}
	l.clients = append(l.clients, c)
	return c
}

func (l *longDriver) journal() string { return l.Tables()[0].Name }

// longClient is a client, or the janitor. What it has begun and not ended is a
// transaction of which it does not know yet how it ended.
type longClient struct {
	session.Session
	l           *longDriver
	batch       db.Batch
	sent, heard uint64
}

func (c *longClient) boot(m host.Machine) {
	r := m.Rand("soak", uint64(c.Worker))
	l := c.l
	if c.Finished {
		return // it is switched on once more for the final audit
	}
	if m.Boot() > 1 {
		l.found("client %d was booted again: a long run has no faults", c.Worker)
	}
	if c.Worker == 1 {
		c.lead(m, &r)
	}
	for !l.ready && !c.Env.Quiet() {
		m.Sleep(10 * time.Millisecond)
	}
	start := m.Now()
	for n := uint64(0); !c.Env.Quiet(); n++ {
		c.pace(m, &r, start, n)
		if conn := c.Connect(m, &r); conn != nil {
			c.move(&r, conn)
		}
	}
	for c.Worker == 1 && l.rests > 0 {
		m.Sleep(10 * time.Millisecond)
	}
	if c.Env.Offers.Has(scenario.EpochCommits) { // the final audit expects every commit
		c.Retry(m, &r, func(conn *db.Conn) error { return session.AwaitDurable(c.Env, conn, l.journal()) })
	}
	c.Finish()
}

// lead makes the tables, and starts those who trim and audit.
func (c *longClient) lead(m host.Machine, r *host.Rand) {
	l := c.l
	for conn := c.Connect(m, r); !l.ready; conn = c.Connect(m, r) {
		if conn == nil {
			continue
		}
		if err := l.prepare(conn); err != nil {
			l.found("the tables could not be filled: %v", err)
			return
		}
		l.ready = true
	}
	l.begun = l.Env.World.Now()
	l.rests = 2
	m.Go("janitor", func() { l.janitor(m) })
	m.Go("auditor", func() { l.auditor(m) })
}

// fillBatch is how many rows are inserted by one transaction, below what a
// batch may have (db.MaxStmts).
const fillBatch = 60

// prepare makes the tables and their rows, many to a transaction.
func (l *longDriver) prepare(conn *db.Conn) error {
	for _, t := range l.Tables() {
		if err := session.EnsureTable(conn, t); err != nil {
			return err
		}
	}
	var b db.Batch
	send := func() error {
		b.Add(db.Commit)
		defer b.Reset()
		return session.Exec(conn, &b)
	}
	for table, values := range l.Rows() {
		if len(b.Stmts) == 0 {
			b.Add(db.Begin)
		}
		st := b.Add(db.Insert)
		st.Table, st.Row = table, append(st.Row, values...)
		l.all++
		if len(b.Stmts) > fillBatch {
			if err := send(); err != nil {
				return err
			}
		}
	}
	if len(b.Stmts) == 0 {
		return nil
	}
	return send()
}

// pace waits for the client's next transaction. Each has its share of the rate
// in slots of equal length, with the transaction somewhere in each slot.
func (c *longClient) pace(m host.Machine, r *host.Rand, start time.Duration, n uint64) {
	if c.Settings.Rate == 0 {
		return
	}
	slot := time.Second * time.Duration(c.Settings.Clients) / time.Duration(c.Settings.Rate)
	at := start + slot*time.Duration(n) + time.Duration(r.N(uint64(slot)))
	for now := m.Now(); now < at && !c.Env.Quiet(); now = m.Now() {
		m.Sleep(min(at-now, time.Second))
	}
}

// move does one transfer as one batch.
func (c *longClient) move(r *host.Rand, conn *db.Conn) {
	l := c.l
	postings := l.Transfer(r)
	l.ids++
	c.batch.Reset()
	c.batch.Add(db.Begin).Level = db.ReadCommitted
	l.Statements(r, &c.batch, l.ids, postings)
	c.batch.Add(db.Commit)
	if lsn, ok := c.commit(conn); ok {
		l.commits++
		l.post(lsn, 1, postings)
	}
	c.heard++
}

// commit sends the batch as a transaction. A transfer that was refused, as one
// of a deadlock, is counted; nothing may be unknown.
func (c *longClient) commit(conn *db.Conn) (lsn db.Token, ok bool) {
	l := c.l
	c.sent++
	err := session.Exec(conn, &c.batch)
	o, lsn := checkers.Aborted, db.Token(0)
	if err != nil {
		o = c.Fail(err)
	} else {
		o, lsn = session.Outcome(conn.Outcome())
	}
	switch {
	case o == checkers.Committed:
		return lsn, true
	case o == checkers.Unknown:
		l.found("a transaction of client %d has an unknown outcome in a run without faults: %v", c.Worker, err)
	case session.Code(err).Retry():
	default:
		l.found("a transaction of client %d was refused: %v", c.Worker, err)
	}
	l.aborted++
	return 0, false
}

// trimBatch is how many rows of the journal are deleted by one transaction.
const trimBatch = 62

// janitor deletes the oldest rows of the journal, so that as many as are asked
// for stay.
func (l *longDriver) janitor(m host.Machine) {
	c := l.newClient(nil)
	r := m.Rand("janitor", 0)
	last := row.NewInt8(0)
	for !c.Env.Quiet() {
		m.Sleep(time.Second)
		for l.lines() > c.Settings.Journal && !c.Env.Quiet() {
			if conn := c.Connect(m, &r); conn != nil && !c.trim(conn, &last) {
				break
			}
		}
	}
	l.rests--
}

// trim deletes rows behind last, whose number it moves on. False: there are
// none.
func (c *longClient) trim(conn *db.Conn, last *row.Value) bool {
	l := c.l
	c.batch.Reset()
	st := c.batch.Add(db.Scan)
	st.Table, st.Limit = l.journal(), int(min(trimBatch, l.lines()-c.Settings.Journal))
	st.From.Key = append(st.From.Key, *last)
	res, err := conn.Do(&c.batch)
	if err != nil || res.Last().Err != nil || res.Last().Rows() == 0 {
		l.found("the journal's oldest rows cannot be read behind %d: %v", last.N, err)
		return false
	}
	var ids [trimBatch]row.Value
	n := res.Last().Rows()
	for i := range n {
		ids[i] = res.Last().Row(i)[0]
	}
	c.batch.Reset()
	c.batch.Add(db.Begin)
	for _, id := range ids[:n] {
		st := c.batch.Add(db.Delete)
		st.Table, st.Key = l.journal(), append(st.Key, id)
	}
	c.batch.Add(db.Commit)
	lsn, ok := c.commit(conn)
	if ok {
		l.deleted += uint64(n)
		l.post(lsn, -int64(n), nil)
		*last = ids[n-1]
	}
	c.heard++
	return ok
}

// auditEvery is how often all balances are read, beside a row of the table.
func (l *longDriver) auditEvery() time.Duration {
	return scenario.LongInterval(l.Env.Settings.Horizon) / 2
}

// auditor reads all balances from time to time while the load goes on.
func (l *longDriver) auditor(m host.Machine) {
	c := &longClient{Session: session.New(l.Env, nil), l: l}
	r := m.Rand("auditor", 0)
	for next := m.Now() + l.auditEvery(); ; next += l.auditEvery() {
		for now := m.Now(); now < next && !l.Env.Quiet(); now = m.Now() {
			m.Sleep(min(next-now, time.Second))
		}
		if l.Env.Quiet() {
			break
		}
		if conn := c.Connect(m, &r); conn != nil {
			l.auditNow(m, &r, conn)
		}
	}
	l.rests--
}

// auditNow reads all balances in one snapshot, and compares them with what was
// acknowledged, once that is known of all that was under way.
func (l *longDriver) auditNow(m host.Machine, r *host.Rand, conn *db.Conn) {
	l.watch()
	var a checkers.Audit
	if err := l.readAll(r, conn, &a); session.Code(err) == db.CodeDeadlock && !l.Env.Offers.Has(scenario.RepeatableRead) {
		_ = conn.Rollback() // its table locks timed out; the next audit will do
	} else if err != nil {
		l.found("an audit failed: %v", err)
	} else if _, overtaken := a.LSN.SplitSnapshot(); overtaken == 0 || !l.Env.LikePostgres { // else the LSN does not say which commits it has
		l.settle(m)
		l.compare(&a)
	}
	l.unwatch()
}

// settle waits until every transaction that is under way has ended.
func (l *longDriver) settle(m host.Machine) {
	until := make([]uint64, len(l.clients))
	for i, c := range l.clients {
		until[i] = c.sent
	}
	for i := range until {
		for l.clients[i].heard < until[i] {
			m.Sleep(time.Millisecond)
		}
	}
}

// readAll reads how long the journal is, and all balances.
func (l *longDriver) readAll(r *host.Rand, conn *db.Conn, a *checkers.Audit) error {
	if err := session.BeginSnapshot(l.Env, conn, l.Tables()); err != nil {
		return err
	}
	lines := int64(0)
	if err := session.ScanAll(conn, db.Stmt{Kind: db.Scan, Table: l.journal()}, &a.LSN, func([]row.Value) { lines++ }); err != nil {
		return err
	}
	a.Balances = append(a.Balances, checkers.Balance{Account: journalLines, Amount: lines})
	if err := l.Balances(r, conn, a); err != nil {
		return err
	}
	return session.EndSnapshot(l.Env, conn, &a.LSN)
}

// Audit looks at everything after the last recovery.
func (l *longDriver) Audit(m host.Machine) {
	c := &longClient{Session: session.New(l.Env, nil), l: l}
	c.Timeout = scenario.LongAuditTimeout
	r := m.Rand("audit", 0)
	tables := l.Tables()
	for step := 0; step <= len(tables); {
		conn := c.Connect(m, &r)
		if conn == nil {
			continue
		}
		if step == 0 {
			l.auditNow(m, &r, conn)
		} else if err := l.CheckTable(conn, tables[step-1].Name); err != nil {
			l.found("table %s cannot be checked: %v", strconv.Quote(tables[step-1].Name), err)
		}
		step++
	}
}

func (l *longDriver) Verdicts() []checkers.Verdict {
	return []checkers.Verdict{l.exact.verdict(), l.Verdict()}
}
