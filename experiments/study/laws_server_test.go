package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
)

// serverStudy returns a study of the workload observed on the server that a calibration file describes.
func serverStudy(t require.TestingT, file, figures, set string, factors ...Factor) Study {
	observed := Settings(figures)
	for i := range observed {
		observed[i].Key = BaselinePrefix + observed[i].Key
	}
	server, err := NewServer(Settings(file), observed)
	require.NoError(t, err)

	s := Study{Server: server, Settings: Settings("design=local " + set), Factors: factors, Seeds: 1, Crashes: NoCrashes}
	if _, ok := faults.Lookup(s.Settings, "workload"); !ok {
		s.Settings = append(s.Settings, faults.KV{Key: "workload", Value: "observed"})
	}
	_, err = s.AddDefaults(Settings(file))
	require.NoError(t, err)
	return s
}

// drawLargeServer returns a study whose checkpoint cycles are scale times as long as the shortest that a study would choose.
func drawLargeServer(t *rapid.T, scale int) Study {
	clients, flushMS := drawOne(t, "clients", 8, 32, 64), drawOne(t, "flush latency", 2, 10)
	throughput := clients * 1000 / (2*flushMS + 2)   // each commit waits for about two flushes
	cycleMS := max(1000*1000/throughput, 64*flushMS) // 1,000 commits and 64 flushes
	mbps := throughput*drawOne(t, "disk bytes per transaction", 100_000, 20_000)/1e6 + 1
	hotPages := scale * drawOne(t, "hot pages", 10, 100)

	file := fmt.Sprintf("clients=%d rate=0 cores=16 cpu.statement=20us disk.profile=fast disk.sync=%dms disk.mbps=%d disk.layout=%s "+
		"fpw=on wal.compression=off checksums=off wal.segment=1MiB pool.pages=%d checkpoint.time=%dms checkpoint.bytes=%dMiB "+
		"observed.statements=4 observed.record-bytes=%d observed.hot.pages=%d observed.hot.changes=1 observed.cold.pages=%d",
		clients, flushMS, mbps, drawOne(t, "layout", "separate", "shared"),
		scale*2048, scale*cycleMS, scale*drawOne(t, "checkpoint MiB", 64, 4),
		drawOne(t, "record bytes", 300, 1500), hotPages, scale*drawOne(t, "cold pages", 200, 1000))
	figures := fmt.Sprintf("throughput=%d wal-bytes=5000 flush-ms=%d lz4=0.4", throughput, flushMS)

	factor := drawOne(t, "factor", Vary("fpw", "on", "off"), Vary("wal.compression", "off", "lz4"),
		Vary("checkpoint.bytes", fmt.Sprint(scale*4, "MiB"), fmt.Sprint(scale*16, "MiB")))
	s := serverStudy(t, file, figures, "", factor)
	s.SkipBaseline, s.FirstSeed = true, rapid.Uint64Range(1, 1<<20).Draw(t, "seed")
	return s
}

// Scaling down keeps the ratios between arms and the contention for rows, or the study notices that it does not.
func TestLawScale(t *testing.T) {
	var noticed []string
	cases := 0
	checkLaw(t, 2, func(t *rapid.T) {
		scale := drawOne(t, "scale", 512, 4, 2)
		s := drawLargeServer(t, scale)

		planned, err := s.prepare()
		require.NoError(t, err)
		require.Equal(t, planned.Arms[0].Scale, planned.Arms[1].Scale, "all arms use one factor")

		// The factor that a study would choose leaves larger runs than a test can afford.
		at := func(scale int) *Result {
			r, err := s.run(t.Context(), Options{Workers: 1}, plan.Choices{Scale: float64(scale)})
			require.NoError(t, err)
			require.False(t, r.Failed(), r.Warnings)
			return r
		}
		scaled := at(scale)
		if scale > 4 {
			for _, a := range scaled.Arms {
				require.Less(t, a.LockWaitShare, 0.1, "sessions seldom meet in thousands of hot pages")
			}
		}

		cases++
		smaller := scale / 2
		if scale == 4 {
			smaller = 1
		}
		reference := at(smaller)
		scaled.alternatives = []*batch{{Alternative: alternatives.Alternative{Role: alternatives.Scale}, plan: reference.plan, arms: reference.Arms}}
		if dependence := scaled.findScaleDependence(); dependence != "" {
			noticed = append(noticed, fmt.Sprint(dependence, ", seed ", s.FirstSeed, ", on ", s.Server.file().Settings))
			return
		}

		for _, key := range []string{Throughput, WALBytes} {
			want := reference.Arms[1].Ratio(reference.Arms[0], key).Median
			require.InEpsilon(t, want, scaled.Arms[1].Ratio(scaled.Arms[0], key).Median, alternatives.ScaleTolerance, key)
		}
	})

	t.Logf("%d of %d studies would say that their scale matters:\n%s", len(noticed), cases, strings.Join(noticed, "\n"))
	require.LessOrEqual(t, len(noticed), 1+cases/4, "a check that rejects most studies would satisfy the law too")
}

