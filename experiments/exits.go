package experiments

import (
	"fmt"
	"slices"
)

// crashLoopExits is how many consecutive starts of a process must end in an exit,
// with no fault in effect, before the run stops restarting it.
const crashLoopExits = 12

// crashLoop returns an error if a process keeps exiting for the same reason.
func (x *run) crashLoop() error {
	exits := x.rec.History.Exits[x.exitsBeforeQuiet:]
	if len(exits) < crashLoopExits {
		return nil
	}
	last, count := exits[len(exits)-1], 0
	for _, e := range slices.Backward(exits) {
		if e.Host != last.Host {
			continue
		}
		if e.Reason != last.Reason {
			break
		}
		if count++; count == crashLoopExits {
			return fmt.Errorf("%s exited on %d consecutive starts: %s", e.Host, count, e.Reason)
		}
	}
	return nil
}
