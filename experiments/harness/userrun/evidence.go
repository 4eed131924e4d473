package userrun

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// evidence implements run.Evidence. A user's servers report nothing themselves, so it keeps their
// messages, marks, log lines and disk errors. It outlives its run, and so holds no world.
type evidence struct {
	extension Extension     // may be nil
	errors    []clientError // in order of their first occurrence
	shutdowns []run.Note

	withdrawn       []checkers.Op
	withdrawnErrors map[int64]string // by their IDs

	// These are kept only in a run whose events somebody looks at.
	names      []string  // of processes
	server     []bool    // by process
	messages   []message // to and from clients
	notes      []note
	diskErrors []*diskErrors // so far, on the disks that the plan makes fail
}

// note is a run.Note whose mark has no name yet.
type note struct {
	run.Note
	key uint64 // of the mark
}

// newEvidence adds itself to the callbacks that a run has.
func newEvidence(x *run.Run) *evidence {
	m := &evidence{withdrawnErrors: map[int64]string{}}
	look, log := x.Options.Trace, x.Options.Log
	if look == nil {
		return m
	}

	x.Options.Trace = func(w *sim.World, e *trace.Event) {
		m.see(w, e)
		look(w, e)
	}
	if log != nil {
		m.watchDiskErrors(x.Plan)
		x.Options.Log = func(at time.Duration, process, line string) {
			m.addNote(run.Note{Event: int64(x.World.Event()), At: at, Process: process, Log: line}, 0)
			log(at, process, line)
		}
	}
	return m
}

// clientError is an error that the client function returned.
type clientError struct {
	op     int64 // 0: the request was not sent
	worker int
	event  int64 // of the last occurrence
	count  int
	text   string
	unsent bool // the error is ErrNotSent
}

func (m *evidence) ErrorOf(o *checkers.Op) string {
	if i := slices.IndexFunc(m.errors, func(e clientError) bool { return e.op == o.ID }); i >= 0 {
		return m.errors[i].text
	}
	return m.withdrawnErrors[o.ID]
}

func (m *evidence) withdraw(o checkers.Op, returned int64, err error) {
	o.Outcome, o.Return = checkers.Unknown, returned
	m.withdrawn, m.withdrawnErrors[o.ID] = append(m.withdrawn, o), err.Error()
}

func (m *evidence) Withdrawn() []checkers.Op { return m.withdrawn }

func (m *evidence) LastError(worker int) (last run.ClientError) {
	latest := int64(-1)
	for _, e := range m.errors {
		if e.worker == worker && e.event > latest {
			latest, last.Text = e.event, e.text
		}
	}
	for _, e := range m.errors {
		if e.worker == worker && e.text == last.Text {
			last.Count += e.count
			last.NotSent = last.NotSent || e.unsent
		}
	}
	return last
}

// message is a message between a client and a server.
type message struct {
	event          int64
	client, server uint32 // indexes of evidence.names
	reply          bool
}

func (m *evidence) ServerOf(o *checkers.Op) (server string, answered bool) {
	client := run.AuditName
	if o.Worker > 0 {
		client = run.ClientName(o.Worker)
	}
	first, _ := slices.BinarySearchFunc(m.messages, o.Call, func(x message, event int64) int { return cmp.Compare(x.event, event) })
	for _, x := range m.messages[first:] {
		if x.event > o.Return {
			break
		}
		// A client may still close its connection after the answer.
		followsAnswer := answered && !x.reply && o.Outcome == checkers.Committed
		if m.names[x.client] == client && !followsAnswer {
			server, answered = m.names[x.server], x.reply
		}
	}
	return server, answered
}

// maxNotes bounds the memory for notes. Beyond it the older half is discarded.
const maxNotes = 1 << 16

func (m *evidence) addNote(n run.Note, key uint64) {
	if len(m.notes) == maxNotes {
		m.notes = slices.Delete(m.notes, 0, maxNotes/2)
	}
	m.notes = append(m.notes, note{n, key})
}

// see keeps the clients' messages and the servers' marks.
func (m *evidence) see(w *sim.World, e *trace.Event) {
	if m.names == nil {
		m.names = w.Processes()
		for _, p := range m.names {
			m.server = append(m.server, run.IsServer(p))
		}
	}
	m.noteDiskErrors(w, e)

	switch {
	case e.Who == 0:
	case e.Kind == trace.Mark && m.server[e.Who-1]:
		m.addNote(run.Note{Event: int64(e.N), At: time.Duration(e.At), Process: m.names[e.Who-1], Count: e.A}, e.Data)
	case (e.Kind == trace.Send || e.Kind == trace.Deliver) && !m.server[e.Who-1]:
		m.messages = append(m.messages, message{int64(e.N), e.Who - 1, uint32(e.A), e.Kind == trace.Deliver})
	case e.Kind == trace.Exit: // the simulator logs the reason next, which reports show with the exit
		m.addNote(run.Note{Event: int64(e.N), Process: m.names[e.Who-1]}, 0)
	}
}

// Notes returns what the servers marked and logged up to an
// event, the most telling first: the last occurrence of each mark on each server,
// rare marks first, and then log lines, the latest first. Disk errors count as
// the rarest marks. There are log lines and disk errors only if the run had Options.Log.
func (m *evidence) Notes(reached map[string]uint64, until int64) (marks, logs []run.Note) {
	names := map[uint64]string{}
	for name := range reached {
		names[sim.MarkKey(name)] = name
	}
	seen := map[run.Note]bool{}
	for i, n := range slices.Backward(m.notes) {
		n.Mark = names[n.key]
		same := run.Note{Process: n.Process, Mark: n.Mark, Log: n.Log, Disk: n.Disk, Fault: n.Fault}
		exit := i > 0 && m.notes[i-1].Note == run.Note{Event: n.Event, Process: n.Process}
		switch {
		case n.Event > until || seen[same] || exit || slices.Contains(m.shutdowns, n.Note):
			continue
		case n.Mark != "" || n.Disk != "":
			marks = append(marks, n.Note)
		case n.Log != "":
			logs = append(logs, n.Note)
		}
		seen[same] = true
	}
	slices.SortStableFunc(marks, func(a, b run.Note) int { return cmp.Compare(reached[a.Mark], reached[b.Mark]) })
	return marks, logs
}

func (m *evidence) Shutdowns() []run.Note { return m.shutdowns }

func (m *evidence) Describe(o *checkers.Op) (call, result string, ok bool) {
	if m.extension == nil || o.Kind != checkers.Other {
		return "", "", false
	}
	call, result = m.extension.Describe(o.ID)
	return call, result, true
}

func (m *evidence) FileName(stored string) string {
	if m.extension == nil {
		return stored
	}
	return m.extension.FileName(stored)
}

func (m *evidence) Picture(check string) string {
	if m.extension == nil {
		return ""
	}
	return m.extension.Picture(check)
}

func (m *evidence) Interpret(verdicts []checkers.Verdict, complete bool) []checkers.Verdict {
	if m.extension == nil {
		return verdicts
	}
	return m.extension.Prioritize(verdicts, complete)
}

func (*evidence) ListsFiles() bool { return true }

func (*evidence) LineWidth() int { return run.WideLine }
