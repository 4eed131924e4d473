package study

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// The tests named TestLaw* state what every study must obey, whatever its design, workload and
// server. None needs a real server to say what is right.

var lawCases = flag.Int("laws", 0, "cases for each law, in any tier; RAPID_SEED chooses them")

func init() { testtier.Rapid(20) }

// checkLaw runs a property on so many cases in the full tier, or on those of the flag -laws.
func checkLaw(t *testing.T, cases int, property func(*rapid.T)) {
	if *lawCases > 0 {
		cases = *lawCases
	} else {
		testtier.FullOnly(t)
	}

	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	require.NoError(t, checks.Set(strconv.Itoa(cases)))
	rapid.Check(t, property)
}

func drawOne[T any](t *rapid.T, label string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, label)
}

var (
	localDesigns = []string{"local", "doublewrite", "streaming"}
	allDesigns   = append(localDesigns, "mirrored", "lazy", "remote", "quorum", "lake", "ndb")
)

// drawStudy returns a study of a few hundred transactions and several checkpoints. It sets
// only what its scenario has, and leaves the keys of without to the caller.
func drawStudy(t *rapid.T, designs []string, without ...string) Study {
	design := drawOne(t, "design", designs...)
	sc, err := experiments.Find(design + "/" + drawOne(t, "workload", "tpcb", "sysbench", "ingest", "observed"))
	require.NoError(t, err)

	s := Study{Scenario: sc, Seeds: 1, FirstSeed: rapid.Uint64Range(1, 1<<20).Draw(t, "seed"), Crashes: NoCrashes}
	choices := []string{
		"warmup=100ms", "duration=400ms", "wal.segment=1MiB", "redo.pages=256", "observed.cold.pages=300",
		"keys=5000,20000", "clients=1,4,16", "pool.pages=1024,192", "checkpoint.time=100ms,250ms", "fpw=on,off",
		"wal.compression=off,lz4", "disk.layout=separate,shared", "disk.sync=2ms,8ms", "disk.mbps=200,20", "disk.iops=0,3000",
		"net.zone=300us,1ms", "net.cross=1ms,4ms", "net.mbit=10000,200", "cores=2,1",
	}
	var defaults string
	for _, choice := range choices {
		key, values, _ := strings.Cut(choice, "=")
		if !slices.Contains(without, key) {
			defaults += " " + key + "=" + drawOne(t, key, strings.Split(values, ",")...)
		}
	}
	_, err = s.AddDefaults(withStorageDisks(sc, Settings(defaults)))
	require.NoError(t, err)
	return s
}

// withStorageDisks moves the limits of the database server's disks to the storage service, if the scenario has one.
func withStorageDisks(sc experiments.Scenario, settings []faults.KV) []faults.KV {
	for i, kv := range settings {
		if key := strings.Replace(kv.Key, "disk.", "disk.storage.", 1); setting.Index(sc.Settings(), key) >= 0 {
			settings[i].Key = key
		}
	}
	return settings
}

func runStudy(t *rapid.T, s Study) *Result {
	r, err := s.Run(t.Context(), Options{Workers: 1})
	require.NoError(t, err)
	require.False(t, r.Failed(), r.Warnings)
	return r
}

// variantOf returns a scenario whose design is built by the original's, through wrap.
func variantOf(t require.TestingT, sc experiments.Scenario, wrap buildWrapper) experiments.Scenario {
	design := sc.Design()
	build := design.Build
	design.Name = "variant"
	design.Build = func(env *scenario.Env) (scenario.Topology, error) { return wrap(env, build) }

	variant, err := experiments.Compose(design, sc.Workload())
	require.NoError(t, err)
	return variant
}

type (
	builder      = func(*scenario.Env) (scenario.Topology, error)
	buildWrapper = func(*scenario.Env, builder) (scenario.Topology, error)
)

// A wrapper that changes nothing changes no figure. If it cannot pass a capability on, the study names that.
func TestLawIdentity(t *testing.T) {
	checkLaw(t, 4, func(t *rapid.T) {
		s := drawStudy(t, allDesigns)
		file := drawOne(t, "file wrapper", "embed", "none", "embed twice", "hide")
		storage := drawOne(t, "storage wrapper", "embed", "none", "hide")
		w := wrappers{file: fileWrappers[file], storage: storageWrappers[storage]}
		want := runStudy(t, s).Arms[0].Points[0]

		s.Scenario = variantOf(t, s.Scenario, w.build)
		r := runStudy(t, s)
		got := r.Arms[0].Points[0]

		if (file == "hide" || storage == "hide") && len(got.Lost) > 0 {
			require.Contains(t, strings.Join(r.Warnings, "\n"), "a wrapper loses "+got.Lost[0])
			return
		}
		require.Empty(t, got.Lost)
		require.Equal(t, want.Metrics, got.Metrics)
	})
}

