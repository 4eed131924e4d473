package narrative

import (
	"cmp"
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
	replaced // with what, its repair says
)

// tear is one 8 KiB block that a power cut or a kill left as a mixture of versions.
type tear struct {
	Instant                  // of the power cut
	final               bool // that was the final one
	byKill              bool
	machine, disk, file string
	block               int64
	page                page.ID
	isPage              bool   // the file is a data file
	fileID              uint64 // as the trace names the file; 0: the file is gone

	state    tearState
	reader   string      // the process that read it first
	verifier uint64      // the task that did, until its next disk call
	writer   string      // the process that has overwritten it, during that boot
	repair   MarkMeaning // of the first mark after that write
}

// loggedPage is a WAL record from which redo can make a page without reading it.
type loggedPage struct {
	id    page.ID
	event int64
	end   page.LSN
	image bool
}

// tearLog follows each torn page through the reads, writes and marks after its power cut.
type tearLog struct {
	all             []*tear
	watched         []*tear // pages whose state can still change
	logged          []loggedPage
	collected       int // power cuts whose tears are in all
	collectedWrites int // the same for torn writes
}

// collect adds the tears of recent power cuts and kills. The world reports them only after their events.
func (l *tearLog) collect(r *Record) {
	for _, cut := range r.PowerCuts[l.collected:] {
		for _, crash := range r.disksOf(cut) {
			for _, file := range crash.Files {
				for _, block := range file.Torn {
					l.add(r, &tear{Instant: cut.Instant, final: cut.Final, machine: cut.Machine, disk: crash.Disk, file: file.Name, block: block})
				}
			}
		}
	}
	l.collected = len(r.PowerCuts)

	writes := r.writesTornInBlock()
	for _, w := range writes[l.collectedWrites:] {
		block, _ := w.Page()
		l.add(r, &tear{Instant: Instant{int64(w.Event), w.At}, byKill: true, machine: w.Machine, disk: w.Disk, file: w.File, block: block})
	}
	l.collectedWrites = len(writes)
	slices.SortStableFunc(l.all, func(a, b *tear) int { return cmp.Compare(a.Event, b.Event) })
}

func (l *tearLog) add(r *Record, t *tear) {
	l.all = append(l.all, t)
	if t.page, t.isPage = r.pageAt(t.file, t.block); t.isPage {
		t.fileID = r.world.TracedFile(t.machine, t.disk, t.file)
		l.watched = append(l.watched, t)
	}
}

// access looks at a read or a write of a file.
func (l *tearLog) access(w *sim.World, e *trace.Event) {
	for _, t := range l.watched {
		if t.verifier == currentTask(w) { // a task verifies a page before its next disk call
			t.verifier = 0
		}
		if e.A != t.fileID {
			continue
		}

		start := uint64(t.block) * page.Size
		switch {
		case e.Kind == trace.Write && e.B == start:
			t.writer = w.ProcessOf(e.Who)
			if t.state == untouched {
				t.state = overwritten
			}
		case e.Kind == trace.Read && e.B <= start && start+page.Size <= e.B+e.Data && t.state == untouched:
			t.state, t.reader, t.verifier = readBack, w.ProcessOf(e.Who), currentTask(w)
		}
	}
}

// reach applies a mark to the page that its task has just read, or to those that its process has overwritten.
func (l *tearLog) reach(w *sim.World, m reachedMark) {
	for _, t := range l.watched {
		switch {
		case m.Event == PageDamaged:
			if t.verifier != 0 && t.verifier == currentTask(w) {
				t.state, t.verifier = damaged, 0
			}
		case t.writer == m.process && (m.Event != PagesRedone || t.state != readBack):
			t.state, t.repair = replaced, m.MarkMeaning
		}
	}
	l.watched = slices.DeleteFunc(l.watched, func(t *tear) bool { return t.state == replaced })
}

// restarted keeps the marks of a process's new boot from explaining what the previous one did.
func (l *tearLog) restarted(process string) {
	// A page that a kill tore is not synced. A later power cut may undo its write, which is no repair.
	l.watched = slices.DeleteFunc(l.watched, func(t *tear) bool { return t.state == damaged && t.byKill })
	l.watched = slices.DeleteFunc(l.watched, func(t *tear) bool { return t.state == readBack && t.reader == process })
	for _, t := range l.watched {
		if t.writer == process {
			t.writer = ""
		}
	}
}

// currentTask returns the number of the running task plus one, or 0 in a handler.
func currentTask(w *sim.World) uint64 {
	if task := w.CurrentTask(); task != nil {
		return uint64(task.ID()) + 1
	}
	return 0
}
