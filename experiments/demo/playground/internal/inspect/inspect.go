// Package inspect turns the history of a run's pages into the lists, pictures and sentences of the playground's inspector.
package inspect

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/pagehistory"
)

// Selection names a server's machine, and optionally one of its pages.
type Selection struct {
	Machine string `json:"machine"`
	Page    string `json:"page"` // as recording.PageKey returns it
}

// Inspection covers the whole run, so that the viewer can move in time without asking again.
type Inspection struct {
	Pages   []Entry  `json:"pages,omitempty"`
	Steps   []Step   `json:"steps,omitempty"`   // of the selected page
	Storing []string `json:"storing,omitempty"` // the machines that store pages
}

// Entry is one page in a server's list.
type Entry struct {
	Key    string  `json:"key"`
	Name   string  `json:"name"`
	States []State `json:"states"`
}

// State is a page's label in the list, from a time on.
type State struct {
	At    time.Duration `json:"at"`
	Label string        `json:"label"`
	Rank  int           `json:"rank"` // higher ranks are listed first
}

// Step is one event of the selected page, with either kind of picture.
type Step struct {
	Event uint64        `json:"event"` // for "tornpage replay --until"
	At    time.Duration `json:"at"`
	Text  string        `json:"text"`
	Page  *PageView     `json:"page,omitempty"`
	Chain *ChainView    `json:"chain,omitempty"`

	last pagehistory.Event
}

// follower keeps the state of one page while it is given the page's events in order.
type follower interface {
	apply(pagehistory.Event)
	state() (label string, rank int)
	// step describes the events that were applied last, which are all of one kind, and shows the pinned record, which may be nil.
	// It has no text if they do not concern the page.
	step(events []pagehistory.Event, w *writes, pinned *pagehistory.Record) Step
}

// Inspect lists the pages of a machine, and the steps of the selected one.
func Inspect(h *pagehistory.History, selected Selection) *Inspection {
	in := newInspector(h)
	out := &Inspection{Storing: in.storing}
	copies := slices.DeleteFunc(slices.Clone(h.Copies), func(c *pagehistory.Copy) bool { return c.Machine != selected.Machine })
	slices.SortFunc(copies, func(a, b *pagehistory.Copy) int { return a.ID.Compare(b.ID) })

	for _, c := range copies {
		f, entry := in.follower(c), Entry{Key: recording.PageKey(c.ID), Name: in.catalog.name(h, c.ID)}
		for i, e := range c.Events {
			f.apply(e)
			if label, rank := f.state(); i == 0 || label != entry.States[len(entry.States)-1].Label {
				entry.States = append(entry.States, State{e.At, label, rank})
			}
		}
		if entry.Key == selected.Page {
			out.Steps = in.steps(c, nil)
		}
		out.Pages = append(out.Pages, entry)
	}
	return out
}

// inspector holds what all pages of a run have in common.
type inspector struct {
	history   *pagehistory.History
	catalog   catalog
	storing   []string        // the machines that store pages
	buffering map[string]bool // by machine: it has a double-write buffer
	writes    map[page.ID]*writes
}

func newInspector(h *pagehistory.History) *inspector {
	in := &inspector{history: h, catalog: readCatalog(h), buffering: map[string]bool{}, writes: map[page.ID]*writes{}}
	for _, c := range h.Copies {
		if (c.File != "" || isChain(c)) && !slices.Contains(in.storing, c.Machine) {
			in.storing = append(in.storing, c.Machine)
		}
		if slices.ContainsFunc(c.Events, func(e pagehistory.Event) bool { return e.Kind == pagehistory.Buffered }) {
			in.buffering[c.Machine] = true
		}
	}
	return in
}

func (in *inspector) follower(c *pagehistory.Copy) follower {
	if isChain(c) {
		return &chain{}
	}
	return &filePage{id: c.ID, records: in.history.Records(c.ID), hasFiles: slices.Contains(in.storing, c.Machine), hasBuffer: in.buffering[c.Machine]}
}

// steps returns the steps of a page. Their pictures show the pinned record with its rows, and other rows that differ between copies.
func (in *inspector) steps(c *pagehistory.Copy, pinned *pagehistory.Record) (steps []Step) {
	f, w := in.follower(c), in.writesOf(c.ID)
	first := 0 // of the events that have no step yet
	for i, e := range c.Events {
		f.apply(e)
		if i+1 < len(c.Events) && continues(e, c.Events[i+1]) {
			continue
		}

		step := f.step(c.Events[first:i+1], w, pinned)
		step.Event, step.At, step.last, first = e.Number, e.At, e, i+1
		if step.Text != "" {
			steps = append(steps, step)
		}
	}
	return fold(steps)
}

// fold keeps one round of a few steps that repeat with the same pictures, as when a server fails to start again and again.
func fold(steps []Step) (folded []Step) {
	const longestRound = 6
	same := func(a, b Step) bool {
		return a.Text == b.Text && reflect.DeepEqual(a.Page, b.Page) && reflect.DeepEqual(a.Chain, b.Chain)
	}

	for len(steps) > 0 {
		length, rounds := 1, 1
		for n := 1; n <= longestRound && rounds == 1; n++ {
			for (rounds+1)*n <= len(steps) && slices.EqualFunc(steps[:n], steps[rounds*n:(rounds+1)*n], same) {
				length, rounds = n, rounds+1
			}
		}

		folded = append(folded, steps[:length]...)
		if rounds > 1 {
			subject := "This step happens"
			if length > 1 {
				subject = fmt.Sprintf("The last %d steps happen", length)
			}
			folded[len(folded)-1].Text += fmt.Sprintf(" %s %d times, until %s.", subject, rounds, formatTime(steps[rounds*length-1].At))
		}
		steps = steps[rounds*length:]
	}
	return folded
}

func formatTime(d time.Duration) string {
	return fmt.Sprintf("%.1f ms", float64(d)/float64(time.Millisecond))
}

func isChain(c *pagehistory.Copy) bool {
	return c.Events[0].Kind == pagehistory.DeltaStored || c.Events[0].Kind == pagehistory.ImageStored
}

// continues reports whether two events belong to one burst of work, which makes one step.
func continues(e, next pagehistory.Event) bool {
	const burst = 50 * time.Microsecond
	if e.Kind != next.Kind || e.Record == nil || e.Kind == pagehistory.Logged || next.At-e.At > burst {
		return false
	}
	return e.Kind != pagehistory.Replayed || !replacesPage(e.Record) && !replacesPage(next.Record)
}

func replacesPage(r *pagehistory.Record) bool { return r.Image || r.Init }

// nameRecords returns "the record at LSN 0/1A8 (Heap UPDATE)", or "3 records, up to LSN 0/1A8".
func nameRecords(events []pagehistory.Event) string {
	last := events[len(events)-1].Record
	if len(events) == 1 {
		return fmt.Sprintf("the record at LSN %v (%s)", last.End, last.Operation)
	}
	return fmt.Sprintf("%d records, up to LSN %v", len(events), last.End)
}
