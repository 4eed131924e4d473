package study

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/describe"
)

// drawSettings draws one value from each "key=value,value".
func drawSettings(t *rapid.T, choices ...string) (settings string) {
	for _, choice := range choices {
		key, values, _ := strings.Cut(choice, "=")
		settings += " " + key + "=" + drawOne(t, key, strings.Split(values, ",")...)
	}
	return settings
}

// drawChoice returns the settings of a study that leaves an input open, and a function that
// returns further settings, which give that input another plausible value.
func drawChoice(t *rapid.T) (settings string, factor Factor, other func(*Result) string) {
	fpw := Vary("fpw", "on", "off")
	age := func(r *Result) float64 { return r.Arms[0].run.Number(describe.AgeKey) * r.plan.Scale }

	switch drawOne(t, "input", "warm-up", "memory", "cycle") {
	case "warm-up":
		settings = drawSettings(t, "workload=tpcb,bank,sysbench", "keys=20000,40000", "rate=200,500", "clients=4,8",
			"checkpoint.time=1s,3s", "sysbench.mode=update-non-index,update-index", "sysbench.dist=uniform")
		factor = drawOne(t, "factor", Vary("fill", "100", "90"), fpw, Vary("checksums", "on", "off"), Vary("wal.compression", "off", "lz4"))
		return settings, factor, func(r *Result) string { return fmt.Sprintf("%s=%.0f", describe.AgeKey, 3*age(r)/r.plan.Scale) }

	case "memory":
		settings = drawSettings(t, "workload=tpcb,bank", "keys=20000000,36000000", "clients=4,8", "disk.profile=gp3", "cores=1",
			"pool.pages=98304,131072", "checkpoint.bytes=16GiB", "checkpoint.time=10m", "warmup=0s")
		factor = drawOne(t, "factor", fpw, Vary("disk.data.iops", "1500", "3000"), Vary("wal.compression", "off", "lz4"))
		share := drawOne(t, "share of the assumed memory", 0.5, 2)
		return settings, factor, func(r *Result) string {
			return fmt.Sprintf("disk.cache=%.0f", share*describe.MemoryPerCore/8192-r.Arms[0].server.Number("pool.pages"))
		}
	}

	// The first of these is scaled down, and the second extrapolated, because its hot rows cannot be divided.
	// Slow statements make a study do either for cycles that are still cheap to simulate at full size.
	settings = drawOne(t, "server", "workload=tpcb", "workload=sysbench sysbench.mode=write-only") +
		drawSettings(t, "keys=12000,30000", "clients=8,12", "rate=300", "checkpoint.time=16s,20s", "cpu.statement=300us", "cores=8")
	factor = drawOne(t, "factor", fpw, Vary("wal.compression", "off", "lz4"))
	return settings, factor, func(r *Result) string {
		return fmt.Sprintf("window=cycles duration=1s warmup=0s %s=%.0f", describe.AgeKey, max(age(r), 2000))
	}
}

// The headline does not rest on a hidden choice. If a longer warm-up, another plausible memory or the checkpoint
// cycle at full size changes an effect by a third, the study gives a range that has the other value.
func TestLawChoices(t *testing.T) {
	ranges, cases, datasets := 0, 0, &bench.DatasetCache{Dir: t.TempDir(), Build: "test"}
	checkLaw(t, 2, func(t *rapid.T) {
		settings, factor, other := drawChoice(t)
		firstSeed := rapid.Uint64Range(1, 1<<20).Draw(t, "seed")
		run := func(more string, seeds int, findRanges bool) *Result {
			s := Study{Factors: []Factor{factor}, Seeds: seeds, FirstSeed: firstSeed, Crashes: NoCrashes, SkipBaseline: !findRanges}
			all := Settings("design=local " + settings + " " + more)
			s.Settings = all[:2]
			_, err := s.AddDefaults(all[2:])
			require.NoError(t, err)

			r, err := s.Run(t.Context(), Options{Workers: 1, Datasets: datasets})
			require.NoError(t, err)
			require.False(t, r.Failed(), r.Warnings)
			return r
		}

		// Most cases need neither the study's own checks nor more than one seed.
		cases++
		r := run("", 1, false)
		reference := run(other(r), 1, false)
		if hiddenEffect(r, reference) != "" {
			r = run("", 1, true)
		}
		if hiddenEffect(r, reference) != "" {
			r, reference = run("", 3, true), run(other(r), 3, false)
		}

		ranges += min(len(r.Ranges), 1)
		require.Empty(t, hiddenEffect(r, reference), "%s\n%s\n%s", settings, other(r), strings.Join(r.Summary, "\n"))
	})
	t.Logf("%d of %d studies needed a range", ranges, cases)
}

// hiddenEffect describes an effect that is a third away from what r says, beyond the noise of a few seeds. It returns "" if there is none.
func hiddenEffect(r, other *Result) string {
	for key, noise := range map[string]float64{Throughput: 10, WALBytes: 5} {
		stated, reference := effectOn(key, r.Arms[1], r.Arms[0]), effectOn(key, other.Arms[1], other.Arms[0])
		got, want := stated.Median, reference.Median
		if i := slices.IndexFunc(r.Ranges, func(found Range) bool { return found.Metric == key && found.Arm == r.Arms[1].Name }); i >= 0 {
			got = min(max(want, r.Ranges[i].Low), r.Ranges[i].High)
		}
		if withinIntervals := stated.N > 1 && (!stated.Excludes(want) || !reference.Excludes(got)); withinIntervals {
			continue
		}

		if math.Abs(got-want) > max(noise, math.Abs(got)/3, math.Abs(want)/3) {
			return fmt.Sprintf("%s changes by %+.0f%%, but by %+.0f%% with the other choice", key, got, want)
		}
	}
	return ""
}
