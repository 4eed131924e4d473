package integration_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
)

// committedBetween reports whether a write began and was acknowledged within a period.
func committedBetween(r *run.Result, from, until time.Duration) bool {
	return slices.ContainsFunc(r.History.Ops, func(op checkers.Op) bool {
		return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.Start > from && op.End < until
	})
}

func TestMirroredContinuesInOneZone(t *testing.T) {
	const ms = time.Millisecond

	// Each case says whether writes commit from 1.9 s to 2.4 s.
	for _, c := range []struct {
		name, plan string
		commits    bool
	}{
		{"zone b is down", "at 300ms zone b down", true},
		{"its mirror hangs", "at 300ms disk mir2-m/volume stall", true},
		{"the register is down too", "at 300ms zone b down\nat 300ms kill metadata", false},
		{"the delay has not passed", "config mirrored.degrade=1h\nat 300ms zone b down", false},
		{"a zone that has rejoined takes over", "at 300ms for 500ms zone b down\nat 1300ms zone a down", true},
		{"the standby mirrors back", "at 200ms for 600ms zone a down\nat 1300ms zone b down", true},
		{"a stale zone does not take over", "at 300ms for 800ms zone b down\nat 1s zone a down", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := runCleanPlan(t, "mirrored/register ops=240 think=150ms writes=100", c.plan+"\nat 2400ms quiet", run.Options{})
			require.Equal(t, c.commits, committedBetween(r, 1900*ms, 2400*ms))
			if c.commits {
				require.Positive(t, r.Marks["volume.degraded"])
				require.Positive(t, r.Marks["volume.rejoined"])
			}
		})
	}
}

// While both zones are current, either can refill the other.
func TestMirroredSurvivesBothDisksOfAZone(t *testing.T) {
	for _, z := range []struct{ name, volume, mirror string }{{"a", "vol", "mir"}, {"b", "vol2", "mir2"}} {
		r := runCleanPlan(t, "mirrored/register ops=120 think=50ms", "at 300ms for 50ms zone "+z.name+" down\n"+
			"at 310ms disk "+z.volume+"-m/volume lose\nat 310ms disk "+z.mirror+"-m/volume lose", run.Options{})
		require.GreaterOrEqual(t, r.Marks["volume.copied"], uint64(2), z.name)
	}
}

func TestQuorumIsRebuiltByDefault(t *testing.T) {
	r := runCleanPlan(t, "quorum/register ops=200 think=150ms", "at 200ms zone c down\nat 200ms power-off s2-m\nat 3s quiet", run.Options{})
	require.False(t, committedBetween(r, 210*time.Millisecond, time.Second), "a short outage shows its stall")
	require.True(t, committedBetween(r, 2*time.Second, 3*time.Second))
}

// Three nodes store the last commits, and the writer restarts while only the other three are up.
func TestQuorumsMustOverlap(t *testing.T) {
	const steps = `
at 100ms for 50ms power-off s4-m
at 100ms for 50ms power-off s5-m
at 100ms for 50ms power-off s6-m
at 149ms for 300ms power-off s1-m
at 149ms for 300ms power-off s2-m
at 149ms for 300ms power-off s3-m
at 149ms for 3ms kill db
`
	for scheme, isSafe := range map[string]bool{"3/6": false, "3/6+read4": true, "4/6": true, "5/6": true, "6/6": true, "3/5": true} {
		_, plan := parsePlan(t, "scenario quorum/register writes=100 think=20ms\nconfig quorum.scheme="+scheme+"\nseed 1"+steps)
		r, err := experiments.Run(plan, run.Options{})
		require.NoError(t, err)

		lostCommit := slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == "durable" && v.Result == checkers.Broken })
		require.Equal(t, isSafe, r.Green(), "%s: %v", scheme, r.Verdicts)
		require.Equal(t, !isSafe, lostCommit, scheme)
	}
}

func TestInvalidQuorumScheme(t *testing.T) {
	for scheme, want := range map[string]string{"7/6": "1 to 6", "4/6+read0": "1 to 6", "7/13": "3 to 12 copies", "most": "such as 4/6"} {
		_, plan := parsePlan(t, "scenario quorum/register\nconfig quorum.scheme="+scheme+"\nseed 1\n")
		_, err := experiments.Run(plan, run.Options{})
		require.ErrorContains(t, err, want)
	}
}
