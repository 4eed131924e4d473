package stats

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/stretchr/testify/require"
)

// A 95% interval has to contain the true median in about 95% of studies.
func TestMedianCoverage(t *testing.T) {
	const trials = 4000
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{2, 3, 5, 20} {
		missed := 0
		samples := make([]float64, n)
		for range trials {
			for i := range samples {
				samples[i] = 100 + 7*r.NormFloat64()
			}
			if Median(samples).Excludes(100) {
				missed++
			}
		}
		require.InDelta(t, 0.035, float64(missed)/trials, 0.02, "%d samples", n)
	}
}

func TestFewSamples(t *testing.T) {
	require.Zero(t, Median(nil))
	require.Equal(t, Estimate{3, 3, 3, 1}, Median([]float64{3}))
	require.False(t, Median([]float64{3}).Excludes(0), "one sample is never significant")
}

func TestPairingCancelsSeedNoise(t *testing.T) {
	a, b := []float64{11, 111, 1090}, []float64{10, 100, 1000}
	require.False(t, Median(a).Excludes(Median(b).Median))
	require.True(t, Ratio(a, b).Excludes(1))
	require.InDelta(t, 1/Ratio(a, b).Low, Ratio(b, a).High, 1e-12)
	require.Equal(t, 11.0, Difference(a, b).Median)
	require.Zero(t, Ratio(a, []float64{1, 0, 1}))
}

func TestProportion(t *testing.T) {
	for counts, want := range map[[2]int][]float64{{0, 10}: {0, 0.3085}, {10, 100}: {0.0490, 0.1762}, {10, 10}: {0.6915, 1}, {0, 0}: {0, 1}} {
		low, high := Proportion(counts[0], counts[1])
		require.InDeltaSlice(t, want, []float64{low, high}, 1e-4, "%v", counts)
	}
}

func TestPercentileMillis(t *testing.T) {
	h := hdrhistogram.New(1, int64(time.Hour), 3)
	_, ok := PercentileMillis(h, 50)
	require.False(t, ok)
	for i := range int64(1000) {
		require.NoError(t, h.RecordValue((i+1)*int64(time.Millisecond)))
	}
	p99, _ := PercentileMillis(h, 99)
	require.InEpsilon(t, 990, p99, 0.001)
}
