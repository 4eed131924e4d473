package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// measureSmall runs a small benchmark. params and config are added to the lines of its plan.
func measureSmall(t *testing.T, name, params, config string) *run.Result {
	p, err := faults.Parse("plan", "tornpage plan 1\nscenario "+name+" measure=on keys=2000 "+params+"\n"+
		"seed 1\nconfig pool.pages=256 redo.pages=256 wal.segment=1MiB "+config+"\n")
	require.NoError(t, err)
	r, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v %v", r.Failure, r.Verdicts)
	return r
}

func TestCPUSettingsLimitThroughput(t *testing.T) {
	testtier.FullOnly(t)
	duration := "60ms"
	commits := func(name, params, config string) float64 {
		r := measureSmall(t, name, "clients=8 tpcb.branches=64 warmup=5ms duration="+duration+" "+params, "disk.profile=fast net.zone=15us "+config)
		return float64(bench.StatsOf(r.Stats).Measurement.Commits)
	}
	whole := commits("local/tpcb", "", "cores=1")
	require.InEpsilon(t, whole/2, commits("local/tpcb", "", "cores=0.5"), 0.15)
	require.Less(t, commits("local/tpcb", "sql.protocol=simple", "cores=1"), 0.75*whole)
	require.Less(t, commits("local/sql", "", "cores=0.5"), 0.75*commits("local/sql", "sql.protocol=prepared", "cores=0.5"))

	// Clients need little CPU time, so it takes hundreds of commits to show that they share the writer's.
	duration = "600ms"
	require.Less(t, commits("local/tpcb", "client.machine=writer", "cores=0.25"), commits("local/tpcb", "", "cores=0.25"))
}

// A point of a study must replay without the study's cache.
func TestSharedDatasetChangesNothing(t *testing.T) {
	testtier.FullOnly(t)
	measure := func(config string, cache *bench.DatasetCache) *run.Result {
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario local/tpcb measure=on keys=2000 clients=4 warmup=20ms duration=200ms\n"+
			"seed 1\nconfig pool.pages=256 redo.pages=256 wal.segment=1MiB "+config+"\n")
		require.NoError(t, err)
		r, err := experiments.Run(p, run.Options{System: bench.Instruments{Datasets: cache}})
		require.NoError(t, err)
		require.True(t, r.Green(), "%v %v", r.Failure, r.Verdicts)
		return r
	}
	loads := 0
	cache := bench.DatasetCache{Progress: func(uint64, string) (step, done func()) {
		loads++
		return func() {}, func() {}
	}}
	on, shared := measure("", &cache), measure("fpw=off disk.sector=8192", &cache)
	require.Equal(t, 1, loads)
	require.Equal(t, measure("fpw=off disk.sector=8192", nil).Hash, shared.Hash)
	require.Positive(t, bench.StatsOf(on.Stats).Measurement.Images)
	require.Zero(t, bench.StatsOf(shared.Stats).Measurement.Images)
	require.Zero(t, bench.StatsOf(on.Stats).Measurement.NetworkBytes)
}
