package driver

import (
	"fmt"
	"testing"
	"time"

	"tornpage/experiments/harness/search"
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
const sweptPerSeed = 4

// openingSeeds run before the sweep, which finds few races and takes a while.
const openingSeeds = 5

// opening is what the seeds before the sweep have done.
type opening struct {
	totals *search.Totals // nil: none ran
	wall   time.Duration
}

// openAndSweep runs a few seeds, and then Config.NewSweep for half of the time of opt. It leaves
// the rest of the work in opt, and reports whether all plans passed.
func (d *Driver) openAndSweep(opt *options) (o opening, ok bool) {
	d.t.Helper()
	isOneSeed := opt.chosen && opt.seeds == 1
	if !d.sweepsAndSamples() || isOneSeed {
		return o, true
	}
	opt.limit = (opt.limit + 1) / 2
	sweep := *opt
	sweep.events *= 2 // enough for most of its situations

	if d.isThorough() {
		planned := uint64(0)
		if sweep.seeds == anySeeds {
			opt.events = d.cfg.SeedEvents
		} else {
			planned = sweep.seeds
		}
		sweep.seeds, sweep.events = anySeeds, 0
		sweep.isEnough = func(events uint64) bool {
			return d.swept >= planned && (d.sweepProgress().Complete || events+d.swept*eventsPerPlan >= d.cfg.SweepEvents)
		}
	}

	// The first seed runs to its end however short the time is, because a pass needs one.
	first, began := *opt, time.Now()
	first.seeds, first.limit = min(first.seeds, openingSeeds), 0
	first.isEnough = func(uint64) bool { return opt.limit > 0 && time.Since(began) >= opt.limit }
	if o.totals, ok = d.hunt(opt.strategies[0], first); !ok {
		return o, false
	}
	o.wall = time.Since(began)
	if opt.limit > 0 {
		opt.limit = max(1, opt.limit-o.wall)
	}

	_, ok = d.hunt(d.sweep, sweep)
	return o, ok
}

// TrustedPlans is how many seeds count as a thorough test.
const TrustedPlans = 100

// eventsPerPlan take as long as starting a plan's processes.
const eventsPerPlan = 8000

// isThorough reports whether no flag asks for a shorter test than the default, or for a time.
func (d *Driver) isThorough() bool {
	return !testing.Short() && *forFlag == "" && !d.opt.chosen && d.opt.seeds >= TrustedPlans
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
