package tornpage

import "runtime"

// pauses holds one goroutine at a time for long, as a failpoint would, while the others run.
// The runtime proposes the places: synchronization points that the process has seldom passed.
var pauses struct {
	longest   uint64 // nanoseconds; 0: no pauses
	notBefore int64  // monotonic time

	thread *thread // the last one that was paused
	until  int64
}

// allowPauses is called at the start of each turn. Pauses are faults, so they end with the others.
func allowPauses(allowed bool) {
	sim := &runtime.Sim
	switch {
	case allowed && pauses.longest > 0 && sim.Rarity == 0:
		sim.Rarity = 2 << schedule.below(8)
		// Everything is rare while a program starts, so without a delay the start would always be paused.
		pauses.notBefore = *clock + int64(schedule.below(pauses.longest))
	case !allowed && sim.Rarity != 0:
		sim.Rarity = 0
		if t := pauses.thread; t != nil && t.wakeAt == pauses.until { // otherwise the pause is over
			wake(t)
		}
	}
}

// pause suspends a goroutine at a rare synchronization point, unless the last pause is too recent.
func pause(t *thread) bool {
	if *clock < pauses.notBefore {
		return false
	}
	duration := int64(1 + schedule.below(1+pauses.longest>>schedule.below(5)))
	pauses.thread, pauses.until = t, *clock+duration
	pauses.notBefore = pauses.until + duration
	output.Add(Header{Kind: Paused, ID: int64(t.g.ID()), Args: [7]int64{duration}}, callers(t.g))
	sleep(t, nil, pauses.until)
	return true
}
