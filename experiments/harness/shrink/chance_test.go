package shrink

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// tracedRun runs a plan and returns its events.
func tracedRun(t require.TestingT, sc run.Scenario, p faults.Plan) (*run.Traced, []trace.Event) {
	var events []trace.Event
	m, err := sc.Trace(p, run.Options{Trace: func(_ *sim.World, e *trace.Event) { events = append(events, *e) }})
	require.NoError(t, err)
	return m, events
}

// The jump contains the event at which a planted bug did its damage, long before a read shows it.
func TestJumpHasDecisiveEvent(t *testing.T) {
	for _, c := range []struct {
		bug   storeBug
		steps string
		// These are kinds of event. The decisive event is the last cause up to the first damage after the fault.
		cause, damage string
	}{
		// The pause keeps the final crash away from the last write.
		{acksBeforeSync, "at %dus for 1ms power-off server\nat 5s for 1ms pause store", "power-off", "power-off"},
		{erasesBeforeWrite, "at %dus for 1ms kill store", "kill", "kill"},
		{ignoresWriteError, "at %dus for 9ms disk server/disk eio-write=50%%", "write", "mark"},
		{wipesOnSyncError, "at %dus disk server/disk fail-sync", "sync", "mark"},
		{ignoresReadError, "at %dus for 9ms disk server/disk eio-read=50%%", "read", "mark"},
		{forgetsLock, "at %dus for 20ms pause store", "send", "mark"},
	} {
		t.Run(string(c.bug), func(t *testing.T) {
			sc := buggyStore(t, c.bug)
			p := firstFailure(t, sc, c.steps)
			fixed, _ := tracedRun(t, buggyStore(t, ""), p)
			require.True(t, fixed.Green(), fixed.Worst())

			s, done := newSearch(sc, p, Options{})
			defer done()
			require.NoError(t, s.begin(p))
			chance := s.measureChance()
			require.True(t, chance.Jumps(), chance)

			_, events := tracedRun(t, sc, p)
			fault := s.best.Effects[0].Event
			decisive := slices.IndexFunc(events, func(e trace.Event) bool { return e.N >= fault && e.Kind.String() == c.damage })
			for events[decisive].Kind.String() != c.cause {
				decisive--
			}
			require.Greater(t, events[decisive].N, chance.Before.Event)
			require.LessOrEqual(t, events[decisive].N, chance.After.Event)
			require.Less(t, int(chance.After.Event-chance.Before.Event), len(events)/10)
		})
	}
}

// firstFailure tries a step at ever later times, until it makes the store lose a write.
func firstFailure(t *testing.T, sc run.Scenario, step string) faults.Plan {
	for seed := 1; seed <= 500; seed++ {
		const header = "tornpage plan 1\nscenario store clients=2 keys=16 ops=16 think=40ms after=0\nseed %d\n"
		p, err := faults.Parse("test", fmt.Sprintf(header+step+"\n", seed, 20_000+37*seed))
		require.NoError(t, err)
		with, _ := tracedRun(t, sc, p)
		without, _ := tracedRun(t, sc, p.WithSteps(nil))
		if !with.Green() && without.Green() {
			return p
		}
	}
	require.Fail(t, "no plan fails")
	return faults.Plan{}
}

// In this plan the probe of recovery overwrites the only key whose write was lost.
func TestProbeHidesNoLoss(t *testing.T) {
	p, err := faults.Parse("test", `tornpage plan 1
scenario store clients=2 keys=16 ops=16 think=40ms after=0
seed 1
at 20037us for 9ms disk server/disk eio-write=50%
`)
	require.NoError(t, err)

	m, _ := tracedRun(t, buggyStore(t, ignoresWriteError), p)
	require.Contains(t, m.Worst().What, "saw absent at key 2")
}

func TestDropAfterJump(t *testing.T) {
	sc := buggyStore(t, wipesOnSyncError)
	p := firstFailure(t, sc, "at %dus disk server/disk fail-sync\nat 200ms for 1ms kill store\nat 300ms for 1ms kill store")
	s, done := newSearch(sc, p, Options{})
	defer done()
	require.NoError(t, s.begin(p))

	s.dropAfterJump()
	require.Equal(t, 1, s.size().Faults)
	require.Equal(t, p.Steps[0], s.plan.Steps[0])
}

func TestWidthOfJump(t *testing.T) {
	for name, curve := range map[string]struct {
		failed        []int // of 12 forks, from event 1 on
		before, after uint64
	}{
		"noise before a step": {[]int{3, 3, 8, 8, 7, 8, 12, 12}, 6, 7},
		"gradual rise":        {[]int{0, 2, 4, 6, 8, 10, 12, 12}, 2, 6},
	} {
		s := &search{best: &run.Traced{Result: &run.Result{}}}
		c := s.newChanceSearch(12)
		for i, failed := range curve.failed {
			p := ChancePoint{Event: uint64(i + 1), Failed: failed}
			c.Points, c.landed[p.Event] = append(c.Points, p), p
		}

		c.findJump(c.Points[0], uint64(len(c.Points)))
		require.Equal(t, curve.before, c.Before.Event, name)
		require.Equal(t, curve.after, c.After.Event, name)
	}
}
