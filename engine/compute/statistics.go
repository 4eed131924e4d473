package compute

import (
	"fmt"

	"tornpage/engine/table"
)

// Statistics holds the vacuum statistics of each table, by name.
type Statistics map[string]table.Statistics

// VacuumAll vacuums every table, as VACUUM ANALYZE does after a bulk load, and
// returns the statistics for RestoreStatistics.
func (e *Engine) VacuumAll() (Statistics, error) {
	if err := e.usable(); err != nil {
		return nil, err
	}
	for _, t := range e.allTables() {
		if _, err := t.Vacuum(); err != nil {
			return nil, fmt.Errorf("vacuum of table %q: %w", t.Def().Name, err)
		}
		t.Counters.Changed = 0
	}
	return e.Statistics(), nil
}

// Statistics returns the statistics of all tables as they are, for RestoreStatistics.
func (e *Engine) Statistics() Statistics {
	all := Statistics{}
	for _, t := range e.allTables() {
		all[t.Def().Name] = t.Statistics()
	}
	return all
}

// RestoreStatistics gives an engine that has just opened the statistics that
// were taken for the same data. Autovacuum then visits a table only when
// its thresholds are reached, as in PostgreSQL.
func (e *Engine) RestoreStatistics(all Statistics) {
	for _, t := range e.allTables() {
		if s, ok := all[t.Def().Name]; ok {
			t.RestoreStatistics(s)
		}
	}
}
