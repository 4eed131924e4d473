package rerun

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

// withEffectIn returns reruns that have an effect under some seeds, and counts them.
func withEffectIn(budget int, made *int, seeds ...uint64) *Reruns[bool] {
	return New(nil, faults.Plan{Seed: 1}, budget, func(p faults.Plan) (bool, error) {
		*made++
		return slices.Contains(seeds, p.Seed), nil
	})
}

func hasEffect(outcome *bool) bool { return *outcome }

func TestNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		seeds        []uint64
		budget, made int
		want         Answer
	}{
		"the effect stays":           {[]uint64{1}, 99, 1, NotNeeded},
		"only the schedule shifted":  {[]uint64{5}, 99, 5, NotNeeded},
		"it stays away":              {nil, 99, 11, Needed},
		"enough seeds in the budget": {nil, 4, 4, Needed},
		"too few seeds":              {nil, 3, 3, Unknown},
		"no budget":                  {nil, 0, 0, Unknown},
	} {
		made := 0
		reruns := withEffectIn(c.budget, &made, c.seeds...)
		for range 2 { // the second answer comes from the cache
			answer, _ := reruns.Needs(faults.Plan{Seed: 1}, ForFailures, hasEffect)
			require.Equal(t, c.want, answer, name)
			require.Equal(t, c.made, made, name)
		}
	}
}

func TestRecursStopsOnceItIsDecided(t *testing.T) {
	for _, c := range []struct {
		seeds  []uint64
		made   int
		recurs bool
	}{{[]uint64{2, 3}, 2, true}, {[]uint64{2, 4}, 3, true}, {[]uint64{3}, 3, false}, {[]uint64{1, 4}, 2, false}} {
		made := 0
		require.Equal(t, c.recurs, withEffectIn(99, &made, c.seeds...).Recurs(faults.Plan{Seed: 1}, 2, 3, hasEffect), c.seeds)
		require.Equal(t, c.made, made, c.seeds)
	}
}

// A rerun that did not finish lacks every effect, and must not make anything a cause.
func TestFailedRerunProvesNothing(t *testing.T) {
	broken := errors.New("broken")
	reruns := New(nil, faults.Plan{}, 99, func(faults.Plan) (bool, error) { return false, broken })
	reruns.Prefetch(2, faults.Plan{Seed: 1}, faults.Plan{Seed: 2})

	answer, _ := reruns.Needs(faults.Plan{Seed: 1}, ForCommonEffects, hasEffect)
	require.Equal(t, Unknown, answer)
	require.Equal(t, broken, reruns.Err())
}
