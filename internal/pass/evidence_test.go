package pass_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/internal/pass"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(100) }

var (
	operation   = pass.Fact{Kind: pass.Operation}
	read        = pass.Fact{Kind: pass.Read}
	write       = pass.Fact{Kind: pass.Write}
	readOfWrite = pass.Fact{Kind: pass.ReadOfWrite}
	kill        = pass.Fact{Kind: pass.Step, Name: "step 1 (kill db)"}
	pause       = pass.Fact{Kind: pass.Step, Name: "step 2 (pause db)"}
	demand      = pass.Fact{Kind: pass.Guarantee, Name: "demand=linearizable"}

	keyed = []pass.Fact{operation, read, write, readOfWrite}
)

func run(needs []pass.Fact, shown ...pass.Fact) (e pass.Evidence) {
	for _, f := range needs {
		e.Need(pass.Need{Fact: f})
	}
	for _, f := range shown {
		e.Show(f)
	}
	return e
}

func union(runs ...pass.Evidence) (all pass.Evidence) {
	for _, e := range runs {
		all.Add(e)
	}
	return all
}

func TestGaps(t *testing.T) {
	steps := []pass.Fact{kill, pause}
	worded := func(reason string) pass.Evidence {
		return pass.Evidence{Needs: []pass.Need{{Fact: write, Reason: reason}}}
	}

	for name, c := range map[string]struct {
		evidence pass.Evidence
		want     []string
	}{
		"everything is shown":         {run(keyed, keyed...), nil},
		"only the first basic gap":    {run(keyed), []string{"no operation of a client succeeded"}},
		"different gaps don't cancel": {union(run(keyed), run(keyed, operation, read)), []string{"no write took effect"}},
		"nor do different words":      {union(worded("first"), worded("second")), []string{"first"}},
		"each step in some run":       {union(run(steps, kill), run(steps, pause)), nil},
		"a step in no run":            {union(run(steps, kill), run(steps, kill)), []string{"step 2 (pause db) took no effect"}},
		"a run without needs":         {union(run([]pass.Fact{write}), run(nil, read)), []string{"no write took effect"}},
		"a fact before its need":      {union(run(nil, write), run([]pass.Fact{write})), nil},
		"a kind of a later release":   {run([]pass.Fact{{Kind: "backup", Name: "b"}}), []string{"backup b is missing"}},
		"a read and a write apart": {
			union(run(keyed, operation, read), run(keyed, operation, write)),
			[]string{"no key that was written was also read by another operation"},
		},
		"in the order of kinds": {
			run([]pass.Fact{kill, demand, write}),
			[]string{"no write took effect", "demand=linearizable was not tested", "step 1 (kill db) took no effect"},
		},
	} {
		require.Equal(t, c.want, c.evidence.Gaps().Reasons(), name)
	}
}

func TestText(t *testing.T) {
	var e pass.Evidence
	e.Require(kill, false, "move it")
	require.Equal(t, "step 1 (kill db) took no effect", e.Gaps().Summary())

	e.Require(pause, false, "move it")
	e.Require(write, false, "write")
	require.Equal(t, "no write took effect, and more", e.Gaps().Summary())
	require.Equal(t, "inconclusive: no write took effect\nwrite\n"+
		"inconclusive: step 1 (kill db) took no effect\ninconclusive: step 2 (pause db) took no effect\nmove it", e.Gaps().String())
}

var (
	anyFacts = rapid.SliceOf(rapid.SampledFrom([]pass.Fact{operation, read, write, readOfWrite, kill, pause, demand}))
	anyRuns  = rapid.SliceOf(rapid.Custom(func(t *rapid.T) pass.Evidence {
		return run(anyFacts.Draw(t, "needs"), anyFacts.Draw(t, "shown")...)
	}))
)

func TestRunThatTestedNothingMakesNoPass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		before, idle := union(anyRuns.Draw(t, "runs")...), run(anyFacts.Draw(t, "needs of the idle run"))
		if len(before.Gaps()) > 0 {
			require.NotEmpty(t, union(before, idle).Gaps())
			require.NotEmpty(t, union(idle, before).Gaps())
		}
	})
}

// Shards and resumed hunts add their runs in other groups, and store them in between.
func TestResultIgnoresOrderAndStorage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		runs := anyRuns.Draw(t, "runs")
		shuffled := rapid.Permutation(runs).Draw(t, "shuffled")
		split := rapid.IntRange(0, len(runs)).Draw(t, "split")

		text, err := json.Marshal(union(shuffled[:split]...))
		require.NoError(t, err)
		var stored pass.Evidence
		require.NoError(t, json.Unmarshal(text, &stored))
		require.ElementsMatch(t, union(runs...).Gaps(), union(stored, union(shuffled[split:]...)).Gaps())
	})
}
