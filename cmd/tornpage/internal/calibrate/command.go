package calibrate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/study/whatif"
	"tornpage/internal/outfile"
)

// The limits of --for.
const shortestWatch, longestWatch = 2 * samplePeriod, 7 * 24 * time.Hour

// The values of GOGC. The database needs the memory of its machine more than calibrate needs speed.
const watchingGCPercent, fittingGCPercent = 20, 50

// Command returns the command "calibrate".
func Command(a *app.App) *cobra.Command {
	var o options
	var out outputFile
	c := &cobra.Command{
		Use:   "calibrate [URL]",
		Short: "Watch a running PostgreSQL, and describe it for a study",
		Long: `Samples the statistics of a PostgreSQL primary (14 or later) under its load, and
writes its settings, workload, WAL device and cores as a file for "study
--config". Each value says whether it was observed, fitted or assumed. A few
short simulations at the end fit three of them.

It only reads, and needs the role pg_monitor. The PG* variables and ~/.pgpass
supply what the URL leaves out. Ctrl-C writes what has been seen so far.

Exit codes: 0 written, 2 interrupted or not written, 64 refused.`,
		Example: `  tornpage calibrate postgres://monitor@db/shop --for 20m --out shop.conf
  tornpage study local/observed --config shop.conf --vary fpw=on,off`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if o.duration < shortestWatch || o.duration > longestWatch {
				return app.Usage(fmt.Errorf("--for %v: expected 2s to 168h", o.duration), "cover at least three checkpoints")
			}
			if err := out.check(); err != nil { // before the long wait
				return app.Unknown(err, "choose another file with --out")
			}
			if err := o.checkFiles(); err != nil {
				return app.Usage(err, "try: tornpage calibrate --help")
			}
			p, err := o.observe(c.Context(), a, strings.Join(args, ""), &out)
			if refused, ok := errors.AsType[*refusal](err); ok && c.Context().Err() == nil {
				return app.Usage(refused, refused.advice)
			} else if err != nil {
				return app.Unknown(err, "nothing was written; run it again")
			}
			if err := out.write(p); err != nil {
				return app.Unknown(err, "choose another file with --out")
			}
			if err := show(a, p, out.name); err != nil || c.Context().Err() == nil {
				return err
			}
			return app.ErrInterrupted
		},
	}
	c.Flags().DurationVar(&o.duration, "for", 15*time.Minute, "how long to watch; cover at least three checkpoints")
	c.Flags().StringVar(&out.name, "out", "", "write the description to `FILE` (default: server.conf, or server-2.conf and so on if that exists)")
	c.Flags().StringVar(&o.wal, "wal", "", "read record sizes and compression from the WAL at `PATH`, as whatif does; "+
		"none reads no WAL (default: the server's pg_wal, if readable)")
	c.Flags().StringArrayVar(&o.pgbenchLogs, "pgbench-log", nil, "read the clients and their pacing from `FILE` of pgbench -l; repeatable")
	return c
}

// outputFile is the file of --out. Without that flag, the first write chooses a free name.
type outputFile struct{ name string }

func (f *outputFile) check() error {
	if f.name != "" {
		return nil // as every named output, it has been checked
	}
	return outfile.CheckDir(".")
}

func (f *outputFile) write(p *profile) error {
	if f.name != "" {
		return outfile.WriteBytes(f.name, []byte(p.file()))
	}

	stem, err := outfile.WriteNew("server", outfile.Part{Extension: ".conf", Content: outfile.Text(p.file())})
	if err == nil {
		f.name = stem + ".conf"
	}
	return err
}

// options holds the flags that say what to observe.
type options struct {
	duration    time.Duration
	wal         string
	pgbenchLogs []string
}

const noWAL = "none"

// checkFiles finds a mistyped file name before the long wait. The files are read after it, when they are complete.
func (o options) checkFiles() error {
	if _, err := os.Stat(o.wal); err != nil && o.wal != "" && o.wal != noWAL {
		return fmt.Errorf("--wal: %w", err)
	}
	if _, err := readPgbenchLogs(o.pgbenchLogs); err != nil {
		return fmt.Errorf("--pgbench-log: %w", err)
	}
	return nil
}

// observe watches the server at a connection string, and describes it.
func (o options) observe(ctx context.Context, a *app.App, address string, out *outputFile) (*profile, error) {
	s, err := newServer(address)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := s.check(ctx); err != nil {
		return nil, err
	}
	if s.version > newestVersion {
		a.Warn("%s", newerVersionNote(s.version))
	}

	defer debug.SetGCPercent(debug.SetGCPercent(fittingGCPercent))
	seen, err := o.watchServer(ctx, a, s)
	if err != nil {
		return nil, err
	}
	s.close()
	if ctx.Err() != nil {
		// The first Ctrl-C ends the watch. What follows takes seconds, and a second Ctrl-C ends the process.
		ctx = context.WithoutCancel(ctx)
	}
	notes := o.readFiles(ctx, a, &seen)
	p, err := newProfile(s.version, seen)
	if err != nil {
		return nil, err
	}
	p.Gaps = append(p.Gaps, notes...)
	saveDraft(*p, out)

	step, done := a.Progress(tuningRounds, "fitting")
	defer done()
	if err := p.tune(ctx, step); err != nil {
		p.note("The fitted values are first guesses, because the server could not be simulated: %v.", err)
	}
	return p, nil
}

