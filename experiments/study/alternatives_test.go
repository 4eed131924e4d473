package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
)

// alternativesOf lists what a study would also run, without any survey.
func alternativesOf(t *testing.T, s Study, settings string) (changes []string) {
	s.Settings, s.Factors = Settings(settings), []Factor{Vary("fpw", "on", "off")}
	d, err := s.describe(plan.Choices{})
	require.NoError(t, err)

	for _, b := range d.derived {
		if !b.Skipped && b.Role != alternatives.Scale {
			changes = append(changes, fmt.Sprint(b.Change, b.Settings))
		}
	}
	return changes
}

func TestAlternativesRunOnlyWhereTheyCouldMatter(t *testing.T) {
	for settings, want := range map[string]string{
		"design=local workload=tpcb":                                          "[1.6 GB of data[{keys 10000000}]]",
		"design=local workload=tpcb duration=1s":                              "[]",
		"design=quorum workload=tpcb":                                         "[]", // fpw does not apply, so both arms are one
		"design=local workload=register":                                      "[]",
		"design=local workload=tpcb keys=1000 disk.profile=gp3":               "[flushes of 2 ms[{disk.sync 2ms}]]",
		"design=local workload=tpcb keys=1000 disk.profile=gp3 disk.sync=1ms": "[]",
		"design=local workload=tpcb keys=4000000":                             "[4GiB of memory[]]",
		"design=local workload=tpcb keys=40000000":                            "[4GiB of memory[] 16GiB of memory[]]",
	} {
		assert.Equal(t, want, fmt.Sprint(alternativesOf(t, Study{}, settings+" warmup=0s")), settings)
		assert.Empty(t, alternativesOf(t, Study{SkipAlternatives: true}, settings))
	}
	for workload, key := range map[string]string{"ingest": "ingest.preload", "tpcc": "tpcc.warehouses", "sysbench": "keys", "bank": "keys"} {
		assert.Contains(t, fmt.Sprint(alternativesOf(t, Study{}, "design=local workload="+workload)), " of data[{"+key)
	}

	// A built-in server states the size of other workloads.
	s := Study{Settings: Settings("design=local workload=ingest")}
	_, err := s.AddDefaults(Settings("keys=10000000"))
	require.NoError(t, err)
	d, err := s.describe(plan.Choices{})
	require.NoError(t, err)
	assert.False(t, d.stated[0].Servers[0].HasOwnSize())
}

// describeWithoutRuns returns the description of a study whose tables have no warm-up.
func describeWithoutRuns(t *testing.T, settings string, f Factor) *description {
	d, err := Study{Settings: Settings("design=local warmup=0s " + settings), Factors: []Factor{f}}.describe(plan.Choices{})
	require.NoError(t, err)
	return d
}

func TestOnlyArmsOnGP3GetSlowerFlushes(t *testing.T) {
	d := describeWithoutRuns(t, "workload=tpcb keys=1000", Vary("disk.profile", "gp3", "nvme"))
	b := d.derived[len(d.derived)-1]

	assert.Equal(t, "flushes of 2 ms on gp3", b.Change)
	assert.Equal(t, "2ms", b.Servers[0].Lookup("disk.sync"))
	assert.Empty(t, b.Servers[1].Lookup("disk.sync"))
}

func TestLargerDataHasTheSizeOfEachWorkload(t *testing.T) {
	d := describeWithoutRuns(t, "rate=500", Vary("workload", "tpcb", "sysbench"))
	isAssumption := func(b *batch) bool { return b.Role == alternatives.Assumption }
	assert.Regexp(t, `^\S+ .B to \S+ .B of data$`, d.derived[slices.IndexFunc(d.derived, isAssumption)].Change)
}

