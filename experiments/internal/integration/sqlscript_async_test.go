package integration_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// slowFlush writes no page in the background, which might flush the WAL just before the power cut.
const slowFlush = " wal.writer-delay=200ms checkpoint.records=0 pool.pages=256 writer.delay=1h vacuum.nap=1h"

func requireLossPasses(t *testing.T, p faults.Plan) {
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	require.True(t, r.Green(), "%s: %v", p.Scenario, r.Verdicts)
	require.Positive(t, bench.StatsOf(r.Stats).Rollbacks.Commits(), p.Scenario)
}

func TestOnlyAsynchronousCommitsMayBeLost(t *testing.T) {
	testtier.FullOnly(t)
	for _, mode := range []string{checked + slowFlush, measured} {
		requireLossPasses(t, newPlan(t, t.TempDir(), mode+" synchronous_commit=off", schema, atomic))
		requireLossPasses(t, newPlan(t, t.TempDir(), mode, schema, "SET synchronous_commit = off;\n"+atomic))
	}
	// To the runner this looks like an engine that skips the flush of its own accord.
	const hidden = "SELECT set_config('synchronous' || '_commit', 'off', false);\n"
	got := outcome(newPlan(t, t.TempDir(), checked+slowFlush, schema, hidden+atomic))
	require.Contains(t, got, "was acknowledged while the WAL record")
	require.Contains(t, got, "SELECT sum(n) BETWEEN")
}

func TestBenchmarksAllowForLostCommits(t *testing.T) {
	const common = "measure=on warmup=2ms duration=20ms clients=4 pool.pages=512 wal.segment=1MiB synchronous_commit=off "
	cases := [][2]string{{"tpcc", "tpcc.warehouses=1 tpcc.items=60 tpcc.customers=10"}, {"bank", "keys=100"}, {"sysbench", "keys=100"}, {"ingest", "keys=100"}}
	for _, c := range testtier.Pick(cases[:1], cases) {
		p := faults.Plan{Scenario: "local/" + c[0], Seed: 1}
		for setting := range strings.FieldsSeq(common + c[1]) {
			key, value, _ := strings.Cut(setting, "=")
			var err error
			p, err = experiments.Set(p, key, value)
			require.NoError(t, err)
		}
		requireLossPasses(t, p)
	}
}
