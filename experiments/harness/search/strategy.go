package search

import (
	"fmt"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// Strategy draws the plans of a hunt. A plan depends on scenario and seed alone,
// so that any seed of a hunt can be run again without the others.
type Strategy interface {
	Name() string
	About() string // one line
	Plan(sc run.Scenario, seed uint64) faults.Plan
}

// Strategies lists all strategies, the default of the commands first.
func Strategies() []Strategy {
	return []Strategy{&Windows{}, Correlated{}, Swarm{}, PCT{}}
}

// Find returns the one of some strategies that has a name.
func Find[S interface{ Name() string }](all []S, name string) (none S, err error) {
	var names []string
	for _, s := range all {
		if s.Name() == name {
			return s, nil
		}
		names = append(names, s.Name())
	}
	return none, fmt.Errorf("no strategy is named %q; there are %s", name, strings.Join(names, ", "))
}

// Swarm gives each seed its own plan: a random subset of the kinds of fault and
// sizes that the scenario varies.
type Swarm struct{}

// Name implements Strategy.
func (Swarm) Name() string { return "swarm" }

// About implements Strategy.
func (Swarm) About() string {
	return "independent random faults and sizes, uniform scheduling"
}

// Plan implements Strategy.
func (Swarm) Plan(sc run.Scenario, seed uint64) faults.Plan { return sc.Plan(seed) }

// Reseeded is the strategy of a written plan: every seed runs the same steps and settings.
type Reseeded struct{ Written faults.Plan }

// Name implements Strategy.
func (Reseeded) Name() string { return "plan" }

// About implements Strategy.
func (Reseeded) About() string { return "one plan with different seeds" }

// Plan implements Strategy.
func (s Reseeded) Plan(_ run.Scenario, seed uint64) faults.Plan {
	p := s.Written
	p.Seed, p.Comment = seed, nil // the comment records the result and the origin of one seed
	return p
}

// ForSettings returns a strategy whose plans suit settings that the caller will give each of them.
func ForSettings(s Strategy, fixed []faults.KV) Strategy {
	correlated := Correlated{Values: fixed}
	for _, kv := range fixed {
		correlated.Fixed = append(correlated.Fixed, kv.Key)
	}

	switch s.(type) {
	case Correlated:
		return correlated
	case *Windows:
		return &Windows{Correlated: correlated}
	}

	if setting.ReadHardware(setting.NewValues(faults.Plan{Config: fixed}, nil)).NetworkSlowdown() > 1 {
		return fitted{s, run.Overrides(correlated)}
	}
	return s
}

// fitted lengthens the timeouts that a strategy has drawn, to suit the caller's slow network.
type fitted struct {
	Strategy
	overrides run.Overrides
}

// Plan implements Strategy.
func (f fitted) Plan(sc run.Scenario, seed uint64) faults.Plan {
	return tunerOf(sc).Fit(f.Strategy.Plan(sc, seed), f.overrides)
}

// FindStrategy returns the strategy of a name.
func FindStrategy(name string) (Strategy, error) { return Find(Strategies(), name) }
