package lakebase

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

func TestArticleHasThreeArms(t *testing.T) {
	testtier.FullOnly(t)
	r, err := run(t.Context(), compare.Job{Short: true, ClaimsOnly: true, Seed: 1, Only: []string{articleCase}})
	require.NoError(t, err)
	require.Len(t, r.ClaimTables, 4)

	throughput, reads := r.ClaimTables[0].Rows[0], r.ClaimTables[3].Rows
	require.NotContains(t, throughput, "-")
	require.Equal(t, []string{"79", "95", "1.20×"}, throughput[5:8])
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
