package search

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// Seeds form blocks, starting at seed 1. The first seeds of a block are its survey.
const (
	// BlockSeeds is the number of seeds in a block of the Windows strategy.
	BlockSeeds = 128
	// surveySeeds is how many runs of a block decide its windows.
	surveySeeds = 16
	// firstAimed is the position of a block's first plan with windows. The plans before it
	// keep the other workers busy until the survey is complete.
	firstAimed = 20
	// keptBlocks is how many blocks a strategy remembers per scenario.
	keptBlocks = 8
)

// Windows is the default strategy. It runs a few plans of Correlated to see which types of
// message and sync the scenario has. Later plans hold back one of those, rarest first, while
// a host restarts or is replaced (faults.Window).
//
// A plan still depends only on scenario and seed: Plan runs whatever part of the survey it
// has not seen. It is safe for concurrent use, and scenarios are told apart by name.
type Windows struct {
	Correlated
	// Adapt, if set, is what the caller does to every plan. The survey does the same.
	Adapt func(faults.Plan) faults.Plan

	memory surveys
}

// surveys holds what a Windows strategy has learned. The zero value is ready.
type surveys struct {
	mu     sync.Mutex
	blocks map[string]map[uint64]*block // by scenario and first seed
}

// block holds the survey of BlockSeeds seeds and the windows derived from it.
type block struct {
	observed [surveySeeds]bool // guarded by surveys.mu, like events
	events   [surveySeeds][]sim.ProtocolEvent

	mu       sync.Mutex // held while the schedule is made
	schedule *windowSchedule
}

// Name implements Strategy.
func (*Windows) Name() string { return "windows" }

// About implements Strategy.
func (*Windows) About() string {
	return "correlated, and rare messages and syncs held back across restarts and takeovers"
}

// Plan implements Strategy.
func (w *Windows) Plan(sc run.Scenario, seed uint64) faults.Plan {
	return w.aim(context.Background(), sc, seed).plan
}

// positionOf returns the index of a seed in its block.
func positionOf(seed uint64) uint64 { return (seed - 1) % BlockSeeds }

// Surveys reports whether the run of a seed belongs to a survey. A caller that runs it with
// Options.RecordProtocol and passes the events to Observe spares the strategy that run.
func (*Windows) Surveys(seed uint64) bool { return positionOf(seed) < surveySeeds }

// Observe records the Result.Protocol of a seed that Surveys accepts.
func (w *Windows) Observe(sc run.Scenario, seed uint64, events []sim.ProtocolEvent) {
	b := w.memory.blockOf(sc, seed)
	w.memory.mu.Lock()
	defer w.memory.mu.Unlock()
	b.observed[positionOf(seed)], b.events[positionOf(seed)] = true, events
}

func (w *surveys) blockOf(sc run.Scenario, seed uint64) *block {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.blocks == nil {
		w.blocks = map[string]map[uint64]*block{}
	}
	if w.blocks[sc.Name] == nil {
		w.blocks[sc.Name] = map[uint64]*block{}
	}
	blocks, first := w.blocks[sc.Name], seed-positionOf(seed)
	if blocks[first] == nil {
		if len(blocks) == keptBlocks {
			delete(blocks, slices.Min(slices.Collect(maps.Keys(blocks))))
		}
		blocks[first] = &block{}
	}
	return blocks[first]
}

// withValues applies the settings that the caller will override.
func (c Correlated) withValues(sc run.Scenario, p faults.Plan) faults.Plan {
	return run.Overrides(c).Apply(p, sc.Set)
}

// scheduleOf completes the survey of a seed's block. It returns nil if ctx ends first.
func (w *Windows) scheduleOf(ctx context.Context, sc run.Scenario, seed uint64) *windowSchedule {
	b, first := w.memory.blockOf(sc, seed), seed-positionOf(seed)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.schedule != nil {
		return b.schedule
	}
	var runs [surveySeeds][]sim.ProtocolEvent
	for i := range runs {
		w.memory.mu.Lock()
		observed := b.observed[i]
		runs[i] = b.events[i]
		w.memory.mu.Unlock()
		if !observed {
			p := w.withValues(sc, w.Correlated.Plan(sc, first+uint64(i)))
			if w.Adapt != nil {
				p = w.Adapt(p)
			}
			runs[i] = sc.Survey(ctx, p)
		}
		if ctx.Err() != nil {
			return nil
		}
	}
	b.schedule = newWindowSchedule(runs[:], faults.Disturbances(tunerOf(sc).Space()), first/BlockSeeds)
	return b.schedule
}

// aim draws the plan of a seed. If few survey runs had the first window's type, the plan
// usually replays one of them up to that window, which a new run would seldom reach.
func (w *Windows) aim(ctx context.Context, sc run.Scenario, seed uint64) drawnPlan {
	plain, r := w.draw(sc, seed), draw.New(seed, "strategy", "windows")
	if positionOf(seed) < firstAimed || sc.FixedSteps != nil || plain.drill != nil || r.Chance(1, 6) {
		return plain
	}
	schedule := w.scheduleOf(ctx, sc, seed)
	if schedule == nil || len(schedule.types) == 0 {
		return plain
	}

	aims, base := schedule.aims[positionOf(seed)], seed
	run := -1
	if runs := aims[0].typ.runs; len(runs) < surveySeeds/2 && r.Chance(3, 4) {
		run = runs[r.N(uint64(len(runs)))]
		base = seed - positionOf(seed) + uint64(run)
		if r.Chance(1, 2) { // another window could change the run before it gets there
			aims = aims[:1]
		}
	}

	var windows []faults.Window
	for _, aim := range aims {
		if !aim.typ.precedes(aims[0].typ, run) {
			windows = append(windows, aim.window(run))
		}
	}
	drawn := plain
	if base != seed {
		drawn = w.draw(sc, base)
	}
	p := drawn.plan
	if p.Seed = seed; base != seed {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "seed.offset", Value: strconv.FormatUint(seed-base, 10)})
	}
	aimed, hasFirst := faults.AddWindows(w.withValues(sc, p), drawn.space, windows)
	if base != seed && !hasFirst { // only the first window is sure to happen, and without it the plan could repeat the survey's run
		return plain
	}
	p.Steps = aimed.Steps
	return drawnPlan{plan: p}
}
