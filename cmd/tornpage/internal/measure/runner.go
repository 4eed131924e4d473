package measure

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// runner runs the experiments of the commands experiment, validate and claims, one at a time.
type runner struct {
	a             *app.App
	finishedCases int
}

// supervise returns a copy of an experiment that shows its progress, and whose Run returns
// soon after an interrupt even in the middle of a long case.
func (r *runner) supervise(e compare.Experiment) compare.Experiment {
	run := e.Run
	e.Run = func(ctx context.Context, job compare.Job) (*compare.Report, error) {
		bar := &casesBar{a: r.a, what: e.Name}
		if job.Costs != nil {
			bar.what += ", sensitivity: " + job.Costs.String()
		}
		job.Planned, job.Done = bar.planned, bar.ended

		report, err := app.Interruptible(ctx, func() (*compare.Report, error) { return run(ctx, job) })
		r.finishedCases += bar.close()
		return report, err
	}
	return e
}

// measure runs an experiment with a journal of its own, unless journalFile is empty.
// The error is about the journal. That of the experiment is in the result.
func (r *runner) measure(ctx context.Context, e compare.Experiment, f *StudyFlags, journalFile string) (validate.Result, error) {
	job := f.job
	journal, err := app.OpenJournal(journalFile, fmt.Sprintf("experiment %s, seed %d, short %t, settings %q", e.Name, job.Seed, job.Short, f.set))
	if err != nil {
		return validate.Result{}, err
	}
	job.Journal = journal

	result := validate.Run(ctx, r.supervise(e), job)
	if err := journal.Close(); err != nil && result.Err == nil {
		r.a.Warn("%s is not complete: %v", journalFile, err)
	}
	return result, nil
}

// interrupted returns the error that says how to continue a command.
func (r *runner) interrupted(command string, f *StudyFlags) *app.ExitError {
	err := fmt.Errorf("interrupted after %s", format.Plural(r.finishedCases, "case"))
	if f.resume == "" {
		return app.Unknown(err, "progress was not saved; add --resume to make the run resumable: "+command+f.files())
	}
	return app.Unknown(err, "progress was saved; continue with: "+command+f.files())
}

// casesBar is the progress of one experiment. Cases may end in several goroutines.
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
