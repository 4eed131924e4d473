package measure

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/study/report/render"
	"tornpage/experiments/study/whatif"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

type whatifFlags struct {
	whatif.Options
	html, timeout string
	top           int
}

func WhatifCommand(a *app.App) *cobra.Command {
	var f whatifFlags
	c := &cobra.Command{
		Use:   "whatif [PATH...]",
		Short: "Predict your PostgreSQL's WAL volume with FPW off, compression or fewer checkpoints",
		Long: `Reads the WAL of PostgreSQL 14 to 18 and shows where it goes, what other
settings would save, and how long delta chains would be on a page server.

PATH is a pg_wal or data directory, a WAL archive (also of pgBackRest, Barman or
WAL-G), segment files, a tar archive of them, or the output of pg_waldump. Files
may be compressed with gzip, bzip2, xz, lzma, zstd, lz4, Brotli or Snappy.
Without PATH, or with -, it reads standard input. The input is never modified.`,
		Example: `  tornpage whatif pg_wal/
  tornpage whatif wal.tar.gz --html whatif.html
  pg_waldump -b FIRST LAST | tornpage whatif --json`,
		RunE: func(c *cobra.Command, args []string) error {
			f.Paths, f.Stdin = args, c.InOrStdin()
			if err := f.validate(); err != nil {
				return app.Usage(err, "try: tornpage whatif --help")
			}
			return runWhatif(a, c, &f)
		},
	}
	c.Flags().StringVarP(&f.Start, "start", "s", "", "skip records before this `LSN`")
	c.Flags().StringVarP(&f.End, "end", "e", "", "stop at this `LSN`")
	c.Flags().StringVarP(&f.Timeline, "timeline", "t", "", "follow this `timeline` and its ancestors (default latest)")
	c.Flags().StringVar(&f.timeout, "checkpoint-timeout", "", "the server's checkpoint_timeout, a `duration` such as 15min; it matters if max_wal_size triggers checkpoints")
	c.Flags().IntVar(&f.Version, "pg-version", 0, "major version of the server, for pg_waldump output")
	c.Flags().IntSliceVar(&f.Thresholds, "image-threshold", []int{0, 4, 16, 32, 64, 256}, "deltas after which a page server builds an image; 0 is never")
	c.Flags().BoolVar(&f.StopAtDamage, "stop-at-damage", false, "report on the WAL before a damaged record or a gap instead of failing")
	c.Flags().IntVar(&f.top, "top", 10, "relations and record types to list; --json lists all")
	c.Flags().StringVar(&f.html, "html", "", "write an offline report with charts to this `file`")
	return c
}

func (f *whatifFlags) validate() error {
	if len(f.Paths) == 0 {
		if in, ok := f.Stdin.(*os.File); ok && term.IsTerminal(int(in.Fd())) {
			return errors.New("no input: give a pg_wal directory, WAL segments or pg_waldump output")
		}
		f.Paths = []string{"-"}
	}
	if f.top < 1 {
		return fmt.Errorf("--top must be at least 1, got %d", f.top)
	}
	if f.timeout != "" {
		text := strings.NewReplacer("min", "m", " ", "", "1d", "24h").Replace(f.timeout)
		if strings.Trim(text, "0123456789") == "" {
			text += "s" // the unit of postgresql.conf
		}
		var err error
		if f.CheckpointTimeout, err = time.ParseDuration(text); err != nil {
			return fmt.Errorf("--checkpoint-timeout %q is not a duration such as 900s, 15min or 1h", f.timeout)
		}
	}
	return f.Validate()
}

// commandLine returns the command that repeats the analysis.
func (f *whatifFlags) commandLine(c *cobra.Command) string {
	words := []string{c.CommandPath()}
	for _, p := range f.Paths {
		words = append(words, app.QuoteFile(p))
	}
	for _, name := range []string{"start", "end", "timeline", "checkpoint-timeout", "pg-version", "image-threshold", "stop-at-damage", "top"} {
		if flag := c.Flag(name); flag.Changed {
			words = append(words, "--"+name+"="+strings.ReplaceAll(strings.Trim(flag.Value.String(), "[]"), " ", ""))
		}
	}
	return strings.Join(words, " ")
}

func runWhatif(a *app.App, c *cobra.Command, f *whatifFlags) error {
	step, done := a.Progress(100, "reading WAL")
	var percent int64
	f.Progress = func(n, total int64) {
		for ; percent < 100*n/total; percent++ {
			step()
		}
	}
	r, err := whatif.Analyze(c.Context(), f.Options)
	done()
	var damage *whatif.DamageError
	switch {
	case c.Context().Err() != nil:
		return app.Unknown(errors.New("interrupted"), "--start and --end select a part of the log")
	case errors.As(err, &damage) && !f.StopAtDamage:
		return app.Unknown(err, "check the input, or add --stop-at-damage to report on the records before this point")
	case err != nil:
		return app.Unknown(err, "for the accepted inputs, see: tornpage whatif --help")
	}
	for _, w := range r.Warnings {
		a.Warn("%s", w)
	}
	if f.html != "" {
		if err := outfile.Write(f.html, func(w io.Writer) error { return render.Write(w, r.Page(f.commandLine(c), f.top)) }); err != nil {
			return app.Unknown(err, "give another file with --html")
		}
	}
	if a.JSON {
		return a.PrintJSON(r)
	}
	fmt.Fprintf(a.Out, "%s\n\n", format.Wrap("", "", r.Headline(), app.WrapAt))
	for _, t := range r.Tables(f.top) {
		a.PrintTable(t)
	}
	for _, note := range r.Notes() {
		fmt.Fprintf(a.Out, "- %s\n", app.Indent(format.Wrap("", "", note, app.WrapAt), 2))
	}
	return nil
}
