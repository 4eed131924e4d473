package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	watch   watchFlags
	until   untilFlags
	source  string
	out     string
	plain   bool // without the planted bug
	planted bool // this program has it
}

func ReplayCommand(a *app.App) *cobra.Command {
	var f replayFlags
	c := &cobra.Command{
		Use:   "replay FILE",
		Short: "Replay a bundle or plan, or stop at an event and inspect the state",
		Long: `Runs the bundle or plan in FILE ("-" for standard input) twice, to verify that
the run is deterministic. If the file records a result, the output starts with:

  REPRODUCED  the recorded result happened again
  FIXED       all checks pass now, also in nearby schedules
  DIFFERENT   a different check fails, here or in a nearby schedule
  DIVERGED    the run is not deterministic, or a code change altered the
              schedule so that it passes while nearby ones still fail

A nearby schedule has another seed, shifted faults or more operations. If one
fails, replay saves its plan.

For a bundle, replay also reports the first event that differs from the recording.

With --until N, the run stops after event N and shows the processes, active
faults, WAL positions, torn pages and messages in flight.`,
		Example: `  tornpage replay local-register-7.bundle
  tornpage replay mine.plan --html report.html
  tornpage replay local-register-7.bundle --until 812 --page 16384/3 --log-records 0/86E0
  tornpage replay local-register-7.bundle --until 812 --shell`,
		Args: app.Exactly(1, "a bundle or a plan file"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.until.check(); err != nil {
				return err
			}
			if f.until.event > 0 && f.watch.any() {
				return app.Usage(errors.New("--trace, --log, --load and --html cover the whole run"), "leave out --until and --shell")
			}
			g, err := app.Interruptible(c.Context(), func() (*given, error) { return readGiven(args[0]) })
			if err != nil {
				return err
			}
			if g.b != nil && g.b.Edit != "" && !f.plain && !f.planted {
				return replayPlanted(a, c, g, f.source)
			}
			switch {
			case f.until.stop > 0:
				return app.AbandonOnInterrupt(c.Context(), func() error { return breakAt(g, f.until.stop) })
			case f.until.event > 0:
				return app.AbandonOnInterrupt(c.Context(), func() error { return until(a, c, g, &f.until) })
			}
			return replay(c.Context(), a, g, &f)
		},
	}
	f.watch.add(c)
	f.until.add(c)
	c.Flags().StringVar(&f.out, "out", "failures", "`DIR` for the plan of a nearby schedule that fails")
	c.Flags().BoolVar(&f.plain, "plain", false, "replay without the bundle's planted bug")
	c.Flags().StringVar(&f.source, "source", "", "to build a planted bug: "+source.FlagUsage)
	c.Flags().BoolVar(&f.planted, "planted", false, "this program has the planted bug")
	_ = c.Flags().MarkHidden("planted") // it exists
	return c
}

// replayed is what became of a run that was repeated.
type replayed struct {
	*given
	simulation
	expected run.Expected
	answer   run.Answer    // "" if the file expects nothing
	moved    bool          // it is known to be another run than the file's
	split    *bundle.Split // where, of a bundle
	plain    bool          // a planted bug was on, and is off

	nearby     search.NearbyResult // if a failure is gone
	nearbyFile string              // has the plan of nearby.Example
}

// diverged is the answer where a change of the code hides a failure, or where
// equal code gives other events.
const diverged run.Answer = "DIVERGED"

func replay(ctx context.Context, a *app.App, g *given, f *replayFlags) error {
	sc, err := g.scenario()
	if err != nil {
		return err
	}
	if err := sc.CheckMarks(g.plan); err != nil {
		a.Warn("%v", g.locate(err))
	}
	f.watch.load.again = g.again()
	w, r := &f.watch, &replayed{given: g, plain: f.plain && g.b != nil && g.b.Edit != ""}
	var said bool
	if r.expected, said, err = run.ExpectedOf(g.plan); err != nil {
		return app.Usage(fmt.Errorf("%s: %w", g.file, err), "fix or remove the comment")
	}
	if _, err := preflight(a, sc, g.plan, 1); err != nil {
		return err
	}
	if r.simulation, err = simulate(ctx, a, sc, g.plan, w, true); err != nil {
		return err
	}
	if err := equalToItself(ctx, a, sc, g, r.course); ctx.Err() != nil {
		return reportInterrupted(a, r.simulation, w)
	} else if err != nil {
		return err
	}
	hasCondition := r.expected.NeedsGoTest()
	if said && !hasCondition {
		r.answer = r.expected.Judge(r.m)
	}
	code := app.CodeOf(r.m.Worst().Result)
	if c, err := r.compare(ctx, sc, r.course); ctx.Err() != nil {
		return reportInterrupted(a, r.simulation, w)
	} else if err != nil {
		return app.Unknown(err, "run it again")
	} else if c != app.ExitClean {
		code = c
	}
	r.saveNearby(ctx, a, sc, f.out)
	r.explain(ctx, a, sc)
	if err := printReplayed(a, r, w); err != nil {
		return err
	}
	if err := w.writeReport(ctx, a, sc, r.simulation, g.again()); err != nil {
		return err
	}
	if hasCondition {
		return app.Unknown(fmt.Errorf("%s broke a Go test's own condition, which was not checked", g.file), "give it to that test with -tornpage.plan")
	}
	afterReplay(a, r, w)
	return app.Ended(code)
}

