package integration_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// A disk whose syncs do nothing loses what was acknowledged, and among the other
// faults of a seed it is found: without the lie nothing is lost.
func TestShrinkFindsTheLyingDisk(t *testing.T) {
	sc := registerScenario(t)
	p := sc.Plan(3)
	wal := faults.DiskName{Machine: "db-m", Disk: "wal"}
	lie := faults.Disk{Disk: wal, Faults: faults.DiskFaults{LostSync: faults.Million}}
	p.Steps = append([]faults.Step{
		{Trigger: faults.At(20 * time.Millisecond), For: 900 * time.Millisecond, Action: lie},
		{Trigger: faults.At(765432 * time.Microsecond), For: 20 * time.Millisecond, Action: faults.PowerOff{Machine: "db-m"}},
	}, p.Steps...)
	r, err := shrink.Shrink(sc.Harness(), p, shrink.Options{})
	require.NoError(t, err)
	t.Logf("%+v\n%+v in %d tries\n%v", r.First, r.Last, r.Tries, r.Plan)
	require.Equal(t, "durable broken", r.Traced.Breach().String())
	require.Len(t, r.Plan.Steps, 1)
	require.Equal(t, lie, r.Plan.Steps[0].Action)
	require.Equal(t, 1, r.Last.Operations)
	require.Len(t, r.Without, 1)
	require.Equal(t, "without step 1 (disk db-m/wal lost-sync=100%)", r.Without[0].Change)

	// What it says is so.
	again, err := sc.Trace(r.Plan, run.Options{})
	require.NoError(t, err)
	require.Equal(t, again.Hash, r.Traced.Hash)
	other := r.Plan
	other.Seed = r.Neighbour
	for _, p := range []faults.Plan{r.Without[0].Plan, other} {
		m, err := sc.Trace(p, run.Options{})
		require.NoError(t, err)
		require.Equal(t, checkers.Holds, m.Breach().Result, "%v", p)
	}
}

// With shrink.Options.Time, about twenty runs remove the faults after the failure and those that never fire.
func TestSlowRunsLoseTheirTail(t *testing.T) {
	testtier.FullOnly(t)
	sc := registerScenario(t)
	lie := faults.Disk{Disk: faults.DiskName{Machine: "db-m", Disk: "wal"}, Faults: faults.DiskFaults{LostSync: faults.Million}}
	steps := []faults.Step{{Trigger: faults.At(time.Millisecond), For: 2 * time.Second, Action: lie}}
	for i := range 60 {
		at := faults.At(time.Duration(300+20*i) * time.Millisecond)
		steps = append(steps,
			faults.Step{Trigger: at, For: time.Millisecond, Action: faults.PowerOff{Machine: "db-m"}},
			faults.Step{Trigger: faults.OnMark(1<<40, "io.sync", "db"), For: time.Millisecond, Action: faults.Kill{Host: "db"}})
	}
	p := sc.Plan(3).WithSteps(append(steps, faults.Step{Trigger: faults.At(3 * time.Second), Action: faults.Quiet{}}))
	r, err := shrink.Shrink(sc.Harness(), p, shrink.Options{Tries: 300, Time: time.Hour}) // a run counts as 13 tries at first
	require.NoError(t, err)
	require.Equal(t, 121, r.First.Faults)
	require.LessOrEqual(t, r.Last.Faults, 2)
}

func registerScenario(t require.TestingT) experiments.Scenario {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	return sc
}

// tracedRun runs a plan and returns its events.
func tracedRun(t require.TestingT, sc runner.Scenario, p faults.Plan) (*run.Traced, []trace.Event) {
	var events []trace.Event
	m, err := sc.Trace(p, run.Options{Trace: func(_ *sim.World, e *trace.Event) { events = append(events, *e) }})
	require.NoError(t, err)
	return m, events
}

// A fork repeats its original up to its event, starts no fault afterwards, and breaks no correct design.
func TestForks(t *testing.T) {
	type fork struct {
		scenario      string
		seed, percent uint64
	}
	forks := rapid.Custom(func(t *rapid.T) fork {
		design := rapid.SampledFrom([]string{"local", "remote", "streaming", "quorum", "lake", "ndb"}).Draw(t, "design")
		return fork{design + "/register", rapid.Uint64Range(1, 16).Draw(t, "seed"), rapid.Uint64Range(1, 90).Draw(t, "percent")}
	})

	for example := range testtier.Pick(1, 12) {
		f := forks.Example(example)
		sc, err := experiments.Find(f.scenario)
		require.NoError(t, err)
		original, want := tracedRun(t, sc, sc.Plan(f.seed))

		at := original.Events * f.percent / 100
		one, got := tracedRun(t, sc, run.Forked(original.Plan, at, 1))
		shared := run.LastSharedEvent(one)
		require.GreaterOrEqual(t, shared, at, f)
		require.True(t, slices.Equal(want[:shared], got[:shared]), f)
		require.True(t, one.Green(), "%v: %v", f, one.Worst())
		for _, effect := range one.Effects {
			require.LessOrEqual(t, effect.Event, shared+1, f)
		}

		other, _ := tracedRun(t, sc, run.Forked(original.Plan, at, 2))
		require.NotEqual(t, one.Hash, other.Hash, f)
	}
}

func TestInterruptKeepsTheSmallestSoFar(t *testing.T) {
	sc := registerScenario(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var found *run.Traced
	r, err := shrink.Shrink(sc.Harness(), sc.Plan(1), shrink.Options{
		Context: ctx, Step: func(int, shrink.Size) { cancel() }, Found: func(m *run.Traced) { found = m },
		Run: func(p faults.Plan) (*run.Traced, error) {
			always := checkers.Verdict{Check: "toy", Result: checkers.Broken}
			return &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Plan: p, Verdicts: []checkers.Verdict{always}}}, nil
		},
	})
	require.NoError(t, err)
	require.LessOrEqual(t, r.Tries, 4)
	require.Less(t, r.Last.Operations, r.First.Operations)
	require.Equal(t, r.Plan, found.Plan)
}
