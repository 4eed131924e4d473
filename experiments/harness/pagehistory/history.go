// Package pagehistory follows database pages through a simulated run: their WAL records, and on each
// machine their writes, syncs, tears, reads and repair. Statements, failure reports, demos and the
// playground's inspector all read it. It changes nothing in a run.
//
// A torn page is an 8 KiB page of a data file that a power cut or a kill left as a mixture of versions.
// Such a mixture in any other file, such as a log, is a torn block.
//
// The caller passes every event of the trace to See. The writer, redo and storage nodes
// report the rest, through methods that accept a nil History.
//
// This package is not supported API and may change in any release.
package pagehistory

import (
	"slices"
	"sort"
	"time"

	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// History is what happened to the pages of one run.
type History struct {
	// TearsOnly saves time and memory: Copies stays empty, and records have no Content.
	TearsOnly bool

	Tears  []*Tear // in order
	Copies []*Copy // in order of their first event

	world   *sim.World
	layout  Layout
	records map[page.ID][]*Record
	live    []*Record // that no recovery has discarded, in LSN order
	copies  map[copyKey]*Copy
	watched []*Tear // pages whose fate can still change

	batches map[string]map[page.ID]*Version // written to each machine's double-write buffer, but not synced

	event               trace.Event    // the latest one
	access              sim.FileAccess // of the latest read, write or sync
	crashes, tornWrites int            // how many of the world's have been collected
}

type copyKey struct {
	machine string
	id      page.ID
}

// Record is a WAL record's change of one page.
type Record struct {
	End       page.LSN
	Operation string
	XID       uint32
	Bytes     int  // of the whole record
	Image     bool // it has a full-page image
	Init      bool // it initializes the page

	Event   uint64
	Lost    uint64   // the event at which a recovery ended the WAL before it, or 0
	Content *Version // the page after the change
}

// IsLost reports whether a recovery had discarded the record before an event.
func (r *Record) IsLost(event uint64) bool { return r.Lost != 0 && r.Lost < event }

// Copy is one page on one machine.
type Copy struct {
	ID page.ID
	Place
	Events []Event

	inFile   *Version
	unsynced uint64 // the event of the latest write, until a sync covers it
	inMemory bool   // the running process has changed the page
}

// Place names a file. Disk and File are empty for a page that never reached a data file.
type Place struct{ Machine, Disk, File string }

// Kind says what happened to a Copy.
type Kind uint8

// The kinds of event.
const (
	Logged          Kind = iota + 1 // the writer changed the page in its buffer pool
	Replayed                        // redo applied a record
	Skipped                         // redo left out a record, because of the page LSN
	Written                         // to the data file
	Synced                          // a sync covered the latest write
	SyncLost                        // a sync left sectors of the file in the page cache only
	Read                            // from the data file
	Rejected                        // what was read failed its verification
	Stopped                         // the process ended, or its machine lost power
	Torn                            // by a power cut or a kill
	Reverted                        // a power cut undid whole writes
	Survived                        // a power cut kept all of an unsynced write
	Altered                         // the file changed without a write, through a disk fault
	Removed                         // the file was deleted or truncated
	Repaired                        // the server is known to have replaced a torn page
	DeltaStored                     // a storage node added a record to the page's chain
	ImageStored                     // a storage node has a whole version of the page
	Buffered                        // the double-write buffer has a durable copy of the page
	CheckpointBegun                 // on the page's machine
	CheckpointDone
)

// Event is one step in the life of a Copy.
type Event struct {
	Kind   Kind
	Number uint64 // of the trace's latest event
	At     time.Duration
	File   *Version // the page in the data file afterwards, or nil

	Record *Record  // that was logged, replayed, skipped or stored
	Pool   *Version // the page in the buffer pool after that record, unless it was stored
	Buffer *Version // of Buffered
	Tear   *Tear    // of Torn and Repaired
}

// RedoAction says in one word what redo did with the record of a Replayed or Skipped event.
func (e Event) RedoAction() string {
	switch {
	case e.Kind == Skipped:
		return "skipped"
	case e.Record.Image:
		return "restored"
	}
	return "replayed"
}

// Attach starts the history of a world that has not run yet. layout is nil for a system without pages.
func (h *History) Attach(w *sim.World, layout Layout) {
	*h = History{TearsOnly: h.TearsOnly, world: w, layout: layout, records: map[page.ID][]*Record{}, copies: map[copyKey]*Copy{}}
	h.batches = map[string]map[page.ID]*Version{}
}

// IsDetailed reports whether the history keeps every event of every page.
func (h *History) IsDetailed() bool { return h != nil && !h.TearsOnly }

// Records returns a page's WAL records in the order of their logging, with those that were lost.
func (h *History) Records(id page.ID) []*Record { return h.records[id] }

// Copy returns a page on a machine, or nil.
func (h *History) Copy(machine string, id page.ID) *Copy { return h.copies[copyKey{machine, id}] }

// FileAt returns the page as its data file had it after an event, or nil. c may be nil.
func (c *Copy) FileAt(event uint64) *Version {
	if c == nil || c.Events[0].Number > event {
		return nil
	}
	later := sort.Search(len(c.Events), func(i int) bool { return c.Events[i].Number > event })
	return c.Events[later-1].File
}

// Logged is called for each page that a record of the writer changes.
func (h *History) Logged(process string, id page.ID, r Record, p *page.Page) {
	if h == nil {
		return
	}

	// A server that changes a page which it had rejected has replaced it with zeros. No later recovery brings its rows back.
	h.unwatch(func(t *Tear) bool { return t.Fate == NotRepaired && t.Page == id && t.reader == process })
	if h.TearsOnly && !r.Image && !r.Init {
		return
	}

	kept := r
	kept.Event = h.event.N

	if !h.TearsOnly {
		var previous *Version
		if all := h.records[id]; len(all) > 0 {
			previous = all[len(all)-1].Content
		}
		kept.Content = sealedVersion(id, p, previous)
		h.changed(process, id, Event{Kind: Logged, Record: &kept, Pool: kept.Content})
	}
	h.records[id], h.live = append(h.records[id], &kept), append(h.live, &kept)
}

// Recovered is called when a writer has found the end of the WAL. Later LSNs will be used again.
func (h *History) Recovered(end page.LSN) {
	for h != nil && len(h.live) > 0 && h.live[len(h.live)-1].End > end {
		h.live[len(h.live)-1].Lost = h.event.N
		h.live = h.live[:len(h.live)-1]
	}
}

// Replayed is called when redo has applied a record to a page, or has skipped it.
func (h *History) Replayed(process string, id page.ID, end page.LSN, p *page.Page, applied bool) {
	if h != nil && applied {
		h.redone(process, id, end)
	}
	if r := h.recordAt(id, end); r != nil {
		e := Event{Kind: Skipped, Record: r, Pool: sealedVersion(id, p, r.Content)}
		if applied {
			e.Kind = Replayed
		}
		h.changed(process, id, e)
	}
}

// Stored is called when a storage node has a new delta of a page, or an image as of an LSN.
func (h *History) Stored(process string, id page.ID, lsn page.LSN, isDelta bool) {
	if r := h.recordAt(id, lsn); r != nil {
		e := Event{Kind: ImageStored, Record: r}
		if isDelta {
			e.Kind = DeltaStored
		}
		h.changed(process, id, e)
	}
}

// recordAt returns the latest record of a page that ends at or before an LSN, in a detailed history.
func (h *History) recordAt(id page.ID, lsn page.LSN) *Record {
	if !h.IsDetailed() {
		return nil
	}
	for _, r := range slices.Backward(h.records[id]) {
		if r.End == lsn || r.End < lsn && r.Lost == 0 {
			return r
		}
	}
	return nil
}

// changed adds an event that took place in a process's memory.
func (h *History) changed(process string, id page.ID, e Event) {
	c := h.copyOn(h.world.MachineOf(process), id)
	c.inMemory = true
	h.add(c, e)
}

// copyOn finds or creates a copy. The caller must add an event to a new one.
func (h *History) copyOn(machine string, id page.ID) *Copy {
	c := h.Copy(machine, id)
	if c == nil {
		c = &Copy{ID: id, Place: Place{Machine: machine}}
		h.copies[copyKey{machine, id}], h.Copies = c, append(h.Copies, c)
	}
	return c
}

// add appends an event to a copy, which may be nil.
func (h *History) add(c *Copy, e Event) {
	if c == nil {
		return
	}
	e.Number, e.At, e.File = h.event.N, time.Duration(h.event.At), c.inFile
	if e.Record != nil { // the trace has no event for it, and time may have passed since the latest one
		e.At = h.world.Now()
	}
	c.Events = append(c.Events, e)
}
