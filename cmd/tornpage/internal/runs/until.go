package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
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

// view is a run that somebody looks into.
type view struct {
	a  *app.App
	g  *given
	sc experiments.Scenario
	*moment.Replay

	hasCondition bool // the file's failure is that of a Go test's own condition
}

// until runs up to an event and shows how things stand there.
func until(a *app.App, c *cobra.Command, g *given, u *untilFlags) error {
	sc, err := g.scenario()
	if err != nil {
		return err
	}
	replay, err := moment.Record(context.Background(), sc, g.plan)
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

	expected, _, _ := run.ExpectedOf(g.plan) // a plan written by hand may have any comment
	v := &view{a, g, sc, replay, expected.NeedsGoTest()}
	if err := v.show(v.At(u.event), q); err != nil {
		return err
	} else if u.shell {
		return v.shell(c.Context(), c.InOrStdin(), u.event)
	}
	v.hintDebugger(u.event)
	a.Next("%s --until %d --shell", g.again(), u.event)
	return nil
}

// hintDebugger says how to stop a debugger at an event.
func (v *view) hintDebugger(event uint64) {
	if !v.a.JSON {
		fmt.Fprintln(v.a.Err, debuggerHint(v.g.file, event))
	}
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

// query is what is to be shown of a moment beside its state.
type query struct {
	page    *page.ID
	records *page.LSN
	files   bool
}

func (u *untilFlags) query() (q query, err error) {
	q.files = u.files
	if u.page != "" {
		id, err := parsePage(u.page)
		if err != nil {
			return q, app.Usage(err, "try: --page 16384/0")
		}
		q.page = &id
	}
	if u.records != "" {
		lsn, err := parseLSN(u.records)
		if err != nil {
			return q, app.Usage(err, "--until N alone prints the current WAL positions")
		}
		q.records = &lsn
	}
	return q, nil
}

// parsePage reads REL/BLOCK; RELvm is a relation's visibility map.
func parsePage(text string) (id page.ID, err error) {
	rel, block, ok := strings.Cut(text, "/")
	rel, vm := strings.CutSuffix(rel, "vm")
	r, err1 := strconv.ParseUint(rel, 10, 31)
	b, err2 := strconv.ParseUint(block, 10, 32)
	if !ok || err1 != nil || err2 != nil {
		return id, fmt.Errorf("page %q: expected REL/BLOCK, or RELvm/BLOCK", text)
	}
	id = page.ID{Rel: page.Rel(r), Block: uint32(b)}
	if vm {
		id.Rel = id.Rel.VM()
	}
	return id, nil
}

func parseLSN(text string) (page.LSN, error) {
	high, low, ok := strings.Cut(text, "/")
	h, err1 := strconv.ParseUint(high, 16, 32)
	l, err2 := strconv.ParseUint(low, 16, 32)
	if !ok || err1 != nil || err2 != nil {
		return 0, fmt.Errorf("LSN %q: expected a form like 0/1FD8", text)
	}
	return page.LSN(h<<32 | l), nil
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
