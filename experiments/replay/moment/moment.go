package moment

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// Moment is a run directly after an event.
type Moment struct {
	*Replay
	Event   narrative.Event
	Through uint64 // the last event whose effects it has
}

// Position is a place in the log that the writer has reached.
type Position struct {
	Name  string   `json:"name"` // append, durable, visible, evict, redo; epoch is a number
	LSN   page.LSN `json:"lsn,string"`
	Event uint64   `json:"event"` // at which it got there
	Host  string   `json:"host"`
	Boot  uint64   `json:"boot"`
}

// Positions returns the newest ones of the writer's present boot, or of its last one, ordered by name.
func (m *Moment) Positions() []Position {
	newest := map[string]Position{}
	for _, o := range m.writer {
		if uint64(o.Event) > m.Through {
			break
		} else if o.Name == "epoch" { // a writer has opened: those of earlier boots say nothing now
			clear(newest)
		}
		newest[o.Name] = Position{o.Name, o.LSN, uint64(o.Event), o.Host, o.Boot}
	}
	return slices.SortedFunc(maps.Values(newest), func(a, b Position) int { return cmp.Compare(a.Name, b.Name) })
}

// PositionOf returns the writer's position with a name, or 0.
func (m *Moment) PositionOf(name string) page.LSN {
	for _, p := range m.Positions() {
		if p.Name == name {
			return p.LSN
		}
	}
	return 0
}

// ServerPositions returns, by name, the WAL positions that a server has reached or reported since its latest start.
func (m *Moment) ServerPositions(server string) map[string]page.LSN {
	since, all := m.latestBoot(server).Start.Event, map[string]page.LSN{}
	for _, e := range m.Events[since:m.Through] {
		if e.Process == server {
			maps.Copy(all, e.Message.Positions)
		}
	}

	for _, o := range m.writer {
		if o.Host == server && since <= o.Event && uint64(o.Event) <= m.Through && o.Name != "epoch" {
			all[o.Name] = o.LSN
		}
	}

	for _, b := range m.Run.History.Boots {
		if b.Host == server && since <= b.OpenedAt && uint64(b.OpenedAt) <= m.Through && b.Boot > 1 && b.End != 0 {
			all["recovered"] = b.End
		}
	}
	return all
}

func (m *Moment) latestBoot(process string) (latest narrative.Boot) {
	for _, b := range m.Run.Record().Boots {
		if b.Process == process && uint64(b.Start.Event) <= m.Through {
			latest = b
		}
	}
	return latest
}

// InFlight returns the events that sent the messages in flight.
// The trace does not say when a message is lost on its way, so such a one counts for as long as
// the slowest delivery took, or as a fault may have delayed it.
func (m *Moment) InFlight() (all []narrative.Event) {
	for _, e := range m.Events[:m.Through] {
		mayBeUnderWay := e.Kind == trace.Send && e.IsLost && m.Event.At-e.At <= max(m.slowest, m.linkDelayAt(e.At))
		if e.Arrival > m.Through || mayBeUnderWay {
			all = append(all, e)
		}
	}
	return all
}

// linkDelayAt returns the longest delay that a fault added to any link at a time.
func (m *Moment) linkDelayAt(at time.Duration) (longest time.Duration) {
	for _, s := range m.Run.Record().Steps {
		if link, ok := s.Action.(faults.Link); ok && s.From <= at && at < s.To {
			longest = max(longest, link.Faults.Delay)
		}
	}
	return longest
}

// Process is what a process is doing.
type Process struct {
	Name    string `json:"name"`
	Machine string `json:"machine"`
	Boots   uint64 `json:"boots"`
	State   string `json:"state"` // in words: "runs", "is down" and why, "its machine is off"
	Up      bool   `json:"up"`
}

// Processes returns all of the world, in the order of its configuration.
func (m *Moment) Processes() (all []Process) {
	record := m.Run.Record()
	for _, name := range record.Processes {
		b := m.latestBoot(name)
		p := Process{Name: name, Machine: record.Transcript.MachineOf[name], Boots: b.Number}
		p.Up = b.Number > 0 && (b.End.Event == 0 || uint64(b.End.Event) > m.Through)
		isOff := slices.ContainsFunc(record.PowerCuts, func(cut narrative.PowerCut) bool {
			return cut.Machine == p.Machine && b.Start.Event < cut.Event && uint64(cut.Event) <= m.Through
		})

		switch {
		case p.Up && slices.Contains(record.FaultsAt(m.Through), faults.Pause{Host: name}.String()):
			p.State = "is paused"
		case p.Up:
			p.State = "runs"
		case isOff:
			p.State = "its machine is off"
		case b.Reason != nil:
			p.State = fmt.Sprintf("is down: %v", b.Reason)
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
	now := int64(m.Through)
	for _, o := range m.Run.History.Ops {
		switch {
		case o.Call > now:
		case o.Return > now: // the history is that of the whole run, but the client has no answer yet
			o.Outcome, o.OK, o.Results, o.Token = checkers.Unknown, false, nil, 0
			o.Return, o.End = checkers.Open, m.Event.At
			under = append(under, o)
		default:
			ended = append(ended, o)
		}
	}
	slices.SortStableFunc(ended, func(a, b checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
	return under, ended[max(0, len(ended)-n):]
}
