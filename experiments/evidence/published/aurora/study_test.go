package aurora

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/internal/testtier"
)

// tiny reaches every part of the report, with windows too short to judge goals.
var tiny = size{1, 4000, 100 * time.Millisecond, []time.Duration{20 * time.Millisecond, 100 * time.Millisecond}, []int{2}}

func point(t *testing.T, r *compare.Report, name, what string) compare.Point {
	for _, p := range compare.Of(r.Points, what) {
		if p.Case == name {
			return p
		}
	}
	require.Failf(t, "missing point", "%s: %s", name, what)
	return compare.Point{}
}

func TestStudy(t *testing.T) {
	testtier.FullOnly(t)
	planned, done := 0, 0
	job := compare.Job{Seed: 1, Only: testtier.Pick([]string{healthy, lostZone, replicasGroup}, nil),
		Planned: func(n int) { planned = n }, Done: func(string) { done++ }}
	r, err := measure(t.Context(), job, tiny)
	require.NoError(t, err)
	require.Equal(t, planned, done)
	require.Len(t, r.Goals, testtier.Pick(1, 3))
	require.Len(t, r.Charts, testtier.Pick(3, 5))
	require.Less(t, point(t, r, healthy, "total, bytes/txn").Ratio(), 0.5, "quorum storage sends only WAL")
	lost := point(t, r, lostZone, "throughput, txn/s")
	require.LessOrEqual(t, lost.There*tiny.window.Seconds(), 32.0, "only commits in flight finish on a mirrored volume")
	require.Greater(t, lost.Here, 1000.0, "four segments are left")
	writes := point(t, r, "2 replicas", "disk writes, bytes/txn")
	require.Positive(t, writes.There)
	require.Zero(t, writes.Here)
	require.InDelta(t, 0.6, point(t, r, "2 replicas", "lag p50, ms").Here, 0.2, "one trip between zones")
}

func TestSelection(t *testing.T) {
	for _, c := range full.cases() {
		require.NoError(t, c.Check(study.Options{Memory: 8 << 30}), c.name)
	}
	r, err := measure(t.Context(), compare.Job{Only: []string{healthy + ", quorum"}}, tiny)
	require.NoError(t, err)
	require.Empty(t, r.Points, "half of a pair")
	_, err = Experiment().Run(t.Context(), compare.Job{Only: []string{"3/3"}})
	require.ErrorContains(t, err, "Available: "+healthy)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Experiment().Run(ctx, compare.Job{})
	require.ErrorIs(t, err, context.Canceled)
}

func TestGoalsCanBeMissed(t *testing.T) {
	measured := func(group, name string, v float64) *comparison {
		s := study.Summary{Estimate: stats.Median([]float64{v})}
		a := &study.Arm{Metrics: map[string]study.Summary{commitP99.Key: s, throughput.Key: s, openTime.Key: s}}
		return &comparison{group: group, name: name, result: &study.Result{Arms: []*study.Arm{a, a}}}
	}
	for excess, met := range map[float64]bool{0: true, 1: false} {
		all := goals(cases{measured("", healthy, 100), measured("", slowDisk, 125+excess), measured("", lostZone, 90-excess),
			measured(openGroup, "", 100), measured(openGroup, "", 150+excess)})
		require.Equal(t, []bool{met, met, met}, []bool{all[0].Met, all[1].Met, all[2].Met})
	}
}

// A mirrored commit takes its steps in sequence: volume, mirror, the other zone,
// and volume and mirror again. That is four round trips within a zone, and one across.
func TestMirroredCommitPath(t *testing.T) {
	r, err := study.Study{Seeds: 1,
		Settings: study.Settings("design=mirrored workload=bank keys=500 clients=1 pool.pages=128 redo.pages=128 wal.segment=1MiB warmup=100ms duration=1s"),
		Factors: []study.Factor{{Name: "slow", Levels: []study.Level{
			{Label: "within", Settings: study.Settings("net.zone=2ms net.cross=1us")},
			{Label: "across", Settings: study.Settings("net.zone=1us net.cross=8ms")},
		}}},
	}.Run(t.Context(), study.Options{})
	require.NoError(t, err)
	require.InDelta(t, 1.1, r.Arm("within").Ratio(r.Arm("across"), study.CommitP50).Median, 0.2)
}
