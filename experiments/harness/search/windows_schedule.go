package search

import (
	"cmp"
	"slices"
	"strings"

	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// eventType is one type of message or sync of one role, as a survey saw it.
type eventType struct {
	name   string
	total  uint64
	runs   []int                 // of the survey that had it
	events [][]sim.ProtocolEvent // for each of runs
	ranks  []int                 // for each of runs: how many events had first occurred before this type
}

// windowAim is a type to hold back and what happens meanwhile.
type windowAim struct {
	typ         *eventType
	disturbance string
}

// windowSchedule assigns windows to the seeds of a block.
type windowSchedule struct {
	types []*eventType // rarest first
	aims  [BlockSeeds][]windowAim
}

func typeName(e sim.ProtocolEvent) string { return faults.RoleName(e.Process) + " " + e.Mark }

// newWindowSchedule gives each seed a first type, in turn from the rarest eighth, quarter and
// half of all, and up to ten others, of which a third are common. Each type rotates through
// the disturbances, from a start that advances with the block's number.
func newWindowSchedule(runs [][]sim.ProtocolEvent, disturbances []string, number uint64) *windowSchedule {
	s := &windowSchedule{types: eventTypes(runs)}
	n := len(s.types)
	if n == 0 {
		return s
	}
	// A type's turns as the first window are counted apart, because those nearly always happen.
	type use struct {
		typ   *eventType
		first bool
	}
	uses, nextRare, nextCommon := map[use]uint64{}, n/4, 0
	for i := range BlockSeeds - firstAimed {
		aims := []windowAim{{typ: s.types[i/3%(1+n>>(3-i%3))]}}
		for j := range min(1+i%4*3, n/4) {
			if j%3 == 0 {
				aims, nextCommon = append(aims, windowAim{typ: s.types[n/2+nextCommon%(n-n/2)]}), nextCommon+1
			} else {
				aims, nextRare = append(aims, windowAim{typ: s.types[nextRare%(1+n/2)]}), nextRare+1
			}
		}
		for j, a := range aims {
			uses[use{a.typ, j == 0}]++
		}
		s.aims[firstAimed+i] = aims
	}
	turns := map[use]uint64{}
	for _, aims := range s.aims {
		for j, a := range aims {
			u, order := use{a.typ, j == 0}, a.typ.rotation(disturbances)
			aims[j].disturbance = order[(number*uses[u]+turns[u])%uint64(len(order))]
			turns[u]++
		}
	}
	return s
}

// rotation returns the order in which a type takes the disturbances. Those of its own sender
// and receivers alternate with the others, so they come more often in a large cluster.
func (t *eventType) rotation(disturbances []string) (order []string) {
	var own, others []string
	for _, d := range disturbances {
		_, role, _ := strings.Cut(d, " ")
		if role == "" || slices.ContainsFunc(t.events[0], func(e sim.ProtocolEvent) bool {
			return faults.RoleName(e.Process) == role || slices.ContainsFunc(e.Receivers, func(r string) bool { return faults.RoleName(r) == role })
		}) {
			own = append(own, d)
		} else {
			others = append(others, d)
		}
	}
	start := int(draw.Key(0, t.name) >> 48)
	for i := range max(len(own), len(others)) {
		if order = append(order, own[(start+i)%len(own)]); i < len(others) {
			order = append(order, others[(start+i)%len(others)])
		}
	}
	return order
}

// eventTypes groups the events of some runs by type, rarest first.
func eventTypes(runs [][]sim.ProtocolEvent) (types []*eventType) {
	byName := map[string]*eventType{}
	for run, events := range runs {
		for rank, e := range events {
			t := byName[typeName(e)]
			if t == nil {
				t = &eventType{name: typeName(e)}
				byName[t.name], types = t, append(types, t)
			}
			if !slices.Contains(t.runs, run) {
				t.runs, t.ranks, t.events = append(t.runs, run), append(t.ranks, rank), append(t.events, nil)
			}
			t.total += e.Count
			t.events[len(t.runs)-1] = append(t.events[len(t.runs)-1], e)
		}
	}
	slices.SortStableFunc(types, func(a, b *eventType) int {
		return cmp.Compare(a.total*uint64(len(a.runs)), b.total*uint64(len(b.runs)))
	})
	return types
}

// window returns the aim with the events of one survey run, or of all if that run had none.
func (a windowAim) window(run int) faults.Window {
	w := faults.Window{Events: slices.Concat(a.typ.events...), Disturbance: a.disturbance}
	if i := slices.Index(a.typ.runs, run); i >= 0 {
		w.Events, w.Replayed = a.typ.events[i], true
	}
	return w
}

// precedes reports whether a survey run had this type before it had the other one.
func (t *eventType) precedes(other *eventType, run int) bool {
	i, j := slices.Index(t.runs, run), slices.Index(other.runs, run)
	return i >= 0 && j >= 0 && t.ranks[i] < other.ranks[j]
}
