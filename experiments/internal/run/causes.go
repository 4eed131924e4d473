package run

import (
	"context"
	"slices"

	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/setting"
	"tornpage/faults"
)

// Without returns the run's plan p without some steps, which count from 1. Its servers stay as they
// are, although the plan may be shorter. Statements and failure reports both find causes by running it.
func (r *Result) Without(p faults.Plan, steps ...int) faults.Plan {
	for _, n := range slices.Backward(slices.Sorted(slices.Values(steps))) {
		p = p.Removed(n - 1)
	}
	return r.withExplicitStress(p)
}

// withExplicitStress adds the setting stress=off to a plan, if the run's own plan has implied that.
func (r *Result) withExplicitStress(p faults.Plan) faults.Plan {
	if value, isImplied := faults.Lookup(r.ExplicitLoad, setting.StressKey); isImplied {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: value})
	}
	return p
}

// Repeat runs a changed plan, in which the clients work and servers stay down for as long as in m.
// It returns what happened there, and whether it passed. Findings must have been called.
func (m *Traced) Repeat(ctx context.Context, sc Scenario, p faults.Plan) (effects narrative.Effects, passed bool, err error) {
	rerun, err := sc.Trace(p, Options{Context: ctx, original: m})
	if err != nil {
		return nil, false, err
	}
	narrated := rerun.narrated()
	return m.narration.findings.EffectsOf(narrated), narrated.Passed, nil
}
