package integration_test

import (
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

var healthy = flag.Bool("healthy", false, "run every scenario for long, and every numeric setting at the ends of its range")

func requireQuiet(t *testing.T, m *run.Traced) {
	require.True(t, m.Green(), "%v", m.Worst())
	noisy := []narrative.Kind{narrative.Stall, narrative.ReadOutage, narrative.RefusedWrites, narrative.UnknownWrites, narrative.ServerEvents}
	for _, s := range m.Statements() {
		if slices.Contains(noisy, s.Kind) {
			t.Error(s.Text)
		}
	}
}

func TestHealthyRunsAreQuiet(t *testing.T) {
	if !*healthy {
		requireQuiet(t, measureText(t, "remote/tpcb", "at 3s quiet"))
		return
	}

	// Reading so many keys of a restored database takes longer than one step of an audit may.
	t.Run("many keys", func(t *testing.T) { requireQuiet(t, measureText(t, "restore/register keys=140000 ops=40", "")) })

	for _, sc := range experiments.Scenarios() {
		if strings.HasPrefix(sc.Name, "demo/") {
			continue
		}
		t.Run(sc.Name, func(t *testing.T) {
			// Failed reads are stated only beside a fault, so a harmless one lasts throughout.
			requireQuiet(t, measureText(t, sc.Name, "at 0s for 1m clock db-m skew=1ms"))
			if p, err := sc.LongPlan(1, 30*time.Second); err == nil {
				m, err := sc.Trace(p, run.Options{})
				require.NoError(t, err)
				requireQuiet(t, m)
			}
		})
	}
}

func TestSavedPlansKeepTheirStress(t *testing.T) {
	testtier.FullOnly(t)
	const steps = "at 1100ms for 10ms kill db"
	replay := func(p faults.Plan) uint64 {
		sc, err := experiments.Find(p.Scenario)
		require.NoError(t, err)
		m, err := sc.Trace(p, run.Options{})
		require.NoError(t, err)
		return m.Hash
	}

	relaxed, stressed := measureText(t, "local/bank", steps), measureText(t, "local/bank stress=on", steps)
	require.NotEqual(t, relaxed.Hash, stressed.Hash)
	require.Equal(t, relaxed.Hash, replay(relaxed.Expecting()))
	require.Equal(t, stressed.Hash, replay(stressed.Expecting()))
}

// A setting within its documented range passes a run without faults, or is refused, or is named as the cause of a stall.
func TestEndsOfRangesPassOrAreNamed(t *testing.T) {
	const mostEvents, mostMemory = 3_000_000, 1 << 30
	tried := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		design, workload, _ := strings.Cut(sc.Name, "/")
		if design == "demo" || design != "local" && workload != "register" && workload != "failover" {
			continue
		}

		for _, s := range sc.Settings() {
			least, most, isNumeric := strings.Cut(s.Range, " to ")
			isQuick := sc.Name == "local/register" && (s.Key == "rows.per-page" || s.Key == "value.bytes")
			if id := sc.Design().Name + " " + s.Key; isNumeric && !tried[id] && s.AppliesIn(scenario.Checked) && (*healthy || isQuick) {
				tried[id] = true
			} else {
				continue
			}

			for _, value := range valuesToTry(least, most) {
				t.Run(sc.Name+"/"+s.Key+"="+value, func(t *testing.T) {
					p, err := sc.Set(faults.Plan{Scenario: sc.Name, Seed: 1, Params: []faults.KV{{Key: "ops", Value: "40"}}}, s.Key, value)
					need, _ := sc.EstimateMemory(p)
					if err != nil || need > mostMemory || value == s.Default {
						return
					}

					m, err := sc.Trace(p, run.Options{MaxEvents: mostEvents})
					if err == nil && m.Why == sim.TooMany {
						t.Log("not judged: the run is too long for this test")
					} else if err == nil && s.Key == "clients" && m.Worst().Result == checkers.Undecided {
						require.Contains(t, m.Worst().What, "fewer clients") // the search's limit, which says what to do
					} else if err == nil && !m.Green() {
						report, err := story.Tell(sc.Harness(), p, story.More{})
						require.NoError(t, err)
						isUnfit := m.OnlyUnavailable && m.Worst().Result == checkers.Broken && strings.Contains(report.Cause, s.Key+"=")
						verdict := m.Worst().String() // names a timeout below the round trip, even if some seeds get by with it
						isNamed := strings.Contains(verdict, "is too short for a network") && strings.Contains(verdict, s.Key)
						require.True(t, isNamed || isUnfit, "%.300v", verdict)
						t.Logf("named: %.300v", m.Worst())
					}
				})
			}
		}
	}
}

// Commands warn that a setting of benchmark runs has no effect in an ordinary run, and the test of ranges skips it.
func TestBenchmarkSettingsDoNotChangeOrdinaryRuns(t *testing.T) {
	testtier.FullOnly(t)
	tried := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		plain := faults.Plan{Scenario: sc.Name, Seed: 1, Params: []faults.KV{{Key: "ops", Value: "40"}}}
		runPlain := sync.OnceValues(func() (*run.Traced, error) { return sc.Trace(plain, run.Options{}) })

		for _, s := range sc.Settings() {
			_, most, isNumeric := strings.Cut(s.Range, " to ")
			if !isNumeric || tried[s.Key] || s.AppliesIn(scenario.Checked) {
				continue
			}

			p, err := sc.Set(plain, s.Key, most)
			want, plainErr := runPlain()
			if err != nil || plainErr != nil {
				continue // a workload of benchmark runs, or a value that the scenario refuses
			}
			if got, err := sc.Trace(p, run.Options{}); err == nil {
				tried[s.Key] = true
				assert.Equal(t, want.Hash, got.Hash, "%s with %s=%s", sc.Name, s.Key, most)
			}
		}
	}
	require.Greater(t, len(tried), 30)
}

// valuesToTry returns the ends of a range. Since 0 often means no limit, the lowest value above it is an end too.
func valuesToTry(least, most string) []string {
	if lowest, isZero := map[string]string{"0": "1", "0s": "1ms"}[least]; isZero {
		return []string{least, lowest, most}
	}
	return []string{least, most}
}
