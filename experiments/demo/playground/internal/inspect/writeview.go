package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/demo/recording"
)

// WriteView shows where a write is at one moment. Those places decide whether it survives a power cut.
type WriteView struct {
	Client string  `json:"client"` // what the client knows
	Memory []Place `json:"memory"`
	Disk   []Place `json:"disk"`

	Recovers string `json:"recovers,omitempty"` // the server that recovers after a power cut
}

// Place is one line of a WriteView: a copy of the page, or a list of WAL records.
type Place struct {
	Server  string `json:"server"`
	Label   string `json:"label"`
	Sectors string `json:"sectors,omitempty"` // "o" for each old one, and "n" for each new one
	Boxes   []Box  `json:"boxes,omitempty"`
	Note    string `json:"note,omitempty"`
	Tone    string `json:"tone,omitempty"`    // "synced", "unsynced" or "alert"
	Fetched string `json:"fetched,omitempty"` // the peer that supplied the commit record
}

// Box is the kind and the label of a group of records. The kind is "old", "new", "commit", "image" or "missing", and "" for an empty position.
type Box [2]string

// The positions of a WAL's boxes.
const earlierBox, changeBox, commitBox, othersBox, laterBox = 0, 1, 2, 3, 4

// view draws the write at a time, with the writer's copies of the page.
func (w *Write) view(at time.Duration, copies *PageView) View {
	v := &WriteView{Client: w.client + " has no answer yet"}
	isDown := w.writer.Up.At(at) == 0
	if w.isAnswered(at) && w.run.Records[w.index].Acknowledged <= at {
		v.Client = w.client + " was told: committed"
	} else if w.isAnswered(at) {
		v.Client = "“committed” is on its way to " + w.client
	}

	// A server without a disk keeps a record until other servers have made it durable.
	onDisk := w.run.Stored(w.writer.Name, at)
	buffer := Place{Server: w.writer.Name, Label: "WAL buffer", Boxes: w.groupRecords(at, func(i int) bool {
		hasRestarted := w.writer.Up.Next(w.run.Records[i].Appended+1) <= at
		return !onDisk[i] && int64(i) >= w.run.Durable.At(at) && !hasRestarted
	})}
	for i, box := range buffer.Boxes {
		if box[0] == "old" { // other writes would only distract here
			buffer.Boxes[i] = Box{}
		}
	}
	pool := w.pagePlace("buffer pool", &copies.Pool, at)
	if isDown {
		pool.Note, pool.Tone, buffer.Note, buffer.Tone = "× lost", "alert", "× lost", "alert"
	}
	v.Memory = []Place{pool, buffer}

	_, logs := w.copies()
	for _, node := range logs {
		place := w.logPlace(node, at)
		isRestarting := w.isCut && node == w.writer && w.run.Nodes[w.run.Opened.At(w.run.Opened.Next(at))] == node
		if node.Up.At(at) == 0 && len(logs) > 1 && !isRestarting && place.Tone != "alert" {
			place.Note, place.Tone = "× down", "alert"
		}
		v.Disk = append(v.Disk, place)
	}
	if copies.File != nil {
		v.Disk = slices.Insert(v.Disk, min(1, len(logs)), w.pagePlace("data file", copies.File, at))
	}
	if copies.Buffer != nil {
		v.Disk = slices.Insert(v.Disk, min(1, len(logs)), w.pagePlace("double-write", copies.Buffer, at))
	}
	return View{Title: "Where the write is", Write: v}
}

// groupRecords draws the records, among those appended by a time, that a place has. Every place has the same positions.
func (w *Write) groupRecords(at time.Duration, has func(record int) bool) []Box {
	together := w.flushedTogether()
	var counts [laterBox + 1]int
	for i, r := range w.run.Records {
		switch {
		case r.Appended > at || r.Discarded <= at || !has(i):
		case i == w.change:
			counts[changeBox]++
		case i == w.index:
			counts[commitBox]++
		case slices.Contains(together, i):
			counts[othersBox]++
		case i < w.change:
			counts[earlierBox]++
		case i > w.index:
			counts[laterBox]++
		}
	}

	boxes := []Box{{"old", "earlier"}, {"new", "change"}, {"commit", "commit"}, {"commit", fmt.Sprint(counts[othersBox], " more")}, {"old", "later"}}
	for i, count := range counts {
		if count == 0 && counts[laterBox] > 0 && counts[earlierBox] > 0 && (i == changeBox || i == commitBox) {
			boxes[i] = Box{"missing", "missing"}
		} else if count == 0 {
			boxes[i] = Box{}
		}
	}
	if i := w.image; i >= 0 && w.run.Records[i].Appended <= at && at < w.run.Records[i].Discarded && has(i) {
		boxes[earlierBox] = Box{"image", "page image"}
	}
	if len(together) == 0 {
		return slices.Delete(boxes, othersBox, laterBox)
	}
	return boxes
}

