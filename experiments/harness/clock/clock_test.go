package clock_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/harness/clock"
	"tornpage/sim"
)

const ms = time.Millisecond

// timeline is a clock with a time that the test moves.
type timeline struct {
	*clock.Clock
	now time.Duration
}

func newTimeline() *timeline {
	l := &timeline{}
	l.Clock = clock.New(func() time.Duration { return l.now })
	return l
}

func (l *timeline) begin(on sim.Resource, length time.Duration) {
	l.Work(length, clock.Charge(sim.Work{On: on, Length: length}), string(on))
}

// repeat does the same work again and again, until some time.
func (l *timeline) repeat(on sim.Resource, length, until time.Duration) {
	for ; l.now < until; l.now += length {
		l.begin(on, length)
	}
}

func TestOnlyWorkIsExcused(t *testing.T) {
	l := newTimeline()
	l.now = time.Second
	l.begin(sim.Disks, 500*ms)
	l.now = 2 * time.Second
	l.begin(sim.Links, 101*ms)
	l.now = 3 * time.Second

	require.Zero(t, l.Excused(0, time.Second))
	require.InDelta(t, 200*ms, l.Excused(1300*ms, 2*time.Second), float64(ms))
	require.Equal(t, "500ms of waiting for disks", l.Describe(0, 1500*ms))
	require.Equal(t, "600ms of waiting for disks and links", l.Describe(0, l.now))
}

func TestLivelockUsesUpItsBudget(t *testing.T) {
	for _, c := range []struct {
		on           sim.Resource
		length, want time.Duration
	}{
		{sim.Links, 500 * time.Microsecond, time.Second},
		{sim.Disks, 500 * time.Microsecond, 10 * time.Second},
		{sim.Disks, 10 * ms, 100 * time.Second},
	} {
		l := newTimeline()
		l.repeat(c.on, c.length, 2*c.want)

		limit := l.FinalLimit(0, time.Second)
		require.LessOrEqual(t, limit, c.want, c)
		require.GreaterOrEqual(t, limit, c.want*3/4, c)
	}
}

func TestParallelWorkIsExcusedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newTimeline()
		var busy, busyUntil time.Duration
		for range rapid.IntRange(1, 50).Draw(t, "requests") {
			l.now += time.Duration(rapid.IntRange(0, 20).Draw(t, "pause")) * ms
			length := time.Duration(rapid.IntRange(1, 50).Draw(t, "length")) * ms
			l.begin(sim.Disks, length)

			busy += max(0, l.now+length-max(l.now, busyUntil))
			busyUntil = max(busyUntil, l.now+length)
		}
		l.now = busyUntil + time.Second

		require.LessOrEqual(t, l.Excused(0, l.now), busy)
		require.GreaterOrEqual(t, l.Excused(0, l.now), busy*9/10-ms)
	})
}
