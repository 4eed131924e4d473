package narrative

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/draw"
	"tornpage/sim/trace"
)

// Event is one event of a run, as fields and as a sentence.
type Event struct {
	N       uint64
	At      time.Duration
	Kind    trace.Kind
	IsFault bool // it is a crash, or a step begins or ends with it
	Text    string

	Process string // whose event it is; the receiver of a lost message
	Peer    string // the other process of a message, the disk of a file, or the machine that loses power
	Name    string // of a file or a mark
	Number  uint64 // of a boot or of a mark's visit, or the bytes of a message

	Sent    uint64 // of a delivery: the event that sent the message
	Arrival uint64 // of a message that is sent: the event of its first delivery, or 0
	IsLost  bool   // its message never arrives although no event drops it, or its sync leaves sectors in the cache

	Message Description // of a message that is sent

	fileKey uint64 // of a file whose name shows only in a later event
}

func (e Event) String() string { return fmt.Sprintf("%d %v %s", e.N, e.At, e.Text) }

// IsScheduling reports whether the event is the scheduler's own.
func (e Event) IsScheduling() bool {
	return !e.IsFault && (e.Kind == trace.TaskRun || e.Kind == trace.TaskStart || e.Kind == trace.TaskEnd || e.Kind == trace.Timer)
}

// Message is the payload of a Send event. It is valid only during that event.
type Message struct {
	At       time.Duration
	From, To string
	Port     host.Port
	IsReply  bool
	Bytes    []byte
}

// String describes a message whose protocol is not known.
func (m Message) String() string {
	if m.IsReply {
		return fmt.Sprintf("reply of %d bytes from port %d", len(m.Bytes), m.Port)
	}
	return fmt.Sprintf("request of %d bytes to port %d", len(m.Bytes), m.Port)
}

// Description is what a message means. The shell shows the latest Positions and State of each server.
type Description struct {
	Text      string              // its type in one word, and then its main fields; "" if the message is not known
	Positions map[string]page.LSN // the WAL positions that its sender has reached, by name
	State     map[string]string   // the protocol state that it reveals about its sender, such as "epoch": "3"
}

// ProtocolState returns what the servers' messages among some events have revealed since each one's latest start, as sorted lines.
func ProtocolState(events []Event) []string {
	latest := map[[2]string]string{} // by server and name
	for _, e := range events {
		if e.Kind == trace.Boot {
			maps.DeleteFunc(latest, func(key [2]string, _ string) bool { return key[0] == e.Process })
		}
		for name, value := range e.Message.State {
			latest[[2]string{e.Process, name}] = e.Process + ": " + name + " " + value
		}
	}
	return slices.Sorted(maps.Values(latest))
}

// Transcript is the optional part of a Record that has every event in words. The caller may set its first fields before the run.
type Transcript struct {
	// SkipsContents saves the work of decoding messages.
	SkipsContents bool
	// Emit takes the events in order, and Events then stays empty. To bound the memory of
	// a long run, it gets an event at most two windows later, even if its message is still in flight.
	Emit func(Event)

	Events    []Event             // the one with number n has the index n-1
	MachineOf map[string]string   // by process
	Machines  []string            // in the order of the world
	Disks     map[string][]string // by machine

	record  *Record
	emitted uint64
	sending Message
	access  sim.FileAccess
	steps   []string          // that begin or end with the next event
	names   map[uint64]string // of files and marks, by their keys
}

// window is the number of events that a Transcript with Emit waits for a message's arrival.
const window = 50_000

// Transcribe makes the record fill a transcript. It is called before the first event.
func (r *Record) Transcribe(t *Transcript) {
	r.Transcript = t
	t.record, t.names, t.Machines = r, map[uint64]string{}, r.machines
	t.MachineOf, t.Disks = map[string]string{}, map[string][]string{}
	for _, process := range r.Processes {
		t.MachineOf[process] = r.world.MachineOf(process)
	}
	for _, machine := range r.machines {
		t.Disks[machine] = r.world.Disks(machine)
	}

	r.world.OnSend(func(port host.Port, isReply bool, b []byte) {
		t.sending = Message{Port: port, IsReply: isReply, Bytes: b}
	})
}

// Latest returns the number of the latest event.
func (t *Transcript) Latest() uint64 { return t.emitted + uint64(len(t.Events)) }

// find returns an event, or a placeholder if it has been emitted.
func (t *Transcript) find(n uint64) *Event {
	if n <= t.emitted {
		return &Event{N: n, Message: Description{Text: "a message"}}
	}
	return &t.Events[n-t.emitted-1]
}

func (t *Transcript) see(raw *trace.Event) {
	// A sync takes effect only after its event.
	if previous := t.find(t.Latest()); previous.Kind == trace.Sync {
		previous.IsLost = t.access.LostSectors() > 0
	}

	e := Event{N: raw.N, At: time.Duration(raw.At), Kind: raw.Kind}
	if raw.Who > 0 {
		e.Process = t.record.Processes[raw.Who-1]
	}
	e.Text = t.describe(raw, &e)

	if t.steps != nil {
		if e.Kind != trace.Fault && !e.IsScheduling() {
			t.steps = append(t.steps, e.Text)
		}
		e.Text = strings.Join(t.steps, ": ")
		e.IsFault, t.steps = true, nil
	}

	if t.Events = append(t.Events, e); t.Emit != nil && len(t.Events) == window+window/4 {
		t.complete(window/4, false)
	}
}

