package integration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// markTimes runs the lines of a plan, and returns the times at which it reached each mark.
func markTimes(t *testing.T, lines string) map[string][]time.Duration {
	times := map[string][]time.Duration{}
	note := func(w *sim.World, e *trace.Event) {
		if e.Kind != trace.Mark {
			return
		}
		for name, count := range w.Marks() {
			if int(count) > len(times[name]) {
				times[name] = append(times[name], w.Now())
			}
		}
	}

	r, err := experiments.Run(planOf(t, lines), run.Options{Trace: note})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v", checkers.Worst(r.Verdicts))
	return times
}

func TestCommentsChangeNoRun(t *testing.T) {
	const lines = "scenario local/bank clients=1\nat 1100ms for 10ms kill db"
	plain, err := experiments.Run(planOf(t, lines), run.Options{})
	require.NoError(t, err)

	commented := planOf(t, lines)
	commented.Comment = []string{"expect: holds"}
	r, err := experiments.Run(commented, run.Options{})
	require.NoError(t, err)
	require.Equal(t, plain.Hash, r.Hash)
}

func TestKillsTearPagesByDefault(t *testing.T) {
	const kill = "\nafter 20 io.unprotected on db kill db"
	for config, holds := range map[string]bool{"": false, "kill.torn-writes=off": true} {
		r, err := experiments.Run(planOf(t, "scenario local/register\nconfig fpw=off disk.sector=8KiB "+config+kill), run.Options{})
		require.NoError(t, err)
		require.Equal(t, holds, r.Green(), config)
	}
}

// PostgreSQL's checkpointer sleeps at most 100 ms after a page, however far ahead of its schedule it is.
func TestSmallCheckpointEndsEarly(t *testing.T) {
	times := markTimes(t, `scenario local/register clients=1 keys=48 writes=100 think=500ms ops=400 horizon=70s
config checkpoint.time=30s checkpoint.records=0 pool.pages=1024`)

	took := times["checkpoint.pages-written"][1] - times["checkpoint.begun"][1]
	require.Greater(t, took, time.Second)
	require.Less(t, took, 4*time.Second) // it has under 40 pages
}

// A standby retries at once after the first failure, and then at the interval.
func TestStandbyPacesItsRetries(t *testing.T) {
	testtier.FullOnly(t)
	times := markTimes(t, "scenario streaming/register ops=2000\nconfig standby.retry=5s\nat 300ms for 10ms kill db")
	followed := times["standby.followed"]
	require.Greater(t, len(followed), 1)
	require.Greater(t, followed[1], 5*time.Second)
}

// PostgreSQL keeps a silent replication connection for 60 s, so a partition costs only its own length.
func TestStandbyOutlastsShortPartition(t *testing.T) {
	testtier.FullOnly(t)
	for config, connections := range map[string]uint64{"": 2, "standby.receiver-timeout=500ms": 3, "standby.sender-timeout=500ms": 3} {
		plan := planOf(t, "scenario streaming/tpcb keys=2000 clients=4 rate=50 measure=on duration=4s\n"+
			"config standby.retry=1ms "+config+"\nat 1s for 1s cut db <-> db2")
		r := runGreen(t, plan, run.Options{})

		require.Equal(t, connections, r.Marks["standby.followed"], config) // one follows the final power cut
		require.Greater(t, int(bench.StatsOf(r.Stats).Measurement.Commits), 150, "%q: commits did not resume", config)
	}
}
