package inspect

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// filePage follows a page through a buffer pool and a data file.
type filePage struct {
	id        page.ID
	records   []*pagehistory.Record
	hasFiles  bool // the server has data files
	hasBuffer bool // and a double-write buffer

	logged int // how many of the records have been logged
	// How many of them precede the latest checkpoint that has begun, and the latest that has ended.
	begun, checkpointed int
	movedCheckpoint     bool // the latest event changed one of those counts

	buffer       *pagehistory.Version // in the double-write buffer, until the data file has synced it
	pool         *pagehistory.Version // nil unless the page is dirty
	fileState    string
	isTorn       bool // and no intact version has replaced it
	wasTorn      bool
	replacedTear bool                           // the latest write or power cut put an intact version in the place of a torn one
	stopped      bool                           // and has not changed the page since
	redo         map[*pagehistory.Record]string // what the latest recovery did
}

var fileStates = map[pagehistory.Kind]string{
	pagehistory.Written: "not synced", pagehistory.Synced: "synced", pagehistory.SyncLost: "sync lost", pagehistory.Survived: "write survived",
	pagehistory.Reverted: "write lost", pagehistory.Altered: "altered", pagehistory.Rejected: "damaged", pagehistory.Removed: "deleted",
}

func (p *filePage) apply(e pagehistory.Event) {
	for p.logged < len(p.records) && p.records[p.logged].Event < e.Number {
		p.logged++
	}
	if state, changes := fileStates[e.Kind]; changes {
		p.fileState = state
	}

	switch e.Kind {
	case pagehistory.Logged:
		p.pool, p.stopped = e.Pool, false
		p.logged += slices.Index(p.records[p.logged:], e.Record) + 1
	case pagehistory.Replayed, pagehistory.Skipped:
		if p.redo == nil {
			p.redo = map[*pagehistory.Record]string{}
		}
		p.pool, p.redo[e.Record] = e.Pool, e.RedoAction()
	case pagehistory.Written, pagehistory.Reverted:
		p.replacedTear = p.isTorn && p.isIntact(e.File)
		p.isTorn = p.isTorn && !p.replacedTear
		if p.lsnOf(e.File) >= p.lsnOf(p.pool) { // the page can change again while it is being written
			p.pool = nil
		}
	case pagehistory.Buffered:
		p.buffer = e.Buffer
	case pagehistory.Synced:
		if p.lsnOf(e.File) >= p.lsnOf(p.buffer) {
			p.buffer = nil
		}
	case pagehistory.CheckpointBegun:
		p.begun, p.movedCheckpoint = p.logged, p.begun != p.logged
	case pagehistory.CheckpointDone:
		p.checkpointed, p.movedCheckpoint = p.begun, p.checkpointed != p.begun
	case pagehistory.Stopped:
		if p.pool != nil {
			p.fileState = "needs redo"
		}
		p.pool, p.redo, p.stopped = nil, nil, true
	case pagehistory.Torn:
		p.isTorn, p.wasTorn = true, true
	case pagehistory.Repaired, pagehistory.Removed:
		p.isTorn = false
	}
}

func (p *filePage) lsnOf(v *pagehistory.Version) page.LSN { return page.LSNOf(p.id, v.Page()) }

// intended returns what the writer had at the LSN in a version's header.
func (p *filePage) intended(v *pagehistory.Version) *pagehistory.Version {
	lsn := p.lsnOf(v)
	for _, r := range slices.Backward(p.records[:p.logged]) {
		if r.End == lsn {
			return r.Content
		}
	}
	return nil
}

func (p *filePage) isIntact(v *pagehistory.Version) bool {
	return pagehistory.Differing(p.id, p.intended(v).Page(), v.Page()) == [pagehistory.Sectors]bool{}
}

func (p *filePage) state() (label string, rank int) {
	switch {
	case !p.hasFiles:
		return "", 0
	case p.isTorn:
		return "torn", 4
	case p.fileState == "damaged":
		return p.fileState, 4
	case p.pool != nil:
		label, rank = "dirty", 2
	case p.fileState != "synced" && p.fileState != "":
		label, rank = p.fileState, 1
	default:
		label = "clean"
	}
	if p.wasTorn {
		return label + ", was torn", 3
	}
	return label, rank
}

