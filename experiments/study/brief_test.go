package study

import (
	"strings"
	"testing"

	"tornpage/experiments/study/internal/alternatives"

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
		layers := &Arm{Points: []*Point{{Metrics: map[string]float64{hotChainP50: deltas}}}}
		return &Arm{further: map[alternatives.Role][]*Arm{alternatives.LayerCycles: {layers}}}
	}
	require.True(t, sameMeasurements(withDeltas(121), withDeltas(121)))
	require.False(t, sameMeasurements(withDeltas(121), withDeltas(859)))
}
