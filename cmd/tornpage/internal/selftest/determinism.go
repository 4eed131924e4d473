package selftest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/internal/format"
)

// determinismFlags are the flags of determinism.
type determinismFlags struct {
	seed, seeds uint64
	src         string
	same        bool
	skip        []string
}

func DeterminismCommand(a *app.App) *cobra.Command {
	var f determinismFlags
	c := &cobra.Command{
		Use:   "determinism SCENARIO",
		Short: "Verify that builds, core counts and GC settings change no run",
		Long: `Builds this tool with and without the race detector, for 32 bits, and without
optimisation, runs the same seeds in all of them and under several settings of
the runtime, and compares the hashes. Where two differ, it finds the first event
that is not the same. Needs the go command and the source of tornpage.`,
		Args: app.Exactly(1, "a scenario"),
		RunE: func(c *cobra.Command, args []string) error {
			sc, err := experiments.Find(args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage list")
			}
			if f.seeds == 0 || f.seed+f.seeds < f.seed {
				return app.Usage(fmt.Errorf("--seed %d --seeds %d: expected at least one seed, and none above 2^64-1", f.seed, f.seeds), "try: --seeds 20")
			}
			for _, name := range f.skip {
				if !slices.ContainsFunc(variants, func(v variant) bool { return v.name == name }) {
					return app.Usage(fmt.Errorf("--skip %s: unknown variant", name), "names are in the first column of the table, like GOARCH=386")
				}
			}
			return determinism(c.Context(), a, sc.Name, &f)
		},
	}
	c.Flags().Uint64Var(&f.seed, "seed", 1, "the first seed")
	c.Flags().Uint64Var(&f.seeds, "seeds", 20, "how many seeds")
	c.Flags().StringVar(&f.src, "source", "", source.FlagUsage)
	c.Flags().BoolVar(&f.same, "same-binary", false, "build nothing; vary only the Go runtime's settings")
	c.Flags().StringSliceVar(&f.skip, "skip", nil, "variants to skip, such as GOARCH=386 if 32-bit programs cannot run")
	return c
}

// Trial is what one variant gave.
type Trial struct {
	Variant string `json:"variant"`
	Hash    string `json:"hash,omitempty"` // over the hashes of all seeds
	Events  uint64 `json:"events"`
	WallNS  int64  `json:"wall_ns"`
	Result  string `json:"result"` // reference, equal, differs, failed, not run
	Detail  string `json:"detail,omitempty"`

	p      *builtVariant
	hashes map[uint64][]run.Step
	err    error
}

// determinism runs all variants and compares them with the first.
func determinism(ctx context.Context, a *app.App, scenario string, f *determinismFlags) error {
	dir, err := os.MkdirTemp("", "tornpage-determinism-")
	if err != nil {
		return app.Unknown(err, "set TMPDIR to a directory that can be written")
	}
	defer os.RemoveAll(dir)
	if !f.same {
		if f.src, err = buildDir(ctx, a, f.src); err != nil {
			return err
		}
	}
	var trials []*Trial
	plain := ""
	for _, v := range variants {
		if f.same && !v.plain() || slices.Contains(f.skip, v.name) {
			continue
		}
		if a.ErrTTY {
			fmt.Fprintf(a.Err, "%s ...\n", v.name)
		}
		t := tryVariant(ctx, a, scenario, v, f, dir, &plain)
		if ctx.Err() != nil {
			if len(trials) == 0 {
				return app.ErrInterrupted
			}
			break
		}
		trials = append(trials, t)
	}
	if len(trials) == 0 {
		return app.Usage(errors.New("--skip excludes every variant"), "skip fewer variants")
	}
	code := CompareTrials(scenario, trials)
	if err := printTrials(a, scenario, f, trials); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return &app.ExitError{Code: app.CodeAfter(code), Err: fmt.Errorf("interrupted after %s", format.Plural(len(trials), "variant"))}
	}
	switch code {
	case app.ExitClean:
		a.Next("tornpage run %s --seeds 1000", scenario)
	case app.ExitUnknown:
		a.Next("fix or --skip the variants that did not run; the others are identical")
	case app.ExitDiverged:
		a.Next("go run ./cmd/tornvet, then look at the code that made the first event that differs")
	}
	return app.Ended(code)
}

// tryVariant builds and runs one variant. plain keeps the plain build.
func tryVariant(ctx context.Context, a *app.App, scenario string, v variant, f *determinismFlags, dir string, plain *string) *Trial {
	t := &Trial{Variant: v.name}
	path := *plain
	switch {
	case f.same:
		path, t.err = os.Executable()
	case !v.plain() || path == "":
		path, t.err = v.build(ctx, f.src, dir)
	}
	if t.err != nil {
		return t
	}
	if v.plain() {
		*plain = path
	}
	begin := a.Now()
	t.Run(ctx, path, v.run, scenario, f.seed, f.seeds)
	t.WallNS = int64(a.Now().Sub(begin))
	return t
}

// Run records the hashes that the program at path gives for a range of seeds.
func (t *Trial) Run(ctx context.Context, path string, env []string, scenario string, first, seeds uint64) {
	t.p = &builtVariant{variant: variant{name: t.Variant, run: env}, path: path, ctx: ctx}
	t.hashes, t.err = t.p.steps(scenario, first, seeds, 0)
	if t.err == nil {
		var hash uint64
		for seed := first; seed < first+seeds; seed++ {
			for _, s := range t.hashes[seed] {
				hash = search.FoldHash(hash, s.Hash)
				t.Events += s.Event
			}
		}
		t.Hash = fmt.Sprintf("%016x", hash)
	}
}

