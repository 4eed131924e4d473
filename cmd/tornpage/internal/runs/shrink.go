package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/internal/suggest"
)

// shrinkFlags are those of whatever cuts plans down.
type shrinkFlags struct {
	tries int
	out   string
	keep  []string
	name  string // what the files are named after; "": the scenario
}

func ShrinkCommand(a *app.App) *cobra.Command {
	var f shrinkFlags
	c := &cobra.Command{
		Use:   "shrink FILE",
		Short: "Reduce a failing plan to a small one that fails for the same cause",
		Long: `Removes operations, faults and settings as long as the same check fails for the
same cause, then reruns the small plan without each remaining part to show which
are needed. Safeguards that the plan turns off, such as fpw or checksums, stay
off. Writes the plan, a bundle to share and an HTML report. Ctrl-C saves the
smallest plan found so far.`,
		Example: "  tornpage shrink failures/local-register-7.plan",
		Args:    app.Exactly(1, "a bundle or a plan file"),
		RunE: func(c *cobra.Command, args []string) error {
			g, err := app.Interruptible(c.Context(), func() (*given, error) { return readGiven(args[0]) })
			if err != nil {
				return err
			}
			sc, err := g.scenario()
			if err != nil {
				return err
			}
			if err := f.check(g); err != nil {
				return err
			}
			left, err := smallest(c.Context(), a, sc, g.plan, f)
			if err != nil && c.Context().Err() != nil {
				return app.Unknown(errors.New("interrupted before the first run ended"), "run the command again")
			}
			if err != nil {
				return app.Usage(err, "try: tornpage replay "+app.QuoteFile(g.file))
			}
			return printSmallest(a, left)
		},
	}
	c.Flags().IntVar(&f.tries, "tries", ShrinkTries, "maximum number of runs; a long run counts as several")
	c.Flags().StringSliceVar(&f.keep, "keep", nil, "settings of the plan that must keep their values")
	c.Flags().StringVar(&f.out, "out", "failures", "output directory")
	return c
}

// ShrinkTries is enough for most plans.
const ShrinkTries = 3000

// check validates the flags against the input.
func (f *shrinkFlags) check(g *given) error {
	keys := keysOf(g.plan)
	for _, key := range f.keep {
		if !slices.Contains(keys, key) {
			return app.Usage(suggest.Unknown("setting", key, keys), "--keep takes names of settings that the plan has")
		}
	}
	return nil
}

// left is a small failing plan with its files. If shrinking was interrupted it
// has no bundle and no report.
type left struct {
	*run.Traced
	b      *bundle.Bundle
	plan   string // these are "" if they were not saved
	file   string // to replay: the bundle, or else the plan
	report string
}

// smallest shrinks a plan and writes its files.
func smallest(ctx context.Context, a *app.App, sc experiments.Scenario, p faults.Plan, f shrinkFlags) (*left, error) {
	l, err := shrinkPlan(ctx, a, sc, p, f)
	if err != nil {
		return nil, err
	}

	stem := failureStem(f.out, cmp.Or(f.name, sc.Name), run.OriginalSeed(p))
	if l.b == nil {
		l.plan = savePlan(a, stem, l.Expecting())
		l.file = l.plan
		return l, nil
	}

	var report outfile.Content
	if l.b.Told() != nil {
		report = func(w io.Writer, stem string) error { return l.b.Page(l.b.Replay(stem + ".bundle")).HTML(w) }
	}
	stem, err = outfile.WriteFailure(stem, outfile.Text(faults.Print(l.Expecting())), outfile.Text(string(l.b.Text())), report)
	if err != nil {
		warnUnsaved(a, err)
		return l, nil
	}

	l.plan, l.file = stem+".plan", stem+".bundle"
	if report != nil {
		l.report = stem + ".html"
	}
	return l, nil
}

// shrinkPlan searches in the background, so that it can return the smallest
// plan so far as soon as ctx ends, even in the middle of a run or of the report.
func shrinkPlan(ctx context.Context, a *app.App, sc experiments.Scenario, p faults.Plan, f shrinkFlags) (*left, error) {
	var best atomic.Pointer[run.Traced]
	whole, finished, spent := &left{}, make(chan error, 1), make(chan int, 1)
	go func() {
		var err error
		whole.b, whole.Traced, err = bundle.Smallest(sc.Harness(), p, shrink.Options{
			Tries: f.tries, Keep: f.keep, Context: ctx, Found: best.Store,
			Step: func(tries int, _ shrink.Size) {
				select {
				case spent <- tries:
				default:
				}
			},
		})
		finished <- err
	}()
	step, done := a.Progress(uint64(max(f.tries, 0)), fmt.Sprintf("shrinking seed %d", p.Seed))
	defer done()
	for shown := 0; ; {
		select {
		case tries := <-spent:
			for ; shown < tries; shown++ {
				step()
			}
		case err := <-finished:
			if ctx.Err() == nil {
				return whole, err
			}
		case <-ctx.Done():
			if m := best.Load(); m != nil {
				small, result := *m, *m.Result // the search may still be reading m
				result.Plan = run.ShrunkFrom(m.Plan, p)
				small.Result = &result
				return &left{Traced: &small}, nil
			}
			return nil, ctx.Err()
		}
	}
}

func printSmallest(a *app.App, l *left) error {
	if l.b == nil && l.plan != "" {
		a.Warn("interrupted; continue with: tornpage shrink %s", app.QuoteFile(l.plan))
	}

	if a.JSON {
		j := jsonOf(l.Traced, 0, l.plan)
		j.Explanation = l.lines()
		if err := a.PrintJSON(j); err != nil {
			return err
		}
	} else {
		l.lines().print(a)
	}

	if l.report != "" {
		a.Next("open %s in a browser, or: tornpage show %s", app.QuoteFile(l.report), app.QuoteFile(l.file))
	}
	return app.Ended(app.CodeOf(l.Worst().Result))
}

// lines explain the failure and name its files.
func (l *left) lines() explanation {
	if l.b == nil {
		return explainRun(l.Traced, nil, l.file)
	}
	lines := explainRun(l.Traced, l.b.Told(), l.file)
	if l.report != "" {
		lines = append(lines, "  report: "+l.report)
	}
	return lines
}
