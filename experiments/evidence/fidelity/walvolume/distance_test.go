package walvolume

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
)

func TestDistanceCharts(t *testing.T) {
	configs := choose(compare.Job{})
	results := map[string][]checkpointInterval{}
	for _, c := range configs {
		for _, p := range c.parts {
			results[c.id] = append(results[c.id], checkpointInterval{Ops: map[string]walSum{"any": {RecordBytes: 100 * p.txns}}})
		}
	}
	charts := distanceCharts(configs, results)
	require.Equal(t, "WAL by checkpoint distance: uniform TPC-B, scale 1", charts[0].Title)
	simulated, reference := charts[0].Series[0], charts[0].Series[1]
	require.Equal(t, [][2]float64{{500, 100}, {2000, 100}, {10000, 100}, {50000, 100}}, simulated.Points)
	require.Equal(t, "full-page writes on, PostgreSQL", reference.Name)
	require.Greater(t, reference.Points[0][1], 5*reference.Points[3][1], "frequent checkpoints multiply WAL volume")
	for _, chart := range charts {
		for _, s := range chart.Series {
			for i := 1; i < len(s.Points); i++ {
				require.Less(t, s.Points[i-1][0], s.Points[i][0], "%s: %s mixes configurations", chart.Title, s.Name)
			}
		}
	}
}
