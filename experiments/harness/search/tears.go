package search

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// tearUnprotected repeats a seed that has passed although it wrote unprotected pages, with crashes
// within those writes. It returns the row of the first run that fails, or else that of the seed.
func (h Hunt) tearUnprotected(first *Row, opt run.Options) (*Row, error) {
	if !first.Verdict.Green() || countUnprotected(first.checks) == 0 {
		return first, nil
	}

	for _, p := range h.tearingPlans(first.plan) {
		p, err := h.changed(p) // the caller may rule faults out
		if err != nil {
			return nil, err
		}

		_, r, err := h.runPlan(p, opt)
		if err != nil || !r.Verdict.Green() {
			return r, err
		}
		if r.marks[sim.MarkIOUnprotected] > 0 {
			first.marks[sim.MarkIOUnprotected] = 1
		}
	}
	return first, nil
}

// tearingPlans returns the scenario's TearingPlans. A plan that the user wrote, and all seeds share, has none.
func (h Hunt) tearingPlans(p faults.Plan) []faults.Plan {
	if h.Scenario.TearingPlans == nil || h.Written {
		return nil
	}
	return h.Scenario.TearingPlans(p)
}

// countUnprotected returns the number of page writes that a crash could have torn, and redo could not have repaired.
func countUnprotected(checks map[string]CheckTotal) uint64 { return checks["crash-safe"].Excused }

// toreUnprotected reports whether a run crashed within an unprotected page write, and has a torn write.
func toreUnprotected(m *run.Traced) bool {
	for i, step := range m.Plan.Steps {
		if step.Trigger.Mark == sim.MarkIOUnprotected && !slices.Contains(m.Unfired, i) {
			return m.ToreAnyFile()
		}
	}
	return false
}
