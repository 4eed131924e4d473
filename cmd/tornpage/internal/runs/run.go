package runs

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/internal/program"
)

// runFlags are the flags of run and of what runs a plan.
type runFlags struct {
	seed, seeds uint64
	set         []string
	noFaults    bool
	noReruns    bool
	strategy    string        // that draws the plans
	length      time.Duration // of a long run; 0: none
	csv         string
	jobs        int
	out         string
	watch       watchFlags
	chosen      search.Strategy // made once, since it may remember runs
	given       *given          // the plan file that stands in for a scenario, or nil
	realFlags
}

func RunCommand(a *app.App) *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use:   "run SCENARIO|FILE",
		Short: "Run a scenario or a plan of faults, and chart what happened",
		Long: `Runs the plan that one seed generates and prints the verdict. With --seeds, runs
many seeds on all cores and prints one summary. A failure is explained, and its
plan is saved for tornpage replay.

Given a plan or a bundle, keeps its steps and settings and varies only the seed,
starting at the plan's own. --set applies on top. With --seeds, a table then
shows in how many seeds each thing happened, with its median and worst value.

With --for, runs a soak test for that much simulated time: a paced workload on
a server of realistic size, without faults, with autovacuum and regular balance
audits. Memory use stays constant. See the settings rate and history.keep.`,
		Example: `  tornpage run local/register --seed 7 --html report.html
  tornpage run local/register --seeds 1000 --csv seeds.csv
  tornpage run mine.plan --seeds 1000
  tornpage run remote/register --seed 7 --real --kills 5
  tornpage run local/register --seeds 200 --set fpw=off --set checksums=off
  tornpage run local/register --seed 7 --load --html load.html
  tornpage run local/tpcb --for 24h --set rate=20`,
		Args: app.Exactly(1, scenarioOrPlan),
		RunE: func(c *cobra.Command, args []string) error {
			sc, err := f.readArgument(a, c, args[0])
			if err != nil {
				return err
			}
			if err := f.checkLong(c); err != nil {
				return err
			}
			if f.real {
				return runReal(c.Context(), a, sc, &f)
			}
			if c.Flags().Changed("seeds") || f.csv != "" {
				many := &huntFlags{runFlags: f, verbose: f.watch.verbose}
				if f.given != nil { // the seeds of a scenario have different faults, so their figures do not compare
					many.statements = statementTally{}
				}
				return hunt(c.Context(), a, sc, many)
			}
			return runOne(c.Context(), a, sc, &f)
		},
	}
	f.addPlanFlags(c)
	f.addHuntFlags(c, 1)
	c.Flags().BoolVar(&f.noReruns, "no-reruns", false, "do not rerun a plan without each step to find the causes of its statements")
	f.watch.add(c)
	f.realFlags.add(c)
	return c
}

// addHuntFlags adds those of many seeds.
func (f *runFlags) addHuntFlags(c *cobra.Command, seeds uint64) {
	c.Flags().Uint64Var(&f.seeds, "seeds", seeds, "number of seeds to run, starting at --seed")
	c.Flags().StringVar(&f.csv, "csv", "", "write one row per seed to `FILE`")
	c.Flags().IntVarP(&f.jobs, "jobs", "j", runtime.GOMAXPROCS(0), "simulations to run in parallel; does not affect results")
	c.Flags().StringVar(&f.out, "out", "failures", "`DIR` for the files of failing runs")
}

// addPlanFlags adds what decides which plan a seed gives, and how long it is.
func (f *runFlags) addPlanFlags(c *cobra.Command) {
	f.addSeedFlags(c)
	c.Flags().DurationVar(&f.length, "for", 0, "soak test for this much simulated time, without faults")
}

// addSeedFlags adds what decides which plan a seed gives.
func (f *runFlags) addSeedFlags(c *cobra.Command) {
	c.Flags().Uint64Var(&f.seed, "seed", 1, "random seed, or the first of several")
	c.Flags().StringArrayVar(&f.set, "set", nil, "override a setting with `KEY=VALUE`; repeatable; see tornpage list SCENARIO")
	c.Flags().BoolVar(&f.noFaults, "no-faults", false, "remove all faults from the plan")
	var names []string
	for _, s := range search.Strategies() {
		names = append(names, s.Name()+": "+s.About())
	}
	c.Flags().StringVar(&f.strategy, "strategy", search.Strategies()[0].Name(), "how plans are generated from seeds:\n"+strings.Join(names, "\n"))
}

