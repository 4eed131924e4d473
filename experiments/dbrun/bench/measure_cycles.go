package bench

import (
	"fmt"
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/faults"
)

// CheckpointCycle is the span from the start of one checkpoint to the start of the next.
type CheckpointCycle struct {
	Duration time.Duration
	WALBytes uint64 // sum of record lengths
}

// These bound each wait for the end of a cycle with window=cycles.
const (
	longestCheckpointWait = time.Hour
	mostCycleCheckpoints  = 32
)

// cycleTracker follows the writer's checkpoints and WAL, inside and outside the window.
type cycleTracker struct {
	announced bool          // the design marks the start of a checkpoint, and not only its end
	begunAt   time.Duration // of the latest checkpoint; 0 before the first
	walBytes  uint64        // since begunAt
	completed bool          // that checkpoint has ended
	earlier   uint64        // transactions that were completed before begunAt

	// A cycle of the design ends with the first checkpoint after the start of redo has moved.
	redo      wal.LSN       // where a recovery would have started at begunAt
	unmoved   int           // checkpoints since cycleAt, none of which ended a cycle
	cycleAt   time.Duration // end of the latest cycle
	lastCycle time.Duration // its length

	transactions          uint64 // completed in the whole run
	loggedAt, completedAt time.Duration

	stopFrom time.Duration // the world stops at the first end of a cycle from then on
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
		m.cycles.completed = true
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
	m.settle.intervals = append(m.settle.intervals, checkpointInterval{float64(c.walBytes), float64(c.transactions - c.earlier)})
	c.begunAt, c.walBytes, c.earlier = now, 0, c.transactions

	// A checkpoint that a crash interrupted has not moved redo either, but says nothing about the design.
	redo, known := m.redoStart()
	completed := c.completed
	c.completed = false
	if known && completed && redo == c.redo {
		c.unmoved++
		if m.metrics.Active {
			m.CycleCheckpoints = max(m.CycleCheckpoints, c.unmoved+1)
		}
		return
	}

	c.redo, c.unmoved, c.cycleAt, c.lastCycle = redo, 0, now, now-c.cycleAt
	if m.metrics.Active {
		m.RedoCycles++
	}
	if m.metrics.Active && m.Window.WholeCycles {
		m.endPart()
	}
	if now >= c.stopFrom {
		c.reached = true
		m.World.Stop()
	}
}

// vacuumEachCycle stands in for the autovacuums of tables that only get inserts. Those become rarer and larger as the
// tables grow, so no window averages them out. In the long run they reach each page once, in a later cycle than its inserts.
func (m *meter) vacuumEachCycle(machine host.Machine, e *compute.Engine) {
	const pollsPerNap = 16
	for vacuumed := m.cycles.cycleAt; ; machine.Sleep(m.Settings.Compute.Auto.Naptime / pollsPerNap) {
		if vacuumed != m.cycles.cycleAt {
			vacuumed = m.cycles.cycleAt
			e.VacuumInsertOnlyTables()
		}
	}
}

// redoStart returns where a recovery of the writer would start. It reads the control file from the disk,
// because a design may change it on its way there. A writer that has none does not replay WAL, or keeps the file elsewhere.
func (m *meter) redoStart() (redo wal.LSN, known bool) {
	if len(m.writers) == 0 {
		return 0, false
	}

	machine := m.World.MachineOf(m.writers[len(m.writers)-1].machine.Name())
	for _, name := range m.World.Disks(machine) {
		var b [wal.ControlSpacing + wal.ControlSlot]byte
		if disk, err := m.World.Disk(machine, name); err != nil || disk.Peek("control", b[:], 0) == 0 {
			continue
		}
		if control, _, err := wal.ChooseControl(b[:wal.ControlSlot], b[wal.ControlSpacing:]); err == nil {
			return control.Redo, true
		}
	}
	return 0, false
}

// awaitCycle advances the world in steps until a cycle ends, no sooner than
// after least. aligned is false if none ended within the limits, and ok is false if the
// run cannot continue. A workload that logs nothing has no cycles, so any moment is aligned.
func (m *meter) awaitCycle(least time.Duration, advance func(to time.Duration) bool) (aligned, ok bool) {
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
			} else if overLimit || c.unmoved >= mostCycleCheckpoints || waited >= least+longestCheckpointWait {
				if c.unmoved > 0 {
					m.Unsettled = fmt.Sprintf("the design's cycle is too long to measure: the start of redo did not move in %d checkpoints", c.unmoved)
				}
				return false, true
			}
		}
		if !advance(m.World.Now() + max(waited, m.Window.Duration)/seriesSteps) {
			return false, false
		}
	}
	return true, true
}

// stoppedAtCycleAfter reports whether a cycle has just ended, later than from. A workload that logs nothing ends none.
func (m *meter) stoppedAtCycleAfter(from time.Duration) bool {
	return m.cycles.cycleAt == m.World.Now() && m.cycles.cycleAt > from
}

// measureCycles measures from the end of one cycle to the end of a later one.
// The cycle after the startup checkpoint is never part of that: it writes no pages.
func (m *meter) measureCycles() bool {
	opened, ok := m.awaitCycle(0, m.runUntil)
	if !ok {
		return false
	}
	m.start = m.World.Now()
	ok = m.measureWindow(func() bool {
		if !opened {
			return m.measureDuration()
		}
		m.WholeCycles, ok = m.awaitCycle(m.Window.Duration, m.measureStep)
		for from := m.start; ok && m.stoppedAtCycleAfter(from) && (m.needsLongerWindow(len(m.CheckpointStarts)) || m.awaitsBacklogs()); {
			from = m.World.Now()
			m.WholeCycles, ok = m.awaitCycle(0, m.measureStep)
		}
		return ok
	})

	// The final power cut comes in the middle of a cycle, where pages are being written
	// and recovery has its average amount of WAL to replay. A probe has no recovery.
	m.QuietAt = m.World.Now()
	if !ok || m.cycles.cycleAt != m.QuietAt || m.probe != nil {
		return ok
	}

	// If the figures repeat only after several cycles, each of those has another amount in its middle.
	if _, known := m.redoStart(); known && m.settle.period > 1 {
		m.QuietAt = faults.Never // or the clients would stop, and leave nothing to recover
		ok = m.runToMeanBacklog()
		m.QuietAt = m.World.Now()
		return ok
	}
	m.HiddenRedo = m.settle.period > 1 && m.cycles.announced
	m.QuietAt += m.cycles.lastCycle / 2
	return true
}
