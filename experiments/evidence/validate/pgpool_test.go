package validate_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/published/pgpool"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

func TestProbesAgreeWithPgpool(t *testing.T) {
	// The limits that the slides list must stay inside the SQL subset.
	limits := []string{"view_whitelisted", "two_schemas_search_path", "trigger_updated", "fk_on_delete_cascade",
		"drop_table_cascade_view", "truncate_cascade", "race_slow_select_vs_update", "temp_table", "unlogged_table", "revoke"}
	report := meetGoals(t, pgpool.Behaviour(), compare.Job{Seed: 1, Short: !testtier.Full(), Only: testtier.Pick(limits, nil)})
	for _, name := range limits {
		require.True(t, slices.ContainsFunc(report.Points, func(p compare.Point) bool { return p.Case == name }), name)
	}
}

func TestSpeedupFallsWithWriteRate(t *testing.T) {
	testtier.FullOnly(t)
	report, err := pgpool.Speed().Run(t.Context(), compare.Job{Seed: 1, Short: true})
	require.NoError(t, err)
	require.Greater(t, report.Claims["pgpool-shmem"].Low, report.Claims["pgpool-memcached"].High)
	require.Greater(t, report.Claims["pgpool-memcached"].Low, 5.0)
	for _, series := range report.ClaimCharts[0].Series[:2] {
		_, found := pgpool.BreakEven(series.Points)
		require.True(t, found, "%v", series)
	}
}

func TestBreakEven(t *testing.T) {
	x, found := pgpool.BreakEven([][2]float64{{0, 8}, {10, 2}, {30, 0.5}})
	require.True(t, found)
	require.InDelta(t, 20, x, 1e-9)
	_, found = pgpool.BreakEven([][2]float64{{0, 8}, {10, 2}})
	require.False(t, found)
}
