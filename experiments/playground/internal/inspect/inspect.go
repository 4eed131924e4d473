// Package inspect turns the history of a run's pages into the lists, pictures and sentences of the playground's inspector.
package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/internal/pagehistory"
	"tornpage/experiments/internal/recording"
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
}

// follower keeps the state of one page while it is given the page's events in order.
type follower interface {
	apply(pagehistory.Event)
	state() (label string, rank int)
	// step describes the events that were applied last. They are all of one kind.
	step([]pagehistory.Event) Step
}

// Inspect lists the pages of a machine, and the steps of the selected one.
func Inspect(h *pagehistory.History, selected Selection) *Inspection {
	out := &Inspection{}
	var copies []*pagehistory.Copy
	for _, c := range h.Copies {
		if (c.File != "" || isChain(c)) && !slices.Contains(out.Storing, c.Machine) {
			out.Storing = append(out.Storing, c.Machine)
		}
		if c.Machine == selected.Machine {
			copies = append(copies, c)
		}
	}
	slices.SortFunc(copies, func(a, b *pagehistory.Copy) int {
		return cmp.Or(cmp.Compare(a.ID.Rel, b.ID.Rel), cmp.Compare(a.ID.Block, b.ID.Block))
	})

	for _, c := range copies {
		var f follower = &chain{}
		if !isChain(c) {
			f = &filePage{id: c.ID, records: h.Records(c.ID), hasFiles: slices.Contains(out.Storing, c.Machine)}
		}

		entry := Entry{Key: recording.PageKey(c.ID), Name: h.Name(c.ID)}
		first := 0 // of the events that have no step yet
		for i, e := range c.Events {
			f.apply(e)
			if label, rank := f.state(); i == 0 || label != entry.States[len(entry.States)-1].Label {
				entry.States = append(entry.States, State{e.At, label, rank})
			}
			if entry.Key == selected.Page && (i+1 == len(c.Events) || !continues(e, c.Events[i+1])) {
				step := f.step(c.Events[first : i+1])
				step.Event, step.At, first = e.Number, e.At, i+1
				if e.Kind == pagehistory.Logged { // it follows its event, so a replay shows it only at the next one
					step.Event++
				}
				out.Steps = append(out.Steps, step)
			}
		}
		out.Pages = append(out.Pages, entry)
	}
	return out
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
