package integration_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// A misspelt mark would only make its disturbances miss, which no hunt reports.
func TestDrillsNameKnownMarks(t *testing.T) {
	known := experiments.Catalog().Marks
	for _, sc := range experiments.Scenarios() {
		if tuner := sc.Harness().Tuner; tuner != nil {
			for _, d := range tuner.Space().Profile.Drills {
				assert.Subset(t, known, d.Marks, "%s: %s", sc.Name, d.Name)
				assert.True(t, d.End == "" || assert.Contains(t, known, d.End))
			}
		}
	}
}

func TestHuntWithoutRoundsIsInconclusive(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/bank")
	require.NoError(t, err)
	sc.Space.Profile.Drills = []faults.Drill{
		{Name: "restart", Trigger: faults.ByRestart, End: "recovery.done"},
		{Name: "failover", Trigger: faults.ByRestart, End: "cluster.opened", Settings: []faults.Dim{faults.Vary("cores", "2")}},
	}
	const gap = `the transition "failover" was never completed`

	hunt := func(fixed ...faults.KV) *search.Totals {
		h := search.Hunt{Scenario: sc.Harness(), From: 1, Seeds: search.EnoughSeeds, Fixed: fixed}
		h.Strategy = search.ForSettings(search.Correlated{}, fixed)
		h.Change = func(p faults.Plan) (faults.Plan, error) { return run.Overrides{Values: fixed}.Apply(p, sc.Set), nil }
		totals, err := h.Run(t.Context())
		require.NoError(t, err)
		require.Empty(t, totals.Failures)
		return totals
	}

	short := faults.KV{Key: "ops", Value: "30"}
	totals := hunt(short)
	require.EqualValues(t, 13, totals.Drills["restart"].Seeds)
	require.Greater(t, totals.Drills["restart"].Rounds, totals.Drills["restart"].Seeds)
	require.Equal(t, search.DrillTotal{Seeds: 12}, totals.Drills["failover"])
	require.Equal(t, checkers.Undecided, totals.Worst())
	require.Contains(t, fmt.Sprint(totals.AllGaps()), gap)

	// The user has taken over one of the drill's settings.
	require.NotContains(t, fmt.Sprint(hunt(short, faults.KV{Key: "cores", Value: "1"}).AllGaps()), gap)
}

func TestMostPlansKeepTheSafeguards(t *testing.T) {
	testtier.FullOnly(t)
	turnedOff := []faults.KV{
		{Key: "checksums", Value: "off"}, {Key: "fpw", Value: "off"}, {Key: "standby.sync", Value: "off"},
		{Key: "mirrored.failover", Value: "off"}, {Key: "quorum.rebuild", Value: "0s"}, {Key: "quorum.spares", Value: "0"},
		{Key: "ndb.replicas", Value: "1"},
	}

	const seeds = 200
	for _, design := range []string{"local", "mirrored", "streaming", "quorum", "failover", "restore", "lake", "ndb"} {
		sc, err := experiments.Find(design + "/register")
		require.NoError(t, err)

		kept := 0
		for seed := range uint64(seeds) {
			config := search.Correlated{}.Plan(sc.Harness(), seed).Config
			isOff := func(kv faults.KV) bool {
				return slices.Contains(config, kv) && !(design == "lake" && kv.Key == "fpw") // its storage makes the images
			}
			if !slices.ContainsFunc(turnedOff, isOff) {
				kept++
			}
		}
		t.Logf("%s: %d of %d", design, kept, seeds)
		assert.GreaterOrEqual(t, kept, seeds/2, design)
	}
}

// A step that lasts for an instant delays only the call that triggers it.
func TestCallDelayHoldsOneCall(t *testing.T) {
	const head = "scenario local/register clients=4 think=1ms\nconfig wal.segment=16KiB\n"
	r := runGreen(t, planOf(t, head+"after 30 io.name on db for 1us disk db-m/wal call-delay=20ms\n"+
		"after 30 io.name on db for 1us disk db-m/data call-delay=20ms\nat 1s quiet"), run.Options{})
	require.Empty(t, r.Unfired)
	require.EqualValues(t, 1, r.Struck["disk.slow"])
}

// Drills count commits to start their rounds. Counting the flush too once made a killed writer report one commit twice.
func TestAsynchronousCommitIsCountedOnce(t *testing.T) {
	const plan = `tornpage plan 1
scenario  local/register  clients=2 ops=40 writes=100 think=5ms
config    synchronous-commit=off
seed      1
after 20 db.commit for 1us  pause db
after 50 db.commit for 1us  pause db
`
	m, err := experiments.Trace(planText(t, plan), run.Options{})
	require.NoError(t, err)
	require.Len(t, m.Unfired, 1)
	require.Equal(t, checkers.Holds, m.Verdicts[0].Result)
}

func TestCleanShutdown(t *testing.T) {
	const shutdown = "\nafter 50 client.operation operator clean-restart "
	for name, c := range map[string]struct {
		plan       string
		shutdowns  uint64
		recoveries uint64 // the final power cut needs one
	}{
		"local":                {"local/register\nconfig synchronous-commit=off fpw.toggle=1ms disk.sector=8192" + shutdown + "db", 1, 1},
		"during recovery":      {"local/bank\nafter 20 client.operation for 1ms kill db\nafter 1 recovery.begun operator clean-restart db", 1, 2},
		"commits await a copy": {"streaming/register\nafter 45 client.operation for 50ms pause db2" + shutdown + "db", 1, 1},
		"diskless writer":      {"quorum/register" + shutdown + "db", 1, 0},
		"replica":              {"failover/register" + shutdown + "db2", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := runGreen(t, planOf(t, "scenario "+c.plan), run.Options{})
			require.Equal(t, c.shutdowns, r.Marks[scenario.ShutdownMark])
			require.Equal(t, c.recoveries, r.Marks["recovery.begun"])
			require.Equal(t, c.shutdowns > 0, r.TookEffect(len(r.Plan.Steps)-1))
		})
	}
}

func TestOnlyShutdownIsAnOperatorAction(t *testing.T) {
	for plan, want := range map[string]string{
		"local/register\nat 10ms operator clean-restrt db": `did you mean "clean-restart"`,
		"ndb/register\nat 10ms operator clean-restart db":  "no clean shutdown",
	} {
		_, err := experiments.Run(planOf(t, "scenario "+plan), run.Options{})
		require.ErrorContains(t, err, want)
	}
}
