package pagehistory

import (
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Layout returns the database page in an 8 KiB block of a file, or false if that is no data file.
type Layout func(file string, block int64) (page.ID, bool)

// HoldsPages reports whether a tear in a file counts as a torn page. A nil Layout has no such files.
// A volume server names its files by number, which hides those that hold WAL, so all of them count.
func (l Layout) HoldsPages(file string) bool {
	return l.identifiesPages(file) || l != nil && strings.HasPrefix(file, "data-")
}

func (l Layout) identifiesPages(file string) (ok bool) {
	if l != nil {
		_, ok = l(file, 0)
	}
	return ok
}

// RelationFiles is the Layout of package local: "rel-N", and "rel-N_vm" for a visibility map.
func RelationFiles(file string, block int64) (page.ID, bool) {
	name, isRelation := strings.CutPrefix(file, "rel-")
	if !isRelation {
		return page.ID{}, false
	}
	digits, isMap := strings.CutSuffix(name, "_vm")
	n, err := strconv.ParseUint(digits, 10, 31)

	id := page.ID{Rel: page.Rel(n), Block: uint32(block)}
	if isMap {
		id.Rel = id.Rel.VM()
	}
	return id, err == nil
}

// See records one event of the trace.
func (h *History) See(e *trace.Event) {
	h.Settle()
	h.event = *e

	switch e.Kind {
	case trace.Read, trace.Write:
		h.access = h.world.LastAccess()
		h.accessTears()
		h.accessCopies()
		h.noteBatch()
	case trace.Mark:
		h.noteCheckpoint()
	case trace.Sync:
		h.access = h.world.LastAccess()
	case trace.Boot:
		h.restarted(h.world.ProcessOf(e.Who))
	case trace.Kill, trace.Exit:
		h.stop(h.world.MachineOf(h.world.ProcessOf(e.Who)))
	case trace.PowerOff:
		h.stop(h.world.Machines()[e.A])
	}
}

// Settle records the effects of the latest event, which the world shows only afterwards. The caller does so when the run ends.
func (h *History) Settle() {
	switch h.event.Kind {
	case trace.Sync:
		h.synced()
		h.batchSynced()
	case trace.Crash:
		h.collectPowerCuts()
		h.noteRemovals()
	case trace.Fault:
		h.collectTornWrites()
		h.noteAlterations()
	case trace.Name:
		h.noteRemovals()
	}
}

func (h *History) accessed() Place { return Place{h.access.Machine, h.access.Disk, h.access.File} }

// accessCopies adds a read or a write to each page that it overlaps.
func (h *History) accessCopies() {
	a := h.access
	if h.TearsOnly || !h.layout.identifiesPages(a.File) {
		return
	}
	if a.Length == 0 { // it may be a truncation
		h.noteRemovals()
		return
	}

	for block := a.Offset / page.Size; block*page.Size < a.Offset+a.Length; block++ {
		id, _ := h.layout(a.File, block)
		c := h.copyOn(a.Machine, id)
		wasKnown := c.inFile != nil
		c.Place = h.accessed()
		differs := h.reread(c)

		if h.event.Kind == trace.Write {
			c.unsynced = h.event.N
			h.add(c, Event{Kind: Written})
			continue
		}
		if wasKnown && differs {
			h.add(c, Event{Kind: Altered})
		}
		h.add(c, Event{Kind: Read})
	}
}

func (h *History) synced() {
	for _, c := range h.Copies {
		if c.unsynced == 0 || c.unsynced > h.access.Began || c.Place != h.accessed() {
			continue
		}
		c.unsynced = 0
		if h.access.LostSectors() > 0 {
			h.add(c, Event{Kind: SyncLost})
		} else {
			h.add(c, Event{Kind: Synced})
		}
	}
}

var checkpointMarks = map[uint64]Kind{sim.MarkKey("checkpoint.begun"): CheckpointBegun, sim.MarkKey("checkpoint.done"): CheckpointDone}

func (h *History) noteCheckpoint() {
	if len(h.Copies) == 0 {
		return
	}
	kind, isCheckpoint := checkpointMarks[h.event.Data]
	if !isCheckpoint {
		return
	}

	machine := h.world.MachineOf(h.world.ProcessOf(h.event.Who))
	for _, c := range h.Copies {
		if c.Machine == machine {
			h.add(c, Event{Kind: kind})
		}
	}
}

func (h *History) stop(machine string) {
	delete(h.batches, machine)
	for _, c := range h.Copies {
		if c.Machine == machine && c.inMemory {
			c.inMemory = false
			h.add(c, Event{Kind: Stopped})
		}
	}
}

// noteAlterations adds an event to each page that has changed in its file.
func (h *History) noteAlterations() {
	for _, c := range h.Copies {
		if c.File != "" && h.reread(c) {
			h.add(c, Event{Kind: Altered})
		}
	}
	h.noteRemovals()
}

func (h *History) noteRemovals() {
	var first [1]byte
	for _, c := range h.Copies {
		if c.inFile != nil && !h.peek(c.Place, c.ID, first[:]) {
			c.inFile, c.unsynced = nil, 0
			h.add(c, Event{Kind: Removed})
		}
	}

	h.unwatch(func(t *Tear) bool {
		disk, err := h.world.Disk(t.Machine, t.Disk)
		isGone := err != nil || !slices.Contains(disk.List(), t.File)
		if isGone && t.Fate == NotRead {
			t.Fate = Discarded
		}
		return isGone && t.Fate != ReadBack // redo may yet make that page anew
	})
}

// reread updates a copy from its file, and reports whether it has changed.
func (h *History) reread(c *Copy) bool {
	var p page.Page
	previous := c.inFile
	c.inFile = nil
	if h.peek(c.Place, c.ID, p[:]) {
		c.inFile = newVersion(&p, previous)
	}
	return c.inFile != previous
}

// peek reads the start of a page, and reports whether its file reaches that far.
func (h *History) peek(at Place, id page.ID, b []byte) bool {
	disk, err := h.world.Disk(at.Machine, at.Disk)
	return err == nil && disk.Peek(at.File, b, int64(id.Block)*page.Size) > 0
}
