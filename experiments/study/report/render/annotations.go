package render

import (
	"slices"
	"strings"
	"unicode/utf8"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// categoryTicks labels an axis with category names, skipping some if there are many.
func categoryTicks(names []string) (ticks plot.ConstantTicks) {
	const lettersPerAxis, maxLabels = 60, 10
	step := (len(names) + maxLabels - 1) / maxLabels
	for i := 0; i < len(names); i += step {
		ticks = append(ticks, plot.Tick{Value: float64(i), Label: foldLabel(plain(names[i]), lettersPerAxis*step/len(names))})
	}
	return ticks
}

// foldLabel is like format.Wrap, but also breaks a line that is still too long after its last hyphen.
func foldLabel(label string, letters int) string {
	lines := strings.Split(format.Wrap("", "", label, letters), "\n")
	for i, line := range lines {
		if at := strings.LastIndexByte(line, '-'); at > 0 && utf8.RuneCountInString(line) > letters {
			lines[i] = line[:at+1] + "\n" + line[at+1:]
		}
	}
	return strings.Join(lines, "\n")
}

// xLabel formats an x value as a number, or as the name of its category.
func (p *plotted) xLabel(x float64) string {
	if x >= 0 && x < float64(len(p.Categories)) {
		return p.Categories[int(x)]
	}
	return format.Number(x)
}

// dodge returns a series' points, shifted sideways within their category so that
// equal values of several series stay visible.
func (p *plotted) dodge(series int) [][2]float64 {
	points := slices.Clone(p.Series[series].Points)
	if len(p.Categories) > 0 {
		n := float64(len(p.Series))
		for i := range points {
			points[i][0] += (float64(series) - (n-1)/2) * min(0.06, 0.6/n)
		}
	}
	return points
}

// errorBarExtent returns the y values that the axis should cover for an error bar.
// A very wide bar runs off the chart instead of flattening every other point.
func errorBarExtent(y float64, interval [2]float64, log bool) []float64 {
	if y > 0 {
		interval = [2]float64{max(interval[0], y/2), min(interval[1], 2*y)}
	}
	return slices.DeleteFunc(interval[:], func(v float64) bool { return !shown(v, log) })
}

// errorBars is a plot.Plotter for the intervals of a series.
type errorBars struct {
	chart  *plotted
	series compare.Series
	role   int
}

// Plot implements plot.Plotter. An end outside the axis gets no cap.
func (b errorBars) Plot(c draw.Canvas, p *plot.Plot) {
	const halfCap = 3
	x, y := p.Transforms(&c)
	line := look{role: b.role, line: true, thin: true}
	for i, interval := range b.series.Intervals {
		if !(interval[0] < interval[1]) {
			continue
		}
		var ends []vg.Point
		for _, v := range interval {
			end := snap(vg.Point{X: x(b.chart.x.at(b.series.Points[i][0])), Y: y(b.chart.y.clamped(v))}, fine)
			if ends = append(ends, end); b.chart.y.has(v) {
				line.draw(c, []vg.Point{{X: end.X - halfCap, Y: end.Y}, {X: end.X + halfCap, Y: end.Y}})
			}
		}
		line.draw(c, ends)
	}
}

// clamped is the position of v on the axis, or of the nearest end.
func (s span) clamped(v float64) float64 { return s.at(min(max(v, s.min), s.max)) }

var eventLook = look{role: roleInk, line: true, dashed: true, thin: true}

// eventBands is a plot.Plotter that shades a chart's events.
type eventBands struct{ chart *plotted }

// Plot implements plot.Plotter.
func (b eventBands) Plot(c draw.Canvas, p *plot.Plot) {
	x, _ := p.Transforms(&c)
	var edges []vg.Length
	for _, e := range b.chart.Events {
		from, to := x(b.chart.x.clamped(e.From)), x(b.chart.x.clamped(e.To))
		c.SetColor(roleColour(roleGrid))
		c.Fill(vg.Rectangle{Min: vg.Point{X: from, Y: c.Min.Y}, Max: vg.Point{X: to, Y: c.Max.Y}}.Path())
		edges = append(edges, from, to)
	}
	for _, edge := range edges {
		eventLook.draw(c, []vg.Point{{X: edge, Y: c.Min.Y}, {X: edge, Y: c.Max.Y}})
	}
}
