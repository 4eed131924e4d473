package shrink

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// chaoticPlan returns a plan with many pauses and then a kill, and a Run in which the kill causes a failure.
// As in a cluster, any change to the plan changes the schedule, and only one schedule in four fails.
func chaoticPlan(sc run.Scenario, pauses int) (faults.Plan, func(faults.Plan) (*run.Traced, error)) {
	var steps []faults.Step
	for i := range pauses {
		at := faults.At(time.Duration(100+10*i) * time.Millisecond)
		steps = append(steps, faults.Step{Trigger: at, For: time.Millisecond, Action: faults.Pause{Host: "db"}})
	}
	kill := faults.Step{Trigger: faults.At(time.Second), For: time.Millisecond, Action: faults.Kill{Host: "db"}}
	first := sc.Plan(1).WithSteps(append(steps, kill, faults.Step{Trigger: faults.At(2 * time.Second), Action: faults.Quiet{}}))
	return first, func(p faults.Plan) (*run.Traced, error) {
		r := &run.Result{Evidence: run.NoEvidence{}, Plan: p, Verdicts: []checkers.Verdict{green}}
		for _, step := range p.Steps {
			r.Effects = append(r.Effects, run.StepEffect{Event: 1, At: step.Trigger.Time, Hits: 1})
		}
		schedule := draw.Key(0, textOf(p))
		kills := slices.ContainsFunc(p.Steps, func(step faults.Step) bool { return step.Action == kill.Action })
		if kills && (schedule%4 == 0 || textOf(p) == textOf(first)) {
			word := fmt.Sprintf("%c%c", 'g'+schedule>>8%20, 'g'+schedule>>16%20)
			what := fmt.Sprintf("lost key=%s and %q; then also %s", word, word, word)
			r.Verdicts[0] = checkers.Verdict{Check: "custom", Result: checkers.Broken, What: what}
		}
		return &run.Traced{Result: r}, nil
	}
}

func TestSlowRunsLoseFaultsDespiteChaos(t *testing.T) {
	sc := toyScenario(t)
	p, trace := chaoticPlan(sc, 80)
	r, err := Shrink(sc, p, Options{Tries: 80, Time: time.Hour, Run: trace})
	require.NoError(t, err)
	require.Equal(t, 81, r.First.Faults)
	require.LessOrEqual(t, r.Last.Faults, 3)
}

// A run that passes without a fault proves nothing while there is no time for other seeds.
func TestSlowRunsBlameNoFaultWithoutOtherSeeds(t *testing.T) {
	sc := toyScenario(t)
	decisive := func(pauses, tries int) (changes []string) {
		p, trace := chaoticPlan(sc, pauses)
		all, err := Needed(sc, p, nil, true, Options{Tries: tries, Time: time.Hour, Run: trace})
		require.NoError(t, err)
		for _, c := range all {
			if c.Decisive() {
				changes = append(changes, c.Change)
			}
		}
		return changes
	}
	require.Empty(t, decisive(5, 8))
	require.Empty(t, decisive(80, 50))
	require.Equal(t, []string{"without step 3 (kill db)"}, decisive(2, 100))
}

func TestSlowRunsKeepNoFaultAfterTheViolation(t *testing.T) {
	sc := toyScenario(t)
	p, _ := chaoticPlan(sc, 80)
	failsAfterThirdFault := func(p faults.Plan) (*run.Traced, error) {
		verdict := checkers.Verdict{Check: "custom", Result: checkers.Broken, Evidence: checkers.Evidence{Event: 125}}
		r := &run.Result{Evidence: run.NoEvidence{}, Plan: p, Events: 3000, Verdicts: []checkers.Verdict{verdict}}
		for _, step := range p.Steps {
			r.Effects = append(r.Effects, run.StepEffect{Event: uint64(step.Trigger.Time.Milliseconds()), Hits: 1})
		}
		return &run.Traced{Result: r}, nil
	}

	for _, limit := range []time.Duration{0, time.Hour} {
		r, err := Shrink(sc, p, Options{Tries: 1, Time: limit, Run: failsAfterThirdFault})
		require.NoError(t, err)
		require.Equal(t, 3, r.Last.Faults, "time limit %v", limit)
	}
}
