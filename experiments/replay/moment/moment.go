package moment

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Moment is a run directly after an event. It is valid until look returns.
type Moment struct {
	*watch
	World *sim.World
	Event trace.Event
	Line  string // the event as the trace has it
}

// Position is a place in the log that the writer has reached.
type Position struct {
	Name  string   `json:"name"` // append, durable, visible, evict, redo; epoch is a number
	LSN   page.LSN `json:"lsn,string"`
	Event uint64   `json:"event"` // at which it got there
	Boot  uint64   `json:"boot"`
}

func (w *watch) position(o checkers.Observation) {
	if o.Name == "epoch" { // a writer has opened: those of earlier boots say nothing now
		w.positions = w.positions[:0]
	}
	p := Position{o.Name, o.LSN, w.event, o.Boot}
	i, known := slices.BinarySearchFunc(w.positions, p, func(a, b Position) int { return cmp.Compare(a.Name, b.Name) })
	if !known {
		w.positions = slices.Insert(w.positions, i, p)
	}
	w.positions[i] = p
}

// Positions are the newest ones of the writer's present boot, or of its last one,
// by name.
func (m *Moment) Positions() []Position { return m.positions }

func (w *watch) at(name string) page.LSN {
	for _, p := range w.positions {
		if p.Name == name {
			return p.LSN
		}
	}
	return 0
}

// Process is what a process is doing.
type Process struct {
	Name    string `json:"name"`
	Machine string `json:"machine"`
	Boots   uint64 `json:"boots"`
	State   string `json:"state"` // in words: "runs", "is down" and why, "its machine is off"
	Up      bool   `json:"up"`
}

// Processes are all of the world, in the order of its configuration.
func (m *Moment) Processes() (all []Process) {
	for _, name := range m.World.Processes() {
		p := Process{Name: name, Machine: m.World.MachineOf(name), Boots: m.World.Boots(name), Up: m.World.Up(name)}
		switch e := &m.Event; {
		case e.Kind == trace.Kill && m.World.ProcessOf(e.Who) == name:
			p.State = "is being killed"
		case e.Kind == trace.PowerOff && m.World.Machines()[e.A] == p.Machine:
			p.State = "its machine is losing power"
		case p.Up:
			p.State = "runs"
		case !m.World.On(p.Machine):
			p.State = "its machine is off"
		case m.World.LastExit(name) != nil:
			p.State = fmt.Sprintf("is down: %v", m.World.LastExit(name))
		default:
			p.State = "is down"
		}
		all = append(all, p)
	}
	return all
}

// Operations are the clients' at this moment: those that are under way, and the
// last n that have ended.
func (m *Moment) Operations(n int) (under, ended []checkers.Op) {
	now := int64(m.Event.N)
	for _, o := range m.history.Ops {
		switch {
		case o.Call > now:
		case o.Return > now: // the history is that of the whole run, but the client has no answer yet
			o.Outcome, o.OK, o.Results, o.Token = checkers.Unknown, false, nil, 0
			o.Return, o.End = checkers.Open, time.Duration(m.Event.At)
			under = append(under, o)
		default:
			ended = append(ended, o)
		}
	}
	slices.SortStableFunc(ended, func(a, b checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
	return under, ended[max(0, len(ended)-n):]
}
