package study

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/stats"
	"tornpage/internal/testtier"
)

// measurementOf returns a second of 100 intervals.
func measurementOf(commits func(step int) uint64, lag func(step int) time.Duration) *bench.Measurement {
	const step = 10 * time.Millisecond
	m := &bench.Measurement{Duration: time.Second}
	for i := range 100 {
		from := time.Duration(i) * step
		m.Commits += commits(i)
		m.Series = append(m.Series, bench.Interval{From: from, To: from + step, Commits: commits(i)})
		m.Lag = append(m.Lag, bench.ReplayLag{At: from, Time: lag(i)})
	}
	return m
}

func TestSteadinessFollowsTheCycles(t *testing.T) {
	// Five cycles, each half at 1,000 and half at 3,000 txn/s.
	m := measurementOf(func(step int) uint64 { return uint64(10 + 20*(step%20/10)) }, func(int) time.Duration { return 0 })
	m.WholeCycles = true
	for cycle := range time.Duration(5) {
		m.CheckpointStarts = append(m.CheckpointStarts, (cycle+1)*200*time.Millisecond)
	}

	values := map[string]float64{}
	addSteadinessMetrics(values, m)
	assert.InDeltaMapValues(t, map[string]float64{ThroughputVariation: 50, SlowestTenth: 1000, FastestTenth: 3000, CheckpointDip: 50}, values, 1e-6)
}

func TestOnlyLagThatNeverRecoversGrows(t *testing.T) {
	growth := func(lag func(step int) time.Duration) float64 {
		values := map[string]float64{}
		addLagMetrics(values, measurementOf(func(int) uint64 { return 1 }, lag))
		return values[LagGrowth]
	}

	assert.InDelta(t, 500, growth(func(step int) time.Duration { return time.Duration(step) * 5 * time.Millisecond }), 1e-6)
	assert.Zero(t, growth(func(step int) time.Duration { return time.Duration(step%20) * 5 * time.Millisecond }))
	assert.Zero(t, growth(func(int) time.Duration { return time.Second }))
}

func TestSlowlyRisingLagIsNotKeepingUp(t *testing.T) {
	verdict := func(growth float64) string {
		a := &Arm{Metrics: map[string]Summary{}}
		for key, median := range map[string]float64{LagGrowth: growth, LagMax: 1500, WindowSeconds: 60} {
			a.Metrics[key] = Summary{Estimate: stats.Estimate{Median: median, N: 1}}
		}
		return (&Result{Arms: []*Arm{a}}).lagSentences()[0]
	}

	assert.Contains(t, verdict(0), "The replica keeps up")
	assert.Contains(t, verdict(20), "The replica may not keep up: its replay lag rose by 900 ms")
	assert.Contains(t, verdict(40), "Replay lag grows without bound")
}

func TestBackupForcesImagesUnderEveryProtection(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	r, err := Study{
		Scenario: sc, Factors: []Factor{Vary("protection", "double-write", "atomic-write", "copy-on-write")}, Seeds: 1, Crashes: NoCrashes,
		Settings: Settings("keys=2000 clients=2 rate=500 warmup=50ms duration=50ms checkpoint.time=20ms basebackup.mbps=10"),
	}.Run(t.Context(), Options{})
	require.NoError(t, err)

	assert.Contains(t, strings.Join(r.Summary, "\n"), "The base backup forces full-page images in every arm")
}

func TestStandbyStudySaysWhatImagesOffCosts(t *testing.T) {
	sc, err := experiments.Find("streaming/tpcb")
	require.NoError(t, err)
	r, err := Study{
		Scenario: sc, Factors: []Factor{Vary("protection", "none", "atomic-write")}, Seeds: 1, Crashes: NoCrashes,
		Settings: Settings("keys=10000 clients=4 rate=600 warmup=0s duration=300ms standby.sync=off disk.profile=nvme disk.sector=16KiB " +
			"disk.standby.read=5ms disk.standby.mbps=100 disk.standby.cache=32 standby.pool.pages=32"),
	}.Run(t.Context(), Options{})
	require.NoError(t, err)

	summary := strings.Join(r.Summary, "\n")
	for _, want := range []string{
		"Replay lag grows without bound with protection=atomic-write",
		"The replica keeps up with protection=none",
		"not even the page cache splits a page",
		"debug_io_direct",
		"at least 16m40s for each 100 GB, at the 100 MB/s",
	} {
		assert.Contains(t, summary, want)
	}
}

func TestCopyOnWriteStudyStatesItsCostAndAssumption(t *testing.T) {
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	r, err := Study{
		Scenario: sc, Factors: []Factor{Vary("protection", "fpw", "copy-on-write")}, Seeds: 1, Crashes: NoCrashes,
		Settings: Settings("keys=2000 warmup=0s duration=50ms checkpoint.time=25ms window=cycles cow.fs=btrfs cow.record=16KiB"),
	}.Run(t.Context(), Options{})
	require.NoError(t, err)

	summary := strings.Join(r.Summary, "\n")
	assert.Contains(t, summary, "raises device writes")
	assert.Contains(t, summary, "btrfs and the page cache keep data in blocks of 16KiB")
}

// runSmall runs a study of a few dozen paced transactions, with further settings.
func runSmall(t *testing.T, s Study, scenarioName, settings string) (r *Result, summary string) {
	t.Helper()
	sc, err := experiments.Find(scenarioName)
	require.NoError(t, err)

	s.Scenario, s.Seeds = sc, 1
	s.Settings = Settings("keys=500 clients=2 rate=500 warmup=20ms duration=100ms checkpoint.time=30ms " + settings)
	r, err = s.Run(t.Context(), Options{})
	require.NoError(t, err)
	return r, strings.Join(r.Summary, "\n")
}

func TestRestoreIsNotBlamedOnThePowerCut(t *testing.T) {
	steps, err := ParseFaults("at 10ms snapshot db-m", "at 40ms restore db-m")
	require.NoError(t, err)
	r, summary := runSmall(t, Study{Faults: steps}, "local/tpcb", "")

	assert.Contains(t, summary, "1 of 1 crash silently left wrong data, after the injected faults")
	assert.Contains(t, summary, "A restore loses the commits after its snapshot")
	assert.Empty(t, r.Warnings)
}

func TestPacedClientsShowNoSteadiness(t *testing.T) {
	testtier.FullOnly(t)
	r, _ := runSmall(t, Study{}, "local/tpcb", "")
	require.True(t, r.has(ThroughputVariation) && r.has(CheckpointInterval))
	assert.Empty(t, r.storageTables())
}

func TestRewindNeedsChecksumsOrHints(t *testing.T) {
	testtier.FullOnly(t)
	_, summary := runSmall(t, Study{Factors: []Factor{Vary("wal_log_hints", "on", "off")}}, "streaming/tpcb", "checksums=off")
	assert.Contains(t, summary, "cannot use pg_rewind with wal_log_hints=off")
}

func TestCrashTrialsSayThatTheyOmitTheBackup(t *testing.T) {
	_, summary := runSmall(t, Study{Crashes: 1}, "local/tpcb", "fpw=off basebackup.mbps=10")
	assert.Contains(t, summary, "the risk between backups")
}

func TestDoubleWriteCanKeepImages(t *testing.T) {
	r, _ := runSmall(t, Study{Factors: []Factor{Vary("fpw", "on", "off")}}, "local/tpcb", "protection=double-write")
	assert.Greater(t, r.Arm("on").Ratio(r.Arm("off"), WALBytes).Median, 2.0)
}
