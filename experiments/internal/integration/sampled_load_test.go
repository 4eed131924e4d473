package integration_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/internal/testtier"
)

// TestLoadIsInvisible: a run that is sampled has the same hash, and its samples
// cover it without a gap. No boot waits longer than its tasks have lived.
func TestLoadIsInvisible(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	for seed := uint64(1); seed <= 10; seed++ {
		plain, err := experiments.Run(sc.Plan(seed), run.Options{})
		require.NoError(t, err)
		sampled, err := experiments.Run(sc.Plan(seed), run.Options{System: bench.Instruments{Load: 10 * time.Millisecond}})
		require.NoError(t, err)
		require.Equal(t, plain.Hash, sampled.Hash, "seed %d", seed)
		require.Equal(t, plain.Events, sampled.Events, "seed %d", seed)

		l := bench.StatsOf(sampled.Stats).Load
		require.NotEmpty(t, l.Samples)
		at, synced, boots := time.Duration(0), time.Duration(0), uint64(0)
		for _, s := range l.Samples {
			require.Equal(t, at, s.From)
			require.Greater(t, s.To, s.From)
			at = s.To
			boots += s.Boots
			synced += s.Waited[host.WaitWALSync]
			for ev := range s.Waited {
				require.GreaterOrEqual(t, s.Waited[ev], time.Duration(0), "%s at %v", host.EventName(host.WaitEvent(ev)), s.From)
			}
		}
		require.Equal(t, sampled.Virtual, at, "seed %d", seed)
		require.Greater(t, synced, time.Duration(0), "a load that commits waits for the log")
		require.Greater(t, boots, uint64(1), "the run ends with a power-off")
	}
}

// TestLoadActive: a wait as long as the interval is one active session.
func TestLoadActive(t *testing.T) {
	s := dbrun.LoadSample{From: time.Second, To: 3 * time.Second}
	s.Waited[host.WaitTuple] = 3 * time.Second
	require.InDelta(t, 1.5, s.Active(host.WaitTuple), 1e-9)
	require.Zero(t, (&dbrun.LoadSample{}).Active(host.WaitTuple))
}

// The sampled lock waits of statements must add up to the simulator's exact figure.
func TestLoadByStatement(t *testing.T) {
	const line, rest = "local/tpcb clients=8 think=0s ops=200", "config pool.pages=256"
	r := runCleanPlan(t, line, rest, run.Options{System: bench.Instruments{Load: 10 * time.Millisecond}})
	require.Equal(t, runCleanPlan(t, line, rest, run.Options{}).Hash, r.Hash)
	var exact, sampled, blocked time.Duration
	for _, s := range bench.StatsOf(r.Stats).Load.Samples {
		exact += s.Waited[host.WaitTuple]
	}
	for _, st := range bench.StatsOf(r.Stats).Load.Statements {
		sampled += st.ByWait[host.WaitTuple]
	}
	for _, b := range bench.StatsOf(r.Stats).Load.Blocking {
		require.NotContains(t, b.Waiters, b.Holder)
		if b.Event == host.WaitTuple && b.Holder > 0 {
			blocked += b.Total
		}
	}
	require.InEpsilon(t, exact, sampled, 0.05)
	require.InEpsilon(t, exact, blocked, 0.05)
	require.Equal(t, "UPDATE pgbench_branches", bench.StatsOf(r.Stats).Load.Statements[0].Text)
}

func TestLoadFollowsTheWriter(t *testing.T) {
	r := runCleanPlan(t, "failover/register ops=100", "at 150ms switchover db3", run.Options{System: bench.Instruments{Load: 10 * time.Millisecond}})
	require.Contains(t, bench.StatsOf(r.Stats).Load.Process, "db, db3")
}

func TestLoadOfSQL(t *testing.T) {
	r := runCleanPlan(t, "local/sql ops=80 think=0s", "", run.Options{System: bench.Instruments{Load: 10 * time.Millisecond}})
	for _, st := range bench.StatsOf(r.Stats).Load.Statements {
		if strings.HasPrefix(st.Text, "UPDATE") && strings.Contains(st.Text, "WHERE") {
			t.Log(st.Text, st.Plan)
			require.Contains(t, st.Text, "$1")
			require.Contains(t, strings.Join(st.Plan, " "), "Index Scan")
			return
		}
	}
	t.Fatal("no SQL update was sampled")
}
