package moment

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
	"tornpage/sim/draw"
	"tornpage/sim/trace"
)

// Event is one event of a run, as a sentence.
type Event struct {
	N       uint64
	At      time.Duration
	Kind    trace.Kind // trace.Fault also for a crash, and wherever a step begins or ends
	Process string     // whose event it is; the receiver of a lost message
	Text    string
	Arrival uint64 // of a message that is sent: the event of its first delivery, or 0

	isLost bool // it sends a message that never arrives, and no event shows the loss
}

func (e Event) String() string { return fmt.Sprintf("%d %v %s", e.N, e.At, e.Text) }

// IsScheduling reports whether the event is the scheduler's own.
func (e Event) IsScheduling() bool {
	return e.Kind == trace.TaskRun || e.Kind == trace.TaskStart || e.Kind == trace.TaskEnd || e.Kind == trace.Timer
}

// Transcript has every event of a run in words. Making it changes nothing in the run.
type Transcript struct {
	Events    []Event // the one with number n has the index n-1
	Processes []string

	positions []checkers.Observation // that servers have reached or reported, in order; one without a name begins a boot
	slowest   time.Duration          // the longest time that a message took to arrive
}

// InFlightAt returns the events that sent the messages in flight after an event.
// The trace does not say when a message is lost on its way, so such a one counts for as long as the slowest delivery took.
func (t *Transcript) InFlightAt(event uint64) []Event {
	return slices.DeleteFunc(slices.Clone(t.Events[:event]), func(e Event) bool {
		mayBeUnderWay := e.isLost && t.Events[event-1].At-e.At <= t.slowest
		return e.Arrival <= event && !mayBeUnderWay
	})
}

// PositionsAt returns, by server and name, the WAL positions that each had reached or reported in its latest boot up to an event.
func (t *Transcript) PositionsAt(event uint64) map[string]map[string]page.LSN {
	all := map[string]map[string]page.LSN{}
	for _, p := range t.positions {
		switch {
		case p.Event > int64(event) || p.Name == "epoch":
		case p.Name == "":
			all[p.Host] = map[string]page.LSN{}
		default:
			all[p.Host][p.Name] = p.LSN
		}
	}
	return all
}

// describer makes a Transcript while a run repeats an earlier one.
type describer struct {
	Transcript
	earlier *run.Traced
	names   run.EventNames

	sending   message
	lakeCalls map[lakeCall]string
	files     map[uint64]string // by the key of their names
	fileCalls map[uint64]uint64 // by event: the key of the name that it uses
}

// Transcribe repeats a run, and returns its events.
func Transcribe(sc experiments.Scenario, m *run.Traced) (*Transcript, error) {
	d := &describer{earlier: m, lakeCalls: map[lakeCall]string{}, files: map[uint64]string{}, fileCalls: map[uint64]uint64{}}
	_, err := sc.Trace(m.Plan, run.Options{Trace: func(w *sim.World, e *trace.Event) {
		if len(d.Events) == 0 {
			d.Processes = w.Processes()
			w.OnSend(func(port host.Port, isReply bool, b []byte) { d.sending = message{port, isReply, b} })
		}
		event := Event{N: e.N, At: time.Duration(e.At), Kind: e.Kind}
		if e.Who > 0 {
			event.Process = w.ProcessOf(e.Who)
		}
		event.Text = d.describe(w, e, &event)
		d.Events = append(d.Events, event)
	}, System: bench.Instruments{Witness: &oracle.Witness{Position: func(o checkers.Observation) { d.positions = append(d.positions, o) }}}})
	if err != nil {
		return nil, err
	}

	// The name of a file, and the fate of a message, show only in later events.
	for i := range d.Events {
		e := &d.Events[i]
		isDropped := i+1 < len(d.Events) && d.Events[i+1].Kind == trace.Drop
		if key, ok := d.fileCalls[e.N]; ok {
			e.Text += cmp.Or(d.files[key], "a file")
		} else if e.Kind == trace.Send && e.Arrival == 0 && !isDropped {
			e.Text, e.isLost = e.Text+" (lost: it never arrives)", true
		}
	}
	d.nameSteps()
	return &d.Transcript, nil
}

