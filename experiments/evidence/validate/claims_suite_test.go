package validate_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/claims"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// diskBound has a claim that follows the cost of the disk, and one that is constant.
func diskBound(runs *int) compare.Experiment {
	s := compare.Experiment{Name: "s", Claims: []compare.Claim{
		{Name: "constant", Case: "constant", Text: "It takes 100 ms.", Published: 100, Unit: "ms", Kind: compare.Fitted, Fitted: "a|b; c"},
		{Name: "disk", Case: "disk", Published: 100, Unit: "ms", Kind: compare.Predicted}}}
	s.Run = func(_ context.Context, job compare.Job) (*compare.Report, error) {
		r := &compare.Report{Claims: map[string]stats.Estimate{}, DoubleScale: map[string]stats.Estimate{"disk": {Median: 121, N: 1}}}
		for _, name := range job.Only {
			*runs++
			if r.Claims[name] = stats.Median([]float64{100}); job.Costs != nil && job.Costs.Group == name {
				r.Claims[name] = stats.Median([]float64{float64(job.Costs.Percent)})
			}
		}
		return r, nil
	}
	return s
}

func TestCountsOneMeasurementOnce(t *testing.T) {
	result := func(name, measurement string, kind compare.ClaimKind, verdict claims.Verdict) claims.Result {
		return claims.Result{Claim: compare.Claim{Name: name, Measurement: measurement, Kind: kind}, Verdict: verdict}
	}
	counts := claims.Findings{{Results: []claims.Result{
		result("small gain", "small", compare.Predicted, claims.Matches),
		result("small before", "small", compare.Predicted, claims.Matches),
		result("large gain", "large", compare.Predicted, claims.Matches),
		result("large before", "large", compare.Fitted, claims.Matches),
		result("large after", "large", compare.Predicted, claims.NotReproduced),
		result("alone", "", compare.Predicted, claims.Direction),
	}}}.Counts()
	require.Equal(t, [][]string{{"predicted", "1", "1", "1", "0"}, {"fitted", "1", "0", "0", "0"}}, counts.Rows[:2])
	require.Contains(t, counts.Title, "1 of 3.")
}

func TestSuiteOfClaims(t *testing.T) {
	runs := 0
	suite := claims.Suite{Experiments: []compare.Experiment{diskBound(&runs)}, Sensitivity: true}
	found, err := suite.Run(t.Context())
	require.NoError(t, err)
	tables := found.Tables()
	require.Equal(t, [][]string{{"disk", "100", "121", "no"}}, tables[0].Rows)
	require.Contains(t, tables[1].Title, "1 of 2 verdicts change")
	require.Equal(t, []string{"disk", "100\nmatches", "100", "100", "50\nnot-reproduced", "200\nnot-reproduced", "100", "100"}, tables[1].Rows[0])
	require.Equal(t, "matches; not-reproduced at twice the scale", found.Results()[1].Outcome())
	counts := found.Counts()
	require.Equal(t, [][]string{{"predicted", "0", "0", "0", "1"}, {"fitted", "1", "0", "0", "0"}, {"by-construction", "0", "0", "0", "0"}}, counts.Rows)
	require.Contains(t, counts.Title, "Independent predictions that match: 0 of 1.")
	require.Contains(t, found.Markdown(), "| `constant` | 100 ms | 100 ms | - | matches | fitted | a\\|b; c | It takes 100 ms. |\n")
	charts := found.Page("").Parts[2].Report.Charts
	require.Len(t, charts, 2)
	for _, c := range charts {
		require.Equal(t, "published: 100", c.Series[len(c.Series)-1].Name)
	}

	unsharded := runs
	for i := range 3 {
		require.NoError(t, suite.RunShard(t.Context(), resume.Shard{Index: i + 1, Count: 3}))
	}
	require.Equal(t, 2*unsharded, runs, "the shards together run everything once")
}
