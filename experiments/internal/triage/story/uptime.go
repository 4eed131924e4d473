package story

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// ServerLife lists the boots of one server process. It is down between them.
type ServerLife struct {
	Name  string     `json:"name"`
	Boots []BootSpan `json:"boots"`
}

// BootSpan is the time from a start of a process to its end.
type BootSpan struct {
	From time.Duration `json:"from_ns"`
	// Opened is the end of its recovery. It equals From if the process reports none, and To if it never opened.
	Opened time.Duration `json:"opened_ns"`
	To     time.Duration `json:"to_ns"`
	// Retries counts the further starts that the span includes, none of which opened.
	Retries int `json:"retries,omitempty"`
}

// uptimeWatch records when processes start and end. Call hear for every event, and lives after the run.
type uptimeWatch struct {
	processes []string
	machineOf []string // by process
	machines  []string
	boots     [][]boot // by process
}

type boot struct {
	firstEvent, lastEvent uint64 // lastEvent is 0 while it runs
	from, to              time.Duration
}

func (u *uptimeWatch) hear(world *sim.World, e *trace.Event) {
	if u.processes == nil {
		u.processes, u.machines = world.Processes(), world.Machines()
		u.boots = make([][]boot, len(u.processes))
		for _, name := range u.processes {
			u.machineOf = append(u.machineOf, world.MachineOf(name))
		}
	}

	switch {
	case e.Kind == trace.PowerOff:
		for process, machine := range u.machineOf {
			if machine == u.machines[e.A] {
				u.end(process, e)
			}
		}
	case e.Who == 0:
	case e.Kind == trace.Boot:
		u.boots[e.Who-1] = append(u.boots[e.Who-1], boot{firstEvent: e.N, from: time.Duration(e.At)})
	case e.Kind == trace.Kill, e.Kind == trace.Exit, e.Kind == trace.Panic:
		u.end(int(e.Who-1), e)
	}
}

func (u *uptimeWatch) end(process int, e *trace.Event) {
	if boots := u.boots[process]; len(boots) > 0 && boots[len(boots)-1].lastEvent == 0 {
		boots[len(boots)-1].lastEvent, boots[len(boots)-1].to = e.N, time.Duration(e.At)
	}
}

// lives returns the boots of every server of a finished run.
func (u *uptimeWatch) lives(m *run.Traced, timeOf func(event uint64) time.Duration) (all []ServerLife) {
	for process, name := range u.processes {
		if !run.IsServer(name) {
			continue
		}

		openings := slices.DeleteFunc(slices.Clone(m.History.Boots), func(b checkers.Boot) bool { return b.Host != name })
		life, lastFailed := ServerLife{Name: name}, false
		for _, b := range u.boots[process] {
			if b.lastEvent == 0 {
				b.lastEvent, b.to = m.Events, m.Virtual
			}

			span := BootSpan{From: b.from, Opened: b.from, To: b.to}
			opening := slices.IndexFunc(openings, func(o checkers.Boot) bool {
				return b.firstEvent <= uint64(o.OpenedAt) && uint64(o.OpenedAt) <= b.lastEvent
			})
			failed := opening < 0 && len(openings) > 0
			if failed {
				span.Opened = span.To
			} else if opening >= 0 {
				span.Opened = timeOf(uint64(openings[opening].OpenedAt))
			}

			// A crash loop has hundreds of boots, which would fill a bundle.
			if failed && lastFailed {
				loop := &life.Boots[len(life.Boots)-1]
				loop.Opened, loop.To, loop.Retries = span.To, span.To, loop.Retries+1
			} else {
				life.Boots = append(life.Boots, span)
			}
			lastFailed = failed
		}
		all = append(all, life)
	}
	return all
}