// saveDraft writes the file before the simulations. They need far more memory than the watch,
// which must not be lost if the kernel or a second Ctrl-C ends them.
func saveDraft(p profile, out *outputFile) {
	if info, err := os.Lstat(out.name); err == nil && !info.Mode().IsRegular() { // a pipe would get both versions
		return
	}
	p.Gaps = slices.Clone(p.Gaps)
	p.note("The fitted values are first guesses, because calibrate ended before it had simulated the server.")
	_ = out.write(&p) // the final write reports an error
}

func (o options) watchServer(ctx context.Context, a *app.App, s *server) (seen observations, err error) {
	if seen.description, err = s.describe(ctx); err != nil {
		return seen, err
	}
	if seen.settings["track_wal_io_timing"] == "off" && !seen.fsyncOff() {
		a.Warn("track_wal_io_timing is off, so a fast WAL device cannot be described")
	}

	defer debug.SetGCPercent(debug.SetGCPercent(watchingGCPercent))
	w := watcher{server: s, timesFlushes: !seen.pooled && !seen.fsyncOff()}
	machine, isLocal := watchMachine("/", seen.description)
	walDirectory := filepath.Join(seen.settings["data_directory"], "pg_wal")
	if _, err := os.Stat(walDirectory); err == nil && isLocal && o.wal == "" {
		w.wal = followWAL(context.WithoutCancel(ctx), walDirectory, seen.compression())
	}

	step, done := a.Progress(uint64(o.duration/samplePeriod), "seconds watched")
	seen.recording = w.watch(ctx, o.duration, step)
	done()
	seen.machine = machine()
	if seen.walParts, err = w.wal.stop(); err != nil {
		seen.walNote = fmt.Sprintf("The WAL in %s was not used: %v.", walDirectory, err)
	}

	after, err := s.describe(context.WithoutCancel(ctx))
	if err == nil && seen.discarded == 0 { // otherwise the differences cover more than the intervals
		seen.statements = after.calls - seen.calls
	}
	if after.dataBytes > 0 && seen.dataBytes > 0 {
		seen.growth, seen.dataBytes = after.dataBytes-seen.dataBytes, after.dataBytes
	}
	return seen, nil
}

// readFiles adds the WAL and the pgbench logs. A file that cannot be read must not cost the
// whole watch, so it only gets a note.
func (o options) readFiles(ctx context.Context, a *app.App, seen *observations) (notes []string) {
	var err error
	if seen.pgbench, err = readPgbenchLogs(o.pgbenchLogs); err != nil {
		notes = append(notes, fmt.Sprintf("The pgbench log was not used: %v.", err))
	}
	if o.wal == "" || o.wal == noWAL {
		return notes
	}

	_, done := a.Progress(app.UnknownTotal, "reading WAL")
	defer done()
	// The WAL of the watch is preferred. Older WAL may be from a bulk load, whose records are far larger.
	to := seen.firstLSN
	if n := len(seen.intervals); n > 0 {
		to = seen.intervals[n-1].endLSN
	}
	if part, err := readWALPart(ctx, o.wal, seen.firstLSN, to, seen.compression()); err == nil && part.records >= fewestRecords {
		seen.walParts = []walPart{part}
		return notes
	}

	other, _, err := readWAL(ctx, whatif.Options{Paths: []string{o.wal}, StopAtDamage: true}, seen.compression())
	switch {
	case err != nil:
		seen.walNote = fmt.Sprintf("The WAL in %s was not used: %v.", o.wal, err)
	case other.records < fewestRecords:
		seen.walNote = fmt.Sprintf("The WAL in %s was not used: it has %.0f records, and at least %d are needed.",
			o.wal, other.records, fewestRecords)
	default:
		seen.wal = &other
		seen.walNote = "The WAL in " + o.wal + " is not from the time of the watch. It is assumed to be from the same kind of load."
	}
	return notes
}

func show(a *app.App, p *profile, out string) error {
	if a.JSON {
		return a.PrintJSON(p)
	}
	fmt.Fprintf(a.Out, "%s; wrote %s\n\n", p.headline(), app.QuoteFile(out))
	fmt.Fprintln(a.Out, strings.Join(p.figureLines(), "\n"))
	for _, gap := range p.Gaps {
		fmt.Fprintf(a.Out, "\n%s\n", strings.Join(wrap(gap), "\n"))
	}
	a.Next("tornpage study local/observed --config %s --vary fpw=on,off", app.QuoteFile(out))
	return nil
}