// equalToItself runs the plan once more: whatever the code is, it must give the
// same events again.
func equalToItself(ctx context.Context, a *app.App, sc experiments.Scenario, g *given, first *bundle.Course) error {
	second, err := simulate(ctx, a, sc, g.plan, &watchFlags{}, true)
	if err != nil || second.m.Interrupted {
		return cmp.Or(err, app.ErrInterrupted)
	}
	split, differs := first.Split(second.course)
	if !differs {
		return nil
	}
	return &app.ExitError{Code: app.ExitDiverged, Err: fmt.Errorf(`DIVERGED at event %d: two runs of %s differ: %v
likely cause: nondeterminism from map iteration order, the wall clock, real I/O or a goroutine
try: go run ./cmd/tornvet, which finds most of these in a checkout`, split.Event, g.file, split)}
}

// compare holds the run against the recorded one. The code is exitClean if that
// changes nothing in the answer.
func (r *replayed) compare(ctx context.Context, sc experiments.Scenario, course *bundle.Course) (int, error) {
	r.moved = r.expected.Hash != "" && r.expected.Hash != fmt.Sprintf("%016x", r.m.Hash)
	if r.b != nil && !r.b.Real() {
		if split, differs := r.b.Course.Split(course); differs {
			r.moved, r.split = true, &split
		}
	}
	here := bundle.Here()
	switch {
	case r.b != nil && r.b.Real() && r.answer == run.Fixed:
		r.answer = "" // the simulator says nothing of a real machine's moment
		return app.ExitUnknown, nil
	case r.moved && r.b != nil && !r.plain && r.b.Env.SameCode(here):
		r.answer = diverged
		return app.ExitDiverged, nil
	case r.plain || r.answer != run.Fixed:
		return app.ExitClean, nil
	}

	nearby, err := search.ConfirmFix(ctx, sc.Harness(), r.m)
	if err != nil {
		return app.ExitUnknown, err
	}
	r.nearby = nearby
	if nearby.Example == nil {
		return app.ExitClean, nil
	}

	r.answer = run.Different
	if nearby.Failed > 0 {
		r.answer = diverged
	}
	return app.CodeOf(nearby.Example.Verdict.Result), nil
}

// saveNearby writes the nearby schedule that still fails, so that it can be replayed.
func (r *replayed) saveNearby(ctx context.Context, a *app.App, sc experiments.Scenario, dir string) {
	if r.nearby.Example == nil {
		return
	}

	// The file must record its failure, so that the next attempt at a fix is confirmed too.
	failed, err := simulate(ctx, a, sc, r.nearby.ExamplePlan, &watchFlags{}, false)
	if err != nil || failed.m.Interrupted {
		return
	}

	stem := filepath.Join(dir, fmt.Sprintf("%s-nearby-%08x", strings.ReplaceAll(r.plan.Scenario, "/", "-"), failed.m.Hash>>32))
	r.nearbyFile = savePlan(a, stem, failed.m.Expecting())
}

// explain sets the story of a failed replay. If the run is the recorded one, that is the bundle's own.
func (r *replayed) explain(ctx context.Context, a *app.App, sc experiments.Scenario) {
	if r.b != nil && !r.b.Real() && !r.moved && r.b.Worst().Check == r.m.Worst().Check && !r.m.Worst().Green() {
		r.story = r.b.Page(r.again())
	}
	if r.story == nil {
		r.story = tell(ctx, a, sc, r.m, nil)
	}
	if r.story != nil && r.b != nil && r.b.First != nil { // older bundles lack the plan's comment
		r.story.Seed = run.OriginalSeed(*r.b.First)
	}
}

