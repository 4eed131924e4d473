package convert

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// shivizParser is the regular expression by which ShiViz reads the log: the first
// line of the file. The second, empty, says that there is one run.
const shivizParser = `(?<number>\d+) (?<time>\S+) (?<event>.*)\n(?<host>\S+) (?<clock>{.*})`

// lives says how a boot of a process begins and ends.
var lives = map[trace.Kind]string{trace.Boot: "boots", trace.Kill: "is killed", trace.Exit: "ends itself", trace.Panic: "panics"}

// clock is a vector clock: for each process how many of its events are known.
type clock map[string]int

func (c clock) merge(o clock) {
	for who, n := range o {
		c[who] = max(c[who], n)
	}
}

// ShiViz runs a plan and writes the events of processes from one event to
// another, both included: messages, boots and ends, marks and syncs. It gives the
// number of these.
func ShiViz(w io.Writer, sc experiments.Scenario, p faults.Plan, history *checkers.History, from, to uint64) (lines int, err error) {
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "%s\n\n", shivizParser)
	clocks, sent := map[string]clock{}, map[uint64]clock{}
	tell := func(m *moment.Moment, who, text string, known clock) clock {
		c := clocks[who]
		if c == nil {
			c = clock{}
			clocks[who] = c
		}
		c.merge(known)
		c[who]++
		b, _ := json.Marshal(c) // a map of numbers, in the order of names
		fmt.Fprintf(out, "%d %v %s\n%s %s\n", m.Event.N, time.Duration(m.Event.At), text, who, b)
		lines++
		return c
	}
	err = moment.Each(sc, p, history, func(m *moment.Moment) {
		e := &m.Event
		if e.N < from || e.N > to {
			return
		}
		names := m.World.Processes()
		if e.Kind == trace.PowerOff {
			for _, name := range names {
				if machine := m.World.Machines()[e.A]; m.World.MachineOf(name) == machine && m.World.Up(name) {
					tell(m, name, machine+" loses power", nil)
				}
			}
			return
		}
		if e.Who == 0 {
			return
		}
		who := names[e.Who-1]
		switch e.Kind {
		case trace.Send:
			sent[e.N] = maps.Clone(tell(m, who, fmt.Sprintf("sends %d bytes to %s", e.B, names[e.A]), nil))
		case trace.Deliver:
			tell(m, who, fmt.Sprintf("gets %d bytes from %s", e.B, names[e.A]), sent[m.World.SendEvent()])
		case trace.Mark:
			_, text, _ := strings.Cut(m.Line, " mark ")
			tell(m, who, "mark "+text, nil)
		case trace.Boot, trace.Kill, trace.Exit, trace.Panic:
			tell(m, who, fmt.Sprintf("%s (boot %d)", lives[e.Kind], e.A), nil)
		case trace.Sync, trace.Break:
			tell(m, who, e.Kind.String(), nil)
		}
	})
	if err != nil {
		return lines, err
	}
	return lines, out.Flush()
}
