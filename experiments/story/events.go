package story

import (
	"cmp"
	"slices"
	"strings"
)

// A story has so many events.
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
	rank   int    // of a fault, else 0
	action string // the plan's, of a fault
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
)

// weights are those of faults, by rank.
var weights = [...]int{rankSlow: ofIdle, rankNet: ofFault, rankKill: ofCrash, rankPower: ofCrash, rankDisk: ofCrash + 5}

// events chooses what is told, in order.
func (w *watch) events(without []Without) []Event {
	all := slices.Concat(w.operations(), w.harm(), w.ends(), w.breach(), w.pageHistory(), w.meanwhile())
	all = slices.DeleteFunc(all, func(t telling) bool { return t.Event.Event > w.seen && t.weight < ofBreach })
	all = unique(all)
	slices.SortStableFunc(all, func(a, b telling) int {
		// Of equal weight what is nearer to the failure counts.
		return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(b.Event.Event, a.Event.Event))
	})
	// Of a plan with many faults nobody knows yet which matter.
	least, many := ofContext, w.size().Faults > manyFaults && len(without) == 0
	if many {
		least = ofFault
	}
	n := 0
	for n < min(len(all), most) && (n < fewest || all[n].weight > least) {
		n++
	}
	all = all[:n]
	if !many {
		decide(all, without)
	}
	slices.SortStableFunc(all, func(a, b telling) int {
		return cmp.Or(cmp.Compare(a.Event.Event, b.Event.Event), cmp.Compare(a.weight, b.weight))
	})
	var told []Event
	for _, t := range all {
		told = append(told, t.Event)
	}
	return told
}

// unique drops what is told twice: of the same event and place the weightier.
func unique(all []telling) (kept []telling) {
	for _, t := range all {
		i := slices.IndexFunc(kept, func(k telling) bool { return k.Event.Event == t.Event.Event && k.Lane == t.Lane && k.Kind == t.Kind })
		switch {
		case i < 0:
			kept = append(kept, t)
		case t.weight > kept[i].weight:
			kept[i] = t
		}
	}
	return kept
}

// proven is what a proof counts more than any rank.
const proven = 100

// decide marks the fault without which nothing would have failed: one that a run
// has shown to be needed, else the one nearest to the cause.
func decide(all []telling, without []Without) {
	best, score := -1, 1
	for i := range all {
		t := &all[i]
		if t.rank == 0 {
			continue
		}
		s := t.rank
		if s == rankBelief && len(without) > 0 {
			s += proven // no plan can do without it
		}
		for _, c := range without {
			// If atomic page writes save the run, it needs a power cut that did damage.
			tore := t.rank == rankPower && strings.Contains(c.Change, "disk.sector=8192")
			if c.Passes && (tore || t.action != "" && strings.Contains(c.Change, t.action)) {
				s += proven
				break
			}
		}
		if s >= score { // of equals the last one before the failure
			best, score = i, s
		}
	}
	if best >= 0 {
		all[best].Decisive = true
	}
}
