package docs_test

import (
	"fmt"
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// claimFigure returns a column of a claim in claims.md, without its interval.
func claimFigure(page, name, column string) (string, error) {
	if column == "tornpage" {
		column += " (95% interval)"
	}
	figure, err := cell(page, "`"+name+"`", column)
	figure, _, _ = strings.Cut(figure, " (")
	return strings.NewReplacer(" x", "×", " %", "%").Replace(figure), err
}

// countPredictions adds up the counts of the systems in claims.md.
func countPredictions(page string) string {
	var matching, all int
	for line := range strings.Lines(page) {
		var m, n int
		if _, err := fmt.Sscanf(line, "Independent predictions that match: %d of %d.", &m, &n); err == nil {
			matching, all = matching+m, all+n
		}
	}
	return fmt.Sprintf("%d of %d", matching, all)
}

// TestPublishedCharts draws the charts of published.md from the tables of claims.md.
// After a figure has changed, run it with -rewrite.
func TestPublishedCharts(t *testing.T) {
	page := readPages(t)[filepath.Join("docs", "claims.md")]
	tableOf := func(heading string) []tableRow {
		text, err := section(page, heading)
		require.NoError(t, err)
		require.NotEmpty(t, tableRows(text), heading)
		return tableRows(text)
	}

	// The article gives one gain, for an unknown number of shards.
	byShards := tableOf("Thousands of new orders per minute, by shards on 32 vCPUs")
	gain, err := claimFigure(page, "lakebase-32-vcpu", "published")
	require.NoError(t, err)
	var published []tableRow
	for _, row := range byShards {
		published = append(published, tableRow{[]string{"shards", "gain"}, []string{row.cells[0], gain}})
	}

	pgbench, restore := tableOf("pgbench over time, first seed"), tableOf("Reported progress in percent; the model is continuous")
	for name, svg := range map[string]string{
		"lakebase": lineChart(t, "Lakebase: throughput with image pushdown ÷ throughput with FPW", 1,
			curve{label: "tornpage", rows: byShards, simulated: "gain"},
			curve{label: "Published", rows: published, simulated: "gain"}),
		"aurora": lineChart(t, "Aurora: pgbench txn/s, on 1/32 of the slides' machine", 250,
			curve{label: "Quorum storage", rows: pgbench, simulated: "quorum, txn/s"},
			curve{label: "PostgreSQL", rows: pgbench, simulated: "PostgreSQL, txn/s", checkpoints: "a checkpoint begins at"}),
		"rds": lineChart(t, "RDS: percent of a restored volume that is loaded (a fitted model)", 25,
			curve{label: "With table scans", rows: restore, simulated: "scanned: tornpage", published: "scanned: RDS"},
			curve{label: "Idle", rows: restore, simulated: "idle: tornpage", published: "idle: RDS"}),
	} {
		checkChart(t, name, svg)
	}
}

func checkChart(t *testing.T, name, svg string) {
	path := "images/" + name + ".svg"
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(svg), 0o644))
	}
	stored, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, svg, strings.ReplaceAll(string(stored), "\r", ""), "%s is stale; run this test with -rewrite", path)
}

const ink, grey, blue, orange = "#24292f", "#8c959f", "#0969da", "#bc4c00"

// drawing is an SVG file. It has its own background, so that it is legible on a dark page.
type drawing struct{ strings.Builder }

func newDrawing(title string, height int) *drawing {
	d := &drawing{}
	d.add(`<svg xmlns="http://www.w3.org/2000/svg" width="640" height="%d" viewBox="0 0 640 %[1]d" font-family="sans-serif" font-size="13">`, height)
	d.add(`<rect width="100%%" height="100%%" rx="6" fill="white"/>`)
	d.add(`<text x="16" y="26" font-size="15" font-weight="bold" fill="%s">%s</text>`, ink, html.EscapeString(title))
	return d
}

func (d *drawing) add(format string, args ...any) { fmt.Fprintf(d, format+"\n", args...) }

func (d *drawing) label(x, y float64, anchor, colour, text string) {
	d.add(`<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%s</text>`, x, y, anchor, colour, html.EscapeString(text))
}

