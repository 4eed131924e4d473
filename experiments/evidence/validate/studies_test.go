package validate_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/fidelity/oltpwal"
	"tornpage/experiments/evidence/fidelity/realdisk"
	"tornpage/experiments/evidence/fidelity/waldevice"
	"tornpage/experiments/evidence/published/fpw"
	"tornpage/experiments/evidence/published/ndb"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

// meetGoals runs a job of a study, and requires that it meets all its goals.
func meetGoals(t *testing.T, s compare.Experiment, job compare.Job) *compare.Report {
	t.Helper()
	report, err := s.Run(t.Context(), job)
	require.NoError(t, err)
	for _, goal := range report.Goals {
		require.True(t, goal.Met, "%s: %s\n%v", goal.Text, goal.Reached, report.Tables)
	}
	return report
}

func TestUnknownCaseListsTheOthers(t *testing.T) {
	for _, c := range []struct {
		study      compare.Experiment
		only, want string
	}{
		{fpw.Experiment(), "raid", "Available: full-page writes"},
		{oltpwal.Experiment(), "tpch", "tpcc_fpwon_N500"},
		{realdisk.Experiment(), "clients=3", "no case matches"},
		{waldevice.Experiment(), "tpcc", "Available: tpcb"},
	} {
		_, err := c.study.Run(t.Context(), compare.Job{Only: []string{c.only}})
		require.ErrorContains(t, err, c.want, c.study.Name)
	}
}

func TestShortFormsAgreeWithPostgreSQL(t *testing.T) {
	testtier.FullOnly(t)
	for _, c := range []struct {
		study compare.Experiment
		only  []string
		goals int
	}{
		{oltpwal.Experiment(), nil, 3},
		{realdisk.Experiment(), []string{"clients=1"}, 2},
		{waldevice.Experiment(), nil, 3},
	} {
		t.Run(c.study.Name, func(t *testing.T) {
			require.Len(t, meetGoals(t, c.study, compare.Job{Short: true, Seed: 1, Only: c.only}).Goals, c.goals)
		})
	}
}

func TestWALDeviceCasesArePairs(t *testing.T) {
	cases, err := waldevice.ChooseCases(compare.Job{})
	require.NoError(t, err)
	require.NotEmpty(t, cases)
	for _, c := range cases {
		require.Len(t, c.Rows, 2, c.Name)
	}
}

func TestFPWFitsInMemory(t *testing.T) {
	s, err := fpw.Define(compare.Job{})
	require.NoError(t, err)
	require.NoError(t, s.Check(study.Options{Memory: 3 << 30}))
}

func TestFPWShortForm(t *testing.T) {
	report := meetGoals(t, fpw.Experiment(), compare.Job{Short: true, Seed: 1, ClaimsOnly: !testtier.Full()})
	require.Greater(t, report.Claims["fpw-blow-up"].Median, 2.0)
	require.Len(t, report.Goals, testtier.Pick(0, 3))
}

func TestNDBFailureAndQueryClaims(t *testing.T) {
	testtier.FullOnly(t)
	job := compare.Job{Short: true, Seed: 1, Only: []string{"failures", "queries", "scan-limit"}}
	measured := meetGoals(t, ndb.Experiment(), job).Claims
	for _, c := range ndb.Experiment().Claims {
		require.Equal(t, job.Selects(c.Case) && c.Name != "ndb-query-large", measured[c.Name].N > 0, c.Name)
	}

	require.Subset(t, slices.Collect(maps.Keys(measured)), []string{"ndb-failover", "ndb-gcp-loss"})
	require.EqualValues(t, 2, measured["ndb-production"].Median)
	require.EqualValues(t, 488, measured["ndb-scan-limit"].Median)
	require.Less(t, measured["ndb-failover"].Median, 1.0)
	require.LessOrEqual(t, measured["ndb-gcp-loss"].Median, 2.0)
}
