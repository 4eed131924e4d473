// Package session has what the clients of all table workloads share: a
// connection that is reopened when it breaks, the classification of outcomes,
// and the integrity check.
//
// This package is not supported API and may change in any release.
package session

import (
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
)

// Session is a client's connection to the writer or a replica. It outlives
// restarts of the client's process; call Reset at each boot.
type Session struct {
	*scenario.Client
	Env       *scenario.Env
	Settings  *scenario.Settings
	Recorder  *scenario.Recorder
	Router    *scenario.Router
	ID        int    // client number in the history; renew it after an unknown outcome
	Host      string // the server
	OnReplica bool
	Timeout   time.Duration

	conn    *db.Conn
	isAudit bool
	retries int // of an audit
}

// New returns a session with the writer. c is nil for sessions that have no share
// of the plan's operations.
func New(env *scenario.Env, c *scenario.Client) Session {
	if c == nil {
		c = &scenario.Client{}
	}
	return Session{Client: c, Env: env, Settings: env.Settings, Recorder: env.Recorder,
		Router: env.NewRouter(), Host: scenario.WriterName, Timeout: env.Settings.Timeout}
}

// NewAudit returns a session with the long timeout of the final audit.
func NewAudit(env *scenario.Env) Session {
	s := New(env, nil)
	s.isAudit, s.Timeout = true, scenario.AuditTimeout+env.AuditExtension
	if env.Mode == scenario.Long || env.Mode == scenario.Measured {
		s.Timeout = scenario.LongAuditTimeout
	}
	s.Reset()
	return s
}

// Replica returns a second session of the same client, with the design's replica.
func (s *Session) Replica() Session {
	r := New(s.Env, s.Client)
	r.Host, r.OnReplica, r.Router = s.Env.Endpoints.Replica, true, s.Router
	return r
}

// Pin makes the session connect to one server, past any proxy or failover. It must precede Connect.
func (s *Session) Pin(server string) { s.Host, s.Router = server, new(scenario.Router) }

// Reset forgets the connection of an earlier boot and takes a new client number.
func (s *Session) Reset() { s.ID, s.conn = s.Recorder.NewClientID(), nil }

// Connect returns a working connection, or nil after a short pause.
func (s *Session) Connect(m host.Machine, r *host.Rand) *db.Conn {
	if s.conn != nil && s.conn.Broken() == nil {
		return s.conn
	}
	conn, err := s.dial(m)
	if err != nil {
		if s.OnReplica {
			s.NoteReplicaUnreachable()
		} else {
			s.NoteWriterUnreachable()
		}
		m.Sleep(5*time.Millisecond + time.Duration(r.N(uint64(5*time.Millisecond))))
		return nil
	}
	s.conn = conn
	return conn
}

func (s *Session) dial(m host.Machine) (*db.Conn, error) {
	role := cluster.Writes
	if s.OnReplica {
		role = cluster.Reads
	}
	name, err := s.Router.Find(m, s.Host, role)
	if err != nil {
		return nil, err
	}
	conn, err := db.Connect(m, name, scenario.Port, s.Backoff(s.Timeout))
	if err != nil {
		return nil, err
	}
	s.Host, conn.AsyncCommit = name, s.Settings.AsyncCommit
	if s.Router.Dynamic() && !s.OnReplica {
		// The server may have become a replica, whose reads are stale. A replica
		// rejects any write; only the writer reports that the table is missing.
		if _, err := conn.Delete("no such table", "", row.NewInt8(0)); Code(err) != db.CodeNoTable {
			conn.Close()
			return nil, err
		}
	}
	return conn, nil
}

// AwaitSetup pauses a client whose tables are not ready yet. The pause grows with the client's timeout and
// with the number of clients, because their polling can leave a slow server no time to create the tables.
func (s *Session) AwaitSetup(m host.Machine) {
	pause := s.ProbeTimeout() * time.Duration(min(s.Settings.Clients, 128)) / 512
	m.Sleep(max(5*time.Millisecond, pause))
}

// Retry calls f until it succeeds, rolling back and reconnecting as necessary.
func (s *Session) Retry(m host.Machine, r *host.Rand, f func(*db.Conn) error) {
	for {
		if conn := s.Connect(m, r); conn != nil {
			err := f(conn)
			if err == nil {
				return
			}
			s.Fail(err)
			s.AwaitRetry(m)
		}
	}
}

// AwaitRetry pauses after a failed attempt. The pauses of an audit grow: on damaged data
// it fails until its time limit, and every attempt may read a whole table.
func (s *Session) AwaitRetry(m host.Machine) {
	if s.isAudit {
		s.retries++
	}
	m.Sleep(5 * time.Millisecond * time.Duration(1+s.retries/10))
}

// NewOp returns an operation of this session, for Recorder.Begin.
func (s *Session) NewOp() checkers.Op {
	return checkers.Op{Client: s.ID, Worker: s.Worker, Host: s.Host}
}

// Fail rolls back after an error and returns the transaction's outcome.
func (s *Session) Fail(err error) checkers.Outcome {
	if IsContention(err) || s.OnReplica { // a replica that lags or cancels a read does not keep the client from the writer
		s.NoteExpectedAbort()
	}
	defer func() { s.Recorder.Narrative.Refused(s.Worker, err.Error()) }() // the operation ends only after the rollback

	var lost *db.Lost
	if errors.As(err, &lost) {
		if lost.Outcome.Status == db.Unknown {
			return checkers.Unknown
		}
		return checkers.Aborted
	}
	if Code(err) == db.CodeStorage && s.conn.State() == db.Idle && s.conn.Outcome().Status == db.Unknown {
		return checkers.Unknown // the server itself does not know
	}
	if s.conn.State() != db.Idle && s.conn.Broken() == nil {
		_ = s.conn.Rollback() // a broken connection rolls back too
	}
	return checkers.Aborted
}

// IsContention reports whether other clients alone can cause an error.
func IsContention(err error) bool {
	switch Code(err) {
	case db.CodeSerialization, db.CodeDeadlock, db.CodeUnique:
		return true
	}
	return errors.Is(err, host.ErrTimeout)
}

// Send executes a transaction, at random as one batch or statement by statement.
func (s *Session) Send(r *host.Rand, conn *db.Conn, b *db.Batch) (checkers.Outcome, db.Token) {
	size := len(b.Stmts)
	if r.Chance(1, 2) {
		size = 1
	}
	for part := range slices.Chunk(b.Stmts, size) {
		if err := Exec(conn, &db.Batch{Stmts: part}); err != nil {
			return s.Fail(err), 0
		}
	}

	if n := len(b.Stmts); n > 0 && b.Stmts[n-1].Kind == db.Rollback {
		s.NoteExpectedAbort()
	}
	if slices.ContainsFunc(b.Stmts, func(st db.Stmt) bool { return st.Kind == db.Insert }) { // an update may have found no row
		NoteAcknowledgement(s.Env, conn.Outcome())
	}
	return Outcome(conn.Outcome())
}

// NoteAcknowledgement tells the checks whether a transaction that wrote was acknowledged with a warning.
func NoteAcknowledgement(env *scenario.Env, o db.Outcome) {
	if o.Status == db.Committed && o.Text == "" && !env.Settings.AsyncCommit {
		env.Recorder.NoteUnwarnedCommit(o.Token)
	}
}

// Outcome converts the outcome of a commit for the history.
func Outcome(o db.Outcome) (checkers.Outcome, db.Token) {
	switch o.Status {
	case db.Committed:
		return checkers.Committed, o.Token
	case db.Aborted:
		return checkers.Aborted, 0
	}
	return checkers.Unknown, 0
}
