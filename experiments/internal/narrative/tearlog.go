package narrative

import (
	"slices"

	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// tearState is what has happened to a torn page since the power cut.
type tearState uint8

const (
	untouched   tearState = iota
	overwritten           // before anything read it; a later mark may say with what
	readBack              // and no mark has called it damaged
	damaged
	repaired
)

// tear is one 8 KiB block that a power cut left as a mixture of versions.
type tear struct {
	instant
	machine, disk, file string
	block               int64
	page                page.ID
	isPage              bool   // the file is a data file
	fileID              uint64 // as the trace names the file; 0: the file is gone

	state   tearState
	process string      // whose read or write the next mark may explain
	repair  MarkMeaning // if repaired
}

// loggedPage is an argument list of Log.PageLogged.
type loggedPage struct {
	id    page.ID
	event int64
	end   page.LSN
	image bool
}

// tearLog follows each torn page through the reads, writes and marks after its power cut.
type tearLog struct {
	all       []*tear
	watched   []*tear // pages whose state can still change
	logged    []loggedPage
	crashes   []trace.Event // parallel to World.Crashes
	collected int           // crashes whose tears are in all
}

func (l *tearLog) crashed(e *trace.Event) { l.crashes = append(l.crashes, *e) }

// collect adds the tears of recent power cuts. The world reports them only after their events.
func (l *tearLog) collect(w *sim.World, system System) {
	for ; l.collected < len(l.crashes); l.collected++ {
		crash, event := w.Crashes()[l.collected], l.crashes[l.collected]
		for _, file := range crash.Files {
			for _, block := range file.Torn {
				t := &tear{instant: instant{int64(event.N), crash.At}, machine: crash.Machine, disk: crash.Disk, file: file.Name, block: block}
				if system.PageAt != nil {
					t.page, t.isPage = system.PageAt(file.Name, block)
				}

				l.all = append(l.all, t)
				if t.isPage {
					t.fileID = w.TracedFile(crash.Machine, crash.Disk, file.Name)
					l.watch(t)
				}
			}
		}
	}
}

// watch follows a page. If it was torn before, later accesses say nothing about that earlier tear,
// unless both are still waiting for the same repair.
func (l *tearLog) watch(t *tear) {
	l.watched = slices.DeleteFunc(l.watched, func(earlier *tear) bool {
		return earlier.fileID == t.fileID && earlier.block == t.block && earlier.state == readBack
	})
	l.watched = append(l.watched, t)
}

// access looks at a read or a write of a file.
func (l *tearLog) access(w *sim.World, e *trace.Event) {
	for _, t := range l.watched {
		start, process := uint64(t.block)*page.Size, w.ProcessOf(e.Who)
		inFile := e.A == t.fileID
		switch {
		case inFile && e.Kind == trace.Write && e.B == start && t.state != readBack:
			t.process = process
			if t.state == untouched {
				t.state = overwritten
			}
		case inFile && e.Kind == trace.Read && e.B <= start && start+page.Size <= e.B+e.Data && t.state == untouched:
			t.state, t.process = readBack, process
		case t.state == readBack && t.process == process: // a server verifies a page before its next disk call
			t.process = ""
		}
	}
}

// reach applies a mark to the pages that its process has just read or overwritten.
func (l *tearLog) reach(m reachedMark) {
	for _, t := range l.watched {
		switch {
		case t.process != m.process:
		case m.Event == PageDamaged && t.state == readBack:
			t.state, t.process = damaged, ""
		case m.Event != PageDamaged && t.state != readBack:
			t.state, t.repair = repaired, m.MarkMeaning
		}
	}
	l.watched = slices.DeleteFunc(l.watched, func(t *tear) bool { return t.state == repaired })
}

// stopped keeps the marks of a process's next boot from explaining what this one did.
func (l *tearLog) stopped(process string) {
	for _, t := range l.watched {
		if t.process == process {
			t.process = ""
		}
	}
}
