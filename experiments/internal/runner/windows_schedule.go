package runner

import (
	"cmp"
	"slices"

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

// newWindowSchedule gives each seed one of the rarer half of the types, and up to eight of
// all types, both in rotation. Each type rotates through the disturbances, from a start that
// advances with the block's number.
func newWindowSchedule(runs [][]sim.ProtocolEvent, disturbances []string, number uint64) *windowSchedule {
	s := &windowSchedule{types: eventTypes(runs), disturbances: disturbances}
	if len(s.types) == 0 {
		return s
	}
	rare, next := s.types[:(len(s.types)+1)/2], 0
	var aims []*windowAim
	for i := range BlockSeeds - firstAimed {
		types := []*eventType{rare[i%len(rare)]}
		for range min([]int{0, 2, 4, 8}[(i+i/len(rare))%4], len(s.types)/4) {
			types, next = append(types, s.types[next%len(s.types)]), next+1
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
		turn := draw.Key(0, a.typ.name)>>32 + number*a.typ.uses + turns[a.typ]
		turns[a.typ]++
		a.disturbance = disturbances[turn%uint64(len(disturbances))]
	}
	return s
}

// eventTypes groups the events of some runs by type, rarest first.
func eventTypes(runs [][]sim.ProtocolEvent) (types []*eventType) {
	byName := map[string]*eventType{}
	for run, events := range runs {
		for _, e := range events {
			t := byName[typeName(e)]
			if t == nil {
				t = &eventType{name: typeName(e)}
				byName[t.name], types = t, append(types, t)
			}
			if !slices.Contains(t.runs, run) {
				t.runs, t.events = append(t.runs, run), append(t.events, nil)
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