// Reported bytes agree with what wrappers of the devices count, and sessions obey Little's law.
func TestLawConservation(t *testing.T) {
	checkLaw(t, 6, func(t *rapid.T) {
		s := drawStudy(t, allDesigns)
		devices := &deviceCounter{}
		if design := s.Scenario.Design().Name; design == "local" || design == "doublewrite" {
			devices.ownLog = drawOne(t, "where storage logs by itself", inWAL, inOwnFile, nowhere)
		}
		s.Scenario = variantOf(t, s.Scenario, devices.build)

		var m *bench.Measurement
		s.Metrics = []Metric{{Key: "commits", Value: func(measured *bench.Measurement) float64 {
			m = measured
			return float64(m.Commits)
		}}}
		arm := runStudy(t, s).Arms[0]
		if m.Commits == 0 {
			t.Skip("a stall has no figures per transaction")
		}
		total := func(key string) float64 { return arm.Points[0].Metrics[key] * float64(m.Commits) } // the arm may withhold it

		// The slack is for what is under way at the ends of the window.
		requireClose := func(what string, counted, reported, share, slack float64) {
			require.InDelta(t, counted, reported, share*counted+slack, what)
		}
		requireClose("disk writes", devices.written, total(DiskBytes), 0.001, 64<<10)
		requireClose("network bytes", devices.sent, total(NetworkBytes), 0.001, 64<<10)
		if devices.logged > 0 {
			requireClose("WAL", devices.logged, total(WALBytes), 0.04, 128<<10)
		}

		// Sessions never pause, so each is always in a transaction. Those that abort have no latency.
		sessions := arm.Metrics[Throughput].Median * m.TransactionLatency.Mean() / 1e9
		edges := 0.01 + 2*float64(m.TransactionLatency.Max())/float64(m.Duration)
		require.LessOrEqual(t, sessions, arm.run.Number("clients")*(1+edges), "Little's law")
		if m.Aborts == 0 && m.Series[len(m.Series)-1].Commits > 0 {
			require.GreaterOrEqual(t, sessions, arm.run.Number("clients")*(1-edges), "Little's law")
		}
	})
}

// On a slow disk, much WAL is unflushed at both ends of the window. That must not be deducted from a second log.
func TestSecondLogCountsOnSlowDisk(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/ingest")
	require.NoError(t, err)

	devices := &deviceCounter{ownLog: inOwnFile}
	s := Study{Scenario: variantOf(t, sc, devices.build), Seeds: 1, FirstSeed: 3, Crashes: NoCrashes}
	s.Metrics = []Metric{{Key: "logged", Value: func(m *bench.Measurement) float64 { return float64(m.WALBytes) }}}
	_, err = s.AddDefaults(Settings("warmup=100ms duration=400ms wal.segment=1MiB keys=5000 clients=16 pool.pages=1024 " +
		"checkpoint.time=100ms fpw=off disk.layout=shared disk.sync=8ms disk.mbps=20"))
	require.NoError(t, err)

	r, err := s.Run(t.Context(), Options{Workers: 1})
	require.NoError(t, err)
	require.InEpsilon(t, devices.logged, r.Arms[0].Metrics["logged"].Median, 0.01)
}

// Better hardware never lowers throughput by more than noise.
func TestLawMonotony(t *testing.T) {
	checkLaw(t, 2, func(t *rapid.T) {
		upgrade := drawOne(t, "upgrade", Vary("disk.sync", "8ms", "2ms"), Vary("disk.mbps", "20", "80"), Vary("disk.iops", "1000", "4000"),
			Vary("net.zone", "1ms", "300us"), Vary("net.cross", "4ms", "1ms"), Vary("net.mbit", "100", "1000"), Vary("cores", "0.5", "4"))
		s := drawStudy(t, allDesigns, upgrade.Name)
		for _, l := range upgrade.Levels {
			withStorageDisks(s.Scenario, l.Settings)
		}
		s.Factors = []Factor{upgrade}

		// An interval is wrong one time in twenty, so a slowdown must last through more seeds.
		var change string
		for _, s.Seeds = range []int{1, 4, 12} {
			r := runStudy(t, s)
			slower, faster := r.Arms[0], r.Arms[1]
			if !faster.differs(slower, Throughput) || faster.Metrics[Throughput].Difference.Median > 0 {
				return
			}
			change = fmt.Sprint(r.Describe(), "\n", strings.Join(r.Summary, "\n"))
		}
		t.Fatal(change)
	})
}

// With a spare core, remote's sender must not send each record by itself: a commit would wait for the slowest message.
func TestSpareCoresDoNotSlowRemote(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("remote/ingest")
	require.NoError(t, err)

	s := Study{Scenario: sc, Seeds: 1, Crashes: NoCrashes, Factors: []Factor{Vary("cores", "0.5", "4")}}
	_, err = s.AddDefaults(Settings("warmup=100ms duration=2s clients=1 pool.pages=192 disk.sync=2ms net.zone=1ms net.cross=4ms"))
	require.NoError(t, err)

	r, err := s.Run(t.Context(), Options{Workers: 1})
	require.NoError(t, err)
	require.Greater(t, r.Arms[1].Metrics[Throughput].Median, r.Arms[0].Metrics[Throughput].Median)
}
