package integration_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// huntPlan runs a hunt whose only seed has the given plan.
func huntPlan(t *testing.T, text string) (*search.Totals, error) {
	plan, err := faults.Parse("test", text)
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)

	replace := func(faults.Plan) (faults.Plan, error) { return plan, nil }
	return search.Hunt{Scenario: sc.Harness(), Seeds: 1, Change: replace}.Run(t.Context())
}

func TestHuntCountsOverload(t *testing.T) {
	testtier.FullOnly(t)
	text, err := os.ReadFile("../../testdata/tornpage/TestScenarios/mirrored/register/slow-not-stalled.plan")
	require.NoError(t, err)

	totals, err := huntPlan(t, string(text))
	require.NoError(t, err)
	require.Empty(t, totals.Failures)
	require.EqualValues(t, 1, totals.Overloaded)
}

func TestHuntRefusesImpossibleSizes(t *testing.T) {
	for _, config := range []string{"wal.segment=20KiB", "disk.atomic=12KiB", "protection=copy-on-write cow.record=12KiB"} {
		_, err := huntPlan(t, "tornpage plan 1\nscenario local/register\nconfig "+config+"\nseed 1\n")
		require.ErrorAs(t, err, new(scenario.InputError), config)
	}
}

func TestDrawnTimeoutsFitTheNetwork(t *testing.T) {
	sc, err := experiments.Find("ndb/register")
	require.NoError(t, err)
	heartbeat := func(latency string) time.Duration {
		strategy := search.Correlated{Fixed: []string{"net.cross"}, Values: []faults.KV{{Key: "net.cross", Value: latency}}}
		return faults.NewValues("", strategy.Plan(sc.Harness(), 1).Config).Duration("ndb.heartbeat", 20*time.Millisecond, 0, time.Hour)
	}

	require.LessOrEqual(t, heartbeat("1ms"), 20*time.Millisecond)
	require.Greater(t, heartbeat("60ms"), 2*60*time.Millisecond)
}

func TestDrawnLeaseOutlastsJitter(t *testing.T) {
	sc, err := experiments.Find("failover/bank")
	require.NoError(t, err)

	rapid.Check(t, func(t *rapid.T) {
		median := time.Duration(rapid.IntRange(1, 2000).Draw(t, "latency")) * 100 * time.Microsecond
		latency := faults.KV{Key: "net.cross", Value: faults.FormatDuration(median)}
		strategy := search.Correlated{Fixed: []string{latency.Key}, Values: []faults.KV{latency}}

		drawn := faults.NewValues("", strategy.Plan(sc.Harness(), rapid.Uint64().Draw(t, "seed")).Config)
		lease := drawn.Duration("cluster.lease", 50*time.Millisecond, 0, time.Hour)
		beat := drawn.Duration("cluster.beat", 10*time.Millisecond, 0, time.Hour)

		quantiles := sim.Latency(median)
		jitter := time.Duration(quantiles[len(quantiles)-1].Value - quantiles[0].Value)
		require.Greater(t, lease, beat+jitter)
	})
}

func TestDrawnWindowsFitTheNetwork(t *testing.T) {
	sc, err := experiments.Find("streaming/ingest")
	require.NoError(t, err)
	window := func(key, value string) int64 {
		strategy := search.Correlated{Fixed: []string{key}, Values: []faults.KV{{Key: key, Value: value}}}
		return faults.NewValues("", strategy.Plan(sc.Harness(), 6).Config).Bytes("standby.window", 1, 1, 1<<30)
	}

	require.Equal(t, 200*window("net.cross", "1ms"), window("net.cross", "200ms"))
}

func TestHuntNeedsNoDisabledMarks(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	missed := func(fixed ...faults.KV) []string {
		totals, err := search.Hunt{Scenario: sc.Harness(), Fixed: fixed}.Run(t.Context())
		require.NoError(t, err)
		return totals.Missed
	}

	require.ElementsMatch(t, missed(), append(missed(faults.KV{Key: "fpw", Value: "off"}), "wal.image-compressed"))
}
