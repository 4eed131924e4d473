package search

import (
	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// DemandTotal counts the seeds of a hunt by what they showed about one demand.
type DemandTotal struct {
	Broken    uint64 `json:"broken"`
	Undecided uint64 `json:"undecided"`
	Held      uint64 `json:"held"`
	NotTested uint64 `json:"not_tested"`
}

// Seeds is the number of seeds that were counted.
func (d DemandTotal) Seeds() uint64 { return d.Broken + d.Undecided + d.Held + d.NotTested }

// Result is the first of "broken", "undecided", "held" and "not tested" that some seed gave.
func (d DemandTotal) Result() string {
	switch {
	case d.Broken > 0:
		return "broken"
	case d.Undecided > 0:
		return "undecided"
	case d.Held > 0:
		return "held"
	}
	return "not tested"
}

func judgeDemands(m *run.Traced, demands []run.Demand) map[string]DemandTotal {
	results := map[string]DemandTotal{}
	for _, d := range demands {
		switch v := d.Judge(m); {
		case v.Result == checkers.Broken:
			results[d.Name] = DemandTotal{Broken: 1}
		case v.Result == checkers.Undecided:
			results[d.Name] = DemandTotal{Undecided: 1}
		case v.Vacuous():
			results[d.Name] = DemandTotal{NotTested: 1}
		default:
			results[d.Name] = DemandTotal{Held: 1}
		}
	}
	return results
}

// addDemands adds the results of further seeds.
func (t *tally) addDemands(more map[string]DemandTotal) {
	if t.Demands == nil && len(more) > 0 {
		t.Demands = map[string]DemandTotal{}
	}

	for name, m := range more {
		d := t.Demands[name]
		t.Demands[name] = DemandTotal{d.Broken + m.Broken, d.Undecided + m.Undecided, d.Held + m.Held, d.NotTested + m.NotTested}
	}
}
