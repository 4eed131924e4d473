package cluster

import (
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
)

// writer is the backend of one term. It answers clients while it has a lease, and
// drains their transactions before a switchover.
type writer struct {
	*compute.Engine
	i    *instance
	term uint64

	active   int // transactions in progress
	idle     *host.Cond
	draining bool // new transactions are refused
	released bool
}

func (i *instance) newWriter(eng *compute.Engine) *writer {
	i.m.Mark("cluster.opened")
	w := &writer{Engine: eng, i: i, term: i.term, idle: i.m.NewCond(host.WaitWork)}
	i.writer, i.serving = w, func() bool { return w.Serving() && !w.draining }
	return w
}

// Serving implements db.Backend.
func (w *writer) Serving() bool { return !w.released && w.Engine.Serving() }

// Vouch blocks until the lease covers what was just read (rule F2).
func (w *writer) Vouch() bool {
	if !w.i.leased() && w.i.term == w.term && !w.released {
		w.i.m.Mark("cluster.lease-awaited")
	}
	return w.i.awaitLease(w.term, w.Serving)
}

// handOver begins a switchover. Open transactions have the length of a lease to finish.
func (w *writer) handOver(successor int) {
	if w.draining {
		return
	}
	i := w.i
	w.draining = true
	i.m.Go("drain", func() {
		i.m.Mark("cluster.draining")
		deadline := i.m.Now() + i.cfg.Lease
		for i.m.Now() < deadline {
			if w.active > 0 {
				w.idle.WaitFor(int64(deadline - i.m.Now()))
			} else if w.RequestFlush() { // the successor must have every asynchronous commit
				i.m.Sleep(time.Millisecond)
			} else {
				break
			}
		}
		if i.writer != w || i.term != w.term {
			return
		}

		// Open transactions can be aborted, but an acknowledged commit cannot. The successor may ask again.
		if i.m.Now() >= deadline && w.RequestFlush() {
			w.draining = false
			i.m.Logf("cluster: switchover called off: asynchronous commits are not durable yet")
			return
		}

		w.released = true
		i.leader, i.successor, i.until = nobody, successor, 0
		i.changed.Broadcast()
		if i.stalled == nil { // a cold standby would exit, and could not repeat its release
			i.stop(ErrAnotherRole)
		}
		i.m.Logf("cluster: released term %d with %d open transactions", w.term, w.active)
		i.report()
		i.m.Mark("cluster.released")
	})
}

func (w *writer) transactionEnded() {
	if w.active--; w.active == 0 && w.draining {
		w.idle.Signal()
	}
}

// Do implements db.Backend.
func (w *writer) Do(req *db.Request, resp *db.Response) {
	if w.draining {
		resp.Refuse(db.WhyClosed, "a switchover is in progress")
		return
	}
	w.active++
	w.Engine.Do(req, resp)
	w.transactionEnded()
}

// NewSession implements db.Backend.
func (w *writer) NewSession() db.Session {
	return &session{Session: w.Engine.NewSession().(*compute.Session), w: w}
}

// session counts its transaction among the writer's active ones.
type session struct {
	*compute.Session
	w      *writer
	active bool
}

func (s *session) Execute(stmts []db.Stmt, out *db.Results) {
	if !s.active {
		if s.w.draining {
			out.Refuse(db.Errorf(db.CodeClosed, "connect again", "a switchover is in progress"))
			return
		}
		s.active = true
		s.w.active++
	}
	if s.Session.Execute(stmts, out); out.State == db.Idle {
		s.setIdle()
	}
}

func (s *session) Close() {
	s.Session.Close()
	s.setIdle()
}

func (s *session) setIdle() {
	if s.active {
		s.active = false
		s.w.transactionEnded()
	}
}
