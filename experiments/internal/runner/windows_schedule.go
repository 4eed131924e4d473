package runner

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
	uses   uint64                // windows scheduled so far
}

// windowAim is a type to hold back and what happens meanwhile.
type windowAim struct {
	typ         *eventType
	disturbance string
}

// windowSchedule assigns windows to the seeds of a block.
type windowSchedule struct {
	types        []*eventType // rarest first
	disturbances []string
	aims         [BlockSeeds][]windowAim
}

func typeName(e sim.ProtocolEvent) string { return faults.RoleName(e.Process) + " " + e.Mark }

// newWindowSchedule gives each seed one of the rarer half of the types, in rotation, and up to
// ten others, of which a third are common. Each type rotates through the disturbances, from a
// start that advances with the block's number.
func newWindowSchedule(runs [][]sim.ProtocolEvent, disturbances []string, number uint64) *windowSchedule {
	s := &windowSchedule{types: eventTypes(runs), disturbances: disturbances}
	if len(s.types) == 0 {
		return s
	}
	rare, common := s.types[:(len(s.types)+1)/2], s.types[len(s.types)/2:]
	var aims []*windowAim
	for i, nextRare, nextCommon := 0, len(rare)/2, 0; i < BlockSeeds-firstAimed; i++ {
		types := []*eventType{rare[i%len(rare)]}
		for j := range min([]int{1, 4, 7, 10}[(i+i/len(rare))%4], len(s.types)/4) {
			if j%3 == 0 {
				types, nextCommon = append(types, common[nextCommon%len(common)]), nextCommon+1
			} else {
				types, nextRare = append(types, rare[nextRare%len(rare)]), nextRare+1
			}
		}
		s.aims[firstAimed+i] = make([]windowAim, len(types))
		for j, t := range types {
			t.uses++
			s.aims[firstAimed+i][j].typ = t
			aims = append(aims, &s.aims[firstAimed+i][j])
		}
	}
	turns := map[*eventType]uint64{}
	for _, a := range aims {
		order := a.typ.rotation(disturbances)
		a.disturbance = order[(number*a.typ.uses+turns[a.typ])%uint64(len(order))]
		turns[a.typ]++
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
	slices.SortStableFunc(types, func(a, b *eventType) int { return cmp.Compare(a.total, b.total) })
	return types
}

// window returns the aim with the events of one survey run, or of all if that run had none.
func (a windowAim) window(run int) faults.Window {
	w := faults.Window{Events: slices.Concat(a.typ.events...), Disturbance: a.disturbance}
	if i := slices.Index(a.typ.runs, run); i >= 0 {
		w.Events = a.typ.events[i]
	}
	return w
}

// precedes reports whether a survey run had this type before it had the other one.
func (t *eventType) precedes(other *eventType, run int) bool {
	i, j := slices.Index(t.runs, run), slices.Index(other.runs, run)
	return i >= 0 && j >= 0 && t.ranks[i] < other.ranks[j]
}
