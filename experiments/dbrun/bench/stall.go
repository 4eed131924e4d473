package bench

import (
	"time"

	"tornpage/checkers"
)

// stallTimer measures the time in which transactions are under way and none commits.
type stallTimer struct {
	underWay  int
	isWaiting bool // a transaction is under way, or one has gone unanswered since the last commit
	since     time.Duration
}

// beginTransaction is called for each transaction, and record when it ends.
func (m *meter) beginTransaction() {
	t := &m.stalls
	if t.underWay++; !t.isWaiting {
		t.isWaiting, t.since = true, m.World.Now()
	}
}

func (m *meter) endTransaction(outcome checkers.Outcome) {
	m.timeStall()

	t := &m.stalls
	t.underWay--
	t.isWaiting = t.underWay > 0 || outcome == checkers.Unknown
	if outcome == checkers.Committed {
		t.since = m.World.Now()
	}
}

// timeStall updates LongestStall with the part of the present stall that lies within the window.
func (m *meter) timeStall() {
	if m.metrics.Active && m.stalls.isWaiting {
		m.LongestStall = max(m.LongestStall, m.World.Now()-max(m.stalls.since, m.start))
	}
}
