package driver

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// Failure is a run that did not pass.
type Failure struct {
	Seed     uint64
	Strategy string
	Verdict  checkers.Verdict
}

// Totals is the result of Tally.
type Totals struct {
	Runs     int       // seeds times strategies
	Failures []Failure // in order of seeds
}

// add counts a run, and keeps it unless it has passed.
func (t *Totals) add(run Failure) {
	t.Runs++
	if !run.Verdict.Green() {
		t.Failures = append(t.Failures, run)
	}
}

// String gives the number of failures of each check, with the first example.
func (t Totals) String() string {
	counts := map[string]int{}
	var examples []Failure
	for _, f := range t.Failures {
		if counts[f.Verdict.Check]++; counts[f.Verdict.Check] == 1 {
			examples = append(examples, f)
		}
	}
	text := fmt.Sprintf("%d of %d runs failed", len(t.Failures), t.Runs)
	for _, f := range examples {
		what, _, _ := strings.Cut(f.Verdict.What, "\n")
		text += fmt.Sprintf("\n%6d %s, first at seed %d (%s): %s", counts[f.Verdict.Check], f.Verdict.Check, f.Seed, f.Strategy, what)
	}
	return text
}

// Tally runs seeds under each strategy, and logs and returns all failures. -tornpage.seeds overrides the number.
func (d *Driver) Tally(seeds int) (totals Totals) {
	d.t.Helper()
	if seeds < 1 {
		d.t.Fatalf("simtest: Tally needs at least one seed, got %d", seeds)
	}
	d.prepareSurvey()
	d.warnOfFlags("Tally", "for", "shrink", "nearby", "report")
	if d.opt.seeds == anySeeds {
		d.opt.seeds = uint64(seeds)
	}

	d.survey(context.Background(), d.opt, func(strategy search.Strategy, seed uint64, r *search.Row) bool {
		totals.add(Failure{seed, strategy.Name(), r.Verdict})
		return true
	})
	d.t.Log(totals)
	return totals
}

// SurveyedRun is one run of Survey.
type SurveyedRun struct {
	Strategy string
	Plan     faults.Plan
	Message  string        // empty if the run passed
	Sweep    SweepProgress // so far
}

// Survey runs seeds under each strategy until visit returns false or ctx ends. Failures do not fail the test.
func (d *Driver) Survey(ctx context.Context, visit func(SurveyedRun) (more bool)) {
	d.t.Helper()
	d.prepareSurvey()
	d.opt.seeds = math.MaxInt32

	d.survey(ctx, d.opt, func(strategy search.Strategy, seed uint64, r *search.Row) bool {
		run := SurveyedRun{Strategy: strategy.Name(), Plan: r.Ran(), Sweep: d.sweepProgress()}
		if !r.Verdict.Green() {
			run.Message = d.fullMessage(run.Plan, r.Verdict)
		}
		return visit(run)
	})
}

// Fails reports whether a plan has a failure that is not known.
func (d *Driver) Fails(p faults.Plan) bool {
	m, err := d.sc.Trace(p, run.Options{})
	return err == nil && d.unknownFailure(outcome{p, m.Worst(), m.Hash}) != nil
}

// SearchBriefly runs a plan, and then the opening seeds and the sweep of a plain "go test". With less, that test could contradict it.
// It returns the first failure that is not known, or nil, and the number of plans that have run. Its Message also names the plan.
func (d *Driver) SearchBriefly(first faults.Plan) (found *SurveyedRun, plans int) {
	d.t.Helper()
	d.prepareSurvey()
	if d.Fails(first) {
		return &SurveyedRun{Plan: first, Message: "this plan"}, 1
	}

	events := uint64(0)
	visit := func(strategy search.Strategy, seed uint64, r *search.Row) bool {
		if o := d.unknownFailure(outcome{r.Ran(), r.Verdict, r.Hash}); o != nil {
			message, _, _ := strings.Cut(o.verdict.String(), "\n")
			found = &SurveyedRun{Plan: o.plan, Message: fmt.Sprintf("seed %d (%s): %.300s", seed, strategy.Name(), message)}
		}
		events += r.Events + eventsPerPlan
		return found == nil && events < d.cfg.SweepEvents && !d.sweepProgress().Complete
	}

	if d.sweepsAndSamples() {
		d.opt.seeds = openingSeeds
		d.survey(context.Background(), d.opt, visit)
		d.opt.strategies, events = []search.Strategy{d.sweep}, 0
	}
	if found == nil {
		d.opt.seeds = math.MaxInt32
		d.survey(context.Background(), d.opt, visit)
	}
	return found, 1 + d.runs
}

func (d *Driver) prepareSurvey() {
	d.t.Helper()
	d.prepare()
	if d.opt.plan != "" {
		d.t.Skipf("only Run replays %s", d.opt.plan)
	}
}

// survey runs each seed under every strategy and calls visit for each run, until it returns false.
func (d *Driver) survey(ctx context.Context, opt options, visit func(strategy search.Strategy, seed uint64, r *search.Row) bool) {
	d.t.Helper()
	plans := interleaved{strategies: opt.strategies, firstSeed: opt.first}
	if d.sweepsAndSamples() {
		plans.sweep, plans.swept = d.sweep, sweptPerSeed
	}

	runs := uint64(0)
	each := func(r *search.Row) error {
		strategy, seed := plans.at(runs)
		d.countRun(strategy, seed, r)
		runs++
		if !visit(strategy, seed, r) {
			return search.ErrEnough
		}
		return nil
	}

	hunt := d.newHunt(plans)
	hunt.Seeds, hunt.Each = plans.runsOf(opt.seeds), each
	d.guard(func() error {
		if _, err := hunt.Run(ctx); !errors.Is(err, search.ErrEnough) && ctx.Err() == nil {
			return err
		}
		return nil
	})
}

// interleaved numbers the runs of several strategies from 0, seed by seed.
type interleaved struct {
	strategies []search.Strategy
	firstSeed  uint64

	// After the opening seeds, the next few plans of the sweep come before each seed, if there is a sweep.
	sweep search.Strategy
	swept uint64
}

func (s interleaved) perSeed() uint64 { return s.swept + uint64(len(s.strategies)) }

// runsOf returns the number of runs up to the end of so many seeds.
func (s interleaved) runsOf(seeds uint64) uint64 {
	return seeds*s.perSeed() - min(seeds, openingSeeds)*s.swept
}

func (interleaved) Name() string  { return "interleaved" }
func (interleaved) About() string { return "each seed under several strategies" }

func (s interleaved) at(run uint64) (search.Strategy, uint64) {
	strategies, seeds := uint64(len(s.strategies)), run
	if opening := openingSeeds * strategies; run >= opening {
		round, position := (run-opening)/s.perSeed(), (run-opening)%s.perSeed()
		if position < s.swept {
			return s.sweep, s.firstSeed + round*s.swept + position
		}
		seeds = run - (round+1)*s.swept
	}
	return s.strategies[seeds%strategies], s.firstSeed + seeds/strategies
}

func (s interleaved) Plan(sc run.Scenario, run uint64) faults.Plan {
	strategy, seed := s.at(run)
	return strategy.Plan(sc, seed)
}
