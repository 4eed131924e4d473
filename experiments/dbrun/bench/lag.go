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
	m.copies.latest = lsn
	m.timeCopies(true)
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

// copyTimer follows one commit at a time until Topology.LaggingCopy finds it on every copy. It works within the
// window, because a wait between the load and the final power cut would shorten recovery and hide lost commits.
type copyTimer struct {
	latest, timed wal.LSN // commits
	since         time.Duration
	isRunning     bool
}

// timeCopies updates CatchUp and CaughtUp. It is called for each commit, and after every event while a copy lags.
func (m *meter) timeCopies(isCommit bool) {
	t, now := &m.copies, m.World.Now()
	if m.Topology.LaggingCopy == nil || !m.metrics.Active || now >= m.QuietAt { // at QuietAt, all faults end
		return
	}

	if m.FaultsChangedAt > t.since {
		m.CatchUp, t.timed, t.since, t.isRunning = 0, t.latest, now, true
	} else if isCommit && !t.isRunning && now-t.since >= m.Window.Duration/seriesSteps {
		t.timed, t.since, t.isRunning = t.latest, now, true
	}

	if t.isRunning && m.Topology.LaggingCopy(t.timed) != "" {
		m.World.PollAgain()
	} else if t.isRunning {
		m.CatchUp, t.isRunning = max(m.CatchUp, now-t.since), false
	}

	// The window may end just after a commit. Only one that has waited far longer than all others leaves no figure.
	m.CaughtUp = !t.isRunning || now-t.since <= 2*m.CatchUp
}
