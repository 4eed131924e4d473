package sqlgen

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	tables "tornpage/experiments/workload/session"
	"tornpage/experiments/workload/sqlmodel"
)

// client is the state of a client during one boot of its process.
type client struct {
	*driver
	m       host.Machine
	router  *scenario.Router
	timeout time.Duration
	proxy   int // the next one to use
	server  string
	session *session
}

// connect returns false, after a pause, if no server accepts the client.
func (c *client) connect() bool {
	if c.session != nil && !c.session.closed {
		return true
	}
	var err error
	if proxies := c.env.Endpoints.Proxies; len(proxies) > 0 {
		c.server = proxies[c.proxy%len(proxies)]
		c.proxy++
	} else {
		c.server, err = c.router.Find(c.m, scenario.WriterName, cluster.Writes)
	}
	if c.session = nil; err == nil {
		c.session = c.open(c.server, pgwire.Port)
	}
	if c.session == nil {
		c.m.Sleep(retryPause)
	}
	return c.session != nil
}

// open returns nil if the server does not accept the session.
func (c *client) open(name string, port host.Port) *session {
	server := c.m.Lookup(name)
	return startSession(environment{stamp: c.env.Recorder.Stamp, sleep: c.m.Sleep, spawn: func(f func()) { c.m.Go("cancel request", f) },
		dial: func() transport {
			conn, err := c.m.Dial(server, port)
			if err != nil {
				return nil
			}
			framed := pgwire.NewConn(c.m, conn)
			framed.SetTimeout(c.timeout)
			return framed
		}})
}

// Client implements scenario.Driver.
func (d *driver) Client(share *scenario.Client) func(host.Machine) {
	const none = -1
	recorder, pending := d.env.Recorder, none
	d.shares = append(d.shares, share)
	return func(m host.Machine) {
		if pending != none { // the process died during it
			recorder.End(pending, checkers.Unknown, 0)
			pending = none
		}
		c := &client{driver: d, m: m, router: d.env.NewRouter(), timeout: d.env.Settings.Timeout, proxy: share.Worker}
		if d.env.Endpoints.Replica != "" && share.Worker <= replicaReaders {
			m.Go("replica reader", func() { c.readReplicas(share) })
		}
		for r := new(host.Rand); d.fatal == nil && !d.ending && share.Next(m, r); {
			c.timeout = share.Backoff(d.env.Settings.Timeout)
			if !c.connect() {
				share.NoteWriterUnreachable()
				continue
			}
			if c.auditRecovery() {
				continue
			}
			c.awaitRound(share, share.Done)
			t := d.history.Add(d.history.Schema.Transaction(r, share.Done), fmt.Sprintf("client %d, transaction %d", share.Worker, share.Done))
			pending = recorder.Begin(checkers.Op{Kind: checkers.Other, Client: recorder.NewClientID(), Worker: share.Worker, Host: c.server})
			d.operation[t], d.readOnly[recorder.History.Ops[pending].ID] = pending, !t.Writes()
			outcome := checkers.Aborted
			if t.Run(c.session) {
				outcome = checkers.Committed
			} else if t.InDoubt() {
				outcome = checkers.Unknown
			} else if c.session.timedOut || t.Undisturbed() {
				share.NoteExpectedAbort()
			} else if !slices.ContainsFunc(t.Steps, showsOutage) {
				recorder.Narrative.ExpectedAbort(share.Worker)
			}
			recorder.End(pending, outcome, 0)
			pending = none
			c.followUp(share, r)
			share.Count(outcome == checkers.Committed)
		}
		share.Finish()
	}
}

// awaitRound waits a little for the other clients to complete a number of operations, so
// that transactions with the same number overlap.
func (c *client) awaitRound(own *scenario.Client, done int) {
	const longest = 60 * time.Millisecond
	behind := func(other *scenario.Client) bool {
		return other != own && !other.Finished && other.Done < min(done, other.Ops)
	}
	for end := c.m.Now() + longest; c.m.Now() < end && slices.ContainsFunc(c.shares, behind); {
		c.m.Sleep(time.Millisecond)
	}
}

