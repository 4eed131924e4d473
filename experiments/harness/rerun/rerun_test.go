package rerun

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// toyReruns returns the reruns of a plan that kills each of some processes. fails gets those that a rerun kills, and its seed.
func toyReruns(hosts string, fails func(killed string, seed uint64) bool) (*Reruns, Effect) {
	var p faults.Plan
	for _, host := range hosts {
		p.Steps = append(p.Steps, faults.Step{Trigger: faults.At(1), Action: faults.Kill{Host: string(host)}})
	}

	r := New(&run.Traced{Result: &run.Result{}}, p, func(p faults.Plan) (*run.Traced, error) {
		killed, verdict := "", checkers.Verdict{Check: "custom", Result: checkers.Holds}
		for _, step := range p.Steps {
			killed += step.Action.(faults.Kill).Host
		}
		if fails(killed, p.Seed) {
			verdict.Result = checkers.Broken
		}
		return &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Verdicts: []checkers.Verdict{verdict}}}, nil
	})
	return r, r.EffectIf(Fails)
}

func TestNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		with, without string // x for each seed that fails, from the plan's own
		want          Answer
		made          int
	}{
		"the effect stays":          {"xxxx", "x", NotNeeded, 1},
		"it stays away":             {"xxxx", "", Needed, 7},
		"one seed lacks it":         {"x.xxxx", "", Needed, 11},
		"one seed has it anyway":    {"xxxxxx", ".x", Needed, 11},
		"only the schedule shifted": {"xxxx", ".xxx", NotNeeded, 6},
		"another seed takes over":   {"x.xxxx", ".x", NotNeeded, 7},
		"it is too rare":            {"x..x", "", Unknown, 147},
	} {
		made := 0
		reruns, effect := toyReruns("a", func(killed string, seed uint64) bool {
			made++
			seeds := map[string]string{"a": c.with, "": c.without}[killed]
			return seed < uint64(len(seeds)) && seeds[seed] == 'x'
		})
		for range 2 { // the second answer comes from the cache
			answer, _ := reruns.Needs(reruns.Without(1), effect)
			require.Equal(t, c.want, answer, name)
			require.Equal(t, c.made, made, name)
		}
	}
}

func TestIrrelevantStepSeldomWins(t *testing.T) {
	const tests = 500
	random := rand.New(rand.NewPCG(1, 1))
	for _, rate := range []float64{0.05, 0.2, 0.4, 0.7} {
		blamed := 0
		for range tests {
			reruns, effect := toyReruns("a", func(string, uint64) bool { return random.Float64() < rate })
			if answer, _ := reruns.Needs(reruns.Without(1), effect); answer == Needed {
				blamed++
			}
		}
		require.LessOrEqual(t, blamed, tests*3/100, "failure rate %v", rate)
	}
}

func TestFindCause(t *testing.T) {
	for sets, want := range map[string]narrative.Factors[int]{ // each set of kills suffices
		"":         {},
		"ac":       {Needed: []int{1, 3}},
		"a c":      {Spare: []int{1, 3}, Enough: 1},
		"ab ac":    {Needed: []int{1}, Spare: []int{2, 3}, Enough: 1},
		"ab ac bc": {Spare: []int{1, 2, 3}, Enough: 2},
	} {
		reruns, effect := toyReruns("abcd", func(killed string, _ uint64) (fails bool) {
			for set := range strings.SplitSeq(sets, " ") {
				fails = fails || strings.Trim(set, killed) == ""
			}
			return fails
		})
		cause := findFactors(reruns, effect, []int{1, 2, 3, 4}, reruns.Without)
		require.Equal(t, sets == "", len(cause.All()) == 0, sets)
		require.False(t, cause.IsPartial, sets)
		require.ElementsMatch(t, want.Needed, cause.Needed, sets)
		require.ElementsMatch(t, want.Spare, cause.Spare, sets)
		require.Equal(t, want.Enough, cause.Enough, sets)
	}
}

// A rerun that did not finish lacks every effect, and must not make anything a cause.
func TestFailedRerunProvesNothing(t *testing.T) {
	broken := errors.New("broken")
	reruns, effect := toyReruns("a", nil)
	reruns.try = func(faults.Plan) (*run.Traced, error) { return nil, broken }
	reruns.prefetch(2, faults.Plan{Seed: 1}, faults.Plan{Seed: 2})

	answer, _ := reruns.Needs(reruns.Without(1), effect)
	require.Equal(t, Unknown, answer)
	require.Equal(t, narrative.Factors[int]{IsPartial: true}, findFactors(reruns, effect, []int{1}, reruns.Without))
}
