package bench

import (
	"slices"
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/page"
	"tornpage/experiments/scenario"
)

const (
	// backlogTolerance is the share of a span's work that may be left in a backlog, or taken over from before.
	backlogTolerance = 0.1
	// normalLag is how far a server that keeps up may be behind, because it works in batches.
	normalLag = 25 * time.Millisecond
)

// backlogTracker compares the design's backlogs with their levels at the start of a span: a part of the warm-up, or the window.
type backlogTracker struct {
	engine   *compute.Engine // of the newest writer; nil if the design has an engine of its own
	walBytes int64           // logged in the span

	// At the start of the span.
	began     time.Duration
	diskBytes int64
	backlogs  []scenario.Backlog
	levels    []int64
}

// declaredBacklogs returns those of the design, and those of the writer's engine.
func (m *meter) declaredBacklogs() []scenario.Backlog {
	all, t := slices.Clone(m.Topology.Backlogs), &m.backlogs
	if t.engine == nil {
		return all
	}

	if writesPages := t.engine.Pool().Checkpoints() > 0; writesPages {
		dirtyBytes := func() int64 { return int64(t.engine.Pool().DirtyCount()) * page.Size }
		all = append(all, scenario.Backlog{Name: "dirty pages", Bytes: dirtyBytes, IsSent: m.Topology.SendsPages})
	}
	if m.Settings.Compute.Auto.Naptime > 0 {
		all = append(all, scenario.Backlog{Name: "dead rows", Bytes: m.vacuumBytes})
	}
	return all
}

// vacuumBytes returns the share of the next vacuums' page writes that the present dead rows account for.
// A vacuum rewrites about the whole table, once that has reached its limit of dead rows.
func (m *meter) vacuumBytes() (bytes int64) {
	for _, t := range m.backlogs.engine.OpenTables() {
		limit := m.Settings.Compute.Auto.Policy.DeadLimit(t.Counters)
		bytes += int64(uint64(t.Counters.Pages) * page.Size * min(t.Counters.Dead, limit) / limit)
	}
	return bytes
}

func (m *meter) beginSpan() {
	t := &m.backlogs
	t.began, t.walBytes, t.diskBytes = m.World.Now(), 0, m.writtenBytes()
	t.backlogs, t.levels = m.declaredBacklogs(), nil
	for _, b := range t.backlogs {
		t.levels = append(t.levels, b.Bytes())
	}
}

func (m *meter) writtenBytes() (bytes int64) {
	for _, disk := range m.totals().disks {
		bytes += int64(disk.WrittenBytes)
	}
	return bytes
}

// unsteadyBacklogs returns the backlogs that have grown or shrunk by a noticeable share of the span's work.
// None has after a whole number of its cycles, or after many cycles and a part of another.
func (m *meter) unsteadyBacklogs() (unsteady []scenario.Backlog) {
	t := &m.backlogs
	mostWrites := backlogTolerance * float64(m.writtenBytes()-t.diskBytes)
	mostLag := (backlogTolerance + float64(normalLag)/float64(max(m.World.Now()-t.began, 1))) * float64(t.walBytes)

	for i, b := range t.backlogs {
		growth := float64(b.Bytes() - t.levels[i])
		if b.LimitsSpeed && growth > mostLag || !b.LimitsSpeed && max(growth, -growth) > mostWrites {
			b.Bytes = nil // a result must not keep the simulated servers in memory
			unsteady = append(unsteady, b)
		}
	}
	return unsteady
}

// awaitsBacklogs reports whether the window must go on, because it does not yet cover whole cycles of each backlog.
func (m *meter) awaitsBacklogs() bool {
	isStalled := m.World.Now()-m.cycles.completedAt > m.Window.Duration
	return m.Commits < m.Window.BacklogLimit && !isStalled && len(m.unsteadyBacklogs()) > 0
}

// awaitSustainableSpeed extends the warm-up while some server falls behind the writer. Once that server
// is at its limit and holds the writer back, the window measures a speed that can last.
func (m *meter) awaitSustainableSpeed() bool {
	const spansPerWindow = 4
	limitsSpeed := func(b scenario.Backlog) bool { return b.LimitsSpeed }

	limit := m.cycles.transactions + m.Window.BacklogLimit
	for grewBefore := false; m.cycles.transactions < limit && m.backlogs.walBytes > 0; {
		// A server that is far behind takes large batches, so its backlog can fall in one span and still be growing.
		grew := slices.ContainsFunc(m.unsteadyBacklogs(), limitsSpeed)
		if !grew && !grewBefore {
			break
		}

		grewBefore = grew
		m.beginSpan()
		if !m.runUntil(m.World.Now() + m.Window.Duration/spansPerWindow) {
			return false
		}
	}
	return true
}
