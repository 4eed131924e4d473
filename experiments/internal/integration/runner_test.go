package integration_test

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// requireGreen fails with all that a person needs to replay the run.
func requireGreen(t *testing.T, r *run.Result) {
	t.Helper()
	if r.Green() {
		return
	}
	if r.Failure != nil {
		t.Errorf("%v\n%s", r.Failure, r.Failure.Stack)
	}
	for _, v := range r.Verdicts {
		if !v.Green() {
			t.Errorf("%v", v)
		}
	}
	t.Fatalf("the plan:\n%s", faults.Print(r.Plan))
}

// TestPoolIsSmall: in every plan that seeds draw, the pool holds at most a
// quarter of the table.
func TestPoolIsSmall(t *testing.T) {
	for _, name := range []string{"local/register", "remote/register"} {
		sc, err := experiments.Find(name)
		require.NoError(t, err)
		for seed := range uint64(200) {
			s, err := experiments.Catalog().SettingsOf(sc.Plan(seed))
			require.NoError(t, err)
			_, geo, err := s.Compute.Table()
			require.NoError(t, err)
			require.LessOrEqual(t, 4*s.Compute.Pool.Frames, int(geo.Blocks()), "%s seed %d", name, seed)
		}
	}
}

// BenchmarkSeed is one plan of local/register with some 300 operations, drawn,
// run and checked. The collector is set as in the command.
func BenchmarkSeed(b *testing.B) { benchSeed(b, "local/register") }

// BenchmarkSeedQuorum is the same of quorum/register.
func BenchmarkSeedQuorum(b *testing.B) { benchSeed(b, "quorum/register") }

// BenchmarkSeedStreaming is the same with a standby.
func BenchmarkSeedStreaming(b *testing.B) { benchSeed(b, "streaming/register") }

func benchSeed(b *testing.B, scenario string) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	sc, err := experiments.Find(scenario)
	require.NoError(b, err)
	var c checkers.Checker
	var reuse sim.Reuse
	defer reuse.Close()
	ops, events := 0, uint64(0)
	b.ReportAllocs()
	start := testtier.CPUTime()
	for i := range b.N {
		r, err := experiments.Run(sc.Plan(uint64(i)), run.Options{Checker: &c, Reuse: &reuse})
		require.NoError(b, err)
		require.True(b, r.Green(), "seed %d", i)
		ops += len(r.History.Ops)
		events += r.Events
	}
	b.ReportMetric(float64(testtier.CPUTime()-start)/float64(b.N), "cpu-ns/op")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "seeds/s")
	b.ReportMetric(float64(ops)/float64(b.N), "ops/seed")
	b.ReportMetric(float64(events)/float64(b.N), "events/seed")
}

// TestCountersCoverEveryBoot: a writer that was killed has done its work all
// the same.
func TestCountersCoverEveryBoot(t *testing.T) {
	p, err := faults.Parse("plan", `tornpage plan 1
scenario local/register clients=2 ops=60 think=5ms
seed 1
at 100ms for 5ms kill db
at 500ms quiet
`)
	require.NoError(t, err)
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	requireGreen(t, r)
	require.EqualValues(t, 3, r.Marks[scenario.OpenedMark])
	committed := uint64(0)
	for i := range r.History.Ops {
		if o := &r.History.Ops[i]; o.Writes() && o.Outcome == checkers.Committed && (o.Kind != checkers.CAS || o.OK) {
			committed++
		}
	}
	require.GreaterOrEqual(t, bench.StatsOf(r.Stats).Compute.Committed, committed)
	require.Equal(t, r.Marks["checkpoint.done"], bench.StatsOf(r.Stats).Local.Checkpoints)
}

// BenchmarkSeedTables is a seed on tables with indexes, which storage quorum keeps.
func BenchmarkSeedTables(b *testing.B) { benchSeed(b, "quorum/tpcb") }
