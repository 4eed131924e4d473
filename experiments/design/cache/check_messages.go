package cache

import (
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/querycache"
	"tornpage/experiments/design/internal/watch"
)

// grantedLease is one connection's lease, as the messages of its writer show it. Times are
// simulated times: the writer's margin makes up for the drift of its clock.
type grantedLease struct {
	proxy   string
	expires time.Duration
	tables  map[querycache.Table]bool
	revoked []revocation // sent and not yet answered, oldest first
}

type revocation struct {
	tables  []querycache.Table
	expires time.Duration
}

// leaseHolder is a backend whose writer needs a lease of its own.
type leaseHolder interface{ HoldsLease() bool }

// checkedWriter follows the leases and commits of one start of a writer.
type checkedWriter struct {
	checker    *leaseChecker
	name       string
	holder     leaseHolder                 // nil if no other writer can take over
	committing map[querycache.Table]int    // commits in progress or with an unknown outcome
	clock      uint64                      // commits that have ended
	versions   map[querycache.Table]uint64 // the clock after the last commit to each
}

func (c *leaseChecker) newWriter(m host.Machine, backend db.Backend) (*checkedWriter, host.Machine) {
	w := &checkedWriter{checker: c, name: m.Name(), committing: map[querycache.Table]int{}, versions: map[querycache.Table]uint64{}}
	w.holder, _ = backend.(leaseHolder)
	return w, watch.Conns(watch.Conns(m, querycache.RequestPort, w.tapRequests), querycache.LeasePort, func(peer host.Addr) watch.Tap {
		l := &grantedLease{proxy: m.NameOf(peer), tables: map[querycache.Table]bool{}}
		return watch.Tap{
			Sending: func(b []byte) { w.sending(l, querycache.DecodeLease(b)) },
			Received: func(b []byte) {
				if querycache.DecodeLease(b).Release && len(l.revoked) > 0 {
					l.revoked = l.revoked[1:]
				}
			},
		}
	})
}

// tapRequests verifies that a result is stamped with the clock from before it was read (rule Q1).
func (w *checkedWriter) tapRequests(host.Addr) watch.Tap {
	var arrival uint64
	return watch.Tap{
		Received: func([]byte) { arrival = w.clock },
		Closed:   func() { arrival = ^uint64(0) }, // nobody gets the result
		Sending: func(b []byte) {
			if stamped := querycache.ClockOf(b); stamped > arrival {
				w.checker.Fail("%s stamped a result with commit %d, but its request had arrived after commit %d", w.name, stamped, arrival)
			}
		},
	}
}

// sending verifies a grant. It must report each table's last commit (rule Q2), and lease no table
// while a commit to it is in progress or in doubt (Q3). Its writer must have an epoch of its own,
// and must not be deposed (Q4).
func (w *checkedWriter) sending(l *grantedLease, m querycache.LeaseMessage) {
	c := w.checker
	if m.Revoke {
		l.revoked = append(l.revoked, revocation{m.Tables, l.expires})
		for _, table := range m.Tables {
			delete(l.tables, table)
		}
		return
	}
	if w.holder != nil && !w.holder.HoldsLease() {
		c.Fail("%s gave %s a lease although it held no lease of its own", w.name, l.proxy)
	}
	if other := c.epochs[m.Stamp.Epoch]; other != nil && other != w {
		c.Fail("%s uses the epoch of an earlier writer", w.name)
	}
	c.epochs[m.Stamp.Epoch] = w
	for i, table := range m.Tables {
		if m.Versions[i] < w.versions[table] {
			c.Fail("%s told %s that table %d is unchanged since commit %d, but commit %d wrote to it", w.name, l.proxy, table, m.Versions[i], w.versions[table])
		}
		if l.tables[table] = true; w.committing[table] > 0 {
			c.Fail("%s gave %s a lease on table %d while a commit to it was in progress", w.name, l.proxy, table)
		}
	}
	if l.expires = c.env.World.Now() + c.duration; !slices.Contains(c.granted, l) {
		c.granted = append(c.granted, l)
	}
}