// complete adds to the oldest events what only later ones show, and emits them.
func (t *Transcript) complete(count int, hasEnded bool) {
	for i := range t.Events[:count] {
		e := &t.Events[i]
		isDropped := i+1 < len(t.Events) && t.Events[i+1].Kind == trace.Drop
		if e.fileKey != 0 {
			e.Text += cmp.Or(t.names[e.fileKey], "a file")
		} else if e.Kind == trace.Send && e.Arrival == 0 && !isDropped && hasEnded {
			e.Text, e.IsLost = e.Text+" (lost: it never arrives)", true
		}
		if t.Emit != nil {
			t.Emit(*e)
		}
	}

	if t.Emit != nil {
		t.Events, t.emitted = slices.Delete(t.Events, 0, count), t.emitted+uint64(count)
	}

	// The transcript lives on while a failure is rerun, and its empty buffer should not.
	if len(t.Events) == 0 {
		t.Events = nil
	}
}

// predicates complete the sentences that need only their process.
var predicates = map[trace.Kind]string{
	trace.TaskStart: "starts a task", trace.TaskEnd: "ends a task", trace.Timer: "handles a timer", trace.Exit: "exits",
	trace.Panic: "panics", trace.Memory: "maps shared memory",
}

// describe returns the sentence of an event, and fills in the fields that its kind has.
func (t *Transcript) describe(raw *trace.Event, e *Event) string {
	w, who := t.record.world, e.Process
	switch raw.Kind {
	case trace.TaskRun:
		return "the scheduler runs the next task"
	case trace.Send, trace.Deliver, trace.Drop, trace.Connect, trace.Break:
		e.Peer, e.Number = t.record.Processes[raw.A], raw.B
		return t.describeTraffic(raw, e)
	case trace.Read, trace.Write, trace.Sync:
		t.access = w.LastAccess()
		e.Peer, e.Name = t.access.Machine+"/"+t.access.Disk, t.access.File
		return fmt.Sprintf("%s %vs %s", who, e.Kind, t.describeAccess(e))
	case trace.Name:
		if raw.A == 5 {
			return who + " syncs a directory"
		}
		e.fileKey = raw.Data
		return who + [...]string{1: " opens ", " removes ", " renames ", " gives a file the name "}[raw.A]
	case trace.Mark:
		e.Name, e.Number = t.markName(raw.Data), raw.A
		return fmt.Sprintf("%s reaches the mark %s (time %d)", who, e.Name, e.Number)
	case trace.Boot:
		e.Number = raw.A
		return fmt.Sprintf("%s starts (boot %d)", who, e.Number)
	case trace.Kill:
		e.IsFault, e.Number = true, raw.A
		return who + " is killed"
	case trace.Exit, trace.Panic:
		e.Number = raw.A
		if hasReturned := raw.Kind == trace.Exit && raw.B == 1; hasReturned {
			return who + " has finished its work"
		}
	case trace.PowerOff:
		e.IsFault, e.Peer = true, t.Machines[raw.A]
		return e.Peer + " loses power"
	case trace.Crash:
		return "the power failure decides which unsynced sectors of a disk survive"
	case trace.Fault:
		e.IsFault = true
		return "the active faults change"
	}
	return cmp.Or(who, "the run") + " " + cmp.Or(predicates[e.Kind], "records a fact for the checks")
}

func (t *Transcript) describeTraffic(raw *trace.Event, e *Event) string {
	who, peer := e.Process, e.Peer
	switch e.Kind {
	case trace.Send:
		t.sending.At, t.sending.From, t.sending.To = e.At, who, peer
		if describe := t.record.Describe; describe != nil && !t.SkipsContents {
			e.Message = describe(t.sending)
		}
		if e.Message.Text == "" {
			e.Message.Text = t.sending.String()
		}
		return fmt.Sprintf("%s sends to %s: %s", who, peer, e.Message.Text)
	case trace.Deliver:
		sent := t.find(t.record.world.SendEvent())
		e.Sent, sent.Arrival = sent.N, cmp.Or(sent.Arrival, e.N)
		return fmt.Sprintf("%s receives from %s: %s (sent in event %d)", who, peer, sent.Message.Text, sent.N)
	case trace.Drop:
		e.Process, e.Peer = peer, who
		return fmt.Sprintf("a message from %s to %s is lost: %s", who, peer, t.find(e.N-1).Message.Text)
	case trace.Connect:
		return fmt.Sprintf("%s %s %s on port %d", who, [...]string{"connects to", "accepts a connection from"}[raw.Data], peer, raw.B)
	}
	return fmt.Sprintf("%s finds its connection with %s closed", who, peer)
}

// describeAccess names the file of a disk call, and its page or bytes.
func (t *Transcript) describeAccess(e *Event) string {
	a, file := t.access, e.Peer+"/"+e.Name
	t.names[draw.Key(0, a.File)] = a.File
	if e.Kind == trace.Sync {
		return file
	}
	if layout := t.record.PageAt; layout != nil && a.Length == page.Size {
		if id, ok := layout(a.File, a.Offset/page.Size); ok {
			return fmt.Sprintf("page %v/%d in %s", id.Rel, id.Block, file)
		}
	}
	return fmt.Sprintf("%d bytes at offset %d of %s", a.Length, a.Offset, file)
}

func (t *Transcript) markName(key uint64) string {
	if t.names[key] == "" {
		for name := range t.record.world.Marks() {
			t.names[sim.MarkKey(name)] = name
		}
	}
	return t.names[key]
}
