package study

import (
	"strings"
	"testing"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/report/render"

	"github.com/stretchr/testify/require"
)

// briefWith returns the answer and the notes that the command prints for a study of TPC-B.
// Each arm measures the same, except for the figures that are given by arm.
func briefWith(t *testing.T, settings string, figures map[string][]float64, factors ...Factor) string {
	return shortestAnswer(resultWithFigures(t, settings, figures, factors...))
}

func resultWithFigures(t *testing.T, settings string, figures map[string][]float64, factors ...Factor) *Result {
	r, err := Study{Settings: Settings("workload=tpcb " + settings), Factors: factors}.prepare()
	require.NoError(t, err)

	for i, a := range r.Arms {
		p := &Point{Metrics: map[string]float64{Throughput: 1000, WALBytes: 500}, WholeCycles: true}
		for key, values := range figures {
			p.Metrics[key] = values[i]
		}
		a.Points, a.trials = []*Point{p}, []Trial{{Outcome: Repaired}}
	}
	r.Complete = true
	return r
}

func shortestAnswer(r *Result) string {
	r.summarize()
	return briefText(r)
}

func briefText(r *Result) string {
	b := r.Brief(71, 80)
	return strings.Join(append([]string{b.Answer}, b.Notes...), "\n")
}

func briefCell(r *Result, a *Arm, m Metric) string {
	_, cell := r.briefColumn(m)
	return cell(a)
}

func TestBriefNamesAGainWithItsPrice(t *testing.T) {
	figures := map[string][]float64{"hot_chain_length_p99": {2000, 31}, "pushed_image_bytes_per_txn": {0, 700}}
	text := briefWith(t, "design=lake fpw=off", figures, Vary("lake.image-threshold", "0", "32"))
	require.Contains(t, text, "(from 2,000 to 31 deltas), raises images built from 0 to 700")
	require.NotContains(t, text, "tore pages")
}

func TestLuckyTrialsMakeNoArmSafe(t *testing.T) {
	text := briefWith(t, "design=local disk.sector=16KiB", nil, Vary("fpw", "on", "off"))
	require.Contains(t, text, "; fpw=off is unsafe.")
	require.Contains(t, text, "kill -9")
}

func TestBriefNamesSettingsThatCouldNotAct(t *testing.T) {
	cycles := map[string][]float64{CheckpointInterval: {300, 480}, CheckpointDistance: {330, 528}}
	require.Contains(t, briefWith(t, "design=local", cycles, Vary("checkpoint_timeout", "5min", "15min")),
		"checkpoint_timeout is not reached with checkpoint_timeout=15min: max_wal_size asks for a checkpoint every 8 min.")

	volumes := map[string][]float64{WALBytes: {5000, 1000, 500, 500}}
	require.Contains(t, briefWith(t, "design=local", volumes, Vary("fpw", "on", "off"), Vary("wal_compression", "off", "lz4")),
		"wal_compression has no effect with fpw=off.")
}

func TestUnprotectedArmIsUnsafeWithoutTrials(t *testing.T) {
	r := resultWithFigures(t, "design=local", nil, Vary("fpw", "on", "off"))
	for _, a := range r.Arms {
		a.trials = nil
	}
	require.Contains(t, shortestAnswer(r), "With fpw=off, nothing repairs a page")
	require.Equal(t, NotTested, r.Arms[0].Verdict.Result)
	require.Equal(t, RefusesToStart, r.Arms[1].Verdict.Result)
}

func TestBriefNamesTheOnlyLevelWithAnEffect(t *testing.T) {
	figures := map[string][]float64{"hot_chain_length_p99": {2000, 31, 2000}}
	text := briefWith(t, "design=lake fpw=off", figures, Vary("lake.image-threshold", "0", "32", "100000"))
	require.Contains(t, text, "lake.image-threshold=32 has the lowest hot chain p99")
}

func TestShortWindowCreditsNoWALSavingToSpeed(t *testing.T) {
	figures := map[string][]float64{Throughput: {720, 4000}, WALBytes: {5500, 1000}, ImageBytes: {5000, 500}}
	text := briefWith(t, "design=streaming duration=300ms", figures, Vary("standby.sync", "on", "off"))
	require.Contains(t, text, "The window does not cover whole checkpoint cycles")
	require.NotContains(t, text, "lowers WAL")
}