// fillWithDrawnFigures gives an arm the points of runs that never took place.
func fillWithDrawnFigures(t *rapid.T, a *Arm, seeds int, throughput, wal float64) {
	noise := drawOne(t, "noise", 0.001, 0.3)
	outcome := drawOne(t, "outcome", Intact, Intact, Repaired, Refused, RolledBack)
	for seed := range seeds {
		factor := 1 + noise*rapid.Float64Range(-1, 1).Draw(t, "deviation")
		metrics := map[string]float64{Throughput: throughput * factor, WALBytes: wal, Recovery: 1000}
		a.Points = append(a.Points, &Point{Trial: Trial{Seed: uint64(seed), Outcome: Intact}, Metrics: metrics})
	}
	a.trials = []Trial{{Outcome: outcome}}
}

// Advice needs no hardware that the user did not state, and agrees with the tables and the risk.
// It is a function of the figures, so these are drawn instead of simulated.
func TestLawAdvice(t *testing.T) {
	const neverTorn = "disk.sector=8KiB kill.torn-writes=off"
	checkLaw(t, 100, func(t *rapid.T) {
		fpw, commits := drawOne(t, "server's fpw", "on", "off"), drawOne(t, "server's synchronous commit", "on", "off")
		stated := drawOne(t, "stated", "", "disk.sector=8KiB", neverTorn, "cores=8")
		factors := rapid.SliceOfNDistinct(rapid.SampledFrom([]Factor{
			Vary("fpw", "on", "off"), Vary("wal.compression", "off", "lz4"), Vary("disk.sector", "4096", "8KiB"),
			Vary("disk.mbps", "100", "400"), Vary("pool.pages", "1024", "65536"), Vary("clients", "4", "32"),
		}), 1, 3, func(f Factor) string { return f.Name }).Draw(t, "factors")
		factors = slices.DeleteFunc(factors, func(f Factor) bool { return strings.HasPrefix(stated, f.Name) })

		file := "wal.compression=off checkpoint.time=30s clients=4 rate=0 cores=2 pool.pages=1024 disk.sector=4KiB disk.mbps=100 " +
			"fpw=" + fpw + " synchronous-commit=" + commits
		const figures = "version=15 throughput=100 wal-bytes=5000 flush-ms=1"
		s := serverStudy(t, file, figures, stated, factors...)
		s.Seeds = drawOne(t, "seeds", 1, 3)
		r, err := s.prepare()
		require.NoError(t, err)
		baseline, err := serverStudy(t, file, figures, "").prepare()
		require.NoError(t, err)

		for _, a := range r.Arms {
			fillWithDrawnFigures(t, a, s.Seeds, drawOne(t, "throughput", 100., 70, 150), drawOne(t, "WAL", 5000., 1000))
		}
		r.baseline, r.Complete = baseline.Arms[0], true
		r.baseline.Points = []*Point{{Metrics: map[string]float64{Throughput: 100, WALBytes: 5000}}}
		r.baseline.summarizeMetrics(r.baseline)
		r.summarize()

		checkAdvice(t, r, stated == neverTorn, commits == "off")
	})
}

func checkAdvice(t *rapid.T, r *Result, atomicDisk, asynchronous bool) {
	summary, lines := strings.Join(r.Summary, "\n"), r.Baseline.PostgresConf
	t.Log(summary)
	if !atomicDisk {
		require.NotContains(t, lines, "full_page_writes = off")
	} else {
		require.NotContains(t, summary, "Do not run with")
	}

	// An arm is an option if it is the same machine with the same clients, and safe.
	onServer := func(a *Arm) bool {
		return !slices.ContainsFunc(r.study.Factors, func(f Factor) bool {
			return f.Name != "fpw" && f.Name != "wal.compression" && a.Settings[f.Name] != f.Levels[0].Label
		})
	}
	isOption := func(a *Arm) bool {
		outcome := a.trials[0].Outcome
		return onServer(a) && (a.run.IsOn("fpw") || atomicDisk) && outcome != Refused && (outcome != RolledBack || asynchronous)
	}
	serverFPW := r.baseline.run.IsOn("fpw")
	i := slices.IndexFunc(r.Arms, func(a *Arm) bool {
		return onServer(a) && a.run.IsOn("fpw") == serverFPW && a.run.Value("wal.compression") == "off"
	})

	if r.recommended != nil {
		require.True(t, isOption(r.recommended), r.recommended.Name)
		require.NotEmpty(t, lines)
	}
	if !serverFPW && !atomicDisk {
		require.Contains(t, lines, "full_page_writes = on")
		return
	}
	if i < 0 {
		return
	}

	for _, a := range r.Arms {
		speed, wal := a.Ratio(r.Arms[i], Throughput), a.Ratio(r.Arms[i], WALBytes)
		clearlyBetter := speed.Low > 1.1 || speed.Low > 0.99 && wal.High < 0.5
		if isOption(a) && clearlyBetter {
			require.NotNil(t, r.recommended, "the table shows that %s is better", a.Name)
		}
		if a == r.recommended {
			require.Greater(t, speed.Median, 0.97)
			require.True(t, speed.Low > 1 || wal.High < 1, "the table shows no gain")
		}
	}
}
