package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/inspect"
	"tornpage/experiments/replay/moment"
	"tornpage/internal/program"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// untilFlags say where a replay stops, and what is looked at there.
type untilFlags struct {
	event   uint64
	page    string
	records string
	files   bool
	shell   bool
	stop    uint64 // a debugger's event
}

func (u *untilFlags) add(c *cobra.Command) {
	c.Flags().Uint64Var(&u.event, "until", 0, "stop after event `N` and show the state")
	c.Flags().StringVar(&u.page, "page", "", "with --until: decode page `REL/BLOCK`, in memory and on disk")
	c.Flags().StringVar(&u.records, "log-records", "", "with --until: list the WAL records around `LSN`")
	c.Flags().BoolVar(&u.files, "files", false, "with --until: list files and their unsynced sectors")
	c.Flags().BoolVar(&u.shell, "shell", false, "open a prompt to step through the events, inspect the state and try other faults")
	c.Flags().Uint64Var(&u.stop, "break", 0, "under a debugger such as dlv: break in the code that produces event `N`")
}

// check refuses flags that mean nothing without --until.
func (u *untilFlags) check() error {
	if u.event == 0 && u.shell {
		u.event = 1
	}
	if u.event == 0 && (u.page != "" || u.records != "" || u.files) {
		return app.Usage(errors.New("--page, --log-records and --files inspect the state at one event"), "choose the event with --until N")
	}
	return nil
}

// until runs up to an event and shows how things stand there.
func until(a *app.App, c *cobra.Command, g *given, u *untilFlags) error {
	sc, err := g.scenario()
	if err != nil {
		return err
	}
	replay, err := moment.Record(context.Background(), sc.Harness(), g.plan)
	if err != nil {
		return app.Usage(err, "try: tornpage list "+g.plan.Scenario)
	}
	if m := replay.Run; u.event > m.Events {
		return app.Usage(fmt.Errorf("--until %d: the run has events 1 to %d", u.event, m.Events), fmt.Sprintf("try: --until %d", ShownAt(m.Worst(), m.History, m.Events)))
	}
	q, err := u.query()
	if err != nil {
		return err
	}

	v := &inspect.View{Replay: replay, Out: a.Out, Err: a.Err, Paint: a.Paint}
	if a.JSON {
		v.PrintState = func(j *inspect.MomentJSON) error { return a.PrintJSON(j) }
	}
	if err := v.Show(v.At(u.event), q); err != nil {
		return app.Unknown(err, "try: tornpage determinism "+sc.Name)
	}
	if !u.shell {
		if !a.JSON {
			fmt.Fprintln(a.Err, debuggerHint(g.file, u.event))
		}
		a.Next("%s --until %d --shell", g.again(), u.event)
		return nil
	}

	expected, _, _ := run.ExpectedOf(g.plan) // a plan written by hand may have any comment
	v.PrintVerdict = func(m *run.Traced) {
		fmt.Fprintln(a.Out, headline(a, simulation{m: m}))
		_ = printRun(a, simulation{m: m, story: tell(c.Context(), a, sc, m, nil)}, "", &watchFlags{}) // a.Out remembers a failed write
		if expected.NeedsGoTest() {
			a.Warn("that verdict leaves out the Go test's own condition; to check it, run the test with -tornpage.shell")
		}
	}
	err = v.Shell(c.Context(), c.InOrStdin(), u.event)
	if v.SavedAs != "" {
		g = &given{file: v.SavedAs}
	}
	a.Next("%s", g.again())
	return err
}

func debuggerHint(file string, event uint64) string {
	target := "in a checkout: dlv debug ./cmd/tornpage"
	if program.IsExtended() {
		target = "in your module: dlv debug " + cmp.Or(program.Path(), ".")
	}
	return fmt.Sprintf("to debug, %s -- replay %s --break %d    then: continue, stack", target, app.QuoteFile(file), event)
}

// ShownAt is the event at which a failure shows: the return of the first
// operation that the verdict names, or the end of the run.
func ShownAt(v checkers.Verdict, h *checkers.History, end uint64) uint64 {
	for _, id := range v.Ops {
		for i := range h.Ops {
			if o := &h.Ops[i]; o.ID == id && o.Return != checkers.Open {
				return uint64(o.Return)
			}
		}
	}
	return end
}

func (u *untilFlags) query() (q inspect.Query, err error) {
	q.Files = u.files
	if u.page != "" {
		id, err := inspect.ParsePage(u.page)
		if err != nil {
			return q, app.Usage(err, "try: --page 16384/0")
		}
		q.Page = &id
	}
	if u.records != "" {
		lsn, err := inspect.ParseLSN(u.records)
		if err != nil {
			return q, app.Usage(err, "--until N alone prints the current WAL positions")
		}
		q.Records = &lsn
	}
	return q, nil
}

// breakAt runs the plan and stops a debugger in the code that makes an event.
func breakAt(g *given, event uint64) error {
	if !DebuggerAttached() {
		return app.Usage(fmt.Errorf("--break needs a debugger, and none is attached; without one, use --until %d --shell", event), debuggerHint(g.file, event))
	}
	sc, err := g.scenario()
	if err != nil {
		return err
	}
	m, err := sc.Trace(g.plan, run.Options{Trace: func(_ *sim.World, e *trace.Event) {
		if e.N == event {
			runtime.Breakpoint() // the code that made the event is some frames up the stack
		}
	}})
	if err == nil && m.Events < event {
		err = fmt.Errorf("the run has events 1 to %d", m.Events)
	}
	if err != nil {
		return app.Usage(fmt.Errorf("--break %d: %w", event, err), "try: "+g.again())
	}
	return nil
}