func TestHarmlessTearIsNoEffectOfASetting(t *testing.T) {
	endingIn := func(o Outcome) *Arm { return &Arm{trials: []Trial{{Outcome: o}}} }
	require.True(t, sameMeasurements(endingIn(Intact), endingIn(Repaired)))
	require.False(t, sameMeasurements(endingIn(Intact), endingIn(Refused)))
}

func TestArmsThatDifferInAFurtherRunAreNotIdentical(t *testing.T) {
	withDeltas := func(deltas float64) *Arm {
		larger := &Arm{Points: []*Point{{Metrics: map[string]float64{hotChainP50: deltas}}}}
		return &Arm{further: map[alternatives.Role][]*Arm{alternatives.LargerSize: {larger}}}
	}
	require.True(t, sameMeasurements(withDeltas(121), withDeltas(121)))
	require.False(t, sameMeasurements(withDeltas(121), withDeltas(859)))
}

func TestOptionsAreComparedAtEqualValues(t *testing.T) {
	options := Factor{Name: ArmFactor}
	for _, option := range []Level{{Label: "stock"}, {Label: "delay", Settings: Settings("commit_delay=1000")}} {
		for _, values := range []string{" clients=1", " clients=32"} {
			options.Levels = append(options.Levels, Level{Label: option.Label + values, Values: values, Settings: append(Settings(values), option.Settings...)})
		}
	}
	figures := map[string][]float64{Throughput: {100, 3000, 50, 3600}, Recovery: {100, 200, 300, 400}}
	r := resultWithFigures(t, "design=local", figures, options)

	require.Contains(t, shortestAnswer(r), "Compared with stock at equal clients, delay clients=32 gains most in throughput (+20%")
	require.Equal(t, "3,000", briefCell(r, r.Arm("stock clients=32"), throughputMetrics[0]))
	require.Equal(t, "50 -50%", briefCell(r, r.Arm("delay clients=1"), throughputMetrics[0]))

	require.Contains(t, strings.Join(r.Summary, " "), "Compared with stock clients=32, delay clients=32 raises throughput by 20%")

	chart, err := r.TradeOffChart()
	require.NoError(t, err)
	require.Equal(t, 2, strings.Count(string(render.ScatterSVG(chart)), "<polyline"))
}

func TestSummarySpeaksOfTheAxes(t *testing.T) {
	figures := map[string][]float64{WALBytes: {500, 100, 90}, CrossZoneBytes: {900, 900, 900}, CatchUp: {1600, 10, 800}}
	for want, values := range map[string][]string{
		"lowers catch-up by 99.3% (from 1.6 s to 10 ms) and makes no detectable difference to cross-zone": {"1s", "2s"},
		"no arm clearly lowers cross-zone; quorum.suspect=2s has the lowest catch-up":                     {"1s", "2s", "3s"},
	} {
		r := resultWithFigures(t, "design=quorum", figures, Vary("quorum.suspect", values...))
		r.study.Axes = []string{"cross-zone", "catch-up"}
		text := shortestAnswer(r)
		require.Contains(t, text, want)
		require.NotContains(t, text, "WAL")
	}
}

func TestOneSeedClaimsNoSmallDifference(t *testing.T) {
	figures := map[string][]float64{Throughput: {1000, 1080}, LagMax: {1, 2.3}, CommitP99: {5, 7}, Recovery: {100, 130}}
	r := resultWithFigures(t, "design=quorum", figures, Vary("net.zone", "60us", "61us"))
	r.Seeds = 1
	text := shortestAnswer(r)
	require.NotContains(t, text, "raises")
	require.Contains(t, text, "With one seed")
}

func TestRatioOfDiskWritesIsCheckedAtAnotherScale(t *testing.T) {
	r := resultWithFigures(t, "", map[string][]float64{DiskBytes: {1000, 500}}, Vary("design", "local", "quorum"))
	larger := resultWithFigures(t, "", map[string][]float64{DiskBytes: {1000, 7000}}, Vary("design", "local", "quorum"))
	r.alternatives = []*batch{{Alternative: alternatives.Alternative{Role: alternatives.Scale, Input: "the scale"}, arms: larger.Arms}}
	require.Contains(t, shortestAnswer(r), "changes disk writes by -50% to +600%, depending on the scale")
}
