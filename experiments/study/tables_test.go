package study

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/stats"
)

func TestFormatDifference(t *testing.T) {
	baseline := []float64{50, 80, 80}
	for want, samples := range map[string][]float64{
		"same":               baseline,
		"+10.0% ±0.0":        {55, 88, 88},
		"-100% ±0.0":         {0, 0, 0},
		"+400% [+115,+1064]": {400, 400, 400}, // a noisy baseline must not hide a fivefold increase
	} {
		require.Equal(t, want, formatDifference(Summary{Change: new(stats.PercentChange(samples, baseline))}))
	}
	require.Equal(t, "~+2 ±3.11", formatDifference(Summary{Difference: new(stats.Median([]float64{1, 2, 3}))}))
}
