package walvolume

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/study/compare"
)

// distanceCharts plots WAL per transaction against checkpoint distance: one
// chart per workload and data set, and in it one pair of lines (tornpage and
// PostgreSQL) per full-page write setting. A point is a configuration's last
// interval, which is closest to the steady state.
func distanceCharts(configs []*configuration, results map[string][]checkpointInterval) []compare.Chart {
	var charts []compare.Chart
	for _, c := range configs {
		distance, err := strconv.ParseFloat(c.every, 64)
		if err != nil {
			continue // no periodic checkpoints
		}
		title := "WAL by checkpoint distance: " + c.workloadLabel()
		i := slices.IndexFunc(charts, func(ch compare.Chart) bool { return ch.Title == title })
		if i < 0 {
			i = len(charts)
			charts = append(charts, compare.Chart{
				Title: title, X: "transactions between checkpoints", Y: "WAL bytes per transaction", LogX: true, ZeroY: true,
			})
		}
		last := len(c.parts) - 1
		p := compare.Of(points(c, c.parts[last], &results[c.id][last]), bytesTxn)[0]
		addPoint(&charts[i], compare.Series{Name: c.imageLabel() + ", tornpage", Line: true}, distance, p.Here)
		addPoint(&charts[i], compare.Series{Name: c.imageLabel() + ", PostgreSQL", Line: true, Dashed: true}, distance, p.There)
	}
	// A single distance shows no trend.
	return slices.DeleteFunc(charts, func(ch compare.Chart) bool {
		return !slices.ContainsFunc(ch.Series, func(s compare.Series) bool { return len(s.Points) > 1 })
	})
}

// addPoint adds a point to the series of that name, creating it if needed, and keeps it sorted by x.
func addPoint(chart *compare.Chart, series compare.Series, x, y float64) {
	i := slices.IndexFunc(chart.Series, func(s compare.Series) bool { return s.Name == series.Name })
	if i < 0 {
		i = len(chart.Series)
		chart.Series = append(chart.Series, series)
	}
	s := &chart.Series[i]
	s.Points = append(s.Points, [2]float64{x, y})
	slices.SortFunc(s.Points, func(a, b [2]float64) int { return cmp.Compare(a[0], b[0]) })
}

// label describes the whole configuration.
func (c *configuration) label() string {
	checkpoints := "one checkpoint"
	if _, err := strconv.Atoi(c.every); err == nil {
		checkpoints = "checkpoint every " + c.every + " transactions"
	}
	return c.workloadLabel() + ", " + c.imageLabel() + ", " + checkpoints
}

// workloadLabel describes the script and data set, omitting default settings.
func (c *configuration) workloadLabel() string {
	label := fmt.Sprintf("%s, scale %d", scriptLabel(c.script), c.data.scale)
	if c.data.fill != 100 {
		label += fmt.Sprintf(", fill factor %d", c.data.fill)
	}
	if c.data.checksums {
		label += ", checksums"
	}
	if c.parts[0].row.On("autovacuum") {
		label += ", autovacuum"
	}
	return label
}

// imageLabel describes the full-page write setting.
func (c *configuration) imageLabel() string {
	switch {
	case !c.fullPages:
		return "full-page writes off"
	case c.pglz:
		return "full-page writes with pglz"
	}
	return "full-page writes on"
}

// scriptLabel spells out a script name of the reference data.
func scriptLabel(script string) string {
	return strings.NewReplacer("tpcb", "uniform TPC-B", "simple", "simple update",
		"zipfperm-", "TPC-B with scattered Zipf ", "zipf-", "TPC-B with Zipf ").Replace(script)
}
