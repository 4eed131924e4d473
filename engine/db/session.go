package db

import (
	"errors"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/internal/keepalive"
	"tornpage/engine/row"
)

// Freezer is a session that can run COPY FREEZE.
type Freezer interface {
	// InsertFrozen executes one Insert of all rows that the function passes to add, which
	// must not use the session. If the table has no pages and no indexes, the rows are
	// written page by page and stay visible even after a rollback. So nobody else may read
	// the table before the open block commits, and it must be dropped if that fails.
	InsertFrozen(table string, rows func(add func([]row.Value) error) error, out *Results)
}

// Session is the state of one connection: its transaction block.
type Session interface {
	// Execute executes the statements, which are valid, up to the first that
	// fails, and adds a result for each to out, which is reset. It sets
	// out.State. What Stmt.Refused gives for its state is such a failure. It
	// blocks, and keeps nothing of stmts or out.
	Execute(stmts []Stmt, out *Results)
	// Close rolls back what is open and gives up what is held. It may block.
	// Nothing is called after it.
	Close()
	// Cancel makes a statement that waits for a lock fail soon, with
	// CodeCancelled, and all after it. It is called in a handler and never
	// blocks; Close follows once Execute has returned.
	Cancel()
	// Interrupt fails a statement that is waiting for a lock, with CodeCancelled,
	// and otherwise does nothing. The session goes on. It never blocks.
	Interrupt()
}

// inbox takes a connection's messages in a handler, so that its end is seen
// while a statement waits. It holds one message: a client asks once at a time.
type inbox struct {
	arrived *host.Cond
	msg     []byte
	have    bool
	end     error
	cancel  func()
}

var errPipelined = errors.New("a batch was sent before the one before it was taken; wait for each answer")

// receive is a handler.
func (i *inbox) receive(msg []byte, err error) {
	if err == nil && i.have {
		err = errPipelined
	}
	switch {
	case i.end != nil:
		return
	case err != nil:
		i.end = err
		i.cancel()
	default:
		i.msg = append(i.msg[:0], msg...)
		i.have = true
	}
	i.arrived.Signal()
}

// take blocks for the next message, and gives b's memory back for one to come.
func (i *inbox) take(b []byte) ([]byte, error) {
	for !i.have && i.end == nil {
		i.arrived.Wait()
	}
	if i.end != nil {
		return nil, i.end // what was asked and not begun is given up with its client
	}
	i.msg, b = b, i.msg
	i.have = false
	return b, nil
}

// converse serves a connection from its first batch, which is in first.
func (s *Server) converse(c host.Conn, first []byte) {
	session := s.backend.NewSession()
	defer session.Close()
	in := &inbox{arrived: s.m.NewCond(host.WaitClient), cancel: session.Cancel}
	c.OnRecv(in.receive)
	probes := keepalive.New(s.m, c)
	var batch Batch
	var results Results
	var out []byte
	mayHoldLocks := false // between transactions
	for msg := first; ; {
		if err := DecodeBatch(msg, &batch); err != nil {
			s.corrupt(c, "batch", err)
			return
		}
		s.Stats.Batches++
		s.m.Charge(host.WorkStatement, len(batch.Stmts))
		results.Reset(batch.ID)
		if s.backend.Serving() {
			session.Execute(batch.Stmts, &results)
			if !s.backend.Vouch() {
				return
			}
		} else {
			results.Refuse(Errorf(CodeClosed, "dial again", "%s does not serve", s.m.Name()))
		}
		out = AppendResults(out, &results)
		s.m.Charge(host.WorkMessage, 1)
		c.Send(out)
		if !s.backend.Serving() {
			return // D5
		}
		var err error
		mayHoldLocks = mayHoldLocks || slices.ContainsFunc(batch.Stmts, func(st Stmt) bool { return st.ForSession })
		probes.SetIdle(results.State != Idle || mayHoldLocks)
		msg, err = in.take(msg)
		probes.SetIdle(false)
		if err != nil {
			if errors.Is(err, errPipelined) {
				s.corrupt(c, "batch", err)
			}
			return
		}
		s.m.Charge(host.WorkMessage, 1)
	}
}

// corrupt tells of a message that breaks its connection.
func (s *Server) corrupt(c host.Conn, what string, err error) {
	s.Stats.Corrupt++
	s.m.Mark("db.corrupt-request")
	s.m.Logf("%s from %s: %v; connection closed", what, s.m.NameOf(c.Peer()), err)
}
