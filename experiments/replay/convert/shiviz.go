package convert

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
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
func ShiViz(w io.Writer, sc experiments.Scenario, p faults.Plan, from, to uint64) (lines int, err error) {
	record, err := transcribe(sc, p)
	if err != nil {
		return 0, err
	}

	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "%s\n\n", shivizParser)
	clocks, sent := map[string]clock{}, map[uint64]clock{}
	tell := func(e narrative.Event, who, text string, known clock) clock {
		c := clocks[who]
		if c == nil {
			c = clock{}
			clocks[who] = c
		}
		c.merge(known)
		c[who]++
		b, _ := json.Marshal(c) // a map of numbers, in the order of names
		fmt.Fprintf(out, "%d %v %s\n%s %s\n", e.N, e.At, text, who, b)
		lines++
		return c
	}

	for _, e := range record.Transcript.Events {
		switch who := e.Process; {
		case e.N < from || e.N > to:
		case e.Kind == trace.PowerOff:
			for _, name := range record.Processes {
				if slices.ContainsFunc(record.Boots, func(b narrative.Boot) bool { return b.Process == name && uint64(b.End.Event) == e.N }) {
					tell(e, name, e.Peer+" loses power", nil)
				}
			}
		case who == "":
		case e.Kind == trace.Send:
			sent[e.N] = maps.Clone(tell(e, who, fmt.Sprintf("sends %d bytes to %s", e.Number, e.Peer), nil))
		case e.Kind == trace.Deliver:
			tell(e, who, fmt.Sprintf("gets %d bytes from %s", e.Number, e.Peer), sent[e.Sent])
		case e.Kind == trace.Mark:
			tell(e, who, fmt.Sprintf("mark %s %d", e.Name, e.Number), nil)
		case lives[e.Kind] != "":
			tell(e, who, fmt.Sprintf("%s (boot %d)", lives[e.Kind], e.Number), nil)
		case e.Kind == trace.Sync || e.Kind == trace.Break:
			tell(e, who, e.Kind.String(), nil)
		}
	}
	return lines, out.Flush()
}

// transcribe runs a plan, and returns its record with all events.
func transcribe(sc experiments.Scenario, p faults.Plan) (*narrative.Record, error) {
	m, err := sc.Trace(p, run.Options{Transcript: &narrative.Transcript{}, SkipStatements: true})
	if err != nil {
		return nil, err
	}
	return m.Record(), nil
}
