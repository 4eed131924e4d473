// Package activity shows what the sessions of a simulated writer are doing, like
// pg_stat_activity. It only observes: a run has the same hash with and without it.
package activity

import (
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/host/coop"
	"tornpage/engine/txn"
	"tornpage/internal/embedded"
	"tornpage/sim"
)

// Backend tracks the sessions of the backend that it wraps.
type Backend struct {
	db.Backend
	World *sim.World

	sessions []*session
	opened   int
}

// Session is the state of one session.
type Session struct {
	ID        int // from 1, in the order of connection; 0 for key-value requests and background tasks
	Statement string
	Plan      []string
	Wait      host.WaitEvent
	IsRead    bool     // it is a key-value request that changes nothing
	Blocker   *Session // holds the lock that it waits for, or nil
}

// Active yields the sessions that are executing a statement.
func (b *Backend) Active(yield func(Session) bool) {
	owners := b.lockOwners()
	for _, s := range b.sessions {
		if !s.executing() || s.task.Group().Dead() {
			continue
		}
		state := s.state()
		if blocker := s.blocker(); blocker != nil {
			state.Blocker = &Session{Statement: "vacuum or DDL"}
			if holder := owners[blocker]; holder != nil {
				*state.Blocker = holder.state()
			}
		}
		if !yield(state) {
			return
		}
	}
}

// RootWaits yields a wait event for each session that is executing a statement, and whether
// the session waits for a lock. If it does, the event is that of the session at the head of
// the chain of lock holders, which is what they all depend on.
func (b *Backend) RootWaits(yield func(event host.WaitEvent, blocked bool) bool) {
	owners := b.lockOwners()
	for _, s := range b.sessions {
		if !s.executing() || s.task.Group().Dead() {
			continue
		}
		head := s
		for range b.sessions { // no chain is longer
			holder := owners[head.blocker()]
			if holder == nil {
				break
			}
			head = holder
		}
		event := host.WaitClient // idle in transaction
		if head.executing() {
			event = head.task.Event()
		}
		if !yield(event, s.blocker() != nil) {
			return
		}
	}
}

func (b *Backend) lockOwners() map[*txn.Owner]*session {
	owners := map[*txn.Owner]*session{}
	for _, s := range b.sessions {
		if owner := s.LockOwner(); owner != nil {
			owners[owner] = s
		}
	}
	return owners
}

// Do implements db.Backend.
func (b *Backend) Do(req *db.Request, resp *db.Response) {
	s := &session{backend: b}
	s.Track(request(req.Op))
	b.sessions = append(b.sessions, s)
	b.Backend.Do(req, resp)
	b.remove(s)
}

// NewSession implements db.Backend.
func (b *Backend) NewSession() db.Session {
	b.opened++
	s := &session{Session: b.Backend.NewSession(), backend: b, id: b.opened}
	b.sessions = append(b.sessions, s)
	return s
}

func (b *Backend) remove(s *session) {
	b.sessions = slices.DeleteFunc(b.sessions, func(other *session) bool { return other == s })
}

type session struct {
	db.Session
	backend *Backend
	id      int
	task    *coop.Task

	query   db.Query // takes precedence over stmts
	text    string   // of query, once it was sampled
	plan    []string
	stmts   []db.Stmt   // the running batch
	results *db.Results // has one entry for each of stmts that has begun
}

func (s *session) executing() bool { return s.query != nil || len(s.stmts) > 0 }

func (s *session) state() Session {
	switch {
	case !s.executing():
		return Session{ID: s.id, Statement: "idle in transaction", Wait: host.WaitClient}
	case s.query == nil:
		text, plan := describe(&s.stmts[max(0, s.results.Len()-1)])
		return Session{ID: s.id, Statement: text, Plan: plan, Wait: s.task.Event()}
	case s.plan == nil:
		s.text, s.plan = s.query.Describe()
	}
	isRead := s.query == request(db.OpGet) || s.query == request(db.OpMultiGet) || s.query == request(db.OpView)
	return Session{ID: s.id, Statement: s.text, Plan: s.plan, Wait: s.task.Event(), IsRead: isRead}
}

// blocker returns the owner of the lock that the session waits for, or nil.
func (s *session) blocker() *txn.Owner {
	if owner := s.LockOwner(); owner != nil && s.executing() && s.task.Event() != host.WaitCPU {
		return owner.Blocker()
	}
	return nil
}

// LockOwner returns the owner of the locks of the session that s wraps, or nil.
func (s *session) LockOwner() *txn.Owner {
	if inner, ok := embedded.As[interface{ LockOwner() *txn.Owner }](s.Session); ok {
		return inner.LockOwner()
	}
	return nil
}

func (s *session) Track(q db.Query) { s.query, s.plan, s.task = q, nil, s.backend.World.CurrentTask() }

func (s *session) Execute(stmts []db.Stmt, out *db.Results) {
	s.stmts, s.results, s.task = stmts, out, s.backend.World.CurrentTask()
	s.Session.Execute(stmts, out)
	s.stmts = nil
}

func (s *session) Close() {
	s.Session.Close()
	s.backend.remove(s)
}
