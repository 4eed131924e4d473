package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/workload/register"
)

func TestExamplesHuntClean(t *testing.T) {
	for _, d := range designs() {
		sc, err := experiments.Compose(d, register.Workload())
		require.NoError(t, err)

		for seed := uint64(1); seed <= 5; seed++ {
			plan, err := search.Hunt{Scenario: sc.Harness(), Strategy: search.Correlated{}}.Plan(seed)
			require.NoError(t, err)

			r, err := sc.Run(plan, run.Options{})
			require.NoError(t, err)
			require.True(t, r.Green(), "%s, seed %d: %v", d.Name, seed, r.Verdicts)
		}
	}
}
