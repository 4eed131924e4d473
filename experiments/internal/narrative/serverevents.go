package narrative

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// serverEvent is one thing that some servers did or suffered, with all its repetitions.
type serverEvent struct {
	what    string // a predicate without a number, such as "lost power"
	reason  string // of the first one
	servers []string
	times   []span
	by      []string      // the server of each time
	step    int           // that did it directly; 0: none
	restart time.Duration // the last one; 0 if the servers did not stop
}

var digits = regexp.MustCompile(`[0-9][0-9A-Fa-f/]*`)

// key is the same for events that differ only in their servers, and in numbers such as LSNs.
func (e *serverEvent) key() string { return e.what + digits.ReplaceAllString(e.reason, "#") }

// findServerEvents returns the events between the first fault and the final power cut, in order.
func (t *teller) findServerEvents() (all []*serverEvent) {
	add := func(server string, at time.Duration, e serverEvent) {
		// Without a fault, correct servers only take up their roles.
		if t.Passed && !slices.ContainsFunc(t.faults, func(f Step) bool { return f.From <= at }) && e.what != diskFilled {
			return
		}

		i := slices.IndexFunc(all, func(other *serverEvent) bool {
			isOneLine := other.step == e.step || len(t.Steps) > MaxRerunSteps
			return isOneLine && other.key() == e.key()
		})
		if i < 0 {
			i, all = len(all), append(all, &e)
		}
		known := all[i]
		known.servers, known.restart = union(known.servers, []string{server}), max(known.restart, e.restart)
		known.times, known.by = append(known.times, span{at, at}), append(known.by, server)
	}

	verbs := map[trace.Kind]string{trace.Kill: "got killed", trace.PowerOff: "lost power", trace.Exit: "exited", trace.Panic: "panicked"}
	for _, o := range t.outages {
		if t.IsServer(o.Process) && !t.AfterFinalCrash(o.End.Event) {
			add(o.Process, o.from, serverEvent{what: verbs[o.EndedBy], reason: o.ExitReason(), step: o.Step, restart: o.to})
		}
	}
	for _, exit := range t.History.Exits {
		at := t.Log.TimeOf(exit.Event)
		endedProcess := slices.ContainsFunc(t.outages, func(o outage) bool { return o.Process == exit.Host && o.from == at })
		if !endedProcess && !t.AfterFinalCrash(exit.Event) {
			add(exit.Host, at, serverEvent{what: "restarted the engine", reason: exit.Reason})
		}
	}
	for _, m := range t.Log.actions {
		if what, reason, _ := strings.Cut(m.Source, ": "); !t.AfterFinalCrash(m.event) {
			add(m.process, m.at, serverEvent{what: what, reason: reason})
		}
	}

	slices.SortStableFunc(all, func(a, b *serverEvent) int { return cmp.Compare(a.times[0].from, b.times[0].from) })
	return all
}

// observeEvent returns the effect that reruns must repeat. If only one server had the event, it must be that one again.
func (t *teller) observeEvent(e *serverEvent) (own effect) {
	spans := slices.Clone(e.times)
	spans[len(spans)-1].to = max(spans[len(spans)-1].to, min(e.restart, t.cutAt)) // an exit lasts until the restart

	for _, server := range e.servers {
		var times []span
		for i, s := range spans {
			if e.by[i] == server {
				times = append(times, s)
			}
		}
		own = t.observe(server+e.key(), decisive, times)
	}

	if all := t.observe(e.key(), decisive, spans); len(e.servers) > 1 {
		return all
	}
	return own
}

// serverEvents states each crash, exit, restart, exclusion and rebuild once, with its reason.
func (t *teller) serverEvents() (Statement, bool) {
	s := Statement{Kind: ServerEvents, From: forever, Numbers: Numbers{}}
	lines := []string{"What the servers did:"}
	for _, e := range t.findServerEvents() {
		whole, line := hull(e.times), format.List(e.servers)+" "+e.what
		s.From, s.To = min(s.From, whole.from), max(s.To, whole.to)
		s.Numbers["events"] += int64(len(e.times))
		if len(e.times) > len(e.servers) {
			line += " " + format.Plural(len(e.times), "time")
		}
		line += " " + describeSpan(whole)

		if e.step == 0 {
			line += t.explain(&s, t.observeEvent(e), e.times...)
		} else if t.blamed = append(t.blamed, e.step); !slices.Contains(t.lastListed, e.step) {
			t.lastListed = nil // "the same step" would now seem to mean this one
		}

		switch {
		case e.restart >= t.cutAt:
			line += ", and stayed down"
		case e.restart > 0 && len(e.times) > len(e.servers):
			line += ", and last restarted at " + formatTime(e.restart)
		case e.restart > 0:
			line += ", and restarted at " + formatTime(e.restart)
		}
		if e.what == "exited" && e.restart-whole.to >= shortestStall {
			line += " (see restart.delay)"
		}
		if e.reason != "" {
			line += nextLine + "  " + strings.Join(strings.Fields(e.reason), " ")
		}
		lines = append(lines, line)
	}

	s.Text = strings.Join(lines, nextLine)
	return s, len(lines) > 1
}

const diskFilled = "filled up"

// noteFullDisks records, once for each disk of a process, that it has run out of space, and which files took the most.
func (l *Log) noteFullDisks(process string) {
	machine := l.world.MachineOf(process)
	for _, name := range l.world.Disks(machine) {
		disk, _ := l.world.Disk(machine, name) // the name is the world's own
		if disk.Stats().Overflows == 0 || slices.ContainsFunc(l.actions, func(m reachedMark) bool { return m.process == machine+"/"+name }) {
			continue
		}

		bytes, largest := map[string]int64{}, ""
		for _, file := range disk.List() {
			kind := "files named " + digits.ReplaceAllString(file, "*")
			if name == "wal" && digits.FindString(file) == file {
				kind = "WAL segments"
			}
			if bytes[kind] += disk.SizeOf(file); bytes[kind] >= bytes[largest] {
				largest = kind
			}
		}

		size := disk.Config().Size
		l.Acted(machine+"/"+name, fmt.Sprintf("%s: %s took %d%% of its %s", diskFilled, largest, 100*bytes[largest]/size, format.Bytes(size)))
	}
}
