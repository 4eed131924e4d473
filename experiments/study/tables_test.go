package study

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/stats"
)

func TestFormatDifference(t *testing.T) {
	baseline := []float64{50, 80, 80}
	for want, samples := range map[string][]float64{
		"same":                baseline,
		"+10%":                {55, 88, 88},
		"-100%":               {0, 0, 0},
		"+400% [+110,+1,100]": {400, 400, 400}, // a noisy baseline must not hide a fivefold increase
	} {
		require.Equal(t, want, formatDifference(Summary{Change: new(stats.PercentChange(samples, baseline))}, ""))
	}
	require.Equal(t, "~+2 ±3.1", formatDifference(Summary{Difference: new(stats.Median([]float64{1, 2, 3}))}, ""))
}

func TestFiguresHaveSupportedDigitsAndNaturalUnits(t *testing.T) {
	interval := func(median, margin float64) stats.Estimate {
		return stats.Estimate{Median: median, Low: median - margin, High: median + margin, N: 3}
	}
	require.Equal(t, "2.65 min", formatCell(stats.Median([]float64{158_941}), "ms"))
	require.Equal(t, "7,940 ±2%", formatCell(interval(7938, 150), ""))
	require.Equal(t, "7,940 ±0.1%", formatCell(interval(7938, 1), ""))
	require.Equal(t, "from 850 ms to 1.23 s", formatFromTo(interval(850, 1), interval(1234, 200), "ms"))

	for want, change := range map[string]stats.Estimate{
		"~0% ±0.4":      interval(-0.01, 0.4),
		"+8% ±2":        interval(8.4, 2),
		"+2% [+0.8,+4]": interval(2.4, 1.6),
		"-99.9% ±0.1":   interval(-99.97, 0.01),
	} {
		require.Equal(t, want, formatDifference(Summary{Change: &change}, ""))
	}
}
