package runner

import (
	"context"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Hunt runs many seeds of one scenario on several cores. Every world is
// independent, so nothing of what it reports depends on Jobs.
type Hunt struct {
	Scenario Scenario
	From     uint64 // the first seed
	Seeds    uint64
	Jobs     int      // worlds at a time; below 1: one
	Strategy Strategy // draws the plans; nil: Swarm
	// Change, if set, gives the plan to run in place of the one that was drawn.
	Change func(faults.Plan) (faults.Plan, error)
	// Fixed lists the settings that Change gives every plan. Marks that they turn off are not required.
	Fixed []faults.KV
	// MarksOptional requires no mark at all. It suits seeds that share one plan, which reaches only some of them.
	MarksOptional bool
	// Each, if set, is called with every row in the order of seeds, from one goroutine. An error ends the hunt.
	Each      func(*search.Row) error
	MaxEvents uint64 // as in Options
	// Before is what an interrupted hunt had found. This one goes on behind it, to Seeds in all.
	Before *search.Totals
	// KeepStatements fills Row.Statements, which costs a log of each run.
	KeepStatements bool
	// Progress, if set, is called after Each with the totals so far, which it must not keep. An error ends the hunt.
	Progress func(*search.Totals) error
}

func (h Hunt) core() search.Hunt {
	core := search.Hunt{
		Scenario: Core(h.Scenario), From: h.From, Seeds: h.Seeds, Jobs: h.Jobs, Change: h.Change, Fixed: h.Fixed,
		Each: h.Each, MaxEvents: h.MaxEvents, Before: h.Before, MarksOptional: h.MarksOptional,
		Demands: demandsOf, KeepStatements: h.KeepStatements, Progress: h.Progress,
	}
	if windows, ok := h.Strategy.(*Windows); ok {
		core.Strategy = windows.core()
	} else if h.Strategy != nil {
		core.Strategy = boundStrategy{h.Strategy, h.Scenario}
	}
	return core
}

// demandsOf is the database's search.Hunt.Demands.
func demandsOf(p faults.Plan) (all []search.Demand) {
	for _, g := range scenario.ReadDemand(scenario.NewValues(p, nil)).List() {
		all = append(all, search.Demand{Name: g.String(), Judge: func(t *run.Traced) checkers.Verdict { return MeasuredOf(t).Judge(g) }})
	}
	return all
}

// Run hunts until all seeds are done, one of them cannot run, or ctx ends;
// what was found until then is in the totals, also beside an error.
func (h Hunt) Run(ctx context.Context) (*search.Totals, error) { return h.core().Run(ctx) }

// Plan is the plan that runs for a seed.
func (h Hunt) Plan(seed uint64) (faults.Plan, error) { return h.core().Plan(seed) }

// Merge returns the totals of two hunts over adjacent seeds, as if one had run them
// all. first may be nil. hashes holds Row.Hash of each seed of second, in order.
func (h Hunt) Merge(first, second *search.Totals, hashes []uint64) *search.Totals {
	return h.core().Merge(first, second, hashes)
}

// Strategy draws the plans of a hunt. A plan depends on scenario and seed alone,
// so that any seed of a hunt can be run again without the others.
type Strategy interface {
	Name() string
	About() string // one line
	Plan(sc Scenario, seed uint64) faults.Plan
}

// boundStrategy is a Strategy as a search.Strategy, for one scenario.
type boundStrategy struct {
	Strategy
	scenario Scenario
}

func (s boundStrategy) Plan(_ run.Scenario, seed uint64) faults.Plan {
	return s.Strategy.Plan(s.scenario, seed)
}

// Strategies lists all strategies, the default of the commands first.
func Strategies() []Strategy { return []Strategy{&Windows{}, Correlated{}, Swarm{}, PCT{}} }

// FindStrategy gives the strategy of a name.
func FindStrategy(name string) (Strategy, error) { return search.Find(Strategies(), name) }

// The strategies, which package search describes.
type (
	Swarm      struct{}
	PCT        struct{}
	Correlated search.Correlated
)

func (Swarm) Name() string                              { return search.Swarm{}.Name() }
func (Swarm) About() string                             { return search.Swarm{}.About() }
func (Swarm) Plan(sc Scenario, seed uint64) faults.Plan { return sc.Plan(seed) }

func (PCT) Name() string                              { return search.PCT{}.Name() }
func (PCT) About() string                             { return search.PCT{}.About() }
func (PCT) Plan(sc Scenario, seed uint64) faults.Plan { return search.PCT{}.Plan(Core(sc), seed) }

func (Correlated) Name() string  { return search.Correlated{}.Name() }
func (Correlated) About() string { return search.Correlated{}.About() }
func (c Correlated) Plan(sc Scenario, seed uint64) faults.Plan {
	return search.Correlated(c).Plan(Core(sc), seed)
}

// Windows is the default strategy, search.Windows. It is safe for concurrent use.
type Windows struct {
	Correlated
	// Adapt, if set, is what the caller does to every plan. The survey does the same.
	Adapt func(faults.Plan) faults.Plan

	memory search.Surveys
}

func (w *Windows) core() *search.Windows {
	return &search.Windows{Correlated: search.Correlated(w.Correlated), Adapt: w.Adapt, Memory: &w.memory}
}

func (*Windows) Name() string                                { return new(search.Windows).Name() }
func (*Windows) About() string                               { return new(search.Windows).About() }
func (w *Windows) Plan(sc Scenario, seed uint64) faults.Plan { return w.core().Plan(Core(sc), seed) }

// Surveys reports whether the run of a seed belongs to a survey. A caller that runs it with
// Options.RecordProtocol and passes the events to Observe spares the strategy that run.
func (*Windows) Surveys(seed uint64) bool { return new(search.Windows).Surveys(seed) }

// Observe records the Result.Protocol of a seed that Surveys accepts.
func (w *Windows) Observe(sc Scenario, seed uint64, events []sim.ProtocolEvent) {
	w.core().Observe(Core(sc), seed, events)
}
