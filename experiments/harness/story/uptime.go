package story

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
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

// serverLives returns the boots of every server of a finished run.
func serverLives(m *run.Traced) (all []ServerLife) {
	r := m.Record()
	for _, name := range r.Processes {
		if !run.IsServer(name) {
			continue
		}

		reportsOpening := slices.ContainsFunc(m.History.Boots, func(b checkers.Boot) bool { return b.Host == name })
		life, lastFailed := ServerLife{Name: name}, false
		for _, b := range r.Boots {
			if b.Process != name {
				continue
			}

			span := BootSpan{From: b.Start.At, Opened: b.Start.At, To: cmp.Or(b.End, r.End).At}
			failed := b.OpenedAt == 0 && reportsOpening
			if failed {
				span.Opened = span.To
			} else if b.OpenedAt != 0 {
				span.Opened = m.TimeOf(uint64(b.OpenedAt))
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
