package moment

import (
	"slices"
	"time"

	"tornpage/experiments/harness/faultwatch"
	"tornpage/faults"
)

// FaultSpan is a fault and the simulated time during which it was active. To
// equals From for a fault that takes an instant, such as a kill.
type FaultSpan struct {
	Action   faults.Action
	From, To time.Duration
}

// FaultLog records when the faults of one run took effect. Set Witness.Faults to
// its Watch method before the run, and call Spans afterwards.
type FaultLog struct {
	spans  []FaultSpan
	active map[string]int // for each slot with an active fault, its index in spans
}

// Watch returns a World that records faults and passes them on to world.
func (l *FaultLog) Watch(world faults.World) faults.World {
	*l = FaultLog{active: map[string]int{}}
	record := func(a faults.Action, active bool) { l.record(a, active, world.Now()) }
	return faultwatch.World{World: world, Notify: record}
}

// Spans returns the faults in the order they began. Those still active last until end.
func (l *FaultLog) Spans(end time.Duration) []FaultSpan {
	spans := slices.Clone(l.spans)
	for _, i := range l.active {
		spans[i].To = end
	}
	return spans
}

func (l *FaultLog) record(a faults.Action, active bool, now time.Duration) {
	info := faults.Describe(a)
	if info.Slot == "" || info.Crashes {
		l.spans = append(l.spans, FaultSpan{a, now, now})
		return
	}

	// The world holds one state for each slot, so a change ends the span of the previous one.
	if i, ok := l.active[info.Slot]; ok {
		if active && l.spans[i].Action == a {
			return
		}
		l.spans[i].To = now
		delete(l.active, info.Slot)
	}

	if active {
		l.active[info.Slot] = len(l.spans)
		l.spans = append(l.spans, FaultSpan{a, now, now})
	}
}
