package story

import (
	"fmt"
	"strings"
	"time"

	"tornpage/sim"
	"tornpage/sim/trace"
)

// The raw log has so many lines before and after the failure showed.
const (
	linesBefore = 1200
	linesAfter  = 300
)

// rawLog keeps the events around the failure, in words.
type rawLog struct {
	seen      uint64 // the failure
	event     uint64 // the last one
	processes []string
	machines  []string
	marks     map[uint64]string
	lines     []Line
	after     int
	all       uint64 // lines there were
}

func (l *rawLog) look(w *sim.World) {
	l.processes, l.machines = w.Processes(), w.Machines()
	l.marks = map[uint64]string{}
}

// say is a line that a process logged.
func (l *rawLog) say(at time.Duration, process, line string) {
	l.add(fmt.Sprintf("%v %s logs: %s", at, process, line))
}

func (l *rawLog) add(text string) {
	l.all++
	if l.event > l.seen {
		if l.after == linesAfter {
			return
		}
		l.after++
	} else if len(l.lines) == 2*linesBefore { // half of it at a time
		l.lines = l.lines[:copy(l.lines, l.lines[linesBefore:])]
	}
	l.lines = append(l.lines, Line{l.event, text})
}

// kept are the lines of a story.
func (l *rawLog) kept() []Line {
	return l.lines[max(0, len(l.lines)-l.after-linesBefore):]
}

// hear adds an event. What tasks do between two of them says nothing to people.
func (l *rawLog) hear(w *sim.World, who string, e *trace.Event) {
	l.event = e.N
	text := ""
	switch e.Kind {
	case trace.TaskRun, trace.TaskStart, trace.TaskEnd, trace.Timer, trace.Name:
		return
	case trace.Send, trace.Drop:
		text = fmt.Sprintf("%s %v to %s, %d bytes", who, e.Kind, l.processes[e.A], e.B)
	case trace.Deliver:
		text = fmt.Sprintf("%s receives from %s, %d bytes", who, l.processes[e.A], e.B)
	case trace.Connect, trace.Break:
		text = fmt.Sprintf("%s %v %s", who, e.Kind, l.processes[e.A])
	case trace.Read, trace.Write:
		disk, file := lastFile(w)
		text = fmt.Sprintf("%s %v %s/%s at %d", who, e.Kind, disk, file, e.B)
	case trace.Sync:
		disk, file := lastFile(w)
		text = fmt.Sprintf("%s sync %s/%s", who, disk, file)
	case trace.Mark:
		text = fmt.Sprintf("%s mark %s", who, l.mark(w, e.Data))
	case trace.PowerOff:
		text = "power-off " + l.machines[e.A]
	case trace.Boot, trace.Kill, trace.Exit, trace.Panic:
		text = fmt.Sprintf("%s %v, boot %d", who, e.Kind, e.A)
	default:
		text = strings.TrimSpace(who + " " + e.Kind.String())
	}
	l.add(fmt.Sprintf("%v %s", time.Duration(e.At), text))
}

// mark is the name of a mark.
func (l *rawLog) mark(w *sim.World, key uint64) string {
	if l.marks[key] == "" {
		for name := range w.Marks() {
			l.marks[sim.MarkKey(name)] = name
		}
	}
	return l.marks[key]
}

// lastFile returns the file of the latest read, write or sync.
func lastFile(w *sim.World) (disk, file string) {
	access := w.LastAccess()
	return access.Machine + "/" + access.Disk, access.File
}
