package story

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
)

// A story has so many events. Decisive faults, notes, the faults of a small plan, the final
// power cut, and the signals, crashes and restarts of a user's servers may add to them.
const (
	fewest = 5
	most   = 9
)

// manyFaults is how many a plan may have at most to be taken for a small one.
const manyFaults = 4

// telling is an event that may become one of the story.
type telling struct {
	Event
	weight int
	rank   int  // of a fault, else 0
	tore   bool // it is a power cut that tore a page
	fatal  bool // and the last one, in a run that passes with atomic page writes
	step   int  // of the plan, from 1; 0 if it is none
	final  bool // it is the final power cut

	lifecycle bool // a server gets a signal, ends or restarts

	plural, target string           // as in act
	losses         narrative.Losses // of a power failure
}

// The weights: what is told if there is room for some only.
const (
	ofOthers   = 5 // what other clients did
	ofRepeat   = 8 // what another process did too
	ofContext  = 10
	ofIdle     = 20 // what harmed nothing
	ofFault    = 40
	ofBelief   = 50
	ofRecovery = 60
	ofAnswer   = 70
	ofCrash    = 80
	ofVerdict  = 90
	ofBreach   = 100
	ofDecisive = 110
)

// weights are those of faults, by rank.
var weights = [...]int{rankSlow: ofIdle, rankNet: ofFault, rankKill: ofCrash, rankPower: ofCrash, rankDisk: ofCrash + 5}

// events chooses what is told, in order.
func (w *watch) events(causes []run.Counterfactual, delayEvents []uint64) []telling {
	operations := w.operations()
	all := slices.Concat(operations, w.harm(), w.ends(), w.breach(), w.pageHistory(), w.meanwhile())
	all = slices.DeleteFunc(all, func(t telling) bool { return t.Event.Event > w.seen && t.weight < ofBreach })
	all = mergeSimultaneous(unique(w.decide(all, causes)))
	// The final power cut does not compete for room, so it never displaces a fault of the plan.
	var finalCut []telling
	if i := slices.IndexFunc(all, func(t telling) bool { return t.final }); i >= 0 {
		finalCut = append(finalCut, all[i])
		all = slices.Delete(all, i, i+1)
	}
	planned := slices.DeleteFunc(slices.Clone(all), func(t telling) bool { return t.step == 0 })
	slices.SortStableFunc(all, func(a, b telling) int {
		// Of equal weight what is nearer to the failure counts.
		return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(b.Event.Event, a.Event.Event))
	})
	// Of a plan with many faults nobody knows yet which matter.
	least := ofContext
	if w.size().Faults > manyFaults && len(causes) == 0 {
		least = ofFault
	}
	room := most
	if decisive := slices.IndexFunc(all, func(t telling) bool { return !t.Decisive }); decisive > 1 {
		room += decisive - 1
	}
	n := 0
	for n < min(len(all), room) && (n+len(finalCut) < fewest || all[n].weight > least) {
		n++
	}
	added := slices.DeleteFunc(slices.Clone(all[n:]), func(t telling) bool {
		inSmallPlan := t.step > 0 && len(planned) <= most
		return !inSmallPlan && !(t.lifecycle && w.isCustom())
	})
	all = slices.Concat(all[:n], latestOf(added), finalCut, w.notes())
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
			return k.Event.Event == t.Event.Event && k.Lane == t.Lane && k.Kind == t.Kind && k.target == t.target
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

// decide marks each fault that took effect and without which the run passes, and
// the last power cut that tore a page if the run passes with atomic page writes. If
// there is neither, it marks a flush that the writer reported too early.
func (w *watch) decide(all []telling, causes []run.Counterfactual) []telling {
	found := false
	for _, c := range causes {
		if !c.Decisive() || c.Step > len(w.run.Effects) {
			continue
		}
		found = true
		if e := w.run.Effects[c.Step-1]; !slices.ContainsFunc(all, func(t telling) bool { return t.step == c.Step }) {
			text := "Fault: " + w.plan.Steps[c.Step-1].Action.String() + "."
			all = append(all, telling{step: c.Step, Event: Event{Event: e.Event, At: e.At, Kind: Fault, Text: text}})
		}
		for i := range all {
			if all[i].step == c.Step {
				all[i].Decisive, all[i].weight = true, ofDecisive
			}
		}
	}
	if i := lastIndex(all, func(t telling) bool { return t.tore }); i >= 0 && w.atomicPagesHelp(causes) {
		// If the plan also fails without this step, another power cut tears a page then.
		replaceable := slices.ContainsFunc(causes, func(c run.Counterfactual) bool {
			return c.Step > 0 && c.Step == all[i].step && !c.Decisive()
		})
		all[i].fatal, all[i].Decisive, all[i].weight, found = true, !replaceable, ofDecisive, true
	}
	if i := lastIndex(all, func(t telling) bool { return t.rank == rankBelief }); i >= 0 && !found && len(causes) > 0 {
		all[i].Decisive, all[i].weight = true, ofDecisive
	}
	return all
}

func lastIndex(all []telling, is func(telling) bool) int {
	for i, t := range slices.Backward(all) {
		if is(t) {
			return i
		}
	}
	return -1
}
