package integration_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// planWith returns the plan that a hunt with the given settings draws for a seed.
func planWith(t *testing.T, sc experiments.Scenario, seed uint64, settings ...faults.KV) faults.Plan {
	var fixed []string
	for _, kv := range settings {
		fixed = append(fixed, kv.Key)
	}
	p := search.Correlated{Fixed: fixed}.Plan(sc.Harness(), seed)
	for _, kv := range settings {
		var err error
		p, err = sc.Set(p, kv.Key, kv.Value)
		require.NoError(t, err)
	}
	return p
}

// TestProtections hunts each protection that works without images. The plans in which the unsafe
// ones fail are in docs/full-page-writes, and .ci/soak hunts more seeds.
func TestProtections(t *testing.T) {
	seeds := uint64(2)
	if testtier.Full() {
		seeds = 20
	}

	for _, name := range []string{"local/register", "streaming/register"} {
		sc, err := experiments.Find(name)
		require.NoError(t, err)
		for _, protection := range []string{"double-write", "atomic-write", "copy-on-write"} {
			for seed := uint64(1); seed <= seeds; seed++ {
				p := planWith(t, sc, seed, faults.KV{Key: "protection", Value: protection})
				r, err := sc.Run(p, run.Options{Context: t.Context()})
				require.NoError(t, err)
				require.True(t, r.Green(), "%v\n%v", r.Verdicts, p)

				// A hunt may switch images on for a while, and a base backup forces them. A pool that
				// outlives its process logs its owner's page as an image at every start.
				_, toggles := faults.Lookup(p.Config, "fpw.toggle")
				lasting, _ := faults.Lookup(p.Config, "pool.lasting")
				table, _ := faults.Lookup(p.Params, "table") // a new index is logged as images
				if !toggles && lasting != "on" && table != "indexed" && r.Marks["basebackup.images-forced"] == 0 {
					require.Zero(t, bench.StatsOf(r.Stats).Local.Images, "%v", p)
				}
			}
		}
	}
}

func TestWhichProtectionsAKillDefeats(t *testing.T) {
	for config, defeated := range map[string]bool{
		"protection=none disk.sector=8KiB":                      true,
		"protection=copy-on-write cow.fs=btrfs cow.record=8KiB": true,
		"protection=none disk.sector=8KiB kill.torn-writes=off": false,
		"protection=fpw":           false,
		"protection=double-write":  false,
		"protection=atomic-write":  false,
		"protection=copy-on-write": false,
	} {
		if !strings.Contains(config, "kill.torn-writes") {
			config += " kill.torn-writes=on"
		}
		text := "tornpage plan 1\nscenario local/register\nconfig pool.pages=4 rows.per-page=1 " + config + "\nseed 1\n"
		for write := 60; write < 500; write += 31 {
			text += fmt.Sprintf("after %d io.write on db for 1ms kill db\n", write)
		}
		p, err := faults.Parse("plan", text+"at 1s quiet\n")
		require.NoError(t, err)

		r, err := experiments.Run(p, run.Options{Context: t.Context()})
		require.NoError(t, err)
		require.Equal(t, defeated, !r.Green(), config)
	}
}

func TestImpossibleProtectionsAreRefused(t *testing.T) {
	for config, want := range map[string]string{
		"protection=atomic-write disk.atomic=4KiB":         "needs a device that writes a whole 8 KiB page atomically",
		"standby.protection=atomic-write disk.atomic=512":  "needs a device that writes a whole 8 KiB page atomically",
		"disk.atomic=24KiB":                                "atomic write unit of 24576 bytes",
		"protection=copy-on-write cow.record=12KiB":        "use a power of two",
		"protection=double-write disk.standby.sector=1000": "disk sector of 1000 bytes",
	} {
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario streaming/register\nconfig "+config+"\nseed 1\n")
		require.NoError(t, err)
		_, err = experiments.Run(p, run.Options{})
		require.ErrorContains(t, err, want, config)
	}
}

// Without images, a standby with a small cache reads most pages that it changes.
func TestStandbyLagsWithoutImagesOrPrefetch(t *testing.T) {
	testtier.FullOnly(t)
	var datasets bench.DatasetCache
	const standby = "config standby.sync=off disk.profile=nvme disk.standby.read=5ms disk.standby.cache=32 standby.pool.pages=32 "
	replayed := func(config string) float64 {
		p := measuredPlan(t, "streaming/tpcb", "keys=10000 clients=4 rate=600 warmup=0s duration=300ms", standby+config)
		r, err := experiments.Run(p, run.Options{Context: t.Context(), System: bench.Instruments{Datasets: &datasets}})
		require.NoError(t, err)
		lag := bench.StatsOf(r.Stats).Measurement.Lag
		return float64(lag[len(lag)-1].Replayed-lag[0].Replayed) / float64(bench.StatsOf(r.Stats).Measurement.Commits)
	}

	require.Less(t, replayed("protection=none recovery.prefetch=off"), 0.4)
	require.Greater(t, replayed("protection=none"), 0.8)
	require.Less(t, replayed("protection=atomic-write"), 0.4, "direct I/O cannot prefetch")
}

func TestRunningBackupForcesImages(t *testing.T) {
	testtier.FullOnly(t)
	images := func(config string) uint64 {
		p := measuredPlan(t, "local/tpcb", "keys=2000 clients=2 warmup=50ms duration=50ms", "config fpw=off checkpoint.time=20ms "+config)
		r, err := experiments.Run(p, run.Options{Context: t.Context()})
		require.NoError(t, err)
		return bench.StatsOf(r.Stats).Measurement.Images
	}

	require.Zero(t, images(""))
	require.Positive(t, images("basebackup.mbps=10"))
}
