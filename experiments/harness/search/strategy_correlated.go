package search

import (
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// Correlated draws plans with faults.Correlated from
// the profile that the scenario declares. Every other seed runs one of its drills. Of the rest, one in twelve gets the plan
// of PCT instead, whose faults are independent and assume nothing about the design.
type Correlated run.Overrides

// Name implements Strategy.
func (Correlated) Name() string { return "correlated" }

// About implements Strategy.
func (Correlated) About() string {
	return "related faults derived from the design's roles, quorums and timeouts, under idle to saturated load"
}

// Plan implements Strategy.
func (c Correlated) Plan(sc run.Scenario, seed uint64) faults.Plan {
	return c.draw(sc, seed).plan
}

// drawnPlan is the plan of a seed, with the space of its layout.
type drawnPlan struct {
	plan  faults.Plan
	space faults.Space
	drill *faults.Drill // nil: it is no drill
}

func (c Correlated) draw(sc run.Scenario, seed uint64) drawnPlan {
	if sc.FixedSteps != nil {
		return drawnPlan{plan: sc.Plan(seed), space: sc.Space}
	}
	if sc.DrawVariant != nil {
		if variant, isDrawn := sc.DrawVariant(seed, run.Overrides(c)); isDrawn {
			sc = variant
		}
	}

	tuner, overrides := tunerOf(sc), run.Overrides(c)
	drill := drillOf(tuner.Space().Profile.Drills, seed)
	if r := draw.New(seed, "strategy", "correlated"); drill == nil && r.Chance(1, 12) {
		return drawnPlan{plan: tuner.Fit(PCT{}.Plan(sc, seed), overrides), space: tuner.Space()}
	}

	// A drill's settings may add nodes, and they exclude the variants that would change them.
	needed := c.drawDrillSettings(drill, seed)
	decided := run.Overrides{Fixed: slices.Concat(c.Fixed, needed.Fixed), Values: slices.Concat(c.Values, needed.Values)}
	layout, space := tuner.DrawLayout(seed, decided)
	p := faults.Correlated(seed, space, decided.Fixed...)
	p.Config = faults.WithValues(p.Config, layout...)
	p = tuner.Vary(needed.Apply(p, sc.Set), space, overrides)
	if drill != nil {
		p = faults.DrillPlan(overrides.Apply(p, sc.Set), space, *drill, c.Fixed...)
	}

	// A client whose request was lost must retry before the progress check expires.
	// Plans with a timeout of a minute lose no requests.
	timeout, most := faults.NewValues("", p.Params).Duration("timeout", 0, 0, time.Hour), sc.Patience*3/4
	if most < timeout && timeout < time.Minute {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: "timeout", Value: faults.FormatDuration(most)})
	}

	if sc.AlwaysAimed {
		p.Steps = append(sc.Aimed(seed), p.Steps...)
	}
	return drawnPlan{plan: p, space: space, drill: drill}
}

func tunerOf(sc run.Scenario) run.Tuner {
	if sc.Tuner != nil {
		return sc.Tuner
	}
	sc.Space.Profile = faults.Profile{Marks: slices.Clone(sc.RequiredMarks)}.With(sc.Space.Profile)
	return untuned{sc.Space}
}

// untuned is the Tuner of a scenario whose space declares all its settings.
type untuned struct{ space faults.Space }

func (t untuned) Space() faults.Space                                           { return t.space }
func (t untuned) DrawLayout(uint64, run.Overrides) ([]faults.KV, faults.Space)  { return nil, t.space }
func (untuned) Vary(p faults.Plan, _ faults.Space, _ run.Overrides) faults.Plan { return p }
func (untuned) Fit(p faults.Plan, _ run.Overrides) faults.Plan                  { return p }