// unreleased returns a proxy whose lease on one of the tables, from this writer or an earlier one,
// has been neither released nor waited out.
func (c *leaseChecker) unreleased(tables []querycache.Table) (proxy string) {
	now := c.env.World.Now()
	for _, l := range c.granted {
		for _, table := range tables {
			covers := func(r revocation) bool { return r.expires > now && slices.Contains(r.tables, table) }
			if l.expires > now && (l.tables[table] || slices.ContainsFunc(l.revoked, covers)) {
				return l.proxy
			}
		}
	}
	return ""
}

// commit verifies that every lease on the tables had ended when a commit began (rules Q3 and Q4).
// A deposed writer may try, but must fail.
func (w *checkedWriter) commit(tables []querycache.Table, run func() db.Status) {
	proxy := w.checker.unreleased(tables)
	for _, table := range tables {
		w.committing[table]++
	}
	status := run()
	if status == db.Committed && len(tables) > 0 {
		w.checker.Count(1)
	}
	if status == db.Committed && proxy != "" {
		w.checker.Fail("%s committed a write to tables %v, although the lease of %s had been neither released nor waited out", w.name, tables, proxy)
	}
	if status == db.Unknown || len(tables) == 0 {
		return
	}
	w.clock++
	for _, table := range tables {
		w.committing[table]--
		w.versions[table] = w.clock
	}
}

// NewSession implements db.Backend.
func (b checkedCommits) NewSession() db.Session {
	return &checkedSession{Session: b.Backend.NewSession(), writer: b.writer}
}

// checkedSession collects the tables that a transaction writes.
type checkedSession struct {
	db.Session
	writer  *checkedWriter
	state   db.State
	written []querycache.Table
}

func (s *checkedSession) Execute(stmts []db.Stmt, out *db.Results) {
	s.writer.checker.forgetTransaction(s)

	commitsAt, open := -1, s.state != db.Idle
	for i := range stmts {
		stmt := &stmts[i]
		if stmt.Kind.Writes() && !slices.Contains(s.written, querycache.TableWritten(stmt)) {
			s.written = append(s.written, querycache.TableWritten(stmt))
		}
		if stmt.Kind == db.Commit || stmt.Kind.Writes() && !open {
			commitsAt = i
		}
		open = stmt.Kind == db.Begin || open && stmt.Kind != db.Rollback
	}
	var tables []querycache.Table
	if commitsAt >= 0 {
		tables = s.written
	}
	s.writer.commit(tables, func() (status db.Status) {
		s.Session.Execute(stmts, out)
		for i := 0; i < out.Len() && status != db.Unknown; i++ {
			if outcome := out.At(i).Outcome.Status; i == commitsAt || outcome == db.Unknown {
				status = outcome
			}
		}
		return status
	})
	if s.state = out.State; s.state == db.Idle {
		s.written = nil
	} else {
		s.writer.checker.recordTransaction(s)
	}
}

func (s *checkedSession) Close() {
	s.writer.checker.forgetTransaction(s)
	s.Session.Close()
}

// checkedProxy is the machine of a proxy in safe mode.
type checkedProxy struct {
	host.Machine
	checker *leaseChecker
	expires *time.Duration // of the lease on its last connection, on its own clock
}

// newProxy verifies that a proxy serves a result only with a lease (rule Q2), which counts from
// when it asked and ends with its connection (Q5).
func (c *leaseChecker) newProxy(m host.Machine) host.Machine {
	p := &checkedProxy{checker: c, expires: new(time.Duration)}
	p.Machine = watch.Conns(m, querycache.LeasePort, func(host.Addr) watch.Tap {
		var asked []time.Duration // when the unanswered requests were sent
		expires := new(time.Duration)
		return watch.Tap{
			Sending: func(b []byte) {
				if querycache.DecodeLease(b).Acquire {
					asked = append(asked, m.Now())
				}
			},
			Received: func(b []byte) {
				if querycache.DecodeLease(b).Grant && len(asked) > 0 && *expires >= 0 {
					*expires, asked, p.expires = asked[0]+c.duration, asked[1:], expires
				}
			},
			Closed: func() { *expires = -1 },
		}
	})
	return p
}

func (p *checkedProxy) Mark(name string) {
	if name == "cache.hit" && p.Now() >= *p.expires {
		p.checker.Fail("%s served a cached result without a lease", p.Name())
	}
	p.Machine.Mark(name)
}
