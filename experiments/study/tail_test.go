package study

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/scenario"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
	"tornpage/internal/testtier"
)

func TestCheckpointBeginsWithABurst(t *testing.T) {
	testtier.FullOnly(t)
	// The window ends soon after the first checkpoint began, when a lag of 100 ms has made several times as many pages due.
	r := runOneSeed(t, "workload=tpcb keys=20000 clients=4 rate=200 checkpoint.time=3s warmup=2900ms duration=120ms fpw=off",
		Vary("checkpoint.lag", "0s", "100ms"))

	onSchedule, late := r.Arms[0].Points[0].Metrics[DiskBytes], r.Arms[1].Points[0].Metrics[DiskBytes]
	assert.Greater(t, late, onSchedule)
}

func TestOnlyTheNewStandbyZeroesSegments(t *testing.T) {
	testtier.FullOnly(t)
	written := func(setting string) float64 {
		r, _ := runSmall(t, Study{Crashes: NoCrashes}, "streaming/tpcb", "wal.segment=16KiB wal.kept=0 "+setting)
		return r.Arms[0].Points[0].Metrics[DiskBytes]
	}

	neither, standby, both := written(""), written("standby.init-zero=on"), written("wal.init-zero=on")
	assert.InEpsilon(t, (both-neither)/2, standby-neither, 0.2)
}

func TestTailIsTakenFromTheSizeAtWhichItSettles(t *testing.T) {
	armWith := func(scale float64, p99s ...float64) *Arm {
		r := resultWithFigures(t, "design=local rate=1000", nil)
		a := r.Arms[0]
		a.Scale, a.Points = scale, nil
		for seed, p99 := range p99s {
			a.Points = append(a.Points, &Point{Trial: Trial{Seed: uint64(seed)}, Metrics: map[string]float64{Throughput: 1000, TxnP99: p99}})
		}
		return a
	}

	for _, c := range []struct {
		name   string
		own    []float64 // of three seeds, divided by 64
		larger []float64 // divided by 16, 4 and 1
		want   float64   // 0: withheld
	}{
		{"the same at a larger size", []float64{10, 11, 12}, []float64{12}, 11},
		{"one lucky seed", []float64{30, 90, 100}, []float64{100}, 0},
		{"settles later", []float64{70, 70, 70}, []float64{200, 230}, 230},
		{"still rising", []float64{70, 70, 70}, []float64{140, 280}, 0},
		{"full size", []float64{70, 70, 70}, []float64{140, 280, 560}, 560},
		{"not tried", []float64{70, 70, 70}, nil, 0},
	} {
		a := armWith(64, c.own...)
		for i, p99 := range c.larger {
			a.further[alternatives.LargerSize] = append(a.further[alternatives.LargerSize], armWith([]float64{16, 4, 1}[i], p99))
		}

		summarizeArms([]*Arm{a})
		assert.Equal(t, c.want, a.Metrics[TxnP99].Median, c.name)
		assert.Equal(t, c.want == 0, a.Withheld[TxnP99] != "", c.name)
	}
}

// Page images overload this disk after each checkpoint, and the backlog grows with the length of that burst.
func TestScalingDoesNotHideABacklog(t *testing.T) {
	testtier.FullOnly(t)
	s := Study{Seeds: 1, FirstSeed: 1, Crashes: NoCrashes, Settings: Settings("design=local workload=tpcb keys=80000 clients=8 rate=400 " +
		"checkpoint.time=20s disk.wal.mbps=2.5 tpcb.branches=80 warmup.transactions=0")}
	runDividedBy := func(scale float64) *Result {
		r, err := s.run(t.Context(), Options{Workers: 1}, plan.Choices{Scale: scale})
		require.NoError(t, err)
		return r
	}
	scaled, full := runDividedBy(4), runDividedBy(1)

	want := full.Arms[0].Metrics[TxnP99].Median
	require.Less(t, scaled.Arms[0].Points[0].Metrics[TxnP99], want/2)
	assert.InEpsilon(t, want, scaled.Arms[0].Metrics[TxnP99].Median, 0.01)
	assert.Contains(t, scaled.scaling(), "transaction p99 is from one run at full size")

	// Every chart over time has the real server's checkpoint interval, and names the checkpoints once.
	overTime := slices.DeleteFunc(scaled.charts(true), func(c compare.Chart) bool { return len(c.Events) == 0 })
	require.Len(t, overTime, 3)
	for _, c := range overTime {
		assert.InDelta(t, 20, c.Events[1].From, 0.5, c.Title)
		assert.InDelta(t, c.Events[len(c.Events)-1].From, c.Series[0].Points[len(c.Series[0].Points)-1][0], 2, c.Title)
	}

	var report bytes.Buffer
	require.NoError(t, scaled.WriteHTML(&report, "tornpage study"))
	assert.Equal(t, len(overTime), strings.Count(report.String(), "checkpoint</li>"))
}

