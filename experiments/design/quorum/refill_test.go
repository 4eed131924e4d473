package quorum_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/faults"
)

// A node that missed WAL copies each of its two segments once, although only the
// lender keeps the WAL that follows its pages.
func TestRestartedNodeCopiesPagesOnce(t *testing.T) {
	plan, err := faults.Parse("test", `tornpage plan 1
scenario quorum/register clients=8 keys=200 ops=1500 think=1ms writes=100
config quorum.groups=1 quorum.past=1 quorum.dirty=2 quorum.spares=0 value.bytes=900
seed 1
at 50ms for 100ms power-off s1-m
`)
	require.NoError(t, err)
	for ; plan.Seed <= 3; plan.Seed++ {
		result, err := experiments.Run(plan, experiments.Options{})
		require.NoError(t, err)
		require.True(t, result.Green(), "seed %d: %v", plan.Seed, result.Verdicts)
		require.EqualValues(t, 2, result.Marks["quorum.filling"], "seed %d", plan.Seed)
	}
}
