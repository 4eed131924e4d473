package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/gocmd"
	"tornpage/internal/pass"
	"tornpage/sim"
)

// Driver runs one scenario in one test.
type Driver struct {
	t   testing.TB
	cfg Config
	sc  run.Scenario // cfg.Scenario
	opt options

	settings []faults.KV // of cfg.Choices, as a plan spells them
	hasSteps bool        // every seed has the same steps, which the user wrote

	sweep Sweep  // nil unless the strategies include it
	swept uint64 // plans of it that have ended

	runs, passedRuns, knownFailures int // of generated plans

	struck        []faults.Kind // in the generated plans
	draft         []string      // the file that saveDraft has created, if any
	lostStatement bool          // some kept plan has lost a statement
	progressed    atomic.Bool   // a seed has finished since the watchdog last looked
}

var errDiffers = errors.New("two runs of a plan differ")

// recheckEvery is the share of seeds that run twice in a long test. In a plain go
// test all do.
const recheckEvery = 8

// slowRecheckEvery replaces it for real processes, of which only the first seed always runs twice.
const slowRecheckEvery = 32

// rechecks reports whether a seed runs twice. events are those of the earlier seeds.
func (d *Driver) rechecks(seed, events uint64) bool {
	if d.cfg.RealProcesses {
		return events == 0 || seed%slowRecheckEvery == 0
	}
	return !d.cfg.Deterministic && (events < enoughEvents || seed%recheckEvery == 0)
}

// New returns a driver that reports to t. The go command will not cache the test's result.
func New(t testing.TB, cfg Config) *Driver {
	t.Helper()
	if err := gocmd.DisableTestCache(); err != nil {
		t.Fatalf("simtest: %v", err)
	}
	return &Driver{t: t, cfg: cfg, sc: cfg.Scenario}
}

// Run replays the test's saved plans and then runs seeds. The first failure fails the test.
func (d *Driver) Run() {
	d.t.Helper()
	d.prepare()
	if d.replayPlans() {
		d.seeds()
	}
}

// replayPlans runs the plan that a flag names, or else the saved ones. It reports whether seeds should follow.
func (d *Driver) replayPlans() bool {
	d.t.Helper()
	switch {
	case d.opt.plan == "":
		return d.opt.chosen || d.kept()
	case d.opt.reseeds:
		d.usePlan(d.namedPlan())
		return true
	}
	d.only(d.opt.plan)
	return false
}

// prepare reads the flags and, before seeds run, checks the engine's use of goroutines.
func (d *Driver) prepare() {
	d.t.Helper()
	var err error
	if d.opt, err = parseFlags(d.cfg); err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	d.adaptOptions()
	if d.opt.plan != "" && !d.opt.reseeds {
		return
	}

	if stops := newBreakpoints(d.cfg.Breakpoints).pending; len(stops) > 0 {
		d.t.Fatalf("simtest: %s needs -tornpage.plan, and no flag that chooses seeds", stops[0].Flag)
	}
	if !d.cfg.Deterministic && !d.cfg.RealProcesses {
		p := d.sc.Plan(d.opt.first)
		p.Steps = slices.DeleteFunc(p.Steps, func(s faults.Step) bool { _, quiet := s.Action.(faults.Quiet); return !quiet })
		d.checkGoroutines(p)
	}
}

// newHunt returns a hunt under the test's settings, which has no seeds yet.
func (d *Driver) newHunt(strategy search.Strategy) search.Hunt {
	return search.Hunt{
		Scenario: d.sc, Strategy: strategy, Jobs: runtime.GOMAXPROCS(0),
		Change: d.withSettings, Fixed: d.settings, Written: d.hasSteps,
	}
}

// planOf returns the plan whose result counts for a seed.
func (d *Driver) planOf(strategy search.Strategy, seed uint64) faults.Plan {
	d.t.Helper()
	p, err := d.newHunt(strategy).Plan(seed)
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	return p
}

