package study

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChartShowsWhatACheaperQuorumGivesUp(t *testing.T) {
	s := Study{Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, SkipAlternatives: true, Axes: []string{"commit p50", "disk margin"},
		Settings: Settings("design=quorum workload=tpcb keys=1000 warmup=0s duration=50ms"),
		Factors:  []Factor{Vary("quorum.scheme", "4/6", "2/6+read5")}}
	r, err := s.Run(t.Context(), Options{Workers: 1})
	require.NoError(t, err)

	chart, err := r.TradeOffChart()
	require.NoError(t, err)
	require.True(t, chart.Axes[1].HigherIsBetter)
	require.Equal(t, []float64{4, 2}, []float64{chart.Points[0].At[1].Median, chart.Points[1].At[1].Median})
}

func TestVerdictRestsOnTheHunt(t *testing.T) {
	for outcome, want := range map[Outcome]string{
		Intact:     "safe in 2 crashes",
		Corrupt:    "unsafe: loses data",
		Refused:    "unsafe: refuses to start",
		Unfinished: "not tested",
	} {
		r := resultWithFigures(t, "design=local", nil)
		a := r.Arms[0]
		a.trials, a.hunts = []Trial{{Outcome: Repaired}}, []Trial{{Outcome: outcome, HuntedSeeds: 24}}
		r.summarize()
		require.Equal(t, want, a.Verdict.Text)
	}
}
