package score

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	newSide = Side{Name: "new", Code: "a"}
	oldSide = Side{Name: "old", Code: "b"}
	race    = Mistake{Program: "store", Name: "race", Race: true}
	unseen  = Mistake{Program: "cluster", Name: "unseen", HeldOut: true}
)

// newTrial returns a trial with a budget of 15 CPU-seconds.
func newTrial(side Side, m Mistake, firstSeed uint64, cpu float64) Trial {
	return Trial{Key: NewKey(side, m, firstSeed), Budget: 15, Found: cpu <= 15, CPU: cpu, Strategy: "sweep"}
}

func TestPrint(t *testing.T) {
	b := Benchmark{Sides: []Side{newSide, oldSide}, Mistakes: []Mistake{race, unseen}, FirstSeeds: []uint64{1, 2}, Budget: 15, Results: &Results{}}
	for _, trial := range []Trial{
		newTrial(newSide, race, 1, 1), newTrial(oldSide, race, 1, 9),
		newTrial(newSide, race, 2, 5), newTrial(oldSide, race, 2, 16),
		newTrial(newSide, unseen, 1, 16), newTrial(oldSide, unseen, 1, 16),
		newTrial(newSide, unseen, 2, 1), // the other side is missing
	} {
		require.NoError(t, b.Results.Add(trial))
	}

	var out strings.Builder
	require.NoError(t, b.Print(&out))
	report := regexp.MustCompile(` *\(\S+ to \S+\) *| +`).ReplaceAllString(out.String(), " ") // without the intervals

	for _, rows := range []string{
		"(3 of 4 trials for each side)",
		"group trials side within 5 s within 15 s misses\n",
		"all mistakes 3 new 67% 67% 1\n old 0% 33% 2\n difference +67% +33% -1\n",
		"held-out 1 new 0% 0% 1\n",
		"open races 2 new 100% 100% 0\n old 0% 50% 1\n",
		"store 2 new 100% 100% 0\n",
		"store/race new 1.0 5.0 sweep 2\n old 9.0 - sweep 1\n",
		"cluster/unseen new - ? \n",
	} {
		require.Contains(t, report, rows)
	}
	require.NotContains(t, report, "held-out races")
	require.Equal(t, 1.0, b.FoundPerSeed())
}

func TestResultsFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "results")
	hit, miss := newTrial(newSide, race, 1, 9), newTrial(newSide, race, 2, 16)
	for _, trial := range []Trial{hit, miss} {
		results, err := Open(name)
		require.NoError(t, err)
		require.NoError(t, results.Add(trial))
		require.NoError(t, results.Close())
	}

	results, err := Open(name)
	require.NoError(t, err)
	defer results.Close()
	has := func(key Key, budget float64) bool {
		_, ok := results.Lookup(key, budget)
		return ok
	}

	saved, _ := results.Lookup(hit.Key, 40)
	require.Equal(t, hit, saved)
	require.True(t, has(miss.Key, 15))
	require.False(t, has(miss.Key, 40), "a longer search might succeed")
	require.False(t, has(NewKey(oldSide, race, 1), 15), "the search has other code")

	edited := race
	edited.Source = "edited"
	require.False(t, has(NewKey(newSide, edited, 1), 15), "the program has changed")
}

func TestTornResultsFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "results")
	require.NoError(t, os.WriteFile(name, []byte("{\"code\":\"a\"}\n{\"code\":"), 0o644))

	_, err := Open(name)
	require.ErrorContains(t, err, "results:2: the line is not a complete trial")
}
