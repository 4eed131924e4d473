package validate_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/claims"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

func TestEvaluateClaim(t *testing.T) {
	for _, c := range []struct {
		unit                      compare.ClaimUnit
		published, median, margin float64
		want                      claims.Verdict
	}{
		{compare.Times, 15, 12.3, 1, claims.Matches},
		{compare.Times, 15, 12.1, 1, claims.Direction},
		{compare.Times, 1.33, 1.08, 0.01, claims.Direction}, // the ratios are close, but the gains are not
		{compare.Times, 1.2, 1.12, 0.01, claims.Direction},
		{compare.Times, 1.2, 1.17, 0.01, claims.Matches},
		{compare.Times, 0.1, 0.2, 0.01, claims.Direction},
		{compare.Times, 15, 40, 1, claims.Direction},
		{compare.Times, 3, 1.02, 0.001, claims.NotReproduced},
		{compare.Times, 85, 28_000, 1, claims.NotReproduced},
		{compare.Times, 15, 1.5, 1, claims.NotReproduced},
		{compare.Times, 1.1, 0.95, 0.01, claims.NotReproduced}, // within 20%, but the opposite effect
		{compare.Times, 1, 1.05, 0.1, claims.Matches},
		{compare.PercentChange, -94, -93, 1, claims.Matches},
		{compare.PercentChange, -94, -80, 1, claims.Direction}, // a fifth remains, not a sixteenth
		{compare.PercentChange, -94, -99, 1, claims.Direction},
		{compare.PercentChange, -10, -3, 1, claims.Direction}, // the ratios are close, but the effects are not
		{compare.PercentChange, -94, -30, 1, claims.Direction},
		{compare.PercentChange, -94, 30, 1, claims.NotReproduced},
		{"KB", 58, 50, 1, claims.Matches},
		{"KB", 58, 20, 1, claims.NotReproduced},
		{"KB", 58, math.Inf(1), 1, claims.NotTestable},
	} {
		got := claims.Evaluate(compare.Claim{Published: c.published, Unit: c.unit},
			stats.Estimate{Median: c.median, Low: c.median - c.margin, High: c.median + c.margin, N: 3})
		require.Equal(t, c.want, got.Verdict, "%+v", c)
		require.NotEmpty(t, got.Reason)
	}
	require.Equal(t, claims.NotTestable, claims.Evaluate(compare.Claim{Unreadable: true, Published: 2, Unit: compare.Times}, stats.Median([]float64{2})).Verdict)
	require.Equal(t, "no fleet", claims.Evaluate(compare.Claim{NotTestable: "no fleet"}, stats.Estimate{}).Reason)
}

func TestEvaluateBounds(t *testing.T) {
	atLeast := compare.Claim{Published: 2, Unit: compare.Times, AtLeast: true}
	between := compare.Claim{Published: 2.5, Unit: compare.Times, Range: [2]float64{2, 3}}
	absolute := compare.Claim{Published: 2, Unit: "kB", Range: [2]float64{0, 4}}
	for _, c := range []struct {
		claim  compare.Claim
		median float64
		want   claims.Verdict
	}{
		{atLeast, 2, claims.Matches},
		{atLeast, 4.44, claims.Matches},
		{atLeast, 1.95, claims.Direction}, // a bound has no tolerance
		{atLeast, 1.02, claims.NotReproduced},
		{atLeast, 0.5, claims.NotReproduced},
		{between, 2.61, claims.Matches},
		{between, 1.5, claims.Direction},
		{between, 3.1, claims.Direction},
		{between, 0.8, claims.NotReproduced},
		{absolute, 4.1, claims.NotReproduced},
	} {
		require.Equal(t, c.want, claims.Evaluate(c.claim, stats.Median([]float64{c.median})).Verdict, "%+v", c)
	}
}

func TestFittedInputMakesNoPrediction(t *testing.T) {
	c := compare.Claim{Published: 1, Unit: "ms", Kind: compare.Predicted}
	require.Equal(t, compare.Predicted, claims.Evaluate(c, stats.Median([]float64{1})).Kind)
	c.Fitted = "a rate"
	require.Equal(t, compare.Fitted, claims.Evaluate(c, stats.Median([]float64{1})).Kind)
}

func TestSelectClaims(t *testing.T) {
	studies := []compare.Experiment{{Name: "plain"}, {Name: "s", Claims: []compare.Claim{{Name: "a", System: "Neon"}, {Name: "b", System: "RDS"}}}}
	grouped := []compare.Experiment{{Name: "s", Claims: []compare.Claim{{Name: "a", Case: "group/one"}, {Name: "b", Case: "group/two"}}}}
	for name, want := range map[string]int{"s-group": 2, "s-one": 1} {
		got, err := claims.Select(grouped, name)
		require.NoError(t, err)
		require.Len(t, got[0].Claims, want, name)
	}

	for name, want := range map[string]int{"": 2, "s": 2, "b": 1, "NEON": 1} {
		got, err := claims.Select(studies, name)
		require.NoError(t, err)
		require.Len(t, got, 1)
		require.Len(t, got[0].Claims, want, name)
	}
	_, err := claims.Select(studies, "plain")
	require.ErrorContains(t, err, "Available: a, b, neon, rds, s")
	_, err = claims.Select(studies, "noen")
	require.ErrorContains(t, err, `did you mean "neon"?`)
}
