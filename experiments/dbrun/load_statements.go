package dbrun

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun/internal/activity"
)

// StatementLoad is the sampled time that sessions spent in one statement.
type StatementLoad struct {
	Text     string   // without constants
	Plan     []string // when it was last sampled
	Total    time.Duration
	ByWait   map[host.WaitEvent]time.Duration
	BySample map[int]time.Duration // by index in Load.Samples
}

// LockWait identifies a kind of lock conflict.
type LockWait struct {
	Statement string // that waits
	Blocker   string // what the session that holds the lock is doing meanwhile
	Event     host.WaitEvent
}

// Blocking is the sampled time that sessions spent in one kind of lock conflict.
type Blocking struct {
	LockWait
	Total time.Duration
	// The worst moment: at PeakAt, session Holder blocked the sessions Waiters.
	// Sessions count from 1 in each writer; Holder is 0 for a background task.
	PeakAt  time.Duration
	Holder  int
	Waiters []int
}

// sessionSamples is how often sessions are sampled in each interval. It is a
// prime, so that samples do not keep step with timers.
const sessionSamples = 41

// statementSampler fills Load.Statements and Load.Blocking.
type statementSampler struct {
	backend    *activity.Backend // nil until a writer serves
	step       time.Duration
	at         time.Duration
	statements map[string]*StatementLoad
	blocking   map[LockWait]*Blocking
}

// sampleStatements makes the sampler sample the writer's sessions, which TrackSessions gives it.
func (s *Sampler) sampleStatements() {
	s.sessions = statementSampler{step: max(s.load.Every/sessionSamples, 1),
		statements: map[string]*StatementLoad{}, blocking: map[LockWait]*Blocking{}}
}

// follow continues with another process after a failover.
func (s *Sampler) follow(process string) {
	if process == s.process {
		return
	}
	s.sample(s.w.Now())
	s.process, s.boot = process, s.w.Boots(process)
	for ev := range host.AllWaitEvents {
		s.last[ev] = s.w.Waited(process, ev)
	}
	if !slices.Contains(strings.Split(s.load.Process, ", "), process) {
		s.load.Process += ", " + process
	}
}

// sample accounts for the steps since the last event, during which no session changed state.
func (s *statementSampler) sample(now time.Duration, load *Load) {
	if s.step == 0 || now < s.at+s.step {
		return
	}
	weight := (now - s.at).Truncate(s.step)
	if s.at += weight; s.backend == nil {
		return
	}
	type queue struct {
		*Blocking
		holder int
	}
	waiters := map[queue][]int{}
	for session := range s.backend.Active {
		st := s.statement(session.Statement, load)
		st.Plan = session.Plan
		st.Total += weight
		st.ByWait[session.Wait] += weight
		st.BySample[len(load.Samples)] += weight
		if blocker := session.Blocker; blocker != nil {
			q := queue{s.conflict(LockWait{session.Statement, blocker.Statement, session.Wait}, load), blocker.ID}
			q.Total += weight
			if waiters[q] = append(waiters[q], session.ID); len(waiters[q]) > len(q.Waiters) {
				q.PeakAt, q.Holder, q.Waiters = s.at, blocker.ID, waiters[q]
			}
		}
	}
}

func (s *statementSampler) statement(text string, load *Load) *StatementLoad {
	if s.statements[text] == nil {
		s.statements[text] = &StatementLoad{Text: text, ByWait: map[host.WaitEvent]time.Duration{}, BySample: map[int]time.Duration{}}
		load.Statements = append(load.Statements, s.statements[text])
	}
	return s.statements[text]
}

func (s *statementSampler) conflict(wait LockWait, load *Load) *Blocking {
	if s.blocking[wait] == nil {
		s.blocking[wait] = &Blocking{LockWait: wait}
		load.Blocking = append(load.Blocking, s.blocking[wait])
	}
	return s.blocking[wait]
}

func (l *Load) sortByTotal() {
	slices.SortStableFunc(l.Statements, func(a, b *StatementLoad) int { return cmp.Compare(b.Total, a.Total) })
	slices.SortStableFunc(l.Blocking, func(a, b *Blocking) int { return cmp.Compare(b.Total, a.Total) })
}

// TrackSessions makes the sessions of every server visible in x.Sessions. It only observes.
func (x *Run) TrackSessions() {
	x.Sessions = map[string]*activity.Backend{}
	x.Env.SampleSessions = func(m host.Machine, backend db.Backend) db.Backend {
		if x.sampler != nil && !x.Env.Endpoints.SharedCatalog {
			x.sampler.follow(m.Name())
		}

		tracked := &activity.Backend{Backend: backend, World: x.World}
		x.Sessions[m.Name()] = tracked
		if x.sampler != nil && m.Name() == x.sampler.process {
			x.sampler.sessions.backend = tracked
		}
		return tracked
	}
}
