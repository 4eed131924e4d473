package study

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/stats"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/plan"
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
