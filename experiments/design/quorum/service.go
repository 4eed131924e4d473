package quorum

import (
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// service declares that the storage calls of the writer and the replicas return
// promptly while the healthy nodes form a quorum, and reports those calls to the check.
type service struct {
	*timing.CallChecker
	env      *scenario.Env
	writer   *caller                  // the newest
	filledAt map[string]time.Duration // by node: when it had copied the pages that a fault made it miss
}

// newService returns nil outside checked runs.
func newService(env *scenario.Env, s *settings) *service {
	cfg, q := &s.quorum, s.quorums
	filledAt := map[string]time.Duration{}

	calls := timing.NewCallChecker(env, timing.Obligation{
		Nodes: cfg.Node.Nodes,
		// Two segments may not answer a read, and two messages may be lost. The defaults of these timers make 30 ms.
		Budget:   max(30*time.Millisecond, 2*cfg.Hedge+2*max(cfg.Beat, cfg.Retry)),
		Recovery: timing.Limit(env, 300*time.Millisecond), // a writer opens, or a node catches up
		ReadyAt:  func(process string) time.Duration { return filledAt[process] },
		Applies: func(isHealthy func(string) bool) bool {
			down := nodesWhere(cfg.Node.Nodes, func(node string) bool { return !isHealthy(node) })
			return q.shortfall(q.stopsService, down) > 0
		},
	})
	if calls == nil {
		return nil
	}
	return &service{CallChecker: calls, env: env, filledAt: filledAt}
}

// node keeps a storage node unhealthy while it copies pages after a fault, which takes longer with more data. s may be nil.
func (s *service) node(m host.Machine) host.Machine {
	if s == nil {
		return m
	}

	name, segments := m.Name(), 0
	finish := func() { s.filledAt[name] = min(s.filledAt[name], s.env.World.Now()) }
	finish() // a crash has ended it

	return scenario.OnMark(m, func(mark string) {
		switch mark {
		case "quorum.filling":
			if segments++; segments == 1 && !s.IsHealthy(name, s.env.World.Now()) {
				s.filledAt[name] = faults.Never
			}
		case "quorum.filled":
			if segments--; segments == 0 {
				finish()
			}
		}
	})
}

// end is called when the workload has ended. s may be nil.
func (s *service) end() {
	if s != nil {
		s.Stop()
	}
}

// caller is one boot of a writer or a replica.
type caller struct {
	*service
	process   string
	isDeposed bool // it is about to be fenced, and may learn of that late
}

func (s *service) newCaller(m host.Machine) *caller {
	s.Watch(m.Name())
	return &caller{service: s, process: m.Name()}
}

func (c *caller) begin(call timing.Call) *timing.Call {
	if c.isDeposed {
		return nil
	}
	call.Caller = c.process
	return c.Begin(call)
}

// storage times the storage of one more boot of a writer.
func (s *service) storage(_ *scenario.Env, m host.Machine, st engine.Storage) engine.Storage {
	if s.writer != nil {
		s.writer.isDeposed = true
		s.EndCalls(s.writer.process)
	}
	s.writer = s.newCaller(m)
	return timedStorage{st, s.writer}
}

// follower times the storage of one more boot of a replica. s may be nil.
func (s *service) follower(m host.Machine, f engine.Follower) engine.Follower {
	if s == nil {
		return f
	}
	return timedFollower{f, s.newCaller(m)}
}

type timedStorage struct {
	engine.Storage
	c *caller
}

// Admit implements engine.Storage.
func (t timedStorage) Admit(bytes int) error {
	defer t.c.End(t.c.begin(timing.Call{What: "wait for WAL space above", Object: t.Durable(), NeedsWAL: true}))
	return t.Storage.Admit(bytes)
}

// WaitDurable implements engine.Storage.
func (t timedStorage) WaitDurable(lsn wal.LSN) error {
	defer t.c.End(t.c.begin(timing.Call{What: "wait for the flush of", Object: lsn, NeedsWAL: true}))
	return t.Storage.WaitDurable(lsn)
}

// ReadPage implements engine.Storage.
func (t timedStorage) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	defer t.c.End(t.c.begin(timing.Call{What: "read of", Object: id, NeedsWAL: changedBy > t.Durable()}))
	return t.Storage.ReadPage(id, changedBy, at, p)
}

// Evict implements engine.Storage.
func (t timedStorage) Evict(id page.ID, p *page.Page) error {
	defer t.c.End(t.c.begin(timing.Call{What: "eviction of", Object: id, NeedsWAL: true}))
	return t.Storage.Evict(id, p)
}

// Size implements engine.Storage.
func (t timedStorage) Size(r page.Rel, at wal.LSN) (uint32, error) {
	defer t.c.End(t.c.begin(timing.Call{What: "size request for", Object: page.ID{Rel: r}, NeedsWAL: at > t.Durable()}))
	return t.Storage.Size(r, at)
}

type timedFollower struct {
	engine.Follower
	c *caller
}

// ReadPage implements engine.Follower.
func (t timedFollower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	defer t.c.End(t.c.begin(timing.Call{What: "read of", Object: id}))
	return t.Follower.ReadPage(id, at, p)
}

// Size implements engine.Follower.
func (t timedFollower) Size(r page.Rel, at wal.LSN) (uint32, error) {
	defer t.c.End(t.c.begin(timing.Call{What: "size request for", Object: page.ID{Rel: r}}))
	return t.Follower.Size(r, at)
}
