package convert

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// micros is a time in the trace event format: microseconds with a fraction.
type micros time.Duration

func (m micros) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "%d.%03d", m/1000, m%1000), nil
}

// slice is one event of the format.
type slice struct {
	Name  string            `json:"name"`
	Cat   string            `json:"cat,omitempty"`
	Phase string            `json:"ph"` // b begins, e ends, i an instant, M a name
	ID    string            `json:"id,omitempty"`
	Scope string            `json:"s,omitempty"` // of an instant: p for its process, g for all
	TS    micros            `json:"ts"`
	PID   int               `json:"pid"`
	TID   int               `json:"tid"`
	Args  map[string]string `json:"args,omitempty"`
}

// perfetto collects a run's events. A simulated process has the number of its
// address plus one; the world is 0.
type perfetto struct {
	w      *bufio.Writer
	err    error
	some   bool
	record *narrative.Record
	faults []string
	open   []slice // what has begun, in its order
	count  int
}

// Perfetto runs a plan and writes its trace events from one event to another,
// both included, as one JSON object.
func Perfetto(w io.Writer, sc experiments.Scenario, p faults.Plan, history *checkers.History, from, to uint64) error {
	record, err := transcribe(sc, p)
	if err != nil {
		return err
	}

	x := &perfetto{w: bufio.NewWriter(w), record: record}
	x.w.WriteString(`{"displayTimeUnit":"ns","traceEvents":[`)
	x.begin()
	last := micros(0)
	for _, e := range record.Transcript.Events {
		if e.N <= to {
			last = micros(e.At)
			x.see(e, e.N >= from)
		}
	}
	for i := range history.Ops {
		x.operation(&history.Ops[i], from, to, last)
	}
	for _, s := range slices.Clone(x.open) {
		x.end(s.Cat, s.ID, last)
	}
	x.w.WriteString("\n]}\n")
	if err := x.w.Flush(); err != nil {
		return err
	}
	return x.err
}

// put writes an event.
func (x *perfetto) put(s slice) {
	b, err := json.Marshal(s)
	if err != nil && x.err == nil {
		x.err = err
	}
	if x.some {
		x.w.WriteByte(',')
	}
	x.some = true
	x.w.WriteByte('\n')
	x.w.Write(b)
}

func (x *perfetto) begin() {
	x.put(slice{Name: "process_name", Phase: "M", Args: map[string]string{"name": "the world"}})
	for i, name := range x.record.Processes {
		x.put(slice{Name: "process_name", Phase: "M", PID: i + 1, Args: map[string]string{"name": name + " on " + x.record.Transcript.MachineOf[name]}})
	}
}

// pid returns the number of a process, or 0 for the world.
func (x *perfetto) pid(process string) int { return slices.Index(x.record.Processes, process) + 1 }

// start begins what lasts.
func (x *perfetto) start(s slice) {
	s.Phase = "b"
	x.open = append(x.open, s)
	x.put(s)
}

// end ends it, if it has begun.
func (x *perfetto) end(cat, id string, at micros) {
	i := slices.IndexFunc(x.open, func(s slice) bool { return s.Cat == cat && s.ID == id })
	if i < 0 {
		return
	}
	s := x.open[i]
	x.open = slices.Delete(x.open, i, i+1)
	s.Phase, s.TS, s.Args = "e", at, nil
	x.put(s)
}

// see takes in an event of the run. What was there before the first event that is
// asked for begins with that.
func (x *perfetto) see(e narrative.Event, shown bool) {
	at, who := micros(e.At), x.pid(e.Process)
	switch e.Kind {
	case trace.Boot:
		x.start(slice{Name: fmt.Sprintf("boot %d", e.Number), Cat: "boot", ID: fmt.Sprint(who), TS: at, PID: who})
	case trace.Kill, trace.Exit, trace.Panic:
		x.end("boot", fmt.Sprint(who), at)
	case trace.PowerOff:
		for i, name := range x.record.Processes {
			if x.record.Transcript.MachineOf[name] == e.Peer {
				x.end("boot", fmt.Sprint(i+1), at)
			}
		}
	case trace.Deliver:
		if shown {
			s := slice{TS: micros(x.record.Transcript.Events[e.Sent-1].At)}
			x.count++
			s.Name, s.Cat, s.ID, s.PID = "to "+e.Process, "message", fmt.Sprint("m", x.count), x.pid(e.Peer)
			s.Args = map[string]string{"event": fmt.Sprint(e.N), "bytes": fmt.Sprint(e.Number)}
			x.start(s)
			x.end(s.Cat, s.ID, at)
		}
	}
	if shown {
		x.instant(e)
	}
	if e.IsFault {
		x.acting(x.record.FaultsAt(e.N), at)
	}
}

// instant shows what takes no time.
func (x *perfetto) instant(e narrative.Event) {
	s := slice{Phase: "i", Scope: "p", TS: micros(e.At), PID: x.pid(e.Process), Args: map[string]string{"event": fmt.Sprint(e.N)}}
	switch e.Kind {
	case trace.Kill, trace.Exit, trace.Panic, trace.Write, trace.Sync, trace.Break:
		s.Name = e.Kind.String()
	case trace.PowerOff:
		s.Name, s.Scope = e.Peer+" loses power", "g"
	case trace.Mark:
		s.Name = e.Name
	default:
		return
	}
	x.put(s)
}

// acting begins and ends faults as they come and go.
func (x *perfetto) acting(now []string, at micros) {
	if slices.Equal(now, x.faults) {
		return
	}
	for _, f := range x.faults {
		if !slices.Contains(now, f) {
			x.end("fault", f, at)
		}
	}
	for _, f := range now {
		if !slices.Contains(x.faults, f) {
			x.start(slice{Name: f, Cat: "fault", ID: f, TS: at})
		}
	}
	x.faults = now
}

// operation shows one of a client's, at the client's process.
func (x *perfetto) operation(o *checkers.Op, from, to uint64, last micros) {
	if uint64(o.Call) > to || uint64(o.Return) < from {
		return
	}
	s := slice{Name: o.Kind.String(), Cat: "operation", ID: fmt.Sprint("op", o.ID), TS: micros(o.Start),
		PID: x.client(o.Worker),
		Args: map[string]string{"outcome": o.Outcome.String(), "keys": list(o.Keys), "values": list(o.Values), "results": list(o.Results),
			"lsn": o.Token.String(), "events": fmt.Sprintf("%d to %d", o.Call, o.Return)}}
	end := micros(o.End)
	if o.Return == checkers.Open {
		s.Args["events"], end = fmt.Sprintf("%d, without an end", o.Call), max(last, s.TS)
	}
	x.start(s)
	x.end(s.Cat, s.ID, end)
}

// client is the process of a worker: c1, c2, ..., or the one that reads
// everything at the end.
func (x *perfetto) client(worker int) int {
	i := slices.Index(x.record.Processes, fmt.Sprintf("c%d", worker))
	if i < 0 {
		i = slices.Index(x.record.Processes, "audit")
	}
	return i + 1
}
