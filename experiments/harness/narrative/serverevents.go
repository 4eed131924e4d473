package narrative

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/faults"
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
	finding *Finding      // nil if a step did it

	isSpread    bool // its times, or its restarts, differ
	isError     bool // the reason is a server's error
	isEssential bool // the design wants it among the highlights
}

// digits matches the numbers in the names of files.
var digits = regexp.MustCompile(`[0-9][0-9A-Fa-f/]*`)

// findServerEvents returns the events between the first fault and the final power cut, in order.
func (d *detector) findServerEvents() []*serverEvent {
	// A count hides when each server restarted, so only a long list gets counts.
	const mostLines = 12
	all := d.groupServerEvents(false)
	if len(all) > mostLines {
		all = d.groupServerEvents(true)
	}

	slices.SortStableFunc(all, func(a, b *serverEvent) int { return cmp.Compare(a.times[0].from, b.times[0].from) })
	for _, e := range all {
		if e.step == 0 {
			e.finding = d.observeEvent(e, all)
		}
	}
	return all
}

// groupServerEvents returns one event for each line of the statement.
func (d *detector) groupServerEvents(areTooMany bool) (all []*serverEvent) {
	add := func(server string, at time.Duration, e serverEvent) {
		// Without a fault, correct servers only take up their roles.
		if d.Passed && !slices.ContainsFunc(d.faults, func(f Step) bool { return f.From <= at }) && e.what != diskFilled {
			return
		}

		// A line counts the repetitions of one server, or names the servers that did the same at the same time.
		// A generated plan or a crash loop can have too many events for that, and its lines then count those of all servers.
		isSimultaneous := func(other *serverEvent) bool {
			return !other.isSpread && formatTime(other.times[0].from) == formatTime(at) && formatTime(other.restart) == formatTime(e.restart)
		}
		i := slices.IndexFunc(all, func(other *serverEvent) bool {
			isLarge, isAlone := len(d.Steps) > MaxRerunSteps, slices.Equal(other.servers, []string{server})
			switch {
			case other.what != e.what, other.step != e.step && !isLarge:
				return false
			case isAlone:
				return other.reason == e.reason || e.isError
			}
			endsAlike := (other.restart >= d.cutAt) == (e.restart >= d.cutAt)
			return other.reason == e.reason && (isSimultaneous(other) || areTooMany && endsAlike)
		})
		if i < 0 {
			i, all = len(all), append(all, &e)
		} else if !isSimultaneous(all[i]) {
			all[i].isSpread = true
		}
		known := all[i]
		known.servers, known.restart = union(known.servers, []string{server}), max(known.restart, e.restart)
		known.times, known.by = append(known.times, span{at, at}), append(known.by, server)
	}

	verbs := map[trace.Kind]string{trace.Kill: "got killed", trace.PowerOff: "lost power", trace.Exit: exited, trace.Panic: "panicked"}
	for _, o := range d.outages {
		if d.IsServer(o.Process) && !d.AfterFinalCrash(o.End.Event) {
			isError := o.Reason != nil && !errors.Is(o.Reason, faults.ErrShutDown)
			add(o.Process, o.from, serverEvent{what: verbs[o.EndedBy], reason: d.Reason(o.ExitReason()), isError: isError, step: o.Step, restart: o.to})
		}
	}
	for _, exit := range d.History.Exits {
		at := d.Log.TimeOf(exit.Event)
		endedProcess := slices.ContainsFunc(d.outages, func(o outage) bool { return o.Process == exit.Host && o.from == at })
		if !endedProcess && !d.AfterFinalCrash(exit.Event) {
			add(exit.Host, at, serverEvent{what: "restarted the engine", reason: d.Reason(exit.Reason), isError: true})
		}
	}
	for _, m := range d.Log.actions {
		if what, reason, _ := strings.Cut(m.Source, ": "); !d.AfterFinalCrash(m.event) {
			add(m.process, m.at, serverEvent{what: what, reason: reason, isEssential: m.Event == intervened})
		}
	}
	return all
}

// observeEvent returns the finding that reruns must repeat. The same servers must have the event again, and
// if possible for the same reason. That may differ: one torn page fails a checksum under one seed, and redo under another.
func (d *detector) observeEvent(e *serverEvent, all []*serverEvent) (own *Finding) {
	timesOf := func(server string) (spans []span) {
		for _, other := range all {
			for i, s := range other.times {
				if i == len(other.times)-1 {
					s.to = max(s.to, min(other.restart, d.cutAt)) // an exit lasts until the restart
				}
				if other.what == e.what && other.step == 0 && other.by[i] == server {
					spans = append(spans, s)
				}
			}
		}
		return spans
	}

	var parts []string
	var spans []span
	for _, server := range e.servers {
		own = d.count(server+" "+e.what, timesOf(server))
		parts, spans = append(parts, own.name), append(spans, own.spans...)
	}
	if len(parts) > 1 {
		own = d.count(e.what, spans)
		own.parts = parts
	}
	if e.isError {
		own.reason = "error: " + digits.ReplaceAllString(e.reason, "")
		d.effects[own.reason] = e.times
	}
	return own
}

const exited, diskFilled = "exited", "filled up"

// noteFullDisks records, once for each disk of a process, that it has run out of space, and which files took the most.
func (l *Log) noteFullDisks(process string) {
	if !slices.Contains(l.record.Processes, process) {
		return
	}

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
		text := fmt.Sprintf("%s: %s took %d%% of its %s", diskFilled, largest, 100*bytes[largest]/size, format.Bytes(size))
		if keptFor := l.keptFor[process]; name == "wal" && keptFor != nil && keptFor() != "" {
			text += ", and were kept for " + keptFor()
		}
		l.Acted(machine+"/"+name, text)
	}
}
