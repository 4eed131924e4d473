package score

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// repeated returns a sample in which each of five first seeds has the same outcomes.
func repeated(outcomes ...int) sample {
	return sample{1: outcomes, 2: outcomes, 3: outcomes, 4: outcomes, 5: outcomes}
}

func requireEstimate(t *testing.T, want, got estimate) {
	t.Helper()
	require.InDeltaSlice(t, []float64{want.value, want.low, want.high}, []float64{got.value, got.low, got.high}, 0.001)
}

func TestShare(t *testing.T) {
	// Without a hit in n trials, the upper bound p solves (1-p)^n = 0.025.
	requireEstimate(t, estimate{0, 0, 0.3085}, repeated(0, 0).share())
	requireEstimate(t, estimate{1, 0.6915, 1}, repeated(1, 1).share())
	requireEstimate(t, estimate{0.5, 0.1871, 0.8129}, repeated(0, 1).share())
	requireEstimate(t, estimate{1, 0.025, 1}, sample{1: {1}}.share())
}

func TestDifference(t *testing.T) {
	// 10 equal pairs: 1.96 * sqrt(2/12 / 12).
	requireEstimate(t, estimate{0, -0.2310, 0.2310}, repeated(0, 0).difference())

	// 5 wins in 10 pairs: 5/12 ± 1.96 * sqrt((7/12 - 25/144) / 12).
	requireEstimate(t, estimate{0.5, 0.0545, 0.7788}, repeated(1, 0).difference())
	requireEstimate(t, estimate{-0.5, -0.7788, -0.0545}, repeated(-1, 0).difference())

	require.Equal(t, 1.0, repeated(1, 1).difference().high)
}

// If the first seed decides all of its trials, more mistakes add no information.
func TestSharedLuck(t *testing.T) {
	decided := func(mistakes int) sample {
		hits, misses := slices.Repeat([]int{1}, mistakes), make([]int, mistakes)
		return sample{1: hits, 2: hits, 3: misses, 4: misses}
	}

	requireEstimate(t, decided(10).difference(), decided(100).difference())
	require.Less(t, decided(100).share().low, 0.1)
	require.Greater(t, decided(100).share().high, 0.9)
}

// TestCoverage simulates benchmarks with known shares, and counts how often the intervals contain them.
func TestCoverage(t *testing.T) {
	const benchmarks, seeds, advantage = 1000, 5, 0.1
	uneven := []float64{0, 0, 0.1, 0.3, 0.5, 0.7, 0.9, 0.9}

	for _, c := range []struct {
		name       string
		chances    []float64 // that the weaker side finds each mistake
		sharedLuck float64   // the chance that a trial uses its first seed's random number
	}{
		{"one mistake", []float64{0.7}, 0},
		{"equal mistakes", slices.Repeat([]float64{0.5}, 40), 0},
		{"easy and hard mistakes", slices.Repeat(uneven, 5), 0},
		{"one program with lucky seeds", uneven, 0.5},
	} {
		t.Run(c.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			find := func(chance, seedLuck float64) int {
				luck := random.Float64()
				if random.Float64() < c.sharedLuck {
					luck = seedLuck
				}
				if luck < chance {
					return 1
				}
				return 0
			}
			trueShare := 0.0
			for _, chance := range c.chances {
				trueShare += chance / float64(len(c.chances))
			}

			var coveredShares, coveredDifferences int
			for range benchmarks {
				weaker, differences := sample{}, sample{}
				for seed := range uint64(seeds) {
					weakerLuck, strongerLuck := random.Float64(), random.Float64()
					for _, chance := range c.chances {
						found := find(chance, weakerLuck)
						weaker[seed] = append(weaker[seed], found)
						differences[seed] = append(differences[seed], find(chance+advantage, strongerLuck)-found)
					}
				}

				if e := weaker.share(); e.low <= trueShare && trueShare <= e.high {
					coveredShares++
				}
				if e := differences.difference(); e.low <= advantage && advantage <= e.high {
					coveredDifferences++
				}
			}

			t.Logf("of %d intervals, %d contain the share and %d the difference", benchmarks, coveredShares, coveredDifferences)
			require.GreaterOrEqual(t, coveredShares, benchmarks*93/100)
			require.GreaterOrEqual(t, coveredDifferences, benchmarks*93/100)
		})
	}
}
