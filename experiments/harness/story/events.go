package story

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
)

// A story has so many events. Decisive faults, notes, the faults of a small plan, the final
// power cut, and the signals, crashes and restarts of a user's servers may add to them.
const (
	fewest = 5
	most   = 9
)

// telling is an event that may become one of the story.
type telling struct {
	Event
	weight int
	entry  narrative.Entry // if it is one of the record's timeline

	lifecycle bool // a server gets a signal, ends or restarts
}

// The weights: what is told if there is room for some only.
const (
	ofOthers   = 5 // what other clients did
	ofRepeat   = 8 // what another process did too
	ofContext  = 10
	ofFault    = 40
	ofFlush    = 50
	ofRecovery = 60
	ofAnswer   = 70
	ofCrash    = 80
	ofVerdict  = 90
	ofBreach   = 100
	ofDecisive = 110
)

// events chooses what is told, in order.
func (w *watch) events(c cause, delayEvents []uint64) []telling {
	operations := w.operations()
	all := slices.Concat(operations, w.entries(c), w.shutdowns(), w.boots(), w.breach(), w.brokenRule(), w.pageHistory(), w.meanwhile())
	all = unique(slices.DeleteFunc(all, func(t telling) bool { return t.Event.Event > w.seen && t.weight < ofBreach }))

	// Of equal weight, what is nearer to the failure counts.
	slices.SortStableFunc(all, func(a, b telling) int {
		return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(b.Event.Event, a.Event.Event))
	})
	room := most + max(0, slices.IndexFunc(all, func(t telling) bool { return !t.Decisive })-1)
	n := 0
	for n < min(len(all), room) && (all[n].weight > ofContext || n == 0 || n < fewest && w.isCustom()) {
		n++
	}

	// The faults of a small plan and the final power cut do not compete for room.
	isSmall := w.size().Faults <= most
	added := slices.DeleteFunc(slices.Clone(all[n:]), func(t telling) bool {
		return !(isSmall && t.entry.Steps != nil || t.entry.IsFinal || t.lifecycle && w.isCustom())
	})
	all = slices.Concat(all[:n], latestOf(added), w.notes())
	if w.isCustom() { // no number of faults may displace the operations that show the failure
		for _, t := range append(operations, w.racing(delayEvents)...) {
			if !slices.ContainsFunc(all, func(told telling) bool { return told.Event.Event == t.Event.Event && told.Lane == t.Lane }) {
				all = append(all, t)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b telling) int {
		return cmp.Or(cmp.Compare(a.Event.Event, b.Event.Event), cmp.Compare(a.weight, b.weight))
	})
	return all
}

// mostAdded bounds the events that are added to a story, because a plan that was not shrunk can have hundreds of restarts.
const mostAdded = 40

// latestOf returns the last mostAdded events, after a note that counts the others.
func latestOf(added []telling) []telling {
	omitted := len(added) - mostAdded
	if omitted <= 0 {
		return added
	}

	slices.SortStableFunc(added, func(a, b telling) int { return cmp.Compare(a.Event.Event, b.Event.Event) })
	last := added[omitted-1]
	text := fmt.Sprintf("Not shown up to here: %s, such as crashes and restarts.", format.Plural(omitted, "event"))
	return append(added[omitted:], telling{Event: Event{Event: last.Event.Event, At: last.At, Kind: Note, Text: text}})
}

// unique drops what is told twice: of the same event and place the weightier.
func unique(all []telling) (kept []telling) {
	for _, t := range all {
		i := slices.IndexFunc(kept, func(k telling) bool {
			return k.Event.Event == t.Event.Event && k.Lane == t.Lane && k.Kind == t.Kind && (k.Text == t.Text || k.Kind != Fault && k.Kind != Crash)
		})
		switch {
		case i < 0:
			kept = append(kept, t)
		case t.weight > kept[i].weight:
			kept[i] = t
		}
	}
	return kept
}
