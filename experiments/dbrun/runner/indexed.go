package runner

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// indexedOneIn is the share of drawn plans with table=indexed. Each costs as much as several on the thin table.
const indexedOneIn = 4

var indexedTable = faults.KV{Key: setting.TableKey, Value: setting.IndexedTable}

// hasIndexedTable reports whether the scenario is on the thin table, and can run with table=indexed too.
func (s Scenario) hasIndexedTable() bool {
	return s.workload.HasIndexedTable && !s.relational && s.design.Offers.Has(scenario.ComputeFeatures)
}

// indexed returns the scenario as it runs with table=indexed. It draws the sizes and marks of
// other workloads with tables, but keeps its budget and its targets, which a caller may have changed.
func (s Scenario) indexed() Scenario {
	w := s.workload
	w.Requires |= scenario.ComputeFeatures
	w.Params = append(slices.Clip(w.Params), faults.Vary("ops", "160"), faults.Vary(indexedTable.Key, indexedTable.Value))
	withTables, err := s.catalog.Compose(s.Name, s.design, w)
	if err != nil {
		return s // it has composed with the thin table, so this does not happen
	}

	s.workload, s.relational, s.must = w, true, withTables.must
	s.aimed, s.layouts, s.extend = withTables.aimed, withTables.layouts, withTables.extend
	space := &withTables.Space
	s.Space.Params, s.Space.Config, s.Space.Marks, s.Space.Profile = space.Params, space.Config, space.Marks, space.Profile
	return s
}

// withTableOf returns the scenario on the table that a plan asks for. Benchmark runs and long runs use the thin one.
func (s Scenario) withTableOf(p faults.Plan) Scenario {
	if !s.hasIndexedTable() || !slices.Contains(p.Params, indexedTable) {
		return s
	}
	if v := scenario.NewValues(p, nil); scenario.ReadWindow(v).Measure || setting.ReadClients(v).Soak {
		return s
	}
	return s.indexed()
}

// drawTable is the database's run.Plans.DrawVariant.
func (s Scenario) drawTable(seed uint64, c run.Overrides) (run.Scenario, bool) {
	r := draw.New(seed, "table", s.Name)
	isDrawn := r.Chance(1, indexedOneIn) && !slices.Contains(c.Fixed, setting.TableKey) && !slices.Contains(c.Fixed, "rows.per-page")
	if !isDrawn && !slices.Contains(c.Values, indexedTable) {
		return run.Scenario{}, false
	}
	return s.indexed().Harness(), true
}