func TestSentenceOnAnAssumption(t *testing.T) {
	// Each point has a throughput and a WAL volume. The first two are the study's own, and the others are on 2 ms flushes.
	sentence := func(walDiffers []string, points ...[2]float64) string {
		d := describeWithoutRuns(t, "workload=tpcb keys=1000 disk.profile=gp3", Vary("fpw", "on", "off"))
		arms := slices.Concat(d.stated[0].arms, d.derived[len(d.derived)-1].arms)
		for i, a := range arms {
			a.Points = []*Point{{Metrics: map[string]float64{Throughput: points[i][0], WALBytes: points[i][1]}}}
		}
		arms[3].Points[0].WALDiffers = walDiffers

		r := d.newResult(true)
		r.summarize()
		return strings.Join(append(r.assumptionSentences(true), r.assumptionSentences(false)...), "")
	}
	on, off := [2]float64{2000, 1000}, [2]float64{2000, 500}

	assert.Contains(t, sentence(nil, on, off, on, off), "The answer depends little on the disk's flush time")
	assert.Contains(t, sentence(nil, on, off, [2]float64{1000, 1000}, [2]float64{1000, 500}), "The figures, but hardly their ratios, depend on")
	assert.Regexp(t, `^The answer depends on .* WAL by -90%`, sentence(nil, on, off, on, [2]float64{2000, 100}))

	noise := sentence(nil, on, [2]float64{2160, 1000}, on, [2]float64{1840, 1000})
	assert.Regexp(t, `depends little .* no detectable difference to throughput or WAL`, noise)

	withheld := sentence([]string{"it is wrong"}, on, off, on, [2]float64{2000, 100})
	assert.Contains(t, withheld, "WAL volume is withheld, because it is wrong")
	assert.NotContains(t, withheld, "-90%")
}

func TestFailedRecoveryIsNoGain(t *testing.T) {
	for outcome, want := range map[Outcome]string{Repaired: "500 ms -50%", Refused: "refused", Corrupt: "corrupt"} {
		r := describeWithoutRuns(t, "workload=tpcb duration=1s", Vary("fpw", "on", "off")).newResult(false)
		r.Arms[0].Points = []*Point{{Trial: Trial{Outcome: Intact}, Metrics: map[string]float64{Recovery: 1000}}}
		r.Arms[1].Points = []*Point{{Trial: Trial{Outcome: outcome}, Metrics: map[string]float64{Recovery: 500}}}
		r.summarize()

		assert.Equal(t, want, briefCell(r, r.Arms[1], Metric{Key: Recovery, Unit: "ms"}))
		assert.Equal(t, outcome == Repaired, strings.Contains(r.Summary[0], "lowers recovery"), r.Summary[0])
	}
}

func TestSmallerScaleMayNotMoveARatio(t *testing.T) {
	own := alternatives.Effect{Estimate: stats.Estimate{Median: -80, Low: -81, High: -79, N: 3}, Noise: 5}
	other := stats.Estimate{Median: -76, N: 1}
	assert.True(t, own.MovesTo(other, alternatives.Scale))
	assert.False(t, own.MovesTo(other, alternatives.Choice))
	assert.False(t, own.MovesTo(stats.Estimate{Median: -78.5, N: 1}, alternatives.Scale))
}

func TestTimedCheckpointsDoNotMissTheirDistance(t *testing.T) {
	missed := func(seconds, mebibytes float64) string {
		r, err := Study{Settings: Settings("design=local workload=tpcb checkpoint.bytes=2GiB")}.prepare()
		require.NoError(t, err)
		r.Arms[0].Points = []*Point{{Metrics: map[string]float64{CheckpointInterval: seconds, CheckpointDistance: mebibytes}}}
		r.summarize()
		return r.missedDistances()
	}

	assert.Empty(t, missed(300, 420))
	assert.Empty(t, missed(100, 2048))
	assert.Contains(t, missed(200, 3000), "3,000 MiB of WAL and 200 s")
}

func TestServerHasTheStartingStateOfItsTables(t *testing.T) {
	r, err := Study{Settings: Settings("design=local workload=ingest load.vacuum=off")}.prepare()
	require.NoError(t, err)
	r.summarize()
	assert.Regexp(t, `nearly empty tables [a-z ]+\*, not vacuumed after loading,`, r.DescribeServer())
}