func (d *drawing) ring(x, y float64, colour string) {
	d.add(`<circle cx="%.0f" cy="%.0f" r="5" fill="none" stroke="%s" stroke-width="2"/>`, x, y, colour)
}

func (d *drawing) finish() string { return d.String() + "</svg>\n" }

// magnitude returns the number with which a cell begins, without its sign.
func magnitude(t *testing.T, cell string) float64 {
	value, err := strconv.ParseFloat(strings.TrimRight(strings.Fields(cell)[0], "×%"), 64)
	require.NoError(t, err)
	return math.Abs(value)
}

// curve is one quantity of a table, whose first column is the x axis. The last three fields name columns, and only simulated is required.
type curve struct {
	label                             string
	rows                              []tableRow
	simulated, published, checkpoints string
}

// points returns the x and y of each row that has a value in a column.
func (c curve) points(t *testing.T, column string) (points [][2]float64) {
	for _, r := range c.rows {
		if i := slices.Index(r.header, column); i >= 0 && r.cells[i] != "" {
			points = append(points, [2]float64{magnitude(t, r.cells[0]), magnitude(t, r.cells[i])})
		}
	}
	return points
}

// lineChart draws simulated columns as lines, published ones as rings, and checkpoints as dashed lines.
func lineChart(t *testing.T, title string, gridStep float64, curves ...curve) string {
	const left, right, top, bottom, labelWidth, lineHeight = 52, 500, 68, 290, 40, 15
	var widest, highest float64
	for _, c := range curves {
		for _, p := range append(c.points(t, c.simulated), c.points(t, c.published)...) {
			widest, highest = max(widest, p[0]), max(highest, gridStep*math.Ceil(p[1]/gridStep))
		}
	}
	x := func(v float64) float64 { return left + (right-left)*v/widest }
	y := func(v float64) float64 { return bottom - (bottom-top)*v/highest }

	d := newDrawing(title, bottom+50)
	if curves[0].published != "" {
		d.add(`<path d="M52 46h24" stroke="%s" stroke-width="2.5"/>`, ink)
		d.label(82, 50, "start", ink, "tornpage")
		d.ring(170, 46, ink)
		d.label(182, 50, "start", ink, "published")
	}

	for v := 0.0; v <= highest; v += gridStep {
		d.add(`<path d="M%d %.0fH%d" stroke="#d8dee4"/>`, left, y(v), right)
		d.label(left-10, y(v)+4, "end", ink, formatNumber(0, v))
	}
	free := 0.0
	for _, r := range curves[0].rows {
		if at := x(magnitude(t, r.cells[0])); at >= free {
			d.label(at, bottom+20, "middle", ink, r.cells[0])
			free = at + labelWidth
		}
	}
	d.label((left+right)/2, bottom+40, "middle", ink, curves[0].rows[0].header[0])

	var labelHeights []float64
	for i, c := range curves {
		colour := []string{blue, orange}[i]
		for _, p := range c.points(t, c.checkpoints) {
			d.add(`<path d="M%.0f %dV%d" stroke="%s" stroke-dasharray="4 4"/>`, x(p[1]), top-6, bottom, colour)
			d.label(x(p[1]), top-12, "middle", colour, "checkpoint")
		}
		for _, p := range c.points(t, c.published) {
			d.ring(x(p[0]), y(p[1]), ink)
		}

		var line []string
		var end float64
		for _, p := range c.points(t, c.simulated) {
			line, end = append(line, fmt.Sprintf("%.0f,%.0f", x(p[0]), y(p[1]))), y(p[1])
		}
		d.add(`<polyline points="%s" fill="none" stroke="%s" stroke-width="2.5"/>`, strings.Join(line, " "), colour)

		for _, other := range labelHeights { // a label that would cover another moves away from it
			if math.Abs(end-other) < lineHeight {
				end = other + math.Copysign(lineHeight, end-other)
			}
		}
		labelHeights = append(labelHeights, end)
		d.label(right+14, end+4, "start", colour, c.label)
	}
	return d.finish()
}
