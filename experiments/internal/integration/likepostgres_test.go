package integration_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// postgresAnomalies has a plan for each anomaly. number is the figure of the statement that reports it,
// and check is the one that fails under the demand.
var postgresAnomalies = []struct{ number, params, config, steps, demand, check string }{
	{"long_forks", "clients=8 keys=3 think=5ms ops=200", "streaming.like=postgres", "", "consistent-prefix", "views"},
	{"lost_recovered", "clients=4 keys=2 think=5ms timeout=20ms writes=20 ops=120", "streaming.like=postgres streaming.wake-delay=0s",
		"at 60ms cut db -> db2\nat 70ms for 1ms kill db\nat 100ms for 1ms kill db\nat 200ms quiet", "linearizable", "linear"},
	{"lost_cancelled", "clients=2 keys=2 think=5ms ops=100", "streaming.like=postgres streaming.wake-delay=0s standby.promote=on",
		"at 60ms cut db -> db2\nat 80ms cancel db\nat 90ms for 20ms kill db\nat 200ms quiet", "durable-failover", "durable"},
	{"lost_unsynced", "clients=4 keys=4 think=1ms writes=90", "synchronous-commit=remote_write wal.writer-delay=200ms",
		"at 60ms for 20ms disk db2-m/wal sync-delay=20ms\nat 70ms for 5ms power-off db2-m\nat 70ms for 1ms kill db\nat 200ms quiet", "durable-failover", "durable"},
	{"rewound_reads", "clients=16 keys=8 think=2ms ops=2000 writes=10", "streaming.like=postgres streaming.wake-delay=0s synchronous-commit=remote_apply " +
		"standby.pool.pages=256 checkpoint.records=2000 wal.segment=16KiB disk.cache=1 disk.profile=gp3 value.bytes=900",
		"at 200ms for 1ms kill db2\nat 600ms quiet", "read-your-writes", "read-your-writes"},
}

// Each anomaly fails a run under a demand. Without the demand, the same run passes and states the anomaly.
func TestPostgresAnomalies(t *testing.T) {
	const maxSeeds = 40
	for _, a := range postgresAnomalies {
		t.Run(a.number, func(t *testing.T) {
			measure := func(seed int, demand string) *run.Traced {
				p, err := faults.Parse(t.Name(), fmt.Sprintf("tornpage plan 1\nscenario streaming/register %s\nconfig %s demand=%s\nseed %d\n%s\n",
					a.params, a.config, demand, seed, a.steps))
				require.NoError(t, err)
				m, err := experiments.Trace(p, run.Options{})
				require.NoError(t, err)
				return m
			}

			for seed := 1; seed <= maxSeeds; seed++ {
				demanding := measure(seed, a.demand)
				if demanding.Green() {
					continue
				}
				isBroken := func(v checkers.Verdict) bool { return v.Check == a.check && v.Result == checkers.Broken }
				require.True(t, slices.ContainsFunc(demanding.Verdicts, isBroken), "seed %d: %v", seed, demanding.Verdicts)

				lenient := measure(seed, "none")
				require.True(t, lenient.Green(), "seed %d: %v", seed, lenient.Verdicts)
				stated, _ := lenient.Statements().Find(narrative.Anomalies)
				require.Positive(t, stated.Numbers[a.number], "seed %d: %s", seed, stated.Text)
				require.Positive(t, stated.From)
				require.Less(t, stated.From, stated.To)
				return
			}
			t.Fatalf("no seed up to %d breaks %s", maxSeeds, a.demand)
		})
	}
}

// With remote_write, a kill of both servers loses nothing, because the standby's page cache has the commits.
func TestRemoteWriteSurvivesKills(t *testing.T) {
	runCleanPlan(t, "streaming/register clients=4 keys=4 think=1ms writes=90",
		"config synchronous-commit=remote_write wal.writer-delay=200ms standby.promote=on demand=durable-failover\n"+
			"at 60ms for 20ms disk db2-m/wal sync-delay=20ms\nat 70ms for 50ms kill db\nat 71ms for 1ms kill db2\nat 200ms quiet", run.Options{})
}

func TestCancelNeedsLikePostgres(t *testing.T) {
	p, err := faults.Parse(t.Name(), "tornpage plan 1\nscenario streaming/register\nconfig streaming.like=strict\nseed 1\nat 10ms cancel db\n")
	require.NoError(t, err)
	_, err = experiments.Run(p, run.Options{})
	require.ErrorIs(t, err, faults.ErrNoCancel)
}

// A restarted standby reads snapshots that its earlier feedback has released, so replay may have to wait for them.
func TestRewoundStandbyDoesNotFailTheFeedbackCheck(t *testing.T) {
	testtier.FullOnly(t)
	runCleanPlan(t, "streaming/mixed clients=8 keys=48 think=2ms ops=500 writes=40", `
config streaming.like=postgres streaming.wake-delay=1ms standby.sync=off standby.pool.pages=256 feedback.every=2ms
config checkpoint.records=300 wal.segment=16KiB disk.cache=1 disk.profile=gp3 value.bytes=900
after 100 client.operation for 1ms kill db2
after 200 client.operation for 1ms kill db2
after 300 client.operation for 1ms power-off db2-m
after 400 client.operation for 1ms kill db2
after 480 client.operation quiet`, run.Options{})
}

// A standby that lacks cancelled commits is promoted under every workload. The loss fails the run only under a demand.
func TestTableWorkloadsFollowAFailoversLoss(t *testing.T) {
	testtier.FullOnly(t)
	const maxSeeds = 10
	for _, workload := range []string{"bank", "tpcb", "mixed", "isolation", "sql", "sqlgen"} {
		t.Run(workload, func(t *testing.T) {
			measure := func(seed int, demand string) *run.Traced {
				p, err := faults.Parse(t.Name(), fmt.Sprintf("tornpage plan 1\nscenario streaming/%s\n"+
					"config streaming.like=postgres standby.promote=on demand=%s\nseed %d\n"+
					"at 1500ms for 300ms cut db <-> db2\nat 1550ms cancel db\nat 1600ms kill db\n", workload, demand, seed))
				require.NoError(t, err)
				m, err := experiments.Trace(p, run.Options{})
				require.NoError(t, err)
				return m
			}

			for seed := 1; seed <= maxSeeds; seed++ {
				lenient := measure(seed, "none")
				require.True(t, lenient.Green(), "seed %d: %v", seed, lenient.Verdicts)
				if bench.StatsOf(lenient.Stats).Rollbacks.Commits() > 0 {
					require.False(t, measure(seed, "durable-failover").Green(), "seed %d", seed)
					return
				}
			}
			t.Fatalf("no seed up to %d loses a commit", maxSeeds)
		})
	}
}
