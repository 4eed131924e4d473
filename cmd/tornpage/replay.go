package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/bundle"
	"tornpage/faults"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	watch   watchFlags
	until   untilFlags
	source  string
	plain   bool // without the planted bug
	planted bool // this program has it
}

func replayCommand(a *app) *cobra.Command {
	var f replayFlags
	c := &cobra.Command{
		Use:   "replay FILE",
		Short: "Replay a bundle or plan, or stop at an event and inspect the state",
		Long: `Runs the bundle or plan in FILE ("-" for standard input) twice, to verify that
the run is deterministic. If the file records a result, the output starts with:

  REPRODUCED  the recorded result happened again
  FIXED       all checks pass now, also with neighbouring seeds
  DIFFERENT   a different check fails
  DIVERGED    the run is not deterministic, or a code change altered the
              schedule so that this seed passes while other seeds still fail

For a bundle, replay also reports the first event that differs from the recording.

With --until N, the run stops after event N and shows the processes, active
faults and WAL positions.`,
		Example: `  tornpage replay local-register-7.bundle
  tornpage replay local-register-7.bundle --until 812 --page 16384/3 --log-records 0/86E0
  tornpage replay local-register-7.bundle --until 812 --shell`,
		Args: exactly(1, "a bundle or a plan file"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.until.check(); err != nil {
				return err
			}
			g, err := interruptible(c.Context(), func() (*given, error) { return readGiven(args[0]) })
			if err != nil {
				return err
			}
			if g.b != nil && g.b.Edit != "" && !f.plain && !f.planted {
				return a.replayPlanted(c, g, f.source)
			}
			switch {
			case f.until.stop > 0:
				return abandonOnInterrupt(c.Context(), func() error { return a.debug(g, f.until.stop) })
			case f.until.event > 0:
				return abandonOnInterrupt(c.Context(), func() error { return a.until(c, g, &f.until) })
			}
			return a.replay(c.Context(), g, &f)
		},
	}
	f.watch.add(c)
	f.until.add(c)
	c.Flags().BoolVar(&f.plain, "plain", false, "replay without the bundle's planted bug")
	c.Flags().StringVar(&f.source, "source", ".", "`DIR` of a tornpage checkout, to build a planted bug (alias: --src)")
	c.Flags().BoolVar(&f.planted, "planted", false, "this program has the planted bug")
	_ = c.Flags().MarkHidden("planted") // it exists
	return c
}

// replayed is what became of a run that was repeated.
type replayed struct {
	*given
	simulation
	expected experiments.Expected
	answer   experiments.Answer // "" if the file expects nothing
	moved    bool               // it is known to be another run than the file's
	split    *bundle.Split      // where, of a bundle
	still    uint64             // a seed with which the plan still breaks; 0: none found
	plain    bool               // a planted bug was on, and is off
}

// diverged is the answer where a change of the code hides a failure, or where
// equal code gives other events.
const diverged experiments.Answer = "DIVERGED"

func (a *app) replay(ctx context.Context, g *given, f *replayFlags) error {
	sc, err := g.scenario()
	if err != nil {
		return err
	}
	if err := sc.CheckMarks(g.plan); err != nil {
		a.warn("%v", g.locate(err))
	}
	f.watch.load.again = "tornpage replay " + quoted(g.file)
	w, r := &f.watch, &replayed{given: g, plain: f.plain && g.b != nil && g.b.Edit != ""}
	var said bool
	if r.expected, said, err = experiments.ExpectedOf(g.plan); err != nil {
		return usage(fmt.Errorf("%s: %w", g.file, err), "fix or remove the comment")
	}
	if _, err := a.preflight(sc, g.plan, 1); err != nil {
		return err
	}
	if r.simulation, err = a.simulate(ctx, sc, g.plan, w, true); err != nil {
		return err
	}
	if err := a.equalToItself(ctx, sc, g, r.course); ctx.Err() != nil {
		return a.reportInterrupted(r.simulation, w)
	} else if err != nil {
		return err
	}
	if said {
		r.answer = r.expected.Judge(r.m)
	}
	code := codeOf(r.m.Worst().Result)
	if c, err := r.compare(ctx, sc, r.course); ctx.Err() != nil {
		return a.reportInterrupted(r.simulation, w)
	} else if err != nil {
		return unknown(err, "run it again")
	} else if c != exitClean {
		code = c
	}
	if err := a.printReplayed(r, w); err != nil {
		return err
	}
	a.afterReplay(r, w)
	return ended(code)
}

