// Package integration_test has the tests of designs, workloads and views of a run that need the
// registry. Such a test binary links every design and the SQL parser, so they share this one.
package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// parsePlan parses a plan without its first line, and finds its scenario.
func parsePlan(t testing.TB, text string) (experiments.Scenario, faults.Plan) {
	t.Helper()
	plan, err := faults.Parse("test", "tornpage plan 1\n"+text)
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)
	return sc, plan
}

// runGreen runs a plan that must pass every check.
func runGreen(t testing.TB, plan faults.Plan, opt run.Options) *run.Result {
	t.Helper()
	result, err := experiments.Run(plan, opt)
	require.NoError(t, err)
	require.True(t, result.Green(), "%s seed %d: %v %v", plan.Scenario, plan.Seed, result.Failure, result.Verdicts)
	return result
}
