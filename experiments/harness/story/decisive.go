package story

import "slices"

// DecisiveEvent returns the event at which to open a failure in the shell. That is the last one that
// reruns showed to be decisive, or else the last fault or crash, or else the end of the timeline.
func (s *Story) DecisiveEvent() uint64 {
	preferences := []func(Event) bool{
		func(e Event) bool { return e.Decisive },
		func(e Event) bool { return e.Kind == Fault || e.Kind == Crash },
		func(Event) bool { return true },
	}
	for _, isWanted := range preferences {
		for _, e := range slices.Backward(s.Told) {
			if isWanted(e) {
				return e.Event
			}
		}
	}
	return 1
}
