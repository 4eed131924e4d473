package measure

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"sync"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/outfile"
)

// runExperiment runs one part and shows what it found.
func runExperiment(ctx context.Context, a *app.App, p validate.Part, f *StudyFlags) error {
	defer spare(a)()
	r, done, err := runPart(ctx, a, p, f, f.resume, f.only)
	if err != nil {
		return err
	}
	if r.Err != nil {
		if ctx.Err() != nil {
			return stopped(f.again(p)+f.files(), f.resume, done)
		}
		return app.Unknown(fmt.Errorf("%s: %w", p.Study.Name, r.Err), "to retry: "+f.again(p)+f.files())
	}
	all := []validate.Result{r}
	if err := writeResults(all, f); err != nil {
		return err
	}
	if err := showStudy(a, r, f); err != nil {
		return err
	}
	return judged(a, all, f)
}

// runValidation runs parts and shows what they found together. A part that fails
// does not keep others from their turn.
func runValidation(ctx context.Context, a *app.App, parts []validate.Part, f *StudyFlags) error {
	if f.resume != "" {
		if err := os.MkdirAll(f.resume, 0o755); err != nil {
			return app.Unknown(err, "choose another directory with --resume")
		}
	}
	defer spare(a)()
	var all []validate.Result
	cases := 0
	for _, p := range parts {
		if ctx.Err() != nil {
			all = append(all, validate.Result{Part: p, Err: validate.ErrNotRun})
			continue
		}
		file := ""
		if f.resume != "" {
			file = filepath.Join(f.resume, p.Study.Name+".journal")
		}
		r, done, err := runPart(ctx, a, p, f, file, nil)
		if err != nil {
			return err
		}
		all = append(all, r)
		cases += done
	}
	if ctx.Err() == nil {
		if err := writeResults(all, f); err != nil {
			return err
		}
	}
	if err := showValidate(a, all, f); err != nil {
		return err
	}
	if ctx.Err() != nil {
		e := stopped("tornpage validate"+f.common()+f.named()+f.files(), f.resume, cases)
		if validate.Together(all) == validate.Missed {
			e.Code = app.ExitViolation
		}
		return e
	}
	return judged(a, all, f)
}

// named are validate's --only flags.
func (f *StudyFlags) named() (s string) {
	for _, o := range f.only {
		s += " --only " + app.Quote(o)
	}
	return s
}

// judged is the end of a run that was not stopped.
func judged(a *app.App, all []validate.Result, f *StudyFlags) error {
	result := validate.Together(all)
	switch {
	case result == validate.Undecided:
		a.Next("tornpage experiment to list the names, or omit --only")
	case f.out != "":
		a.Next("tornpage study local/tpcb --config %s --vary fpw=on,off", app.QuoteFile(f.out))
	case f.html != "":
		a.Next("open %s", app.QuoteFile(f.html))
	case len(all) == 1:
		a.Next("%s --html %s.html", f.again(all[0].Part), all[0].Study.Name)
	default:
		a.Next("tornpage validate%s%s --html validate.html", f.common(), f.named())
	}
	switch result {
	case validate.Met:
		return nil
	case validate.Missed:
		return app.Ended(app.ExitViolation)
	}
	return app.Ended(app.ExitUnknown)
}

// stopped says how to go on.
func stopped(again, resume string, done int) *app.ExitError {
	err := fmt.Errorf("interrupted after %s", app.Plural(done, "case"))
	if resume == "" {
		return app.Unknown(err, "progress was not saved; add --resume to make the run resumable: "+again)
	}
	return app.Unknown(err, "progress was saved; continue with: "+again)
}

// runPart runs one part with its journal and progress bar. done counts the cases
// that have ended; err is about the journal.
func runPart(ctx context.Context, a *app.App, p validate.Part, f *StudyFlags, resume string, only []string) (r validate.Result, done int, err error) {
	job := compare.Job{Short: f.short, Seed: f.seed, Only: only, Dir: f.dir, WALDir: f.walDir}
	if job.Journal, err = app.OpenJournal(resume, fmt.Sprintf("experiment %s, seed %d, short %t, settings %q", p.Study.Name, f.seed, f.short, f.set)); err != nil {
		return r, 0, err
	}
	bar := &casesBar{a: a, what: p.Study.Name}
	job.Planned, job.Done = bar.planned, bar.ended
	r, err = app.Interruptible(ctx, func() (validate.Result, error) { return validate.Run(ctx, p, job), nil })
	if err != nil {
		r = validate.Result{Part: p, Err: ctx.Err()}
	}
	done = bar.close()
	if err := job.Journal.Close(); err != nil && r.Err == nil {
		a.Warn("%s is not complete: %v", resume, err)
	}
	return r, done, nil
}

// casesBar is the progress of one part. Cases may end in several goroutines.
type casesBar struct {
	a    *app.App
	what string

	mu    sync.Mutex
	n     int
	step  func()
	clear func()
}

func (b *casesBar) planned(cases int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.step == nil && cases > 0 {
		b.step, b.clear = b.a.Progress(uint64(cases), b.what)
	}
}

func (b *casesBar) ended(string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.n++
	if b.step != nil {
		b.step()
	}
}

func (b *casesBar) close() (finished int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.clear != nil {
		b.clear()
	}
	return b.n
}

// spare makes the collector run early: data of a real server's size
// would otherwise be kept five times over. restore ends that.
func spare(a *app.App) (restore func()) {
	const percent = 40 // most of the heap is pages without pointers, which are cheap to mark
	if a.Env("GOGC") != "" {
		return func() {}
	}
	old := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(old) }
}

// writeResults writes the files that were asked for.
func writeResults(all []validate.Result, f *StudyFlags) error {
	if f.out != "" {
		if err := outfile.WriteBytes(f.out, []byte(all[0].Report.Config)); err != nil {
			return app.Unknown(err, "choose another file with --out")
		}
	}
	if f.csv != "" {
		if err := outfile.Write(f.csv, func(w io.Writer) error { return writePoints(w, all) }); err != nil {
			return app.Unknown(err, "choose another file with --csv")
		}
	}
	if f.html != "" {
		page := validate.Page(all, f.again)
		if err := outfile.Write(f.html, func(w io.Writer) error { return report.Write(w, page) }); err != nil {
			return app.Unknown(err, "choose another file with --html")
		}
	}
	return nil
}

// writePoints writes all points as CSV, numbers with all their digits.
func writePoints(w io.Writer, all []validate.Result) error {
	c := csv.NewWriter(w)
	number := func(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
	if err := c.Write([]string{"study", "group", "case", "what", "there", "here", "ratio"}); err != nil {
		return err
	}
	for _, r := range all {
		if r.Report == nil {
			continue
		}
		for _, p := range r.Report.Points {
			if err := c.Write([]string{r.Study.Name, p.Group, p.Case, p.What, number(p.There), number(p.Here), number(p.Ratio())}); err != nil {
				return err
			}
		}
	}
	c.Flush()
	return c.Error()
}
