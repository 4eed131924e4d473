package integration_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// smallServer is a long run of a small server: vacuum comes often, the pool is below
// the tables, and checkpoints are near.
func smallServer(t *testing.T, scenario string, length time.Duration, rate string) faults.Plan {
	t.Helper()
	sc, err := experiments.Find(scenario)
	require.NoError(t, err)
	p, err := sc.LongPlan(1, length)
	require.NoError(t, err)
	for _, kv := range []faults.KV{
		{Key: "keys", Value: "1000"}, {Key: "clients", Value: "4"}, {Key: "rate", Value: rate}, {Key: "history.keep", Value: "200"},
		{Key: "pool.pages", Value: "24"}, {Key: "vacuum.nap", Value: "5s"}, {Key: "vacuum.numbers", Value: "tiny"},
		{Key: "checkpoint.bytes", Value: "1MiB"}, {Key: "wal.segment", Value: "256KiB"}, {Key: "tree.items", Value: "40"},
	} {
		p, err = experiments.Set(p, kv.Key, kv.Value)
		require.NoError(t, err)
	}
	return p
}

// TestLongRun: the journal is trimmed, vacuum gives its rows up and their pages
// are used again, no relation grows, and every balance is right to the unit.
func TestLongRun(t *testing.T) {
	for _, name := range testtier.Pick([]string{"local/tpcb"}, []string{"local/tpcb", "local/bank"}) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const rate, minutes = 20, 3
			shown := 0
			ticks := []time.Duration{}
			r, err := experiments.Run(smallServer(t, name, minutes*time.Minute, "20"), run.Options{System: bench.Instruments{Row: func(*bench.LongRow) { shown++ },
				Tick: func(now time.Duration) { ticks = append(ticks, now) }}})
			require.NoError(t, err)
			requireGreen(t, r)
			require.NotNil(t, bench.StatsOf(r.Stats).Long)
			require.Len(t, bench.StatsOf(r.Stats).Long.Rows, 12)
			require.Equal(t, 12, shown)
			require.GreaterOrEqual(t, len(ticks), 18)
			require.IsIncreasing(t, ticks)

			require.Empty(t, r.History.Ops, "a long run keeps no history")
			require.Empty(t, r.History.Durable)
			require.Empty(t, r.History.Commits)

			var sum bench.LongRow
			for _, row := range bench.StatsOf(r.Stats).Long.Rows {
				sum.Commits += row.Commits
				sum.Deleted += row.Deleted
				sum.Vacuums += row.Vacuums
				sum.Removed += row.Removed
				sum.Reclaimed += row.Reclaimed
				sum.Freed += row.Freed
				sum.Reused += row.Reused
				require.Len(t, row.Pages, len(bench.StatsOf(r.Stats).Long.Relations))
			}
			last := bench.StatsOf(r.Stats).Long.Rows[11]
			require.InDelta(t, rate*minutes*60, sum.Commits, rate*10)
			require.InDelta(t, 200, last.Journal, 2*rate+trimBatch)
			require.EqualValues(t, sum.Commits-sum.Deleted, last.Journal)
			require.Greater(t, sum.Vacuums, uint64(20))
			require.Greater(t, sum.Reclaimed, sum.Deleted/2)
			require.Greater(t, sum.Removed, sum.Deleted)
			require.Positive(t, sum.Freed)
			require.Positive(t, sum.Reused)
			require.Equal(t, "status", bench.StatsOf(r.Stats).Long.Relations[len(bench.StatsOf(r.Stats).Long.Relations)-1])
			for i, name := range bench.StatsOf(r.Stats).Long.Relations {
				require.Positive(t, last.Pages[i], name)
				require.LessOrEqual(t, last.Pages[i], 2*bench.StatsOf(r.Stats).Long.Rows[5].Pages[i]+bench.GrowthPages, name)
			}
			// Two in each interval, but for the first (the tables are filled) and
			// the last (it ends with the load); and the one after recovery.
			require.GreaterOrEqual(t, bench.StatsOf(r.Stats).Long.Audits, uint64(22))
			require.Positive(t, r.Marks["buffer.evicted-dirty"])
			require.Positive(t, r.Marks["recovery.redone"])
		})
	}
}

// TestLongRunsAreRepeatable: also unpaced ones, and watching changes nothing.
func TestLongRunsAreRepeatable(t *testing.T) {
	testtier.FullOnly(t)
	p := smallServer(t, "local/tpcb", testtier.Pick(2*time.Second, 12*time.Second), "0")
	a, err := experiments.Run(p, run.Options{System: bench.Instruments{Row: func(*bench.LongRow) {}, Tick: func(time.Duration) {}}})
	require.NoError(t, err)
	require.Greater(t, longCommits(a), uint64(1000))
	b, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	require.Equal(t, a.Hash, b.Hash)
	require.Equal(t, bench.StatsOf(a.Stats).Long, bench.StatsOf(b.Stats).Long)
	require.Equal(t, a.Verdicts, b.Verdicts)
}

func longCommits(r *run.Result) (n uint64) {
	for _, row := range bench.StatsOf(r.Stats).Long.Rows {
		n += row.Commits
	}
	return n
}

func TestLongRunRefuses(t *testing.T) {
	for _, name := range []string{"local/register", "remote/register", "local/mixed"} {
		sc, err := experiments.Find(name)
		require.NoError(t, err)
		_, err = sc.LongPlan(1, time.Hour)
		require.ErrorContains(t, err, "has no long run", name)
	}
	p, err := faults.Parse("plan", "tornpage plan 1\nscenario local/tpcb soak=on\nseed 1\nat 1ms kill db\n")
	require.NoError(t, err)
	_, err = experiments.Run(p, run.Options{})
	require.ErrorContains(t, err, "the plan has 1 steps")
}

// trimBatch is how many journal rows the ledger workloads delete per transaction.
const trimBatch = 62