// hunt runs the seeds that opt selects. If one fails it reports that and returns false.
func (d *Driver) hunt(strategy search.Strategy, opt options) (all *search.Totals, ok bool) {
	d.t.Helper()
	var last *search.Row
	var failed failures
	events := uint64(0)
	if opt.before != nil {
		events = opt.before.Events
	}
	if opt.events > 0 && events >= opt.events {
		return opt.before, true
	}

	each := func(r *search.Row) error {
		d.countRun(strategy, r.Seed, r)
		last = r
		events += r.Events
		if r.Verdict.Green() {
			d.passedRuns++
		} else {
			o := d.triage(strategy, r)
			if o != nil && len(failed) == 0 && d.shrinkTries() > 0 { // the report may be minutes away
				d.announce(fmt.Sprint("seed ", r.Seed), o.verdict)
			}
			failed.add(o, r.Seed, events)
		}

		if len(failed) == 0 && d.rechecks(r.Seed, events-r.Events) {
			if again, err := d.sc.Run(r.Ran(), run.Options{}); err != nil || again.Hash != r.Hash {
				return cmp.Or(err, errDiffers)
			}
		}

		spent := opt.events > 0 && events >= opt.events && r.Seed-opt.first+1 >= opt.least
		if spent || opt.isEnough != nil && opt.isEnough(events) || d.hasSeenEnough(failed, events) {
			return search.ErrEnough
		}
		return nil
	}
	var err error
	d.guard(func() error {
		hunt := d.newHunt(strategy)
		hunt.From, hunt.Seeds, hunt.Each, hunt.Before = opt.first, opt.seeds, each, opt.before
		if opt.limit > 0 {
			hunt.Deadline = time.Now().Add(opt.limit)
		}
		all, err = hunt.Run(context.Background())
		return nil
	})
	switch {
	case len(failed) > 0:
		d.red(failed[0].plan, failed[0].hash)
		d.listOtherFailures(failed[1:])
	case errors.Is(err, errDiffers):
		d.differs(last.Ran())
	case err != nil && !errors.Is(err, search.ErrEnough):
		d.t.Fatalf("simtest: %v", err)
	default:
		d.struck = append(d.struck, all.Struck...)
		return all, true
	}
	return nil, false
}

// seeds runs seeds under each strategy until one fails, and else says what they did.
func (d *Driver) seeds() {
	d.t.Helper()
	opt := d.opt
	opening, ok := d.openAndSweep(&opt)
	if !ok {
		return
	}
	if opt.limit > 0 {
		opt.limit = max(1, opt.limit/time.Duration(len(opt.strategies)))
	}
	var first *search.Totals
	var wall time.Duration
	var evidence pass.Evidence
	others, plans := "", uint64(0)
	for _, strategy := range opt.strategies {
		begin := time.Now()
		if first == nil {
			opt.before, begin = opening.totals, begin.Add(-opening.wall)
		}
		all, ok := d.hunt(strategy, opt)
		opt.before = nil
		switch {
		case !ok:
			return
		case first == nil:
			first, wall = all, time.Since(begin)
		default:
			others += fmt.Sprintf("; also %d seeds of strategy %s with %d crash points",
				all.Seeds, strategy.Name(), all.Kills+all.PowerOffs)
		}
		evidence.Add(all.AllEvidence())
		plans += all.Seeds
	}

	gaps := d.gapsOf(evidence, first)
	switch {
	case d.cfg.Custom && !d.hasSteps && !d.opt.chosen && !d.runFixedPlans():
	case d.passedRuns == 0:
		d.t.Errorf("all %d runs ended in known failures, so nothing else was tested", d.knownFailures)
	case len(gaps) > 0 && d.opt.chosen && first.Seeds == 1: // this repeats one seed of a test, and is no test itself
		Notify(d.t, fmt.Sprintf("seed %d passes, but %s", d.opt.first, gaps.Summary()))
		d.showFirstSeed(opt.strategies[0])
	case len(gaps) > 0:
		d.t.Errorf("no check failed in %s, but that is no pass\n%v", format.Plural(first.Seeds, "seed"), gaps)
	default:
		if d.knownFailures > 0 {
			others += fmt.Sprintf("; %d of %d runs ended in known failures", d.knownFailures, d.runs)
		}
		d.t.Logf("%s%s%s; hash %016x", d.summary(first, wall), others, d.describeSweep(), first.Hash)
		d.t.Attr("tornpage.verdict", checkers.Holds.String()) // known failures do not count
		d.t.Attr("tornpage.seeds", fmt.Sprint(first.Seeds))
		d.t.Attr("tornpage.hash", fmt.Sprintf("%016x", first.Hash))
		d.reportPass(plans)
		d.showFirstSeed(opt.strategies[0])
	}
}

