package selftest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments/evidence/planted"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/search"
	"tornpage/faults/zoo"
	"tornpage/internal/format"
)

// zooFlags are the flags of tornpage zoo.
type zooFlags struct {
	trials  int
	jobs    int
	edit    string
	resume  string
	csv     string
	plans   string
	program string
	seeds   uint64
	source  string
	list    bool
	whole   bool
	slow    bool

	blind    bool
	cpu      time.Duration
	from     uint64
	strategy string

	mutate     int
	out        string
	population *zoo.Population
	mutants    []zoo.Mutant
}

func ZooCommand(a *app.App) *cobra.Command {
	var f zooFlags
	c := &cobra.Command{
		Use:   "zoo [BUG...]",
		Short: "Plant bugs in the engine and measure how soon the checks catch them",
		Long: `Plants bugs in the engine's source, one at a time, and runs seeds until a check
catches each. BUG is a name, a pattern ('vacuum-*') or an engine directory
(engine/btree); the default is all bugs. Exits with 1 if a bug escapes. Needs the
go command and the source of tornpage, which it does not modify.

Some bug files have hints: a scenario, settings and faults that expose the bug.
--blind ignores them and hunts in the scenarios that run the edited code. It
defaults to --trials 1 --cpu 15s --no-shrink; --seeds replaces the CPU budget.

--mutate N hunts N mechanical edits instead, drawn by --seed from the whole engine
or from the directories named in place of BUG. It reports how many were caught,
never reached or survived, saves the uncaught ones for --edit, and exits with 0.

To score your own change to the engine, pass its diff:

  git diff engine/ | tornpage zoo --edit -

or write a bug file:

  edit engine/local/writer.go
  <<<<
  	s.syncSegment()
  	s.syncLogNames()
  ====
  	s.syncLogNames()
  >>>>

with the old text above ==== and the new text below. See faults/zoo/README.md.`,
		Example: `  tornpage zoo ack-before-sync
  tornpage zoo engine/btree --trials 3
  tornpage zoo --blind --resume zoo.journal --csv zoo.csv
  tornpage zoo --mutate 50 --seed 1 engine/quorum`,
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.complete(c); err != nil {
				return err
			}
			return runZoo(c.Context(), a, &f, args)
		},
	}
	f.add(c)
	return c
}

func (f *zooFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.blind, "blind", false, "ignore the bugs' hints and pick scenarios by the code they run")
	c.Flags().BoolVar(&f.slow, "slow", false, "hunt only the bugs marked slow, which a plain run skips")
	c.Flags().DurationVar(&f.cpu, "cpu", 0, "maximum CPU time per trial; 0: no limit")
	c.Flags().StringVar(&f.strategy, "strategy", search.Strategies()[0].Name(), "how plans are drawn for bugs without hints")
	c.Flags().IntVar(&f.trials, "trials", 6, "hunts per bug, on disjoint seeds; six give a 95% interval")
	c.Flags().Uint64Var(&f.from, "seed", 0, "offset added to every seed, to score on fresh seeds; also draws the mutants")
	c.Flags().Uint64Var(&f.seeds, "seeds", 0, "maximum seeds per trial; 0: the bug's own budget, usually 2,000")
	c.Flags().IntVarP(&f.jobs, "jobs", "j", runtime.GOMAXPROCS(0), "trials to run in parallel")
	c.Flags().StringVar(&f.edit, "edit", "", "score the edit in `FILE`, a bug file or a diff; - is standard input")
	c.Flags().StringVar(&f.resume, "resume", "", "save finished trials in `FILE` and continue from it")
	c.Flags().StringVar(&f.csv, "csv", "", "write one row per bug to `FILE`")
	c.Flags().StringVar(&f.plans, "plans", "", "write the plan that caught each bug to `DIR`")
	c.Flags().StringVar(&f.program, "program", "", "build tornpage with all bugs as `FILE`, or reuse it; "+zoo.Env+"=BUG FILE replay PLAN enables one")
	c.Flags().StringVar(&f.source, "source", "", source.FlagUsage)
	c.Flags().BoolVar(&f.whole, "no-shrink", false, "do not shrink the failing plans, which takes most of the time")
	c.Flags().IntVar(&f.mutate, "mutate", 0, "hunt `N` mechanical edits of the engine instead of the planted bugs; implies --blind")
	c.Flags().StringVar(&f.out, "out", "mutants", "`DIR` for the mutants that were not caught")
	c.Flags().BoolVar(&f.list, "list", false, "list the bugs and exit")
}

