package runs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/pass"
	"tornpage/internal/program"
)

// Limits of what a hunt says of its failures; the rest is in the CSV file.
const (
	explained  = 3 // causes of which the first seed is explained
	causesTold = 8 // others that are named
	seedsTold  = 8 // seeds of a cause that are named
)

// huntFlags are the flags of a hunt, beside those that decide on plans.
type huntFlags struct {
	runFlags
	limit   time.Duration // real time; 0: none
	resume  string
	verbose bool
	tries   int // to make a failing plan smaller; 0: it stays

	coverage coverageFlags

	first faults.Plan // of the first seed

	shard   app.ShardFlag
	journal *resume.Journal // of a shard or a merge, instead of the resume file

	statements statementTally // of "run PLAN --seeds N"

	strategyGiven bool // otherwise a resumed hunt keeps the strategy of its file
	timeOnly      bool // --for was given without --seeds, so the number of seeds has no limit
}

func HuntCommand(a *app.App) *cobra.Command {
	var f huntFlags
	c := &cobra.Command{
		Use:   "hunt SCENARIO|FILE",
		Short: "Search many seeds for runs that fail a check",
		Long: `Runs seeds on all cores, up to a count or a time limit, and groups the failures
by check and cause. For each of the first three causes it shrinks one failing
plan and writes an HTML report. Shrinking keeps the settings given with --set.
With --resume an interrupted hunt continues where it stopped. The default strategy
may run 16 earlier seeds to plan the first one; --for does not count that time.

Given a plan or a bundle, varies only the seed, starting at the plan's own.
Each step must then take effect in some seed, and no mark is required.
Shrinking keeps the plan's settings too.

--coverage reports which code of the engine never ran. It takes any number of
scenarios or patterns such as 'lake/*', by default every design and workload,
and hunts each in turn: if there are several, for 2s unless --for or --seeds is given.`,
		Example: `  tornpage hunt local/register --seeds 10000
  tornpage hunt local/bank --for 5m -j 2 --resume bank.hunt
  tornpage hunt local/register --seeds 500 --set fpw=off --set checksums=off
  tornpage hunt mine.plan --seeds 500
  tornpage hunt --coverage --for 2s --coverprofile cover.out`,
		Args: func(c *cobra.Command, args []string) error {
			if f.coverage.requested() {
				return nil
			}
			return app.Exactly(1, scenarioOrPlan)(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if f.limit < 0 {
				return app.Usage(fmt.Errorf("--for %v: want a time above 0", f.limit), "try: --for 5m")
			}
			f.timeOnly = f.limit > 0 && !c.Flags().Changed("seeds")
			if f.coverage.requested() {
				return huntCoverage(a, c, &f, args)
			}
			sc, err := f.readArgument(a, c, args[0])
			if err != nil {
				return err
			}
			if f.timeOnly {
				f.seeds = math.MaxUint64 - f.seed
			}
			f.strategyGiven = c.Flags().Changed("strategy")
			if f.shard.Count > 0 || a.Merged != nil {
				return huntShard(a, c, sc, &f)
			}
			return hunt(c.Context(), a, sc, &f)
		},
	}
	f.addSeedFlags(c)
	f.addHuntFlags(c, 1000)
	c.Flags().DurationVar(&f.limit, "for", 0, "start no seed after this much real time")
	c.Flags().StringVar(&f.resume, "resume", "", "save progress in this file and continue from it")
	c.Flags().BoolVarP(&f.verbose, "verbose", "v", false, "print how much each check judged, and the rounds of each drill")
	f.shard.Add(c)
	f.coverage.add(c)
	c.Flags().IntVar(&f.tries, "shrink", ShrinkTries, "maximum runs spent on shrinking a failing plan; 0: do not shrink")
	return c
}

// hunt runs many seeds.
func hunt(ctx context.Context, a *app.App, sc experiments.Scenario, f *huntFlags) error {
	if err := checkHunt(ctx, a, sc, f); err != nil {
		return err
	}
	before, err := f.before(a, sc)
	if err != nil {
		return err
	}
	rows := f.openCSV(sc)
	step, done := huntProgress(a, sc, f, before)
	strategy, err := f.chosenStrategy(sc)
	if err != nil {
		return err
	}
	h := search.Hunt{
		Strategy: strategy,
		Fixed:    f.setValues(sc),
		Scenario: sc.Harness(), From: f.seed, Jobs: f.jobs, Before: before, Written: f.given != nil,
		Change: func(p faults.Plan) (faults.Plan, error) { return f.change(f.keepDistinct(p)) },
		Each: func(r *search.Row) error {
			step()
			f.statements.add(r)
			return rows.write(r)
		},
		KeepStatements: f.statements != nil,
	}
	begin := a.Now()
	t, err := f.run(ctx, a, sc, h)
	wall := a.Now().Sub(begin)
	done()
	if err != nil { // whatever stopped the hunt, the next seed has no result
		t.Evidence.Need(unfinishedSeed(sc, f, t))
	}
	if e := rows.close(a, t.Seeds); err == nil {
		err = e
	}
	failures := explainFailures(ctx, a, sc, f, t)
	if t.Seeds > 0 {
		if e := printTotals(ctx, a, sc, f, t, failures, wall, before == nil && a.Merged == nil); e != nil {
			return e
		}
	}
	if err != nil {
		return halted(ctx, err, sc, f, t)
	}
	if gaps := t.AllGaps(); len(t.Failures) == 0 && len(gaps) > 0 {
		return app.Conclude(t.Worst(), gaps)
	}

	if ctx.Err() != nil && len(t.Failures) > 0 {
		a.Warn("interrupted; continue with tornpage shrink on the plans named above")
	} else if f.shard.Count > 0 && f.resume != "" {
		a.Next(app.MergeHint)
	} else {
		hintAfter(a, sc, f, t, failures)
	}
	return app.Ended(app.CodeOf(t.Worst()))
}

// unfinishedSeed is the unmet need of a hunt that has stopped early.
func unfinishedSeed(sc experiments.Scenario, f *huntFlags, t *search.Totals) pass.Need {
	seed := f.seed + t.Seeds
	return pass.Need{
		Fact: pass.Fact{Kind: pass.Finished, Name: fmt.Sprint("seed ", seed)},
		Next: fmt.Sprintf("%s run %s --seed %d%s", program.Command(), f.argument(sc), seed, f.again()),
	}
}

// chosenStrategy returns the strategy that --strategy names, or that of the given plan.
func (f *runFlags) chosenStrategy(sc experiments.Scenario) (search.Strategy, error) {
	if f.given != nil {
		return search.Reseeded{Written: f.given.plan}, nil
	}
	if f.chosen != nil && f.chosen.Name() == f.strategy {
		return f.chosen, nil
	}
	s, err := search.FindStrategy(f.strategy)
	if err != nil {
		return nil, app.Usage(err, "leave --strategy out")
	}
	f.chosen = search.ForSettings(s, f.setValues(sc))
	return f.chosen, nil
}

// setKeys returns the keys given with --set, spelled as in a plan.
func (f *runFlags) setKeys(sc experiments.Scenario) (keys []string) {
	for _, kv := range f.setValues(sc) {
		keys = append(keys, kv.Key)
	}
	return keys
}

func (f *runFlags) setValues(sc experiments.Scenario) (values []faults.KV) {
	typed, _ := app.ParseSettings(f.set) // change reports the error
	for _, kv := range typed {
		if kv, err := sc.NormalizeSetting(kv); err == nil {
			values = faults.WithValues(values, kv)
		}
	}
	return values
}

// checkHunt refuses what a worker would only meet later. It sets f.first.
func checkHunt(ctx context.Context, a *app.App, sc experiments.Scenario, f *huntFlags) (err error) {
	if err := f.checkRange(sc); err != nil {
		return err
	}
	if f.first, err = f.firstPlan(ctx, sc); err == nil {
		f.jobs, err = preflight(a, sc, f.first, f.jobs)
	}
	return err
}

// firstPlan returns the plan of the first seed. It can be interrupted, because the strategy may first run the seeds of its survey.
func (f *huntFlags) firstPlan(ctx context.Context, sc experiments.Scenario) (faults.Plan, error) {
	return app.Interruptible(ctx, func() (faults.Plan, error) { return f.draw(sc, f.seed) })
}

// halted is what is said of a hunt that did not come to its end.
func halted(ctx context.Context, err error, sc experiments.Scenario, f *huntFlags, t *search.Totals) error {
	if refusal, ok := errors.AsType[scenario.InputError](err); ok {
		return app.Usage(refusal, "try: tornpage list "+sc.Name)
	}

	finished := fmt.Sprintf("%s of %s", format.Count(t.Seeds), format.Plural(f.seeds, "seed"))
	budget := fmt.Sprintf("--seeds %d", f.seeds-t.Seeds)
	if f.timeOnly {
		finished = format.Plural(t.Seeds, "seed")
		budget = fmt.Sprintf("--for %v", f.limit)
	}

	on := fmt.Sprintf("tornpage hunt %s --seed %d %s%s", f.argument(sc), f.seed+t.Seeds, budget, f.again())
	if f.resume != "" {
		on = "the same command: " + f.resume + " has the results so far"
	}

	e, hasAdvice := errors.AsType[*app.ExitError](err) // as a failed write of --csv or --resume has
	if !hasAdvice {
		if ctx.Err() != nil {
			err = fmt.Errorf("interrupted in seed %d, after %s", f.seed+t.Seeds, finished)
		}
		e = app.Unknown(err, "continue with "+on)
	}
	if t.Worst() == checkers.Broken {
		e.Code = app.ExitViolation
	}
	return e
}

// failure is a check that failed in some seeds, and its first seed explained.
type failure struct {
	search.Group
	lines explanation
	file  string         // its bundle or plan; "" if none was saved
	also  []search.Group // other checks that the same cause broke
}

// explainFailures has each cause, and the first seed of the first few explained and
// its plan saved. Lost data comes first, because it is the harm that the other failures often lead to.
func explainFailures(ctx context.Context, a *app.App, sc experiments.Scenario, f *huntFlags, t *search.Totals) (all []failure) {
	var losses, others []search.Group
	for _, g := range t.Failures {
		if check := run.LookUpCheck(g.Check); check.Class == run.Data && check.Is(run.ShowsLoss) || g.Cause == run.TornPageCause {
			losses = append(losses, g)
		} else {
			others = append(others, g)
		}
	}

	for _, g := range slices.Concat(losses, others) {
		if i := slices.IndexFunc(all, func(x failure) bool { return x.SharesCause(g) }); i >= 0 {
			all[i].also = append(all[i].also, g)
			continue
		}

		x := failure{Group: g}
		if len(all) >= explained {
			all = append(all, x)
			continue
		}
		if err := explain(ctx, a, sc, f, &x); err != nil {
			a.Warn("seed %d cannot be explained: %v", g.Seeds[0], err)
		}
		all = append(all, x)
	}
	return all
}

// explain runs the first seed of a failure once more, makes its plan small if that
// was asked for, and saves it.
func explain(ctx context.Context, a *app.App, sc experiments.Scenario, f *huntFlags, x *failure) error {
	p, err := f.draw(sc, x.Seeds[0])
	if err != nil {
		return err
	}
	if ctx.Err() != nil {
		p.Comment = program.Stamp(p.Comment)
		x.file = savePlan(a, failureStem(f.out, f.outputName(sc), p.Seed), p)
		x.lines = explanation{"  " + x.Cause}.withReplay(x.file)
		return nil
	}
	if f.tries > 0 && x.Check != "events" { // each try would run up to its limit again
		l, err := smallest(ctx, a, sc, p, shrinkFlags{tries: f.tries, out: f.out, keep: f.keptKeys(sc), name: f.outputName(sc)})
		if err != nil && ctx.Err() != nil {
			return explain(ctx, a, sc, f, x)
		}
		if err == nil {
			x.lines, x.file = l.lines(), l.file
		}
		return err
	}
	m, err := sc.Trace(p, run.Options{Context: ctx})
	if ctx.Err() != nil {
		return explain(ctx, a, sc, f, x)
	}
	if err == nil {
		x.file = f.saveFailure(a, sc, m)
		x.lines = explainRun(m, tell(ctx, a, sc, m, nil), x.file)
	}
	return err
}

// again are the flags that make a seed's plan what it was, and save its failure in the same place.
func (f *runFlags) again() string {
	var b strings.Builder
	b.WriteString(f.setAgain())
	if f.strategy != search.Strategies()[0].Name() {
		b.WriteString(" --strategy " + f.strategy)
	}
	if f.noFaults {
		b.WriteString(" --no-faults")
	}
	if f.out != "failures" {
		b.WriteString(" --out " + app.QuoteFile(f.out))
	}
	return b.String()
}

// setAgain repeats the --set flags.
func (f *runFlags) setAgain() (flags string) {
	for _, kv := range f.set {
		flags += " --set " + app.Quote(kv)
	}
	return flags
}

func hintAfter(a *app.App, sc experiments.Scenario, f *huntFlags, t *search.Totals, failures []failure) {
	if len(failures) > 0 {
		switch file := failures[0].file; {
		case file == "":
		case f.tries > 0 && failures[0].Check != "events":
			a.Next("open the first failure's report in a browser, or: tornpage show %s", app.QuoteFile(file))
		default:
			a.Next("tornpage replay %s --log", app.QuoteFile(file))
		}
		return
	}
	if f.resume != "" && t.Seeds < f.seeds {
		a.Next("the same command continues from %s", app.QuoteFile(f.resume))
		return
	}
	a.Next("tornpage hunt %s --seed %d --seeds %d%s", f.argument(sc), f.seed+t.Seeds, t.Seeds, f.again())
}
