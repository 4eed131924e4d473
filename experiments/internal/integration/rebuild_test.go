package integration_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// Commits resume while any zone and any other node stay without power.
func TestQuorumIsRebuilt(t *testing.T) { checkRebuilds(t, testtier.Pick(97, 17)) }

// checkRebuilds runs every nth of 192 plans.
func checkRebuilds(t *testing.T, stride int) {
	const horizon = 2500 * time.Millisecond
	var plans []string

	for _, design := range []string{"quorum", "failover"} {
		for z, zone := range []string{"a", "b", "c"} {
			for node := range 6 {
				for _, at := range [][2]int{{100, 100}, {100, 400}, {100, 640}, {210, 100}} {
					for _, writerDown := range []bool{false, true} {
						if node%3 == z {
							continue
						}
						plan := fmt.Sprintf("scenario %s/register clients=2 ops=160 writes=100 think=40ms horizon=%v\nconfig quorum.spares=6 quorum.rebuild=500ms\nseed %d\n"+
							"at %dms zone %s down\nat %dms power-off s%d-m\n", design, horizon, len(plans)+1, at[0], zone, at[1], node+1)
						if writerDown {
							plan += "at 90ms kill db\n"
						}
						if design == "quorum" && (writerDown || zone == "a") { // nobody else can write
							plan += "at 1600ms boot db-m\n"
						}
						plans = append(plans, plan)
					}
				}
			}
		}
	}

	for i := 0; i < len(plans); i += stride {
		_, plan := parsePlan(t, plans[i])
		result := runGreen(t, plan, run.Options{})
		resumed := slices.ContainsFunc(result.History.Ops, func(op checkers.Op) bool {
			return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.Start > 650*time.Millisecond && op.End < horizon
		})
		require.True(t, resumed, plans[i])
	}
}

// A node with a stalled disk used to restart every takeover, of a monitor or a writer, because it had WAL that nobody could read.
func TestTakeoverPassesStalledNode(t *testing.T) {
	testtier.FullOnly(t)
	for _, steps := range []string{
		"config quorum.spares=6 quorum.rebuild=500ms\nat 200ms zone c down",
		"at 250ms for 100ms cut db -> zone a\nat 250ms for 100ms cut db -> zone c\nat 250ms for 100ms cut db -> s5\nat 300ms for 100ms kill db",
	} {
		_, plan := parsePlan(t, "scenario quorum/register\nseed 1\n"+steps+"\nat 200ms disk s2-m/hotlog stall\nat 2s quiet\n")
		var result *run.Result
		reseed.Seed(t, 1, func(seed uint64) bool {
			plan.Seed = seed
			result = runGreen(t, plan, run.Options{})
			return result.Marks["quorum.cut-refused"] > 0
		})

		resumed := slices.ContainsFunc(result.History.Ops, func(op checkers.Op) bool {
			return op.Kind == checkers.Put && op.Outcome == checkers.Committed && op.Start > 500*time.Millisecond && op.End < 2*time.Second
		})
		require.True(t, resumed, steps)
	}
}

// The run restarts a zone that the plan leaves down. Later statements used to say that it was still down.
func TestZoneOutageEndsAtHorizon(t *testing.T) {
	sc, plan := parsePlan(t, "scenario quorum/register\nseed 1\nat 200ms zone a down\n")
	measured, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(measured.Statements()), "zone a down")
}

// A run says why the monitor waits, and from which copies it rebuilds once it can.
func TestRebuildIsStated(t *testing.T) {
	sc, plan := parsePlan(t, `
scenario quorum/register clients=2 ops=60
config quorum.spares=6 quorum.rebuild=100ms
seed 1
at 50ms zone c down
at 50ms power-off s2-m
at 50ms for 300ms power-off s5-m
`)
	measured, err := sc.Trace(plan, run.Options{})
	require.NoError(t, err)
	require.True(t, measured.Green())

	text := fmt.Sprint(measured.Statements())
	require.Contains(t, text, "found too few copies (s1 and s4)")
	require.Contains(t, text, "found copies on s1, s4 and s5")
	require.Contains(t, text, "restored the write quorum with s")
}

// The default strategy must keep drawing outages that outlast quorum.rebuild.
func TestHuntsRebuild(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("failover/register")
	require.NoError(t, err)
	strategy := search.Correlated{Values: []faults.KV{{Key: "quorum.rebuild", Value: "40ms"}, {Key: "quorum.spares", Value: "3"}}}

	const seeds = 10
	rebuilt := 0
	for seed := range uint64(seeds) {
		if runGreen(t, strategy.Plan(sc.Harness(), seed+1), run.Options{}).Marks["rebuild.published"] > 0 {
			rebuilt++
		}
	}
	require.GreaterOrEqual(t, rebuilt, seeds/5)
}

// A writer that was fenced while idle used to stay up, with its replicas cut off, until its next write.
func TestIdleWriterReopensAfterRebuild(t *testing.T) {
	for _, design := range []string{"quorum", "failover"} {
		_, plan := parsePlan(t, "scenario "+design+`/register clients=1 ops=4 after=0
config quorum.spares=3 quorum.rebuild=100ms
seed 1
at 300ms for 400ms zone c down
at 300ms for 400ms power-off s2-m
`)
		result := runGreen(t, plan, run.Options{})
		require.EqualValues(t, 1, result.Marks["rebuild.published"])
		reopened := slices.ContainsFunc(result.History.Exits, func(e checkers.Exit) bool { return strings.Contains(e.Reason, "epoch 2") })
		require.True(t, reopened, design)
	}
}
