package driver

import (
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// slowEvents replaces enoughEvents if every event costs a switch between real processes.
const slowEvents = 40_000

// slowShrinkTime bounds the shrinking of a plan of real processes, whose runs can take seconds.
const slowShrinkTime = 2 * time.Minute

// adapted is a strategy whose plans pass through Config.Adapt.
type adapted struct {
	search.Strategy
	adapt func(faults.Plan) faults.Plan
}

func (a adapted) Plan(sc run.Scenario, seed uint64) faults.Plan {
	return a.adapt(a.Strategy.Plan(sc, seed))
}

func (d *Driver) adapt(s search.Strategy) search.Strategy {
	if d.cfg.Adapt == nil {
		return s
	}
	if windows, ok := s.(*search.Windows); ok {
		windows.Adapt = d.cfg.Adapt
	}
	return adapted{s, d.cfg.Adapt}
}

// adaptOptions applies the Config to what the flags ask for.
func (d *Driver) adaptOptions() {
	for i, s := range d.opt.strategies {
		if isOwn := func(own search.Strategy) bool { return own.Name() == s.Name() }; slices.ContainsFunc(d.cfg.Strategies, isOwn) {
			continue
		}
		d.opt.strategies[i] = d.adapt(search.ForSettings(s, d.settings))
		if d.cfg.Vary != nil {
			d.opt.strategies[i] = adapted{d.opt.strategies[i], d.cfg.Vary}
		}
	}
	if d.opt.sweeps {
		d.sweep = d.cfg.NewSweep(d.opt.first)
	}
	if len(d.opt.strategies) == 0 {
		d.opt.strategies = []search.Strategy{d.sweep}
	}
	if d.cfg.ApplicationAdvice != "" && *shrinkFlag == "" {
		d.opt.tries = defaultTries / 4 // its bugs seldom need more than one fault, and each try boots a whole cluster
	}
	if d.cfg.RealProcesses {
		d.opt.events = min(d.opt.events, slowEvents)
		if *shrinkFlag == "" {
			d.opt.shrinkTime = slowShrinkTime
		}
	}
}