// followUp runs what comes between two rounds: one client resets the tables, and all fill the query cache.
func (c *client) followUp(share *scenario.Client, r *host.Rand) {
	run := func(t *sqlmodel.Transaction) {
		if !c.session.closed && !c.ending {
			c.history.Add(t, fmt.Sprintf("client %d, after transaction %d", share.Worker, share.Done)).Run(c.session)
		}
	}
	if share.Done%len(c.shares) == share.Worker-1 && share.Done < share.Ops-1 {
		if reset := c.history.Schema.Reset(); reset != nil {
			c.awaitRound(share, share.Done+1)
			run(reset)
		}
	}
	for i := 0; i < 2 && len(c.env.Endpoints.Proxies) > 0; i++ {
		run(c.history.Schema.Poll(r))
	}
}

// auditRecovery runs an audit, and returns true, if a writer has started since the last one.
func (c *client) auditRecovery() bool {
	previous := c.audited
	if previous == c.recoveries {
		return false
	}
	c.audited = c.recoveries
	if !c.history.Add(c.history.Schema.Audit(false), "the audit after a recovery").Run(c.session) || c.checkStorage() != nil {
		if !c.env.Quiet() { // later, the final audit takes its place
			c.audited = previous
		}
	}
	return true
}

// Audit implements scenario.Driver.
func (d *driver) Audit(m host.Machine) {
	d.ending = true
	c := &client{driver: d, m: m, router: d.env.NewRouter(), timeout: scenario.AuditTimeout + d.env.AuditExtension}
	for d.final == nil && d.fatal == nil {
		if !c.connect() {
			continue
		}
		if t := d.history.Add(d.history.Schema.Audit(true), "the final audit"); t.Run(c.session) {
			d.final = t
			d.publishLSNs()
		} else if d.fatal = t.UnexplainedError(); d.fatal == nil {
			m.Sleep(retryPause)
		}
	}
	for d.fatal == nil && c.checkStorage() != nil {
		m.Sleep(retryPause)
	}
}

// checkStorage has the server verify the pages of the tables and their indexes.
func (c *client) checkStorage() error {
	r := c.m.Rand("audit", 0)
	native := tables.New(c.env, nil)
	native.Router, native.Timeout = c.router, c.timeout
	conn := native.Connect(c.m, &r)
	if conn == nil {
		return host.ErrBroken
	}
	s, err := newSession(c.m, conn, native.Host, c.timeout)
	if err != nil {
		return err
	}
	defer s.Close()
	return c.checkTables(s, conn)
}

// newSession returns a SQL session that runs in this process, over a connection of the native protocol.
// It opens another connection to the server for sequences.
func newSession(m host.Machine, conn *db.Conn, server string, timeout time.Duration) (*sql.Session, error) {
	connect := func() (sql.Backend, error) {
		if first := conn; first != nil {
			conn = nil
			return first, nil
		}
		return db.Connect(m, server, scenario.Port, timeout)
	}
	return sql.NewEngine(m, sql.Config{Connect: connect}).NewSession("postgres", nil)
}

func (d *driver) checkTables(s *sql.Session, conn *db.Conn) error {
	st, err := s.Prepare("", "SELECT FROM "+strings.Join(d.history.Schema.Tables(), ", "), nil)
	if err != nil {
		return err
	}
	for _, name := range st.Info.Storage {
		if err := d.integrity.CheckTable(conn, name); err != nil {
			return err
		}
	}
	return nil
}

// showsOutage reports whether a server refused a statement for lack of space, in a shutdown, or after an I/O error.
func showsOutage(s *sqlmodel.Step) bool {
	return slices.ContainsFunc([]string{"53", "57P", "58"}, func(class string) bool { return strings.HasPrefix(s.Code, class) })
}