const (
	blindCPU = 15 * time.Second
	// maxTrialSeeds keeps the seeds of different trials disjoint.
	maxTrialSeeds = 1_000_000
	maxTrials     = 1000
)

// complete applies the defaults of --blind and validates the flags.
func (f *zooFlags) complete(c *cobra.Command) error {
	if err := f.checkMutate(c); err != nil {
		return err
	}
	if given := c.Flags().Changed; f.blind {
		if !given("trials") {
			f.trials = 1
		}
		if !given("cpu") && !given("seeds") {
			f.cpu = blindCPU
		}
		f.whole = f.whole || !given("no-shrink")
	}
	if f.cpu > 0 && f.seeds == 0 {
		f.seeds = maxTrialSeeds
	}
	switch {
	case f.slow && (f.mutate > 0 || f.edit != ""):
		return app.Usage(errors.New("--slow selects planted bugs, so it cannot be combined with --mutate or --edit"), "leave --slow out")
	case f.trials < 1 || f.trials > maxTrials:
		return app.Usage(fmt.Errorf("--trials %d: must be between 1 and %d", f.trials, maxTrials), "try: --trials 1")
	case f.cpu < 0:
		return app.Usage(fmt.Errorf("--cpu %v: must not be negative", f.cpu), "try: --cpu 15s")
	}
	return nil
}

// PlantedCommand answers tornpage zoo, which starts a program with bugs.
func PlantedCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: planted.Command, Hidden: true, Args: app.Exactly(0, "nothing"),
		RunE: func(*cobra.Command, []string) error { return planted.Serve(os.Stdin, a.Out) },
	}
}

func runZoo(ctx context.Context, a *app.App, f *zooFlags, names []string) error {
	root, err := source.Find(ctx, cmp.Or(f.source, a.Env(source.Env)))
	if err != nil {
		return app.Unknown(err, source.Hint)
	}
	if f.mutate > 0 {
		if err := f.sampleMutants(a, root, names); err != nil {
			return err
		} else if f.list {
			return listMutants(a, f.mutants)
		}
	} else if f.list {
		return listBugs(a, f, root, names)
	}
	if _, err := exec.LookPath("go"); err != nil {
		return app.Unknown(fmt.Errorf("planted bugs are compiled: %w", err), "install Go (go.dev/dl) and have it on PATH")
	}
	dir, err := os.MkdirTemp("", "tornpage-zoo")
	if err != nil {
		return app.Unknown(err, "set TMPDIR to a directory that can be written")
	}
	defer func() { _ = os.RemoveAll(dir) }()
	s, err := prepareScoring(ctx, a, f, root, dir, names)
	if err != nil {
		return err
	}
	if f.resume != "" {
		identity, err := planted.Identity(root)
		if err == nil {
			s.Journal, err = resume.Open(f.resume, identity)
		}
		if err != nil {
			return app.Unknown(fmt.Errorf("--resume: %w", err), "or leave --resume out")
		}
		defer func() { _ = s.Journal.Close() }()
	}
	return runScoring(ctx, a, f, s)
}