// equalToItself runs the plan once more: whatever the code is, it must give the
// same events again.
func (a *app) equalToItself(ctx context.Context, sc experiments.Scenario, g *given, first *bundle.Course) error {
	second, err := a.simulate(ctx, sc, g.plan, &watchFlags{}, true)
	if err != nil || second.m.Interrupted {
		return cmp.Or(err, errInterrupted)
	}
	split, differs := first.Split(second.course)
	if !differs {
		return nil
	}
	return &exit{exitDiverged, fmt.Errorf(`DIVERGED at event %d: two runs of %s differ: %v
likely cause: nondeterminism from map iteration order, the wall clock, real I/O or a goroutine
try: go run ./cmd/tornvet, which finds most of these in a checkout`, split.Event, g.file, split)}
}

// neighbours is how many other seeds a plan is tried with, before a failure that
// is gone after a change of the code is called fixed.
// Short runs get more: a shrunk plan often fails with only a few percent of seeds.
func (r *replayed) neighbours() uint64 { return min(max(400_000/(r.m.Events+1), 20), 500) }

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
	case r.b != nil && r.b.Real() && r.answer == experiments.Fixed:
		r.answer = "" // the simulator says nothing of a real machine's moment
		return exitUnknown, nil
	case r.moved && r.b != nil && !r.plain && r.b.Env.SameCode(here):
		r.answer = diverged
		return exitDiverged, nil
	case !r.moved || r.plain || r.answer != experiments.Fixed:
		return exitClean, nil
	}
	h := experiments.Hunt{Scenario: sc, From: r.plan.Seed + 1, Seeds: r.neighbours(), Jobs: runtime.GOMAXPROCS(0),
		Change: func(p faults.Plan) (faults.Plan, error) {
			seed := p.Seed
			p = r.plan
			p.Seed = seed
			return p, nil
		},
	}
	t, err := h.Run(ctx)
	if err != nil {
		return exitUnknown, err
	}
	for _, f := range t.Failures {
		if f.Check == r.expected.Check {
			r.answer, r.still = diverged, f.Seeds[0]
			return exitViolation, nil
		}
	}
	return exitClean, nil
}

func (a *app) printReplayed(r *replayed, w *watchFlags) error {
	if a.json {
		j, err := w.runJSON(r.m, r.wall, r.file)
		if err != nil {
			return err
		}
		if r.expected.Result != "" {
			j.Expected, j.Answer = r.expected.String(), string(r.answer)
		}
		if r.split != nil {
			j.Diverged = &divergedJSON{r.split.Event, r.split.Was, r.split.Is}
		}
		return a.printJSON(j)
	}
	for _, line := range r.lines(a) {
		fmt.Fprintln(a.out, line)
	}
	return a.report(r.m, r.wall, r.file, w)
}

// lines are the answer and, where the run is not the recorded one, why.
func (r *replayed) lines(a *app) (lines []string) {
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
		return []string{fmt.Sprintf("%s: %s", r.file, a.headline(r.m))}
	}
	colour := map[experiments.Answer]string{experiments.Reproduced: yellow, experiments.Fixed: green}[r.answer]
	if colour == "" {
		colour = red
	}
	word := a.paint(colour, string(r.answer))
	if r.answer == diverged && r.split != nil {
		word += fmt.Sprintf(" at event %d", r.split.Event)
	}
	lines = append(lines, fmt.Sprintf("%s: %s: expected %v, found %s (%s)", word, r.file, r.expected, found, hash))
	if r.split != nil {
		lines = append(lines, fmt.Sprintf("  first difference from the recording: %v", *r.split), "  likely cause: "+r.cause())
	}
	if r.answer == experiments.Fixed && r.moved && !r.plain {
		lines = append(lines, fmt.Sprintf("  check %s also passes with the next %d seeds", r.expected.Check, r.neighbours()))
	}
	if r.still > 0 {
		lines = append(lines, fmt.Sprintf("  not fixed: with seed %d instead of %d the plan still fails check %s", r.still, r.plan.Seed, r.expected.Check))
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

func (a *app) afterReplay(r *replayed, w *watchFlags) {
	switch {
	case r.m.Worst().Result == checkers.Holds && r.b != nil && r.b.Real():
		a.next("tornpage run %s --seed %d --real, until it fails again", r.plan.Scenario, r.plan.Seed)
	case r.m.Worst().Result == checkers.Holds:
		a.next("tornpage run %s --seed %d --seeds 1000", r.m.Plan.Scenario, r.m.Plan.Seed)
	case r.b != nil || w.any():
		a.next("tornpage replay %s --until %d --shell", quoted(r.file), shownAt(r.m.Worst(), r.m.History, r.m.Events))
	default:
		a.next("tornpage replay %s --log --trace trace.txt", quoted(r.file))
	}
}

// planCommand prints and checks plans.
func planCommand(a *app) *cobra.Command {
	c := &cobra.Command{
		Use:   "plan",
		Short: "Check and print plans",
		RunE: func(c *cobra.Command, _ []string) error {
			return usage(errors.New("plan: expected check or print"), "try: tornpage plan --help")
		},
	}
	c.AddCommand(planCheck(a), planPrint(a))
	return c
}
