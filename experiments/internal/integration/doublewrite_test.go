package integration_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// Power cuts in the middle of each step of a flush tear pages, and lose nothing.
func TestPowerCutDuringDoubleWrite(t *testing.T) {
	for _, mark := range []string{"doublewrite.buffered", "doublewrite.written", "doublewrite.wrapped"} {
		torn := 0
		for seed := range uint64(testtier.Pick(10, 200)) {
			steps, err := study.ParseFaults(fmt.Sprintf("after %d %s for 5ms power-off db-m", 3+seed%10, mark))
			require.NoError(t, err)
			r, err := experiments.Run(faults.Plan{Scenario: "doublewrite/register", Seed: seed, Steps: steps}, run.Options{})
			require.NoError(t, err)
			require.True(t, r.Green(), "%s, seed %d: %v", mark, seed, r.Verdicts)
			require.Zero(t, bench.StatsOf(r.Stats).Local.RedoImages, "full-page images must not do the repair")
			for _, crash := range r.Crashes {
				if crash.Disk == "data" {
					torn += crash.Torn()
				}
			}
		}
		require.Positive(t, torn, mark)
	}
}

// Drawn plans must wrap the ring, and tear both batches and data pages, or a clean hunt means nothing.
func TestHuntsReachTheRing(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("doublewrite/register")
	require.NoError(t, err)
	hunt := search.Hunt{Scenario: sc.Harness(), Strategy: search.Strategies()[0]}
	var wrapped, tornBatches, tornPages int
	for seed := uint64(0); seed < 100 && min(wrapped, tornBatches, tornPages) == 0; seed++ {
		plan, err := hunt.Plan(seed)
		require.NoError(t, err)
		r := runGreen(t, plan, run.Options{})
		if r.Marks["doublewrite.wrapped"] > 0 {
			wrapped++
		}
		for _, crash := range r.Crashes {
			for _, f := range crash.Files {
				switch {
				case f.Name == "doublewrite":
					tornBatches += len(f.Torn)
				case strings.HasPrefix(f.Name, "rel-"):
					tornPages += len(f.Torn)
				}
			}
		}
	}
	t.Logf("%d runs wrapped the ring; %d pages of the ring and %d data pages were torn", wrapped, tornBatches, tornPages)
	require.Positive(t, wrapped)
	require.Positive(t, tornBatches)
	require.Positive(t, tornPages)
}
