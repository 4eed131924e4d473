package runs

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/pass"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// simulation is one run that a user waited for.
type simulation struct {
	gaps      pass.Gaps // of a run in which all checks hold
	idleSteps pass.Gaps // of a written plan

	reruns *rerun.Reruns // those that found the causes, or nil
	m      *run.Traced
	wall   time.Duration
	course *bundle.Course // nil unless it was recorded
	story  *story.Story   // nil unless the run failed and has been explained
}

// simulate runs a plan with progress and the output that w asks for. After Ctrl-C
// it returns the partial run, or errInterrupted if there is none.
func simulate(ctx context.Context, a *app.App, sc experiments.Scenario, p faults.Plan, w *watchFlags, record bool) (s simulation, err error) {
	if err := w.checkReport(p); err != nil {
		return s, err
	}
	opt, closeTrace, err := w.options(a)
	if err != nil {
		return s, err
	}
	if record {
		var recorder *bundle.Recorder
		recorder, opt = bundle.NewRecorder(opt)
		s.course = recorder.Course()
	}
	opt.Context = ctx

	instruments := bench.Instruments{Load: w.load.interval()}
	if isMeasured(p) {
		if instruments.Datasets, err = a.Datasets(); err != nil {
			return s, err
		}
	}
	defer w.long(a, p, &instruments)()
	opt.System = instruments

	if w.meter == nil && (a.ErrTTY || faultsEnd(p) > longFaultPhase) {
		defer showStatus(a, &opt)()
	}
	begin := a.Now()
	s.m, err = app.Interruptible(ctx, func() (*run.Traced, error) { return sc.Trace(p, opt) })
	s.wall = a.Now().Sub(begin)
	switch {
	case err != nil && ctx.Err() != nil:
		return s, app.ErrInterrupted
	case err != nil:
		return s, cmp.Or[error](app.TempFileFailure(err), app.Usage(err, "try: tornpage list "+p.Scenario))
	}
	w.load.faults = s.m.Record().Faults()
	return s, closeTrace()
}

// showStatus reports how far a run of unknown length has got, once it has taken a
// while. On a terminal the line is updated in place, and erase removes it.
func showStatus(a *app.App, opt *run.Options) (erase func()) {
	const pollEvents, eraseLine = 10_000, "\r\x1b[K"
	statusLine, interval := "%s\n", 5*time.Second
	if a.ErrTTY {
		statusLine, interval = eraseLine+"%s", 100*time.Millisecond
	}
	begin, inner := time.Now(), opt.Trace
	due := begin.Add(app.Patience)
	opt.Trace = func(world *sim.World, e *trace.Event) {
		if inner != nil {
			inner(world, e)
		}
		if e.N%pollEvents == 0 && time.Now().After(due) {
			due = time.Now().Add(interval)
			fmt.Fprintf(a.Err, statusLine, fmt.Sprintf("running: %s simulated, %s", format.Duration(world.Now()), format.Plural(e.N, "event")))
		}
	}
	return func() {
		if a.ErrTTY && time.Since(begin) > app.Patience {
			fmt.Fprint(a.Err, eraseLine)
		}
	}
}

// reportInterrupted prints what a run had found when Ctrl-C stopped the command.
func reportInterrupted(a *app.App, s simulation, w *watchFlags) error {
	if !a.JSON {
		fmt.Fprintf(a.Out, "%s after %s of simulated time; results so far:\n", a.Paint(app.Yellow, "INTERRUPTED"), format.Duration(s.m.Virtual))
	}
	if err := printRun(a, s, "", w); err != nil {
		return err
	}
	return &app.ExitError{Code: app.CodeAfter(app.CodeOf(s.m.Worst().Result)), Err: app.ErrInterrupted}
}
