package shelltest

import (
	"fmt"
	"slices"

	"tornpage/internal/crash"
	"tornpage/internal/format"
)

// DescribeUnsynced returns the lines that follow an acknowledgement in a protocol.
func DescribeUnsynced(e crash.Event) (lines []string) {
	const maxShown = 5
	if e.Kind == crash.OpAck && len(e.Unsynced) == 0 {
		return []string{"everything is synced"}
	}
	for _, u := range e.Unsynced[:min(len(e.Unsynced), maxShown)] {
		what := u.What + " of"
		if u.What == "entries" {
			what += " directory"
		}
		lines = append(lines, fmt.Sprintf("unsynced: %s %s (since #%d)", what, u.Path, u.Since))
	}
	if more := len(e.Unsynced) + e.MoreUnsynced - len(lines); more > 0 {
		lines = append(lines, "unsynced: "+format.Plural(more, "more file"))
	}
	return lines
}

// diagram shows the operations around a cause from top to bottom, with a lane for each file.
type diagram struct {
	Lanes []string
	Rows  []row
}

// row is an operation, or a line of text across all lanes.
type row struct {
	crash.Event
	Lane               int
	Class, Style, Fate string
	Text               string
}

// Columns returns the width of the table.
func (d *diagram) Columns() int { return len(d.Lanes) + 4 }

// laneOf returns the lane of an operation, and adds it if it is new and there is room.
func (d *diagram) laneOf(r *crash.Recording, number int, lanes map[crash.InodeID]int) int {
	const maxLanes, acks, others = 5, ^crash.InodeID(0), ^crash.InodeID(1)
	o := &r.Ops[r.SetupOps+number-1]
	id, name := o.Inode, o.Path.String()
	_, known := lanes[id]
	if o.Kind == crash.OpAck {
		id, name = acks, "output"
	} else if !known && len(lanes) >= maxLanes {
		id, name = others, "other files"
	}
	if _, known := lanes[id]; !known {
		lanes[id], d.Lanes = len(d.Lanes), append(d.Lanes, name)
	}
	return lanes[id]
}

// drawProtocol returns nil for a crash before the first operation.
func drawProtocol(f *Finding) *diagram {
	const margin = 3
	r, d, lanes := f.Image.Recording, &diagram{}, map[crash.InodeID]int{}
	if f.Decisive == 0 {
		return nil
	}
	fates := map[int]string{}
	for _, id := range f.Image.Lost {
		fates[id.Op+1-r.SetupOps] = "lost"
	}
	var numbers []int
	for _, s := range append(slices.Clone(f.Steps), crash.Step{Number: f.Point}) {
		if s.Fate != "" && s.Number <= r.Len() { // a saved recording ends at the crash
			fates[s.Number] = s.Fate
			d.laneOf(r, s.Number, lanes)
		}
		for number := max(1, s.Number-margin); number <= min(r.Len(), s.Number+margin); number++ {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	previous := 0
	for _, number := range slices.Compact(numbers) {
		if number > previous+1 {
			d.Rows = append(d.Rows, row{Class: "gap", Text: "… " + format.Plural(number-previous-1, "operation")})
		}
		if number == f.Decisive && f.Mechanism.NeedsSync() {
			d.Rows = append(d.Rows, row{Class: "missing", Text: "A sync belongs here: " + f.Fix})
		}
		op := row{Event: r.Event(number), Lane: d.laneOf(r, number, lanes), Fate: fates[number], Style: fates[number]}
		switch {
		case number > f.Point:
			op.Class, op.Style, op.Fate = "later", "later", "not reached"
		case number == f.Culprit || number == f.Decisive:
			op.Class = "key"
		case op.Kind == crash.OpSync:
			op.Style = "sync"
		}
		d.Rows = append(d.Rows, op)
		if number == f.Point {
			d.Rows = append(d.Rows, row{Class: "crash", Text: "Crash"})
		}
		previous = number
	}
	return d
}
