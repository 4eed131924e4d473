package pagehistory

import (
	"slices"
	"time"

	"tornpage/engine/page"
	"tornpage/sim/trace"
)

// Fate is what has become of a torn page.
type Fate uint8

// The fates. From BeforeRedo on, the server has said how it replaced the page.
const (
	NotRead      Fate = iota
	Discarded         // with its file, before anything read it
	Overwritten       // before anything read it
	ReadBack          // and the server reported no damage
	Undetermined      // its reader later reported damage, but perhaps of another page
	NotRepaired       // it failed its verification
	BeforeRedo        // overwritten before redo began
	Restored          // from Tear.Source
	FromImage         // by redo, from a full-page image
	Rebuilt           // by redo, from a record that initializes the page
)

// Tear is one 8 KiB block that a power cut or a kill left as a mixture of versions.
type Tear struct {
	Place
	Block  int64
	Event  uint64
	At     time.Duration
	ByKill bool

	IsPage bool // the Layout knows which; otherwise the remaining fields are zero
	Page   page.ID
	Fate   Fate
	Source string
	// Undone is when a power cut took back the unsynced write that a kill had torn, after the page had failed its verification.
	Undone time.Duration

	reader    string // the process that read it
	task      uint64 // the task that did
	verifying bool   // that task has made no other disk call since
	writer    string // the process that has overwritten it, during that boot
}

func (h *History) collectPowerCuts() {
	for _, crash := range h.world.Crashes()[h.crashes:] {
		h.crashes++
		for _, file := range crash.Files {
			for _, block := range file.Torn {
				h.addTear(&Tear{Place: Place{crash.Machine, crash.Disk, file.Name}, Block: block, At: crash.At})
			}
		}

		for _, t := range h.Tears {
			isDamaged := t.ByKill && t.Fate == NotRepaired && t.Undone == 0 && t.Machine == crash.Machine && t.Disk == crash.Disk
			if p := new(page.Page); isDamaged && h.peek(t.Place, t.Page, p[:]) && page.Verify(t.Page, p, true) == nil {
				t.Undone = crash.At
			}
		}

		for _, c := range h.Copies {
			// The machine's next disk has already lost power, but its tears are not listed yet.
			if c.Machine != crash.Machine || c.Disk != crash.Disk {
				continue
			}
			if h.reread(c) {
				h.add(c, Event{Kind: Reverted})
			} else if c.unsynced != 0 && c.Events[len(c.Events)-1].Kind != Torn {
				h.add(c, Event{Kind: Survived})
			}
			c.unsynced = 0
		}
	}
}

func (h *History) collectTornWrites() {
	for _, w := range h.world.TornWrites()[h.tornWrites:] {
		h.tornWrites++
		if block, isInBlock := w.Page(); isInBlock {
			h.addTear(&Tear{Place: Place{w.Machine, w.Disk, w.File}, Block: block, At: w.At, ByKill: true})
		}
	}
}

func (h *History) addTear(t *Tear) {
	t.Event = h.event.N
	h.Tears = append(h.Tears, t)
	if !h.layout.identifiesPages(t.File) {
		return
	}

	t.Page, t.IsPage = h.layout(t.File, t.Block)
	h.watched = append(h.watched, t)
	if c := h.Copy(t.Machine, t.Page); c != nil {
		h.reread(c)
		h.add(c, Event{Kind: Torn, Tear: t})
	}
}

// accessTears applies a read or a write to the torn pages that it overlaps. A page may be read in several calls.
func (h *History) accessTears() {
	a, task := h.access, h.currentTask()
	for _, t := range h.watched {
		if t.task == task { // a task verifies a page before it turns to another one
			t.verifying = false
		}
		start := t.Block * page.Size
		if t.Place != h.accessed() || max(start, a.Offset) >= min(start+page.Size, a.Offset+a.Length) {
			continue
		}

		switch process := h.world.ProcessOf(h.event.Who); {
		case h.event.Kind == trace.Write:
			t.writer = process
			if t.Fate == NotRead {
				t.Fate = Overwritten
			}
		case t.Fate == NotRead, t.Fate == ReadBack && t.writer == "":
			t.Fate, t.reader, t.task, t.verifying = ReadBack, process, task, task != 0
		}
	}
}

// Damaged is called when the page that the running task has just read fails its verification.
func (h *History) Damaged() {
	if a := h.access; h.layout.identifiesPages(a.File) {
		id, _ := h.layout(a.File, a.Offset/page.Size)
		h.add(h.Copy(a.Machine, id), Event{Kind: Rejected})
	}

	task := h.currentTask()
	isKnown := slices.ContainsFunc(h.watched, func(t *Tear) bool { return t.task == task && t.verifying })
	for _, t := range h.watched {
		switch {
		case t.task != task || t.Fate != ReadBack:
		case t.verifying:
			t.Fate, t.verifying = NotRepaired, false
		case !isKnown:
			t.Fate = Undetermined
		}
	}
}

// Replaced says how a process made the torn pages that it has overwritten so far: BeforeRedo, Restored from a source, or Rebuilt by redo.
func (h *History) Replaced(process string, how Fate, source string) {
	h.unwatch(func(t *Tear) bool {
		startedFromTornPage := how == Rebuilt && (t.Fate == ReadBack || t.Fate == Undetermined)
		if t.writer != process || startedFromTornPage {
			return false
		}

		t.Fate, t.Source = how, source
		if how == Rebuilt && h.hasImage(t) {
			t.Fate = FromImage
		}
		h.add(h.Copy(t.Machine, t.Page), Event{Kind: Repaired, Tear: t})
		return true
	})
}

// redone notes a record with which redo replaces a torn page that something else, such as a snapshot, has read before.
func (h *History) redone(process string, id page.ID, end page.LSN) {
	replaces := func(r *Record) bool { return r.End == end && r.Lost == 0 && (r.Image || r.Init) }
	for _, t := range h.watched {
		if t.Page == id && t.Fate == ReadBack && t.Machine == h.world.MachineOf(process) && slices.ContainsFunc(h.records[id], replaces) {
			if t.Fate = Rebuilt; h.hasImage(t) {
				t.Fate = FromImage
			}
		}
	}
}

// hasImage reports whether redo last made a torn page from a full-page image, and not from a record that initializes it.
func (h *History) hasImage(t *Tear) bool {
	for _, r := range slices.Backward(h.records[t.Page]) {
		if (r.Image || r.Init) && r.Event < t.Event && r.Lost == 0 {
			return r.Image
		}
	}
	return false
}

// restarted keeps a process's new boot from explaining what the previous one did.
func (h *History) restarted(process string) {
	h.unwatch(func(t *Tear) bool {
		if t.writer == process {
			t.writer = ""
		}
		// A page that a kill tore is not synced. A later power cut may undo its write, which is no repair.
		return t.Fate == NotRepaired && t.ByKill || t.Fate == ReadBack && t.reader == process
	})
}

func (h *History) unwatch(isSettled func(*Tear) bool) {
	h.watched = slices.DeleteFunc(h.watched, isSettled)
}

// currentTask returns the number of the running task plus one, or 0 in a handler.
func (h *History) currentTask() uint64 {
	if task := h.world.CurrentTask(); task != nil {
		return uint64(task.ID()) + 1
	}
	return 0
}
