package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments/dbrun/bench"
)

// long is a call of a long run of a small server.
func long(more ...string) (stdout, stderr string, code int) {
	args := []string{"run", "local/tpcb", "--for", "36s"}
	for _, set := range []string{"keys=100", "rate=30", "history.keep=60", "vacuum.nap=2s", "vacuum.numbers=tiny", "vacuum.threshold=10", "pool.pages=64"} {
		args = append(args, "--set", set)
	}
	return call(append(args, more...)...)
}

func TestLongRun(t *testing.T) {
	stdout, stderr, code := long()
	require.Equal(t, app.ExitClean, code, stdout+stderr)
	// Twelve intervals, in two tables.
	for _, end := range []string{"3s", "18s", "33s"} {
		require.Equal(t, 2, strings.Count(stdout, " "+end+" "), "%s\n%s", end, stdout)
	}
	for _, word := range []string{"PASSED", "balances", "growth", "pace", "integrity", "until", "memory MiB", "history_pkey", "reclaimed", "MiB in use"} {
		require.Contains(t, stdout, word)
	}
	require.NotContains(t, stdout, "faults")
	require.Contains(t, stderr, "next: tornpage run local/tpcb --for 36s --seed 2")
}

func TestLongRunJSON(t *testing.T) {
	stdout, stderr, code := long("--json")
	require.Equal(t, app.ExitClean, code, stdout+stderr)
	var j runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	require.Equal(t, "holds", j.Result)
	require.NotNil(t, j.Long)
	require.Len(t, j.Long.Rows, 12)
	commits := uint64(0)
	for i, r := range j.Long.Rows {
		commits += r.Commits
		require.Positive(t, r.Heap)
		require.Positive(t, r.WallNS)
		require.Len(t, r.Pages, 9)
		require.Equal(t, int64(i+1)*3e9, r.ToNS)
	}
	require.InDelta(t, 36*30, commits, 90)
}

func TestLongRunUsage(t *testing.T) {
	for _, x := range []struct{ args, want string }{
		{"run local/tpcb --for 0s", "expected a positive duration"},
		{"run local/tpcb --for -1h", "expected a positive duration"},
		{"run local/tpcb --for 1h --seeds 3", "--for cannot be combined with --seeds"},
		{"run local/tpcb --for 1h --csv x.csv", "--for cannot be combined with --csv"},
		{"run local/tpcb --for 1h --real", "--for cannot be combined with --real"},
		{"run local/register --for 1h", "has no long run"},
		{"run local/tpcb --for 2000h", "horizon"},
	} {
		_, stderr, code := call(strings.Fields(x.args)...)
		require.Equal(t, app.ExitUsage, code, "%s: %s", x.args, stderr)
		require.Contains(t, stderr, x.want, x.args)
	}
}

// The plan of a long run says all that it does, and can be kept in a file.
func TestLongPlanIsComplete(t *testing.T) {
	stdout, _, code := call("plan", "print", "local/bank", "--for", "90m", "--set", "rate=7")
	require.Equal(t, app.ExitClean, code)
	for _, word := range []string{"soak=on", "horizon=5400s", "rate=7", "vacuum.numbers=postgres", "checkpoint.time=5m"} {
		require.Contains(t, stdout, word)
	}
}

func TestMeterGrew(t *testing.T) {
	var none *runs.Meter
	require.Empty(t, none.Grew())
	flat := &runs.Meter{Rows: []runs.MeasuredRow{{Heap: 10 << 20}, {Heap: 150 << 20}, {Heap: 160 << 20}, {Heap: 155 << 20}}}
	require.Empty(t, flat.Grew())
	flat.Rows[3].Heap = 250 << 20
	require.Equal(t, "memory grew: 150.0 MiB in use in the first half of the run, 250.0 MiB in the second", flat.Grew())
	flat.Rows[1].Wall, flat.Rows[2].Wall = 2*time.Second, 5*time.Second
	require.Equal(t, 3*time.Second, flat.Took(2))
	require.EqualValues(t, 40, runs.PerSecond(120, flat.Took(2)))
	require.Zero(t, runs.PerSecond(120, 0))
	require.Zero(t, runs.LongTotals(&bench.Long{}).Commits)
}
