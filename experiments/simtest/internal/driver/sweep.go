package driver

import (
	"fmt"
	"testing"
	"time"

	"tornpage/experiments/internal/search"
)

// SweepName is the name of Config.NewSweep in -tornpage.strategy.
const SweepName = "sweep"

// Sweep is a strategy that disturbs each point of the servers in turn. Its plans need no Config.Adapt.
type Sweep interface {
	search.Strategy
	// Progress returns what its first plans cover. Plan must have returned them.
	Progress(plans uint64) SweepProgress
}

// SweepProgress counts what some plans of a Sweep cover.
type SweepProgress struct {
	Plans, Pairs                          int
	Points, CoveredPoints, RecoveryPoints int
	Combinations, TriedCombinations       int // of a point and a disturbance

	Complete     bool          // each point of a run without disturbances has had all of its own
	UnfiredTimer time.Duration // after which a timer is due that no plan waits for; 0: there is none
}

// sweptPerSeed is how many plans of Config.NewSweep take about as long as the plan of one seed.
const sweptPerSeed = 3

// sweepPoints runs Config.NewSweep for half of the time of opt, and leaves the rest there. It reports whether all plans passed.
func (d *Driver) sweepPoints(opt *options) bool {
	d.t.Helper()
	isOneSeed := opt.chosen && opt.seeds == 1
	if !d.sweepsAndSamples() || isOneSeed {
		return true
	}

	opt.limit, opt.atLeast = (opt.limit+1)/2, opt.atLeast/2
	own := *opt
	own.events *= 2 // enough for most of its situations
	if d.completesSweep() {
		planned := uint64(0)
		if own.seeds != anySeeds {
			planned = own.seeds
		}
		own.seeds, own.events = anySeeds, 0
		own.isEnough = func(events uint64) bool {
			return d.swept >= planned && (d.sweepProgress().Complete || events+d.swept*eventsPerPlan >= completeSweepEvents)
		}
	}
	_, ok := d.hunt(d.sweep, own)
	return ok
}

// TrustedPlans is how many seeds count as a thorough test.
const TrustedPlans = 100

// A sweep that is meant to be complete has a budget in events, so that it ends at the same plan on every machine.
const (
	completeSweepEvents = 4_000_000
	eventsPerPlan       = 8000 // take as long as starting a plan's processes
)

// completesSweep reports whether the sweep goes on until it is complete. No flag may ask for a shorter test.
func (d *Driver) completesSweep() bool {
	return d.cfg.CompletesSweep && !testing.Short() && *forFlag == "" && !d.opt.chosen && d.opt.seeds >= TrustedPlans
}

// sweepsAndSamples reports whether the sweep runs beside other strategies. Alone, it takes their place in the options.
func (d *Driver) sweepsAndSamples() bool {
	return d.sweep != nil && d.opt.strategies[0].Name() != SweepName
}

func (d *Driver) sweepProgress() SweepProgress {
	if d.sweep == nil {
		return SweepProgress{}
	}
	return d.sweep.Progress(d.swept)
}

// describeSweep returns what the sweep has covered, as a clause of the summary.
func (d *Driver) describeSweep() string {
	if d.swept == 0 {
		return ""
	}
	p := d.sweepProgress()
	return fmt.Sprintf("; %d plans of the sweep disturbed %d of %d points (%d of them in recovery), "+
		"with %d of their %d disturbances; %d of these plans combined several",
		p.Plans, p.CoveredPoints, p.Points, p.RecoveryPoints, p.TriedCombinations, p.Combinations, p.Pairs)
}