// gapsOf returns what keeps seeds without a failure from being a pass.
func (d *Driver) gapsOf(evidence pass.Evidence, first *search.Totals) pass.Gaps {
	d.t.Helper()

	// The seeds of a test without flags can miss a rare mark of a design, and its settings can turn one off.
	if d.opt.least > 0 && !d.cfg.Custom {
		for _, mark := range first.Missed {
			if mark != sim.MarkIOUnprotected && !evidence.Has(pass.Fact{Kind: pass.Mark, Name: mark}) {
				d.t.Logf("warning: %s", first.DescribeMissed(mark))
			}
		}
		evidence.Needs = slices.DeleteFunc(slices.Clone(evidence.Needs), func(n pass.Need) bool { return n.Kind == pass.Mark })
	}
	return evidence.Gaps()
}

// summary is what a pass says, in one line.
func (d *Driver) summary(all *search.Totals, wall time.Duration) string {
	s := fmt.Sprintf("seeds %d to %d: %.0fs simulated in %.2fs (%.0fx), %d crash points, faults that took effect: %s",
		d.opt.first, d.opt.first+all.Seeds-1, all.Virtual.Seconds(), wall.Seconds(), all.Virtual.Seconds()/max(wall, 1).Seconds(),
		all.Kills+all.PowerOffs, join(all.Struck))
	if never := all.NeverStruck(); len(never) > 0 && d.swept == 0 { // a sweep says itself what it has left out
		s += "; WARNING, planned but never took effect: " + join(never)
	}
	if disks := d.sc.Space.Names.Disks; d.cfg.Custom && !d.cfg.RealProcesses && !d.hasSteps && len(disks) > 1 && !losesDisks(d.sc.Budget) {
		s += "; no disk was lost, so replication was not tested: set Scenario.DiskLosses"
	}
	return s
}

func losesDisks(b faults.Budget) bool {
	return slices.ContainsFunc(b.Claims, func(c faults.Claim) bool { return slices.Contains(c.Kinds, faults.KindLose) })
}

func join(kinds []faults.Kind) string {
	if len(kinds) == 0 {
		return "none"
	}
	var names []string
	for _, k := range kinds {
		names = append(names, k.String())
	}
	return strings.Join(names, ", ")
}

func (d *Driver) reportPass(plans uint64) {
	d.t.Helper()
	if d.cfg.Passed != nil {
		d.cfg.Passed(Summary{Plans: plans, Runs: d.runs, KnownFailures: d.knownFailures, Struck: d.struck, Sweep: d.sweepProgress()})
	}
}

// countRun notes that a plan of a strategy has ended.
func (d *Driver) countRun(s search.Strategy, seed uint64, r *search.Row) {
	d.progressed.Store(true)
	d.runs++
	if d.cfg.Ran != nil {
		d.cfg.Ran(d.sc, r.Ran, fmt.Sprintf("seed %d (%s)", seed, s.Name()))
	}
	if _, ok := s.(Sweep); ok {
		d.swept++
	}
}
