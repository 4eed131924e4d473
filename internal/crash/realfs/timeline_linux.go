package realfs

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// timeline says which step of a script a modification time comes from. A nil timeline observes no times.
type timeline struct {
	ends  []time.Time
	fills []byte // of the steps with those ends
}

// startTimeline is called after Setup.
func startTimeline() *timeline {
	t := &timeline{}
	t.endStep(SetupTime)
	return t
}

// endStep waits until the coarse clock, from which files get their times, has passed the end of a step.
func (t *timeline) endStep(fill byte) {
	if t == nil {
		return
	}

	end := time.Now()
	t.ends, t.fills = append(t.ends, end), append(t.fills, fill)

	var coarse unix.Timespec
	for unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &coarse) == nil && coarse.Nano() <= end.UnixNano() {
		time.Sleep(time.Millisecond)
	}
}

// stepAt returns File.Time for a modification time. It is '?' for a time after the last step.
func (t *timeline) stepAt(modTime time.Time) byte {
	if t == nil {
		return 0
	}

	step := slices.IndexFunc(t.ends, func(end time.Time) bool { return !modTime.After(end) })
	if step < 0 {
		return '?'
	}
	return t.fills[step]
}