// draw is the plan whose result a hunt counts for a seed, changed as asked for.
func (f *runFlags) draw(sc experiments.Scenario, seed uint64) (faults.Plan, error) {
	s, err := f.chosenStrategy(sc)
	if err != nil {
		return faults.Plan{}, err
	}

	change := func(p faults.Plan) (faults.Plan, error) { return f.change(f.keepDistinct(p)) }
	return search.Hunt{Scenario: sc.Harness(), Strategy: s, Change: change, Written: f.given != nil}.Plan(seed)
}

// keepDistinct removes seed.offset from a drawn plan that will lose its faults. It would repeat an earlier seed's run.
func (f *runFlags) keepDistinct(p faults.Plan) faults.Plan {
	if f.noFaults {
		return run.WithoutSetting(p, "seed.offset")
	}
	return p
}

// change carries out --set and --no-faults.
func (f *runFlags) change(p faults.Plan) (faults.Plan, error) {
	settings, err := app.ParseSettings(f.set)
	if err != nil {
		return p, app.Usage(err, "try: tornpage list "+p.Scenario)
	}
	for _, kv := range settings {
		if p, err = experiments.Set(p, kv.Key, kv.Value); err != nil {
			return p, app.Usage(fmt.Errorf("--set %s=%s: %w", kv.Key, kv.Value, err), "try: tornpage list "+p.Scenario)
		}
	}
	if f.noFaults {
		p = p.WithSteps(nil)
	}
	return run.DropAbsentClient(p), nil
}

// runOne runs one seed.
func runOne(ctx context.Context, a *app.App, sc experiments.Scenario, f *runFlags) error {
	p, err := app.Interruptible(ctx, func() (faults.Plan, error) { return f.planOf(sc) })
	if err == nil {
		p, err = f.change(p)
	}
	if err != nil {
		return err
	}
	f.watch.load.again = fmt.Sprintf("%s run %s --seed %d%s", program.Command(), f.argument(sc), f.seed, f.again())
	if f.length > 0 {
		f.watch.load.again += fmt.Sprintf(" --for %v", f.length)
	}
	f.watch.generated = f.given == nil
	jobs, err := preflight(a, sc, p, f.jobs)
	if err != nil {
		return err
	}
	s, err := simulate(ctx, a, sc, p, &f.watch, false)
	if err != nil {
		return err
	}
	if f.given != nil && !f.noReruns {
		s.reruns = findCauses(ctx, a, sc, s.m, jobs)
	}
	if s.m.Interrupted || ctx.Err() != nil {
		return reportInterrupted(a, s, &f.watch)
	}
	m, file := s.m, ""
	if !m.Worst().Green() {
		file = f.saveFailure(a, sc, m)
		s.story = tell(ctx, a, sc, m, s.reruns)
	}
	if m.Worst().Green() {
		s.gaps = m.PassEvidence().Gaps()
	}
	if f.given != nil {
		s.idleSteps = m.StepEvidence().Gaps()
	}
	if !a.JSON {
		fmt.Fprintln(a.Out, headline(a, s))
	}
	if err := printRun(a, s, file, &f.watch); err != nil {
		return err
	}
	if err := f.watch.writeReport(ctx, a, sc, s, f.watch.load.again); err != nil {
		return err
	}
	switch {
	case f.watch.reportFile() != "":
		a.Next("open %s in a browser", app.QuoteFile(f.watch.reportFile()))
	case file != "":
		a.Next("tornpage replay %s --log", app.QuoteFile(file))
	case !m.Worst().Green(): // its plan could not be saved
	case len(s.gaps) > 0: // they have next steps of their own
	case f.watch.load.html != "":
		a.Next("open %s", app.QuoteFile(f.watch.load.html))
	case f.length > 0:
		a.Next("tornpage run %s --for %v --seed %d%s", sc.Name, f.length, f.seed+1, f.again())
	default:
		hintMoreSeeds(a, m, f.argument(sc), f.again())
	}
	return app.Conclude(m.Worst().Result, s.gaps)
}

// saveFailure is savePlan for a failing run.
func (f *runFlags) saveFailure(a *app.App, sc experiments.Scenario, m *run.Traced) string {
	return savePlan(a, failureStem(f.out, f.outputName(sc), m.Plan.Seed), m.Expecting())
}

// failureStem is the preferred path of a failure's files, without their extensions.
func failureStem(dir, name string, seed uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%s-%d", strings.ReplaceAll(name, "/", "-"), seed))
}

// savePlan writes a plan under a free name, and returns that name. If it cannot, it warns and returns "".
func savePlan(a *app.App, stem string, p faults.Plan) string {
	stem, err := outfile.WriteFailure(stem, outfile.Text(faults.Print(p)), nil, nil)
	if err != nil {
		warnUnsaved(a, err)
		return ""
	}
	return stem + ".plan"
}

func warnUnsaved(a *app.App, err error) {
	a.Warn("the failure was not saved: %v; choose another directory with --out", err)
}