func printReplayed(a *app.App, r *replayed, w *watchFlags) error {
	if a.JSON {
		j, err := w.runJSON(r.simulation, r.file)
		if err != nil {
			return err
		}
		if r.expected.Result != "" {
			j.Expected, j.Answer = r.expected.String(), string(r.answer)
		}
		if r.split != nil {
			j.Diverged = &divergedJSON{r.split.Event, r.split.Was, r.split.Is}
		}
		if n := r.nearby; n.Runs > 0 {
			j.Nearby = &nearbyJSON{n.Runs, n.Failed, n.OtherFailures, n.Example == nil && n.TooFew(), r.nearbyFile}
		}
		return a.PrintJSON(j)
	}
	for _, line := range r.lines(a) {
		fmt.Fprintln(a.Out, line)
	}
	return printRun(a, r.simulation, r.file, w)
}

// lines are the answer and, where the run is not the recorded one, why.
func (r *replayed) lines(a *app.App) (lines []string) {
	worst := r.m.Worst()
	found := worst.Result.String()
	if !worst.Green() {
		found = worst.Check + " " + found
	}
	if r.b != nil && r.b.Real() {
		return []string{fmt.Sprintf("%s: expected %v on real processes, which cannot be replayed exactly; in simulation: %s", r.file, r.expected, found)}
	}
	hash := "hash equal"
	switch {
	case r.expected.Hash == "":
		hash = "no hash to compare"
	case r.moved:
		hash = "hash differs: the code or plan changed since the recording"
	}
	if r.answer == "" {
		return []string{fmt.Sprintf("%s: %s", r.file, headline(a, r.simulation))}
	}
	colour := map[run.Answer]string{run.Reproduced: app.Yellow, run.Fixed: app.Green}[r.answer]
	if colour == "" {
		colour = app.Red
	}
	word := a.Paint(colour, string(r.answer))
	if r.answer == diverged && r.split != nil {
		word += fmt.Sprintf(" at event %d", r.split.Event)
	}
	lines = append(lines, fmt.Sprintf("%s: %s: expected %v, found %s (%s)", word, r.file, r.expected, found, hash))
	if r.split != nil {
		lines = append(lines, fmt.Sprintf("  first difference from the recording: %v", *r.split), "  likely cause: "+r.cause())
	}
	if r.nearby.Runs > 0 {
		lines = append(lines, fmt.Sprintf("  nearby schedules %v", r.nearby))
	}
	if failed := r.nearby.Example; failed != nil {
		lines = append(lines, fmt.Sprintf("  not fixed: %s fails check %s", cmp.Or(r.nearbyFile, "a nearby schedule"), failed.Verdict.Check))
	} else if r.nearby.TooFew() {
		lines = append(lines, "  that is too few to show that the bug is fixed; hunt for it too")
	}
	return lines
}

// cause says why a run is not the recorded one.
func (r *replayed) cause() string {
	was, here := r.b.Env, bundle.Here()
	switch {
	case r.plain:
		return "--plain disabled the planted bug"
	case was.SameCode(here):
		return fmt.Sprintf("nondeterminism or an edited plan, since the source is the same (recorded: %v; now: %v)", was, here)
	}
	return fmt.Sprintf("the code changed (recorded: %v; now: %v)", was, here)
}

func afterReplay(a *app.App, r *replayed, w *watchFlags) {
	switch {
	case r.nearbyFile != "":
		a.Next("tornpage replay %s", app.QuoteFile(r.nearbyFile))
	case w.reportFile() != "":
		a.Next("open %s in a browser", app.QuoteFile(w.reportFile()))
	case r.m.Worst().Result == checkers.Holds && r.b != nil && r.b.Real():
		a.Next("tornpage run %s --seed %d --real%s, until it fails again", r.plan.Scenario, r.plan.Seed, setFlags(r.plan))
	case r.m.Worst().Result == checkers.Holds:
		hintMoreSeeds(a, r.m, app.QuoteFile(r.file), "")
	case r.b != nil || w.any():
		event := ShownAt(r.m.Worst(), r.m.History, r.m.Events)
		if r.story != nil && len(r.story.Told) > 0 {
			event = r.story.DecisiveEvent()
		}
		a.Next("tornpage replay %s --until %d --shell", app.QuoteFile(r.file), event)
	default:
		a.Next("tornpage replay %s --log --trace trace.txt", app.QuoteFile(r.file))
	}
}

// PlanCommand prints and checks plans.
func PlanCommand(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use:   "plan",
		Short: "Check and print plans",
		RunE: func(c *cobra.Command, _ []string) error {
			return app.Usage(errors.New("plan: expected check or print"), "try: tornpage plan --help")
		},
	}
	c.AddCommand(planCheck(a), planPrint(a))
	return c
}