func TestLatencyOverTimeIsDrawnForEqualArms(t *testing.T) {
	r, _ := runSmall(t, Study{Factors: []Factor{Vary("wal.kept", "1", "2")}, Crashes: NoCrashes}, "local/tpcb", "")

	assert.True(t, slices.ContainsFunc(r.charts(true), func(c compare.Chart) bool {
		return strings.HasPrefix(c.Title, "Transaction p99 over time") && len(c.Events) > 0
	}))
}

func TestP99OnACliffIsARange(t *testing.T) {
	r := resultWithFigures(t, "design=local", map[string][]float64{TxnP99: {80, 3000, 5}}, Vary("clients", "1", "2", "3"))
	for i, stalled := range []int{9, 11, 0} { // of 1,000 transactions
		h := scenario.NewHistogram()
		for n := range 1000 {
			latency := 80 * time.Millisecond
			if n < stalled {
				latency = 3 * time.Second
			}
			scenario.Record(h, int64(latency))
		}

		p := r.Arms[i].Points[0]
		p.Cliffs = map[string][2]float64{}
		p.addCliff(TxnP99, h)
	}
	r.summarize()

	assert.Equal(t, "80 ms to 3 s", briefCell(r, r.Arms[0], latencyMetrics[2]))
	assert.False(t, r.Arms[1].differs(r.Arms[0], TxnP99), "both sides of one cliff")
	assert.True(t, r.Arms[2].differs(r.Arms[0], TxnP99))
	assert.Contains(t, strings.Join(r.Summary, "\n"), "A range of transaction p99 spans p98 to p99.5")
}

func TestSummaryMentionsADipAfterCheckpoints(t *testing.T) {
	summary := func(slowFrom int) string {
		// Five cycles of 20 steps, of which four have a tenth of the throughput.
		m := measurementOf(func(step int) uint64 {
			if phase := step % 20; phase >= slowFrom && phase < slowFrom+4 {
				return 10
			}
			return 100
		}, func(int) time.Duration { return 0 })
		m.WholeCycles = true
		for cycle := range time.Duration(5) {
			m.CheckpointStarts = append(m.CheckpointStarts, (cycle+1)*200*time.Millisecond)
		}

		r := resultWithFigures(t, "design=local", nil)
		addSteadinessMetrics(r.Arms[0].Points[0].Metrics, m)
		r.summarize()
		return strings.Join(r.Summary, "\n")
	}

	assert.Contains(t, summary(0), "Throughput dips 88% below its mean after a checkpoint begins.")
	assert.NotContains(t, summary(14), "dips")
}

func TestSmallChangeHasEnoughDigits(t *testing.T) {
	from, to := stats.Estimate{Median: 2660, High: 2800}, stats.Estimate{Median: 2840, High: 3000}
	assert.Equal(t, "from 2,660 to 2,840 txn/s", formatFromTo(from, to, "txn/s"))
}

func TestChangeIsThatOfTheMedians(t *testing.T) {
	describe := func(before, after []float64) string {
		r := summarizeRuns(t, Vary("fpw", "on", "off"), before, after)
		return newEffect(throughputMetrics[0], r.pairs(0, 1)).String()
	}

	assert.Equal(t, "raises throughput by 10% (from 2,000 to 2,200 txn/s)", describe([]float64{1990, 2000, 2010}, []float64{2189, 2200, 2211}))
	assert.Equal(t, "raises throughput by 9% (from 2,000 to 2,180 txn/s)",
		describe([]float64{1900, 2000, 2100}, []float64{2090, 2180, 2310}))
}