// nameSteps puts the plan's steps into the events at which they begin and end.
func (d *describer) nameSteps() {
	for i, effect := range slices.Backward(d.earlier.Effects) {
		for n, verb := range map[uint64]string{effect.EndEvent: "ends", effect.Event: "begins"} {
			if n == 0 || n > uint64(len(d.Events)) {
				continue
			}
			e, text := &d.Events[n-1], fmt.Sprintf("step %d %s (%v)", i+1, verb, d.earlier.Plan.Steps[i].Action)
			if e.Text != faultChanges && !e.IsScheduling() {
				text += ": " + e.Text
			}
			e.Kind, e.Text = trace.Fault, text
		}
	}
}

const faultChanges = "the active faults change"

// predicates complete the sentences that need only their process.
var predicates = map[trace.Kind]string{
	trace.TaskStart: "starts a task", trace.TaskEnd: "ends a task", trace.Timer: "handles a timer", trace.Exit: "exits",
	trace.Panic: "panics", trace.Memory: "maps shared memory",
}

// describe returns the sentence of an event, and may change its Kind and Process.
func (d *describer) describe(w *sim.World, e *trace.Event, event *Event) string {
	who, peer := event.Process, func() string { return w.ProcessOf(uint32(e.A) + 1) }
	switch e.Kind {
	case trace.TaskRun:
		return "the scheduler runs the next task"
	case trace.Send:
		text, positions := d.describeMessage(who, peer())
		for _, name := range slices.Sorted(maps.Keys(positions)) {
			text += fmt.Sprintf(", %s %v", name, positions[name])
			d.positions = append(d.positions, checkers.Observation{Event: int64(e.N), Host: who, Name: name, LSN: positions[name]})
		}
		return fmt.Sprintf("%s sends to %s: %s", who, peer(), text)
	case trace.Deliver:
		sent := &d.Events[w.SendEvent()-1]
		_, text, _ := strings.Cut(sent.Text, ": ")
		sent.Arrival, d.slowest = cmp.Or(sent.Arrival, e.N), max(d.slowest, event.At-sent.At)
		return fmt.Sprintf("%s receives from %s: %s (sent in event %d)", who, peer(), text, sent.N)
	case trace.Drop:
		_, text, _ := strings.Cut(d.Events[e.N-2].Text, ": ")
		event.Process = peer()
		return fmt.Sprintf("a message from %s to %s is lost: %s", who, peer(), text)
	case trace.Connect:
		return fmt.Sprintf("%s %s %s on port %d", who, [...]string{"connects to", "accepts a connection from"}[e.Data], peer(), e.B)
	case trace.Break:
		return fmt.Sprintf("%s finds its connection with %s closed", who, peer())
	case trace.Read, trace.Write, trace.Sync:
		return fmt.Sprintf("%s %vs %s", who, e.Kind, d.describeAccess(w.LastAccess(), e.Kind))
	case trace.Name:
		if e.A == 5 {
			return who + " syncs a directory"
		}
		d.fileCalls[e.N] = e.Data
		return who + [...]string{1: " opens ", " removes ", " renames ", " gives a file the name "}[e.A]
	case trace.Mark:
		return fmt.Sprintf("%s reaches the mark %s (time %d)", who, strings.Fields(d.names.Line(w, e))[4], e.A)
	case trace.Boot:
		d.positions = append(d.positions, checkers.Observation{Event: int64(e.N), Host: who})
		return fmt.Sprintf("%s starts (boot %d)", who, e.A)
	case trace.Kill:
		event.Kind = trace.Fault
		return who + " is killed"
	case trace.PowerOff:
		event.Kind = trace.Fault
		return w.Machines()[e.A] + " loses power"
	case trace.Crash:
		return "the power failure decides which unsynced sectors of a disk survive"
	case trace.Fault:
		return faultChanges
	}
	return cmp.Or(who, "the run") + " " + cmp.Or(predicates[e.Kind], "records a fact for the checks")
}

// describeAccess names the file of a disk call, and its page or bytes.
func (d *describer) describeAccess(a sim.FileAccess, kind trace.Kind) string {
	d.files[draw.Key(0, a.File)] = a.File
	file := a.Machine + "/" + a.Disk + "/" + a.File
	if kind == trace.Sync {
		return file
	}
	if layout := d.earlier.Record().PageAt; layout != nil && a.Length == page.Size {
		if id, ok := layout(a.File, a.Offset/page.Size); ok {
			return fmt.Sprintf("page %v/%d in %s", id.Rel, id.Block, file)
		}
	}
	return fmt.Sprintf("%d bytes at offset %d of %s", a.Length, a.Offset, file)
}
