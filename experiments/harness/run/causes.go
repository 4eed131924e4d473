package run

import (
	"context"
	"slices"
	"strings"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/setting"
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

// AddSteps returns a plan with further steps, given as lines of text. It postpones a quiet step that would end them early.
func AddSteps(p faults.Plan, lines ...string) (faults.Plan, error) {
	added, err := faults.Parse("new fault", faults.Print(faults.Plan{Scenario: p.Scenario})+strings.Join(lines, "\n")+"\n")
	if err != nil {
		return p, err
	}

	p = WithoutResult(p.WithSteps(p.Steps))
	end, ends := added.QuietAt()
	position := len(p.Steps)
	for i, step := range slices.Backward(p.Steps) {
		if _, quiet := step.Action.(faults.Quiet); quiet && ends && step.Trigger.Kind == faults.AtTime {
			p.Steps[i].Trigger.Time, position = max(step.Trigger.Time, end), i
		}
	}
	p.Steps = slices.Insert(p.Steps, position, added.Steps...)
	return p, nil
}

// withExplicitStress adds the setting stress=off to a plan, if the run's own plan has implied that.
func (r *Result) withExplicitStress(p faults.Plan) faults.Plan {
	if value, isImplied := faults.Lookup(r.ExplicitLoad, setting.StressKey); isImplied {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: value})
	}
	return p
}

// Repeat runs a changed plan, in which the clients work and servers stay down for as long as in m.
func (m *Traced) Repeat(ctx context.Context, sc Scenario, p faults.Plan) (*Traced, error) {
	opt := Options{Context: ctx, SkipStatements: m.narration.findings == nil}
	if len(m.Plan.Steps) > 0 {
		opt.original = m
	}
	return sc.Trace(p, opt)
}

// EffectsOf returns what happened in a rerun of m, or nil if nobody has asked for the findings of m.
func (m *Traced) EffectsOf(rerun *Traced) narrative.Effects {
	if m.narration.findings == nil {
		return nil
	}
	return m.narration.findings.EffectsOf(rerun.narrated())
}
