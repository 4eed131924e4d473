package bench

import (
	"slices"
	"sort"
	"time"

	"tornpage/engine/wal"
)

// ReplayLag is how far the slowest replica is behind the writer at one moment of a measured window.
type ReplayLag struct {
	At time.Duration // since the start of the window
	// Time is the age of the oldest commit that the replica has not replayed, or 0.
	Time  time.Duration
	Bytes uint64 // of WAL up to the writer's latest commit
	// Replayed counts the commits that it has replayed since the start of the run.
	Replayed uint64
	// Unreceived counts the acknowledged commits that a standby has not received, and so would lose if it were promoted.
	Unreceived int
}

// lagTracker remembers when the commits that some replica lacks were acknowledged.
type lagTracker struct {
	pending  []timedCommit // in order of LSNs
	replayed uint64
}

type timedCommit struct {
	lsn wal.LSN
	at  time.Duration
}

// noteCommit is called when the writer acknowledges a commit.
func (m *meter) noteCommit(lsn wal.LSN) {
	if len(m.Replicas) == 0 {
		return
	}

	// After a failover, the new writer reuses the LSNs of commits that were lost.
	t := &m.lag
	for n := len(t.pending); n > 0 && t.pending[n-1].lsn >= lsn; n-- {
		t.pending = t.pending[:n-1]
	}
	t.pending = append(t.pending, timedCommit{lsn, m.World.Now()})
}

// sampleLag adds the present lag to the measurement, if the design has a replica.
func (m *meter) sampleLag() {
	if len(m.Replicas) == 0 {
		return
	}
	slowest := ^wal.LSN(0)
	for _, f := range m.Replicas {
		slowest = min(slowest, f.ReplayedLSN())
	}

	t := &m.lag
	done := slices.IndexFunc(t.pending, func(c timedCommit) bool { return c.lsn > slowest })
	if done < 0 {
		done = len(t.pending)
	}
	t.pending, t.replayed = t.pending[done:], t.replayed+uint64(done)

	lag := ReplayLag{At: m.World.Now() - m.start, Replayed: t.replayed}
	if n := len(t.pending); n > 0 {
		oldest := t.pending[0]
		if slowest == 0 { // it is restarting, and does not know yet
			slowest = oldest.lsn
		}
		lag.Time, lag.Bytes = m.World.Now()-oldest.at, uint64(t.pending[n-1].lsn-slowest)
	}
	lag.Unreceived = m.unreceivedCommits()
	m.Lag = append(m.Lag, lag)
}

// unreceivedCommits returns the most acknowledged commits that a running standby lacks.
func (m *meter) unreceivedCommits() (most int) {
	pending := m.lag.pending
	for _, f := range m.Replicas {
		if standby, ok := f.Follower.(interface{ Received() wal.LSN }); ok && standby.Received() > 0 {
			received := sort.Search(len(pending), func(i int) bool { return pending[i].lsn > standby.Received() })
			most = max(most, len(pending)-received)
		}
	}
	return most
}
