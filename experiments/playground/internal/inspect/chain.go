package inspect

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/internal/pagehistory"
	"tornpage/internal/format"
)

// ChainView is a page on a storage node: its last image, and the deltas above it.
type ChainView struct {
	Image  string `json:"image"` // its LSN, or "" if the node has made none
	Deltas int    `json:"deltas"`
}

// chain follows a page on a storage node or a pageserver.
type chain struct {
	images, deltas []*pagehistory.Record // with those that a newer image covers, which a crash may undo
	restarted      bool                  // the node has stored nothing since it stopped
	view           ChainView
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

	var newest page.LSN
	for _, image := range c.images {
		newest = max(newest, image.End)
	}
	c.view = ChainView{}
	if newest != 0 {
		c.view.Image = newest.String()
	}
	for _, delta := range c.deltas {
		if delta.End > newest {
			c.view.Deltas++
		}
	}
}

func (c *chain) state() (string, int) { return format.Plural(c.view.Deltas, "delta"), c.view.Deltas }

func (c *chain) step(events []pagehistory.Event) Step {
	view := c.view
	s := Step{Chain: &view}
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