// CompareTrials fills in the results and gives the exit code.
func CompareTrials(scenario string, trials []*Trial) int {
	code := app.ExitClean
	ref := trials[0]
	for _, t := range trials {
		switch {
		case errors.Is(t.err, errNotRun):
			t.Result, t.Detail = "not run", t.err.Error()
		case t.err != nil:
			t.Result, t.Detail = "failed", t.err.Error()
		case t == ref:
			t.Result = "reference"
			continue
		case ref.err != nil:
			t.Result, t.Detail = "not compared", ref.Variant+" gave nothing to compare with"
		case t.Hash == ref.Hash && t.Events == ref.Events:
			t.Result = "equal"
			continue
		default:
			t.Result, t.Detail = "differs", differ(scenario, ref, t)
			code = app.ExitDiverged
			continue
		}
		if code == app.ExitClean {
			code = app.ExitUnknown
		}
	}
	return code
}

// differ finds the first seed that differs, and in it the first event.
func differ(scenario string, a, b *Trial) string {
	for _, seed := range sortedSeeds(a.hashes) {
		if fmt.Sprint(a.hashes[seed]) == fmt.Sprint(b.hashes[seed]) {
			continue
		}
		d, err := run.FirstDifference(a.p.side(scenario, seed), b.p.side(scenario, seed))
		switch {
		case err != nil:
			return fmt.Sprintf("seed %d: %v", seed, err)
		case d == nil:
			return fmt.Sprintf("seed %d: differed at first, but not when rerun", seed)
		}
		return fmt.Sprintf("seed %d, event %d is the first that differs\n  before        %s\n  %-13s %s\n  %-13s %s",
			seed, d.Event, orNone(d.Before), a.Variant, orNone(d.Lines[0]), b.Variant, orNone(d.Lines[1]))
	}
	return "the hashes match, but the number of seeds differs"
}

func orNone(line string) string {
	if line == "" {
		return "(no event)"
	}
	return line
}

// printTrials prints the table.
func printTrials(a *app.App, scenario string, f *determinismFlags, trials []*Trial) error {
	if a.JSON {
		return a.PrintJSON(map[string]any{"scenario": scenario, "first_seed": f.seed, "seeds": f.seeds, "trials": trials})
	}
	fmt.Fprintf(a.Out, "%s, %s from %d\n", scenario, format.Plural(f.seeds, "seed"), f.seed)
	table := app.NewTable("variant", "hash", "events", "time", "result")
	table.SetColumnConfigs(app.AlignRight(3, 4))
	colours := map[string]string{"reference": app.Green, "equal": app.Green, "differs": app.Red, "failed": app.Red}
	for _, t := range trials {
		colour, ok := colours[t.Result]
		if !ok {
			colour = app.Yellow
		}
		hash, wall := t.Hash, format.Duration(time.Duration(t.WallNS))
		if t.err != nil {
			hash, wall = "-", "-"
		}
		table.AppendRow([]any{t.Variant, hash, format.Count(t.Events), wall, a.Paint(colour, t.Result)})
	}
	a.Print(table)
	for _, t := range trials {
		if t.Detail != "" {
			fmt.Fprintf(a.Out, "%s %s: %s\n", t.Variant, t.Result, t.Detail)
		}
	}
	return nil
}

// HashesCommand is what determinism runs in every variant.
func HashesCommand(a *app.App) *cobra.Command {
	var seed, seeds, every uint64
	c := &cobra.Command{
		Use:    "hashes SCENARIO",
		Short:  "Print seed, event and running hash, one a line",
		Hidden: true,
		Args:   app.Exactly(1, "a scenario"),
		RunE: func(_ *cobra.Command, args []string) error {
			sc, err := experiments.Find(args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage list")
			}
			w := bufio.NewWriter(a.Out)
			for s := seed; s < seed+seeds; s++ {
				steps, err := sc.Harness().Steps(sc.Plan(s), every)
				if err != nil {
					return app.Unknown(err, "try: tornpage run "+sc.Name)
				}
				for _, step := range steps {
					fmt.Fprintf(w, "%d %d %016x\n", s, step.Event, step.Hash)
				}
			}
			return w.Flush()
		},
	}
	c.Flags().Uint64Var(&seed, "seed", 1, "the first seed")
	c.Flags().Uint64Var(&seeds, "seeds", 1, "how many seeds")
	c.Flags().Uint64Var(&every, "every", 0, "also after every such event")
	return c
}

// EventsCommand shows both sides of a difference.
func EventsCommand(a *app.App) *cobra.Command {
	var seed, from, to uint64
	c := &cobra.Command{
		Use:    "events SCENARIO",
		Short:  "Print running hash and event, one a line",
		Hidden: true,
		Args:   app.Exactly(1, "a scenario"),
		RunE: func(_ *cobra.Command, args []string) error {
			sc, err := experiments.Find(args[0])
			if err != nil {
				return app.Usage(err, "try: tornpage list")
			}
			lines, err := sc.Harness().Events(sc.Plan(seed), from, to)
			if err != nil {
				return app.Unknown(err, "try: tornpage run "+sc.Name)
			}
			w := bufio.NewWriter(a.Out)
			for _, l := range lines {
				fmt.Fprintln(w, l)
			}
			return w.Flush()
		},
	}
	c.Flags().Uint64Var(&seed, "seed", 1, "the seed")
	c.Flags().Uint64Var(&from, "from", 1, "the first event")
	c.Flags().Uint64Var(&to, "to", 1, "the last event")
	return c
}

func sortedSeeds[V any](m map[uint64]V) []uint64 { return slices.Sorted(maps.Keys(m)) }
