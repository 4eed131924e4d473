package bench

import (
	"time"

	"tornpage/faults"
)

// CheckpointCycle is the span from the start of one checkpoint to the start of the next.
type CheckpointCycle struct {
	Duration time.Duration
	WALBytes uint64 // sum of record lengths
}

// longestCheckpointWait bounds each wait for a checkpoint with window=cycles.
const longestCheckpointWait = time.Hour

// cycleTracker follows the writer's checkpoints and WAL, inside and outside the window.
type cycleTracker struct {
	announced bool          // the design marks the start of a checkpoint, and not only its end
	begunAt   time.Duration // of the latest checkpoint; 0 before the first
	lastCycle time.Duration // length of the cycle that ended at begunAt
	walBytes  uint64        // since begunAt

	transactions          uint64 // completed in the whole run
	loggedAt, completedAt time.Duration

	stopFrom time.Duration // the world stops at the first checkpoint from then on
	reached  bool          // it has stopped there
}

// watchCheckpoints only observes: a run has the same hash with and without it.
func (m *meter) watchCheckpoints() {
	m.cycles.stopFrom = faults.Never
	if m.Spec.OwnEngine() { // each data node has checkpoints of its own
		return
	}
	m.onEveryMark("checkpoint.begun", 1, func() {
		m.cycles.announced = true
		m.checkpointBegan()
	})
	m.onEveryMark("checkpoint.done", 1, func() {
		if !m.cycles.announced { // a checkpoint that writes no pages takes no time
			m.checkpointBegan()
		}
	})
}

func (m *meter) onEveryMark(mark string, from uint64, f func()) {
	m.World.OnMark(mark, "", from, func() {
		f()
		m.onEveryMark(mark, from+1, f)
	})
}

func (m *meter) checkpointBegan() {
	c, now := &m.cycles, m.World.Now()
	if m.metrics.Active && c.begunAt > 0 {
		m.Cycles = append(m.Cycles, CheckpointCycle{now - c.begunAt, c.walBytes})
	}
	if m.metrics.Active {
		m.CheckpointStarts = append(m.CheckpointStarts, now-m.start)
	}
	c.begunAt, c.lastCycle, c.walBytes = now, now-c.begunAt, 0
	if now >= c.stopFrom {
		c.reached = true
		m.World.Stop()
	}
}

// awaitCheckpoint advances the world in steps until a checkpoint begins, no sooner than
// after least. aligned is false if none began within the limits, and ok is false if the
// run cannot continue. A workload that logs nothing has no cycles, so any moment is aligned.
func (m *meter) awaitCheckpoint(least time.Duration, advance func(to time.Duration) bool) (aligned, ok bool) {
	c, from, before := &m.cycles, m.World.Now(), m.cycles.transactions
	// A checkpoint that is due after exactly least can begin a moment earlier.
	c.stopFrom = from + least - least/20
	defer func() { c.stopFrom, c.reached = faults.Never, false }()
	for !c.reached {
		waited := m.World.Now() - from
		if waited >= least {
			overLimit := m.Window.CycleLimit > 0 && c.transactions-before >= m.Window.CycleLimit
			if readOnly := c.completedAt-c.loggedAt > m.Window.Duration/2; readOnly {
				return true, true
			} else if overLimit || waited >= least+longestCheckpointWait {
				return false, true
			}
		}
		if !advance(m.World.Now() + max(waited, m.Window.Duration)/seriesSteps) {
			return false, false
		}
	}
	return true, true
}

// measureCycles measures from the start of one checkpoint to the start of a later one.
// The cycle after the startup checkpoint is never part of that: it writes no pages.
func (m *meter) measureCycles() bool {
	opened, ok := m.awaitCheckpoint(0, m.runUntil)
	if !ok {
		return false
	}
	m.start = m.World.Now()
	ok = m.measureWindow(func() bool {
		if !opened {
			return m.measureDuration()
		}
		m.WholeCycles, ok = m.awaitCheckpoint(m.Window.Duration, m.measureStep)
		return ok
	})
	// The final power cut comes in the middle of a cycle, where pages are being written
	// and recovery has its average amount of WAL to replay. A probe has no recovery.
	m.QuietAt = m.World.Now()
	if m.cycles.begunAt == m.QuietAt && m.probe == nil {
		m.QuietAt += m.cycles.lastCycle / 2
	}
	return ok
}