// logPlace draws the WAL that a node has synced.
func (w *Write) logPlace(node *recording.Node, at time.Duration) Place {
	// The writer's log also has the records that survived a power cut without a flush. It reports them as durable after its recovery.
	stored := w.run.Stored(node.Name, at)
	has := func(i int) bool { return stored[i] || node == w.writer && int64(i) < w.run.Durable.At(at) }
	place := Place{Server: node.Name, Label: "WAL", Note: "no commit record", Boxes: w.groupRecords(at, has)}
	if node != w.writer && len(node.Applied) > 0 {
		place.Label = "standby's WAL"
	} else if node != w.writer {
		place.Label = fmt.Sprintf("WAL (zone %s)", node.Zone)
	}

	w.markGaps(place.Boxes, node, at, has)

	isSuspect := slices.ContainsFunc(w.syncedCopies(at), func(c walCopy) bool { return c.node == node && w.ignoresSyncs(node, c.Synced) })
	switch {
	case place.Boxes[commitBox][0] != "commit":
	case isSuspect && w.isLost:
		place.Note, place.Tone = "× the disk's sync was false", "alert"
		place.Boxes = w.groupRecords(at, func(i int) bool { return has(i) && w.run.Records[i].Discarded != w.run.Records[w.index].Discarded })
	case isSuspect:
		place.Note, place.Tone = "commit synced, says a faulty disk", "alert"
	case w.isLost:
		place.Note, place.Tone = "× synced, but not used by recovery", "alert"
	case slices.ContainsFunc(place.Boxes[:commitBox], func(b Box) bool { return b[0] == "missing" }):
		place.Note, place.Tone = "✓ synced, after a gap", "synced"
	default:
		place.Note, place.Tone = "✓ commit synced", "synced"
	}
	return place
}

// markGaps replaces each box of a node's WAL in which the node lacks a record, although it has a later one.
func (w *Write) markGaps(boxes []Box, node *recording.Node, at time.Duration, has func(record int) bool) {
	eventually, pageCopies := w.run.Stored(node.Name, recording.Never-1), w.run.Marks(node.Name, pageCopyMark)

	// A box that has some of its records shows them beside the gap.
	earlier, later := "gap", "gap"
	if boxes[earlierBox][0] != "" {
		earlier = "earlier, gap"
	}
	if boxes[len(boxes)-1][0] != "" {
		later = "gap, later"
	}

	hasLater := false
	for i, r := range slices.Backward(w.run.Records) {
		if r.Appended > at || r.Discarded <= at {
			continue
		}
		hasLater = hasLater || has(i)

		// A node does not need a record of another part of the volume, or one whose pages it has copied.
		copied := pageCopies.Next(r.Appended)
		isNeeded := eventually[i] || at < copied && copied != recording.Never
		switch {
		case has(i) || !hasLater || !isNeeded:
		case i == w.change:
			boxes[changeBox] = Box{"missing", "missing"}
		case i == w.index:
			boxes[commitBox] = Box{"missing", "missing"}
		case i < w.index:
			boxes[earlierBox] = Box{"missing", earlier}
		default:
			boxes[len(boxes)-1] = Box{"missing", later}
		}
	}
}

// pagePlace draws a copy of the page as old, as new, or as part of each. A new page includes the write.
func (w *Write) pagePlace(label string, c *PageCopy, at time.Duration) Place {
	state := strings.NewReplacer("dirty copy", "unwritten change", "does not have the page", "page not written yet").Replace(c.State)
	place := Place{Server: w.writer.Name, Label: label, Note: state}
	isNew := c.lsn >= w.record.End
	for _, sector := range c.Sectors {
		place.Sectors += map[bool]string{true: "o", false: "n"}[isNew == (sector == "bad")] // a bad sector is from another version than the header
	}

	if i := slices.IndexFunc(c.Rows, func(row string) bool { return strings.HasPrefix(row, w.row+" ") }); i >= 0 {
		place.Note, _, _ = strings.Cut(c.Rows[i], " (")

		// The copy has the row's newest version, which a later write may have made.
		if own := w.row + " " + w.value; isNew && !strings.HasPrefix(c.Rows[i], own+" (") {
			place.Note = own + " (overwritten)"
		}
	}
	isPending := !w.isCut && !w.isAnswered(at) && len(w.syncedCopies(at)) < max(1, w.commit.Required)
	if isNew && (isPending || !w.isLogged(at+1) || w.isLost) {
		place.Note += ", not committed"
	}
	if c.State == "torn" || slices.Contains(c.Sectors, "bad") {
		place.Note, place.Tone = "torn: part old, part new", "alert"
	} else if c.State == "not synced" {
		place.Note, place.Tone = place.Note+", written but not synced", "unsynced"
	}
	return place
}

// ignoresSyncs reports whether a fault makes the disk of a node's WAL acknowledge syncs or writes that it does not carry out.
func (w *Write) ignoresSyncs(node *recording.Node, at time.Duration) bool {
	return slices.ContainsFunc(w.run.Faults, func(f recording.Fault) bool {
		return f.FakesWALSyncs && slices.Contains(f.Nodes, node.Name) && f.From <= at && at <= f.To
	})
}
