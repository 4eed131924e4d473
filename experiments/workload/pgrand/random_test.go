package pgrand

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// TestGenerator: the first numbers of splitmix64 from 0, which are published
// with it, are the state; the generator's first number follows by its formula.
func TestGenerator(t *testing.T) {
	r := New(0)
	require.Equal(t, Source{0xE220A8397B1DCDAF, 0x6E789E6AA1B965F4}, r)
	a := uint64(0xE220A8397B1DCDAF)
	require.Equal(t, (a*5<<7|a*5>>57)*9, r.next())
}

// TestBetween: both ends occur, and nothing beyond them.
func TestBetween(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		low := rapid.Int64Range(-1000, 1000).Draw(t, "low")
		n := rapid.Int64Range(0, 20).Draw(t, "span")
		r, seen := Client0(rapid.Uint64().Draw(t, "seed")), map[int64]bool{}
		for range 60 * (n + 1) {
			v := r.Between(low, low+n)
			require.True(t, v >= low && v <= low+n)
			seen[v] = true
		}
		require.Len(t, seen, int(n+1))
	})
}

// TestPermute: permute maps a range to itself, nothing twice.
func TestPermute(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64Range(1, 300).Draw(t, "size")
		seed := rapid.Uint64().Draw(t, "seed")
		seen := map[int64]bool{}
		for v := range n {
			to := Permute(v, n, seed)
			require.True(t, to >= 0 && to < n)
			seen[to] = true
		}
		require.Len(t, seen, int(n))
	})
}

// TestZipfian: rank 1 is the most frequent, and ranks fall as 1/k^s: of 1 and 2
// by 2^s.
func TestZipfian(t *testing.T) {
	r := Client0(1000)
	count := map[int64]int{}
	for range 50_000 {
		v := r.Zipfian(1000, 1.5)
		require.True(t, v >= 1 && v <= 1000)
		count[v]++
	}
	require.InEpsilon(t, 2.828, float64(count[1])/float64(count[2]), 0.05)
}
