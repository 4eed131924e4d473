package main

import (
	"context"
	"fmt"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/bundle"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// simulation is one run that a user waited for.
type simulation struct {
	m      *experiments.Measured
	wall   time.Duration
	course *bundle.Course // nil unless it was recorded
}

// simulate runs a plan with progress and the output that w asks for. After Ctrl-C
// it returns the partial run, or errInterrupted if there is none.
func (a *app) simulate(ctx context.Context, sc experiments.Scenario, p faults.Plan, w *watchFlags, record bool) (s simulation, err error) {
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
	defer w.long(a, p, &opt)()
	if w.meter == nil && (a.errTTY || faultsEnd(p) > longFaultPhase) {
		defer a.showStatus(&opt)()
	}
	begin := a.now()
	s.m, err = interruptible(ctx, func() (*experiments.Measured, error) { return sc.Measure(p, opt) })
	s.wall = a.now().Sub(begin)
	switch {
	case err != nil && ctx.Err() != nil:
		return s, errInterrupted
	case err != nil:
		return s, usage(err, "try: tornpage list "+p.Scenario)
	}
	return s, closeTrace()
}

// showStatus reports how far a run of unknown length has got, once it has taken a
// while. On a terminal the line is updated in place, and erase removes it.
func (a *app) showStatus(opt *experiments.Options) (erase func()) {
	const pollEvents, eraseLine = 10_000, "\r\x1b[K"
	format, interval := "%s\n", 5*time.Second
	if a.errTTY {
		format, interval = eraseLine+"%s", 100*time.Millisecond
	}
	begin, inner := time.Now(), opt.Trace
	due := begin.Add(patience)
	opt.Trace = func(world *sim.World, e *trace.Event) {
		if inner != nil {
			inner(world, e)
		}
		if e.N%pollEvents == 0 && time.Now().After(due) {
			due = time.Now().Add(interval)
			fmt.Fprintf(a.err, format, fmt.Sprintf("running: %s simulated, %s", span(world.Now()), plural(e.N, "event")))
		}
	}
	return func() {
		if a.errTTY && time.Since(begin) > patience {
			fmt.Fprint(a.err, eraseLine)
		}
	}
}

// reportInterrupted prints what a run had found when Ctrl-C stopped the command.
func (a *app) reportInterrupted(s simulation, w *watchFlags) error {
	if !a.json {
		fmt.Fprintf(a.out, "%s after %s of simulated time; results so far:\n", a.paint(yellow, "INTERRUPTED"), span(s.m.Virtual))
	}
	if err := a.report(s.m, s.wall, "", w); err != nil {
		return err
	}
	return &exit{codeAfter(codeOf(s.m.Worst().Result)), errInterrupted}
}
