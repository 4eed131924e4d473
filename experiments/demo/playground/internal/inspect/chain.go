package inspect

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/harness/pagehistory"
	"tornpage/internal/format"
)

// ChainView is a page on a storage node: its last image, and the deltas above it.
type ChainView struct {
	Image  string   `json:"image"` // its LSN, or "" if the node has made none
	Deltas int      `json:"deltas"`
	Writes []int    `json:"writes"` // the number of each delta among the page's writes
	Rows   []string `json:"rows"`   // that the deltas change, as a read finds them
}

// chain follows a page on a storage node or a pageserver.
type chain struct {
	images, deltas []*pagehistory.Record // with those that a newer image covers, which a crash may undo
	restarted      bool                  // the node has stored nothing since it stopped
	image          *pagehistory.Record   // the newest
	above          []*pagehistory.Record // the deltas that a read applies to it
}

func (c *chain) apply(e pagehistory.Event) {
	if e.Record == nil {
		c.restarted = true
		return
	}

	// A restarted node goes back to what it had made durable, and takes the later records again.
	isUndone := func(r *pagehistory.Record) bool {
		return r.IsLost(e.Number) || c.restarted && r.End >= e.Record.End
	}
	c.images, c.deltas = slices.DeleteFunc(c.images, isUndone), slices.DeleteFunc(c.deltas, isUndone)
	c.restarted = false

	if e.Kind == pagehistory.ImageStored {
		c.images = append(c.images, e.Record)
	} else if !slices.Contains(c.deltas, e.Record) {
		c.deltas = append(c.deltas, e.Record)
	}

	c.image = &pagehistory.Record{}
	if len(c.images) > 0 {
		c.image = slices.MaxFunc(c.images, func(a, b *pagehistory.Record) int { return cmp.Compare(a.End, b.End) })
	}
	c.above = slices.DeleteFunc(slices.Clone(c.deltas), func(r *pagehistory.Record) bool { return r.End <= c.image.End })
}

func (c *chain) state() (string, int) { return format.Plural(len(c.above), "delta"), len(c.above) }

func (c *chain) step(events []pagehistory.Event, w *writes, pinned *pagehistory.Record) Step {
	view, read := &ChainView{Deltas: len(c.above), Writes: []int{}}, c.image
	if c.image.End != 0 {
		view.Image = c.image.End.String()
	}
	for _, delta := range c.above {
		view.Writes = append(view.Writes, w.number(delta))
		if delta.End > read.End {
			read = delta
		}
	}
	view.Rows = w.rows(read.Content).describe(chooseRows(w.changedRows(pinned), w.rows(c.image.Content), w.rows(read.Content)))

	s := Step{Chain: view}
	switch e := events[len(events)-1]; {
	case e.Kind == pagehistory.Stopped:
		s.Text = "The server stops, and must take the WAL again for any part of this chain that it had only in memory."
	case e.Kind == pagehistory.DeltaStored:
		s.Text = fmt.Sprintf("The page is not rewritten; its chain grows by %s.", nameRecords(events))
	case replacesPage(e.Record):
		s.Text = fmt.Sprintf("The record at LSN %v describes the whole page, so it serves as an image.", e.Record.End)
	default:
		s.Text = fmt.Sprintf("The server now has an image as of LSN %v, so reads need no older deltas.", e.Record.End)
	}
	return s
}
