package lakebase

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

func TestSetups(t *testing.T) {
	for _, p := range selectParts(compare.Job{ClaimsOnly: true}) {
		var err error
		p.study.Scenario, err = experiments.Find(p.scenario)
		require.NoError(t, err)
		require.NoError(t, p.study.Check(study.Options{Memory: 4 << 30}), p.name)
	}
}

func TestArticleHasThreeArms(t *testing.T) {
	testtier.FullOnly(t)
	r, err := run(t.Context(), compare.Job{Short: true, ClaimsOnly: true, Seed: 1, Only: []string{articleCase}})
	require.NoError(t, err)
	require.Len(t, r.ClaimTables, 3)

	throughput, shards, reads := r.ClaimTables[0].Rows[0], r.ClaimTables[1].Rows, r.ClaimTables[2].Rows
	require.NotContains(t, throughput, "-")
	require.Equal(t, []string{"79", "95", "1.20×"}, throughput[5:8])
	require.Len(t, shards, 4)
	require.Equal(t, throughput[4], shards[0][3], "both tables have the same runs of one shard")
	require.Len(t, reads, 3)
}

func TestShortForm(t *testing.T) {
	r, err := run(t.Context(), compare.Job{Short: true, Seed: 1, Only: testtier.Pick([]string{"rollout"}, nil)})
	require.NoError(t, err)
	for _, g := range r.Goals {
		require.True(t, g.Met, "%+v", g)
	}
	require.Positive(t, r.Claims[claimRollout].N)
	require.Zero(t, r.Claims[claimRollout].High)
	if testtier.Full() {
		require.Greater(t, r.Claims[claimBlowUp].Median, 2.0)
		for _, c := range claims() {
			fullFormOnly := c.Name == claimWrites || strings.Contains(c.Name, "-vcpu") && !strings.Contains(c.Name, "-4-")
			require.Equal(t, c.NotTestable == "" && !fullFormOnly, r.Claims[c.Name].N > 0, c.Name)
		}
	}
}
