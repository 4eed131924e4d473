package integration_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func withSettings(t *testing.T, p faults.Plan, settings string) faults.Plan {
	t.Helper()
	for _, kv := range strings.Fields(settings) {
		key, value, _ := strings.Cut(kv, "=")
		var err error
		p, err = experiments.Set(p, key, value)
		require.NoError(t, err)
	}
	return p
}

func TestEveryOperationRuns(t *testing.T) {
	r, err := experiments.Run(withSettings(t, faults.Plan{Scenario: "local/register"}, "clients=1 ops=400 think=1s"), run.Options{})
	require.NoError(t, err)
	requireGreen(t, r)
	require.Greater(t, r.Virtual, 2*run.LoadBound)
	require.Greater(t, len(r.History.Ops), 400)
}

func TestShortLongRunSaysWhatItSkips(t *testing.T) {
	r, err := experiments.Run(withSettings(t, smallServer(t, "local/tpcb", 12*time.Second, "20"), "history.keep=10000"), run.Options{})
	require.NoError(t, err)
	requireGreen(t, r)
	require.Equal(t, []string{"growth: too short to measure table growth; run for at least 17 minutes or lower history.keep"}, bench.StatsOf(r.Stats).Long.Skipped)
}

func TestCrashLoopStopsEarly(t *testing.T) {
	testtier.FullOnly(t)
	r, err := experiments.Run(withSettings(t, smallServer(t, "local/tpcb", 12*time.Second, "20"), "fpw=off pool.pages=8 keys=4000 checkpoint.time=5s checkpoint.target=0"), run.Options{})
	require.NoError(t, err)
	require.Len(t, r.Refusals, run.CrashLoopExits)
	require.Contains(t, r.Verdicts[len(r.Verdicts)-1].What, "db exited on 12 consecutive starts: does not open")
}

func TestStoppedCrashLoopIsBroken(t *testing.T) {
	p, err := faults.Parse("torn.plan", `tornpage plan 1
scenario local/register clients=1 keys=16 writes=100 ops=9 mix=groups group=16
config rows.per-page=1 checkpoint.records=10 fpw=off sched=order restart.stop-loop=on
seed 2
after 33 io.write for 40us power-off db-m
`)
	require.NoError(t, err)
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)

	progress := r.Verdicts[len(r.Verdicts)-1]
	require.Equal(t, checkers.Broken, progress.Result)
	require.Contains(t, progress.Details[0], "consecutive starts")
}

func TestCancelledRunIsUndecided(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, err := experiments.Run(smallServer(t, "local/tpcb", time.Minute, "20"), run.Options{Context: ctx, System: bench.Instruments{Row: func(*bench.LongRow) { cancel() }}})
	require.NoError(t, err)
	require.True(t, r.Interrupted)
	require.False(t, r.Green())
	require.Len(t, bench.StatsOf(r.Stats).Long.Rows, 1)
}

func TestIneffectiveSettingsWarn(t *testing.T) {
	for _, sc := range experiments.Scenarios() {
		require.Empty(t, sc.Warnings(sc.Plan(1)), sc.Name)
	}
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	warnings := sc.Warnings(withSettings(t, sc.Plan(1), "duration=1s quorum.scheme=3/3 checkpoint.time=10s"))
	require.Len(t, warnings, 3)
	require.Equal(t, []string{"setting duration has no effect in an ordinary run", "setting quorum.scheme has no effect on local/tpcb"}, warnings[:2])
	require.Contains(t, warnings[2], "checkpoint.time=10s is unlikely to trigger")
}