// runScoring hunts the bugs or mutants and reports the trials that finished.
func runScoring(ctx context.Context, a *app.App, f *zooFlags, s planted.Scoring) error {
	report, unit := reportScores, "trials"
	if f.mutate > 0 {
		report, unit = reportMutants, "mutants"
	}
	step, done := a.Progress(uint64(len(s.Bugs)*s.Trials), unit)
	s.Step = step
	scores, err := s.Run(ctx)
	done()
	shown := report(a, f, slices.DeleteFunc(scores, func(s zoo.Score) bool { return len(s.Trials) == 0 }))
	if err == nil {
		return shown
	}
	next := "use --resume FILE to make the run resumable"
	if f.resume != "" {
		next = "finished trials are saved; run the same command to continue"
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	e := app.Unknown(err, next)
	if shown != nil && f.mutate == 0 {
		e.Code = app.ExitViolation
	}
	return e
}

// prepareScoring selects the bugs and builds the programs that run them.
func prepareScoring(ctx context.Context, a *app.App, f *zooFlags, root, dir string, names []string) (s planted.Scoring, err error) {
	s = planted.Scoring{Trials: f.trials, Jobs: f.jobs, Shrink: !f.whole, CPU: f.cpu, From: f.from}
	if s.Strategy, err = search.FindStrategy(f.strategy); err != nil {
		return s, app.Usage(err, "leave --strategy out")
	}
	if a.ErrTTY {
		fmt.Fprintln(a.Err, "compiling the planted bugs ...")
	}
	if f.mutate > 0 {
		err = f.buildMutants(ctx, a, &s, root, dir)
	} else if f.edit != "" {
		err = f.buildEdit(ctx, &s, root, dir)
	} else {
		err = f.buildZoo(ctx, &s, root, dir, names)
		if all := len(s.Bugs); len(names) == 0 && !f.blind && !f.slow {
			if s.Bugs = slices.DeleteFunc(s.Bugs, func(b zoo.Bug) bool { return b.Escapes || b.Slow }); len(s.Bugs) < all {
				a.Warn("skipping %s marked escapes or slow; --blind includes them", format.Plural(all-len(s.Bugs), "bug"))
			}
		}
	}
	if ctx.Err() != nil {
		return s, app.Unknown(errors.New("interrupted while compiling"), "run the command again")
	}
	for i := range s.Bugs {
		s.Bugs[i].Seeds = cmp.Or(f.seeds, s.Bugs[i].Seeds)
		if f.blind {
			s.Bugs[i].Hunts = nil
		}
	}
	return s, err
}

func (f *zooFlags) buildEdit(ctx context.Context, s *planted.Scoring, root, dir string) error {
	b, err := readEdit(f.edit)
	if err != nil {
		return err
	}
	with, without, err := planted.BuildEdit(ctx, root, dir, b)
	if err != nil {
		return app.Usage(err, "fix the edit; tornpage zoo --help shows the format")
	}
	s.Bugs, s.Without = []zoo.Bug{b}, without
	s.With = func(zoo.Bug) planted.Program { return with }
	return nil
}

func (f *zooFlags) buildZoo(ctx context.Context, s *planted.Scoring, root, dir string, names []string) error {
	all, err := zoo.All(root)
	if err != nil {
		return app.Unknown(err, "fix the bug file")
	}
	if s.Bugs, err = f.chosen(all, names); err != nil {
		return err
	}
	program, err := filepath.Abs(cmp.Or(f.program, filepath.Join(dir, "tornpage-bugs")))
	if err != nil {
		return app.Unknown(err, "give --program an absolute path")
	}
	if f.program == "" {
		err = planted.BuildServer(ctx, root, program, s.Bugs)
	} else if _, err = os.Stat(program); err != nil {
		err = planted.Build(ctx, root, program, all)
	}
	if err != nil {
		return app.Unknown(err, "run go test ./faults/zoo for details")
	}
	s.Without.Path = program
	s.With = func(b zoo.Bug) planted.Program { return planted.Program{Path: program, Bug: b.Name} }
	return nil
}

// chosen are the bugs that names, patterns and folders choose. With --slow, only the slow ones among them count.
func (f *zooFlags) chosen(all []zoo.Bug, names []string) (bugs []zoo.Bug, err error) {
	fits := func(b zoo.Bug, name string) bool {
		ok, _ := path.Match(name, b.Name)
		return ok || slices.ContainsFunc(b.Edits, func(e zoo.Edit) bool {
			return strings.HasPrefix(e.File, strings.TrimSuffix(name, "/")+"/")
		})
	}
	for _, n := range names {
		if !slices.ContainsFunc(all, func(b zoo.Bug) bool { return fits(b, n) }) {
			return nil, app.Usage(fmt.Errorf("no planted bug matches %q", n), "try: tornpage zoo --list")
		}
	}
	for _, b := range all {
		if len(names) == 0 || slices.ContainsFunc(names, func(n string) bool { return fits(b, n) }) {
			bugs = append(bugs, b)
		}
	}
	if f.slow {
		bugs = slices.DeleteFunc(bugs, func(b zoo.Bug) bool { return !b.Slow })
		if len(bugs) == 0 {
			return nil, app.Usage(errors.New("none of the selected bugs is marked slow"), "try: tornpage zoo --slow --list")
		}
	}
	return bugs, nil
}

// readEdit reads a bug file or a diff.
func readEdit(file string) (zoo.Bug, error) {
	text, err := readText(file)
	if err != nil {
		return zoo.Bug{}, app.Usage(err, "give a bug file, or a diff")
	}
	parse := zoo.Parse
	if strings.HasPrefix(text, "diff ") || strings.HasPrefix(text, "--- ") || filepath.Ext(file) == ".diff" || filepath.Ext(file) == ".patch" {
		parse = zoo.ParseDiff
	}
	b, err := parse(file, text)
	if err != nil {
		return b, app.Usage(err, "tornpage zoo --help shows the format")
	}
	return b, nil
}
