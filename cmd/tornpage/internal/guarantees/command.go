package guarantees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"runtime"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/outfile"
	"tornpage/internal/program"
)

type flags struct {
	seed, seeds uint64
	set         []string
	tries, jobs int
	out, html   string
}

// Command returns the command "guarantees".
func Command(a *app.App) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use:   "guarantees [DESIGN...]",
		Short: "Test what each design promises, and break what it does not",
		Long: `Prints a table of designs and guarantees, computed by hunts with the workload
register. A promised guarantee is "held" if no run violated it, and otherwise
"FAILED", with exit code 1. One that is not promised is "broken", with a shrunk
plan to replay, or "stalls" if the data is kept but no server can serve it.

` + legend(),
		Example: `  tornpage guarantees streaming
  tornpage guarantees quorum --set quorum.scheme=2/3 --seeds 200
  tornpage guarantees --html guarantees.html`,
		RunE: func(c *cobra.Command, args []string) error { return testDesigns(c.Context(), a, args, &f) },
	}
	c.Flags().Uint64Var(&f.seed, "seed", 1, "the first random seed")
	c.Flags().Uint64Var(&f.seeds, "seeds", 36, fmt.Sprintf("runs for each row; a guarantee that it does not promise gets up to %d times as many", undeclaredEffort))
	c.Flags().StringArrayVar(&f.set, "set", nil, "test one row for each design, with the setting `KEY=VALUE`; repeatable")
	c.Flags().IntVar(&f.tries, "shrink", 100, "maximum runs spent on shrinking each failing plan")
	c.Flags().IntVarP(&f.jobs, "jobs", "j", runtime.GOMAXPROCS(0), "simulations to run in parallel; does not affect results")
	c.Flags().StringVar(&f.out, "out", "guarantees", "`DIR` for the plans and reports of broken cells")
	c.Flags().StringVar(&f.html, "html", "", "write the table to `FILE`, with a link to the report of each broken cell")
	return c
}

func testDesigns(ctx context.Context, a *app.App, designs []string, f *flags) error {
	if err := f.check(); err != nil {
		return app.Usage(err, "try: tornpage guarantees --help")
	}
	rows, err := rowsOf(designs, f.set)
	if err != nil {
		return app.Usage(err, "try: tornpage list")
	}

	t := &table{FirstSeed: f.seed, Seeds: f.seeds, Columns: columns(), Rows: rows}
	t.numberNotes()
	if err := t.hunt(ctx, a, f); ctx.Err() != nil {
		return app.Unknown(errors.New("interrupted before the table was complete"), "name fewer designs, or give fewer --seeds")
	} else if err != nil {
		return app.Usage(err, "try: tornpage list")
	}
	for _, r := range rows {
		r.compareWithPostgres()
	}
	t.Result = t.verdict()

	// The table is printed even if its files could not be written.
	saveErr := t.save(f)
	if a.JSON {
		err = a.PrintJSON(t)
	} else {
		t.print(a, f)
	}
	if saveErr != nil {
		return app.Unknown(saveErr, "choose other places with --out and --html")
	}
	if err != nil {
		return err
	}
	return app.Ended(app.CodeOf(t.Result))
}

func (f *flags) check() error {
	switch {
	case f.seeds == 0 || f.seeds > (math.MaxUint64-f.seed)/undeclaredEffort:
		return fmt.Errorf("--seeds %d: want at least 1, and few enough to stay within 64 bits", f.seeds)
	case f.tries < 0:
		return fmt.Errorf("--shrink %d: want 0 or more", f.tries)
	case f.jobs < 1:
		return fmt.Errorf("--jobs %d: want at least 1", f.jobs)
	}
	return nil
}

// hunt runs the hunts of all rows.
func (t *table) hunt(ctx context.Context, a *app.App, f *flags) error {
	var hunts []*hunt
	var seeds uint64
	for _, r := range t.Rows {
		for _, h := range huntsOf(r, f) {
			hunts, seeds = append(hunts, h), seeds+h.seeds
		}
	}

	step, done := a.Progress(seeds, "testing guarantees")
	defer done()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(f.jobs)
	for _, h := range hunts {
		group.Go(func() error { return h.run(ctx, step) })
	}
	return group.Wait()
}

// save writes the plan of each violation. With --html, it also writes their reports and the table.
func (t *table) save(f *flags) error {
	var errs []error
	for _, r := range t.Rows {
		for _, c := range r.Cells {
			errs = append(errs, c.Violation.save(f, r.Name()+" "+c.Guarantee))
		}
		errs = append(errs, r.Other.save(f, r.Name()+" other"))
	}

	if f.html != "" {
		errs = append(errs, outfile.Write(f.html, func(w io.Writer) error { return t.writeHTML(w, filepath.Dir(f.html)) }))
	}
	return cmp.Or(errs...)
}

// save writes the files of a violation, which may be nil.
func (v *violation) save(f *flags, title string) error {
	if v == nil {
		return nil
	}

	var report outfile.Content
	if f.html != "" && v.story != nil {
		report = func(w io.Writer, stem string) error {
			v.story.Replay = replayCommand(stem + ".plan")
			return v.story.HTML(w)
		}
	}

	words := strings.FieldsFunc(title, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	stem, err := outfile.WriteFailure(filepath.Join(f.out, strings.Join(words, "-")), outfile.Text(v.plan), nil, report)
	if err != nil {
		return err
	}

	v.PlanFile = stem + ".plan"
	if report != nil {
		v.ReportFile = stem + ".html"
	}
	return nil
}

// Replay returns the command that repeats the violation.
func (v *violation) Replay() string {
	if v.PlanFile == "" {
		return "its plan was not saved"
	}
	return replayCommand(v.PlanFile)
}

func replayCommand(file string) string { return program.Command() + " replay " + app.QuoteFile(file) }
