package bench

import "tornpage/engine/table"

// firstVacuums follows the dead rows of each table through the warm-up.
type firstVacuums map[*table.Table]deadRows

type deadRows struct {
	wasDue, wasVacuumed bool
	// The growth is measured from this sample on. It is late, because pruning keeps up only after each page's first change.
	dead, transactions uint64
}

// awaitsFirstVacuum samples the tables, and reports whether one will get its first vacuum within warmup.limit.
// Until that vacuum, dead rows make a freshly loaded table grow and its index pages split, which logs more WAL than later.
func (m *meter) awaitsFirstVacuum(tables firstVacuums) (awaits bool) {
	const fewestPages = 32 // a smaller table has too few splits to matter
	now, limit := m.cycles.transactions, m.Window.WarmupLimit
	if m.backlogs.engine == nil || m.Settings.Compute.Auto.Naptime <= 0 || now >= limit {
		return false
	}

	for _, t := range m.backlogs.engine.OpenTables() {
		rows, deadLimit := tables[t], m.Settings.Compute.Auto.Policy.DeadLimit(t.Counters)
		isDue := t.Counters.Dead > deadLimit
		rows.wasVacuumed, rows.wasDue = rows.wasVacuumed || rows.wasDue && !isDue, isDue

		// Versions that HOT updates leave behind split no index page.
		dead := min(t.Counters.Dead, t.IndexedVersions)
		if now < m.Window.WarmupTransactions*3/4 {
			rows.dead, rows.transactions = dead, now
		}
		tables[t] = rows

		growth := (float64(dead) - float64(rows.dead)) / float64(max(now-rows.transactions, 1))
		becomesDue := float64(dead)+growth*float64(limit-now) > float64(deadLimit)
		awaits = awaits || becomesDue && !rows.wasVacuumed && t.Counters.Pages >= fewestPages
	}
	return awaits
}