var sentences = map[pagehistory.Kind]string{
	pagehistory.Written:         "The server writes the page to its data file, where it is not durable until the next sync.",
	pagehistory.Synced:          "The server syncs the data file, which makes this version of the page durable.",
	pagehistory.SyncLost:        "The server syncs the data file, but some of the file's sectors do not reach the disk.",
	pagehistory.Read:            "The server reads the page from its data file.",
	pagehistory.Rejected:        "What the server has read fails its checksum or header check, so the page cannot be used.",
	pagehistory.Stopped:         "The server stops, and loses its buffer pool.",
	pagehistory.Reverted:        "The power cut undoes the page's unsynced write as a whole, so it does not tear the page.",
	pagehistory.Survived:        "The page's last write was not synced, but all of it happened to reach the disk before the power cut.",
	pagehistory.Altered:         "A disk fault has changed the page in its file.",
	pagehistory.Removed:         "The page is gone, because its file was deleted or truncated.",
	pagehistory.Buffered:        "The server writes a copy of the page to the double-write buffer, and syncs that before it touches the data file.",
	pagehistory.CheckpointBegun: "A checkpoint begins. It will write and sync the page's changes so far.",
	pagehistory.CheckpointDone:  "The checkpoint ends. Redo will start here, and needs none of the records before it.",
}

var repairs = map[pagehistory.Fate]string{
	pagehistory.BeforeRedo: "it was overwritten before redo began",
	pagehistory.Restored:   "it was restored from ",
	pagehistory.FromImage:  "redo restored it from its full-page image in the WAL",
	pagehistory.Rebuilt:    "redo rebuilt it, starting from the WAL record that created it",
}

func (p *filePage) sentence(events []pagehistory.Event) string {
	e := events[len(events)-1]
	switch kind, r := e.Kind, e.Record; {
	case kind == pagehistory.Logged && r.Image:
		return fmt.Sprintf("The server changes the page in its buffer pool, and logs %s with a full-page image.", nameRecords(events))
	case kind == pagehistory.Logged:
		return fmt.Sprintf("The server changes the page in its buffer pool, and logs %s.", nameRecords(events))

	case kind == pagehistory.Replayed && r.Image:
		return fmt.Sprintf("Redo restores the full-page image at LSN %v into the buffer pool, whatever the data file holds.", r.End)
	case kind == pagehistory.Replayed && r.Init:
		return fmt.Sprintf("Redo creates the page anew from %s, whatever the data file holds.", nameRecords(events))
	case kind == pagehistory.Replayed:
		return fmt.Sprintf("Redo replays %s.", nameRecords(events))
	case kind == pagehistory.Skipped:
		return fmt.Sprintf("The page LSN is already %v, so redo skips %s.", p.lsnOf(e.Pool), nameRecords(events))

	case kind == pagehistory.Torn && e.Tear.ByKill:
		return "The kill tears the page: its write ends halfway, and the rest keeps the older version."
	case kind == pagehistory.Torn:
		return "The power cut tears the page: only some of its unsynced sectors reached the disk."
	case kind == pagehistory.Repaired:
		return "The torn page is repaired: " + repairs[e.Tear.Fate] + e.Tear.Source + "."
	case kind == pagehistory.Read && p.isTorn:
		return "The server reads the torn page from its data file."
	case kind == pagehistory.Reverted && p.replacedTear:
		return "The power cut undoes the torn write, which was never synced. By chance, the file has an intact version again."
	case kind == pagehistory.Written && p.replacedTear && p.buffer != nil:
		return "The server overwrites the torn page with its intact copy from the double-write buffer."
	case (kind == pagehistory.CheckpointBegun || kind == pagehistory.CheckpointDone) && !(p.movedCheckpoint && p.hasFiles):
		return ""
	case kind == pagehistory.Written && p.isTorn:
		return "The server writes the page back with the damage of the tear still in it."
	}
	return sentences[e.Kind]
}
