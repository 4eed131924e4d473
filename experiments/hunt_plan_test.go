package experiments_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// huntPlan runs a hunt whose only seed has the given plan.
func huntPlan(t *testing.T, text string) (*experiments.Totals, error) {
	plan, err := faults.Parse("test", text)
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)

	replace := func(faults.Plan) (faults.Plan, error) { return plan, nil }
	return experiments.Hunt{Scenario: sc, Seeds: 1, Change: replace}.Run(t.Context())
}

func TestHuntCountsOverload(t *testing.T) {
	testtier.FullOnly(t)
	text, err := os.ReadFile("testdata/tornpage/TestScenarios/mirrored/register/slow-not-stalled.plan")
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
