package vacuum

// Counters are what is known of a table since its last vacuum, in row
// versions. They are kept in memory: a boot starts with zeros, as PostgreSQL
// does after a crash.
type Counters struct {
	Live     uint64 // estimate of the live rows
	Dead     uint64 // versions that vacuum could remove, now or soon
	Inserted uint64 // rows inserted since the last vacuum, those of aborted transactions included
	Pages    uint32 // blocks of the table at the last vacuum
	Changed  uint64 // rows inserted, updated or deleted since the last ANALYZE
}

// Ended counts what a transaction that has ended did to the table
// (AtEOXact_PgStat_Relations).
func (c *Counters) Ended(inserted, updated, deleted uint64, committed bool) {
	c.Inserted += inserted
	if committed {
		c.Live += inserted
		c.Live -= min(c.Live, deleted)
		c.Dead += updated + deleted
		c.Changed += inserted + updated + deleted
		return
	}
	c.Dead += inserted + updated
}

// Pruned counts versions that went without a vacuum.
func (c *Counters) Pruned(n uint64) { c.Dead -= min(c.Dead, n) }

// Vacuumed takes over what a vacuum that has ended found. Blocks that it
// skipped are taken to hold what the table's blocks held on average before
// (vac_estimate_reltuples).
func (c *Counters) Vacuumed(s Stats) {
	live := s.Live
	if skipped := s.Blocks - min(s.Blocks, s.Scanned); skipped > 0 && c.Pages > 0 {
		live += c.Live * uint64(skipped) / uint64(c.Pages)
	}
	*c = Counters{Live: live, Dead: s.Recent + s.LeftDead, Pages: s.Blocks - s.Truncated, Changed: c.Changed}
}

// Policy says when autovacuum is due. The zero value has PostgreSQL's numbers, but no ANALYZE.
type Policy struct {
	// CountsPruned keeps versions that pruning has reclaimed in Counters.Dead, which
	// makes vacuums more frequent than PostgreSQL's.
	CountsPruned bool
	// Threshold is the number of dead versions below which nothing is done; 0:
	// 50 (autovacuum_vacuum_threshold).
	Threshold uint64
	// Share of the live rows, in units of 1/WholeTable, is added to Threshold; 0: a fifth
	// (autovacuum_vacuum_scale_factor 0.2); negative: none.
	Share int64
	// InsertThreshold and InsertShare say the same of rows inserted, so that
	// tables that only grow get a visibility map; 0: 1,000 and a fifth
	// (autovacuum_vacuum_insert_threshold and _scale_factor). InsertThreshold
	// negative: inserts alone are no reason.
	InsertThreshold int64
	InsertShare     int64
	// SkipInsertOnly leaves the tables without dead versions to whoever calls Engine.VacuumInsertOnlyTables.
	SkipInsertOnly bool

	// AnalyzePages is the size of an automatic ANALYZE's sample, which is 30,000 pages
	// in PostgreSQL; 0: there is no ANALYZE.
	AnalyzePages uint32
	// SpreadAnalyze samples a part of the table in each round of autovacuum, in proportion
	// to the rows changed. A short measurement then contains ANALYZE's average cost.
	SpreadAnalyze bool
}

// Due reports that a table with these counters wants a vacuum. More than the
// bound is wanted, not the bound itself (relation_needs_vacanalyze).
func (p Policy) Due(c Counters) bool {
	if c.Dead > p.DeadLimit(c) {
		return true
	}
	if p.InsertThreshold < 0 || p.SkipInsertOnly && c.Dead == 0 {
		return false
	}
	return c.Inserted > uint64(orDefault(p.InsertThreshold, 1000))+share(c.Live, p.InsertShare)
}

// DeadLimit returns how many dead versions a table may have without a vacuum. It is at least 1.
func (p Policy) DeadLimit(c Counters) uint64 {
	return orDefault(p.Threshold, 50) + share(c.Live, p.Share)
}

// blocksToAnalyze returns how many of a table's blocks ANALYZE should now sample from. All
// are due once 50 rows and a tenth of the table have changed (autovacuum_analyze_threshold
// and _scale_factor).
func (p Policy) blocksToAnalyze(c Counters, blocks uint32) uint32 {
	switch threshold := 50 + share(c.Live, WholeTable/10); {
	case c.Changed > threshold:
		return blocks
	case p.SpreadAnalyze:
		return uint32(uint64(blocks) * c.Changed / threshold)
	}
	return 0
}

// WholeTable is the Policy.Share that stands for all rows.
const WholeTable = 100_000

// share returns parts/WholeTable of rows.
func share(rows uint64, parts int64) uint64 {
	parts = orDefault(parts, WholeTable/5)
	if parts < 0 {
		return 0
	}
	// Divided first: rows times parts could overflow for what a broken
	// counter says.
	return rows/WholeTable*uint64(parts) + rows%WholeTable*uint64(parts)/WholeTable
}

// orDefault is v, or d where v is zero.
func orDefault[T int | int64 | uint32 | uint64](v, d T) T {
	if v == 0 {
		return d
	}
	return v
}
