package oltp

import (
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

const noOp = -1

// client is one client of a checked run. It outlives restarts of its process.
type client struct {
	*driver
	writer, replica session.Session
	tx              Tx
	openOp          int      // index in History.Ops of the operation in progress
	auditedConn     *db.Conn // the connection of its last audit of a recovery
}

func (c *client) run(m host.Machine) {
	if c.openOp != noOp { // the process died during it
		c.endOp(checkers.Unknown, 0)
	}
	c.writer.Reset()
	c.replica.Reset()
	var r host.Rand
	for c.writer.Next(m, &r) {
		if c.loaded && c.env.Endpoints.Replica != "" && c.writer.UsesReplica(false) {
			c.auditReplica(m, &r)
			c.writer.Count(false)
			continue
		}

		c.priority.Yield(m, &c.writer)
		conn := c.writer.Connect(m, &r)
		if conn != nil && c.awaitLoad(m, conn) && c.auditRecovery(m, r, conn) {
			c.writer.Count(c.operate(m, &r, conn))
		}
	}
}

// awaitLoad reports whether the tables are loaded. The first client loads them.
func (c *client) awaitLoad(m host.Machine, conn *db.Conn) bool {
	if c.loaded || c.checkLoaded(conn) == nil {
		c.loaded = true
		return true
	}
	if c.writer.First() {
		if err := c.load(conn); err != nil {
			c.writer.Fail(err)
		}
	}
	c.writer.AwaitSetup(m)
	return false
}

// auditRecovery audits the database if a writer has recovered since the last such
// audit, and returns false if that failed. Other clients go on meanwhile. r is a
// copy, so that the audit does not change the operation that follows.
func (c *client) auditRecovery(m host.Machine, r host.Rand, conn *db.Conn) bool {
	boots := 0
	for _, b := range c.env.Recorder.History.Boots {
		if !b.Follower {
			boots++
		}
	}
	due := boots > c.auditedBoots && (c.auditor == nil || c.auditor == c)
	if c.env.Mode == scenario.Real { // only a new connection tells of a recovery
		due = conn != c.auditedConn && c.writer.First()
	}
	if !due {
		return true
	}
	c.auditor = c
	err := c.audit(&r, &c.writer, conn)
	c.auditor = nil
	if err != nil {
		m.Sleep(5 * time.Millisecond)
		return false
	}
	c.auditedBoots, c.auditedConn = boots, conn
	return true
}

// operate runs one operation and reports whether it committed. A run has about
// the same number of audits however long it is, because each reads everything.
func (c *client) operate(m host.Machine, r *host.Rand, conn *db.Conn) bool {
	table := c.tables[r.N(uint64(len(c.tables)))].Name
	extended := (c.writer.Ops - 1) * c.env.Settings.Clients // it exceeds Ops once the client's share has grown
	switch n := r.N(uint64(max(c.env.Settings.Ops, extended, 100))); {
	case n < 6 && c.env.Settings.Relaxed && !c.env.Offers.Has(scenario.RepeatableRead): // an audit would lock the tables for ever longer
		return c.transact(r, conn)
	case n < 2:
		return c.audit(r, &c.writer, conn) == nil
	case n < 4:
		_ = conn.Vacuum(table) // faults may interrupt it
	case n < 6:
		_ = c.integrity.CheckTable(conn, table) // the final audit repeats it
	case n < 12 && c.env.Endpoints.Replica != "" && c.writer.UsesReplica(true):
		c.auditReplica(m, r)
	default:
		return c.transact(r, conn)
	}
	return false
}

func (c *client) auditReplica(m host.Machine, r *host.Rand) {
	if conn := c.replica.Connect(m, r); conn != nil {
		c.integrity.CheckReplicaError(c.audit(r, &c.replica, conn))
	}
}

func (c *client) beginOp(s *session.Session) (id int64) {
	op := s.NewOp()
	op.Kind = checkers.Other
	c.openOp = s.Recorder.Begin(op)
	return s.Recorder.History.Ops[c.openOp].ID
}

func (c *client) endOp(o checkers.Outcome, token db.Token) {
	c.env.Recorder.End(c.openOp, o, token)
	c.openOp = noOp
}

func (c *client) transact(r *host.Rand, conn *db.Conn) bool {
	level := db.ReadCommitted
	if r.Chance(1, 8) {
		level = session.StrongestLevel(c.env)
	}
	c.tx.begin(conn, c.env.Recorder.FirstID+c.beginOp(&c.writer), level)
	kind := c.suite.Run(r, &c.tx)
	if err := c.tx.err; err != nil {
		c.reportWrongResult(c.suite.Types[kind], err)
		c.writer.Fail(err)
	}
	outcome, token := session.Outcome(c.tx.outcome)
	if c.tx.err == nil && outcome == checkers.Aborted {
		c.writer.NoteExpectedAbort()
	}

	// A transaction that fails before its first write is no read: the checks would wait for one of its type to succeed.
	c.writingTypes[kind] = c.writingTypes[kind] || c.tx.sentWrite
	if c.writingTypes[kind] && outcome == checkers.Aborted {
		c.writingOps[c.env.Recorder.History.Ops[c.openOp].ID] = true
	}
	c.endOp(outcome, token)
	if outcome == checkers.Unknown {
		c.writer.ID = c.env.Recorder.NewClientID()
	}
	return outcome == checkers.Committed
}

func (c *client) recordCommit(effects []effect) {
	rec := c.env.Recorder
	entry := commit{Op: c.openOp, ID: c.tx.ID, Stamp: rec.Stamp(), Effects: effects}
	c.commits = append(c.commits, entry)
	c.writingOps[rec.History.Ops[c.openOp].ID] = true
	writeNote(rec, commitNote, entry)
	c.tx.Insert(journal, row.NewInt8(c.tx.ID))
}

// audit records a snapshot of all tables.
func (c *client) audit(r *host.Rand, on *session.Session, conn *db.Conn) error {
	c.auditOps[c.beginOp(on)] = true

	var s snapshot
	err := c.priority.Audit(on, func() (err error) {
		s, err = c.readSnapshot(r, conn, on.OnReplica)
		return err
	})
	if err != nil {
		c.endOp(on.Fail(err), 0)
		return err
	}
	s.Op = c.openOp
	c.snapshots = append(c.snapshots, s)
	writeNote(c.env.Recorder, snapshotNote, s)
	c.endOp(checkers.Committed, s.LSN)
	return nil
}
