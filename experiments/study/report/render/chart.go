package render

import (
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// The size of a picture, in the pixels of a page that does not scale it: less
// than half of a large screen, which makes it larger by a quarter, so that
// letters stay readable on a telephone, which makes it smaller by a fifth.
const (
	chartWidth  = 460
	chartHeight = 330
)

// figure is a chart ready for the page.
type figure struct {
	Title  string
	SVG    template.HTML
	Legend []entry
	Hidden string        // what could not be drawn
	Data   compare.Table // the numbers, of a small chart
}

type entry struct {
	Name string
	Key  template.HTML
}

// plotted is what of a chart can be drawn.
type plotted struct {
	compare.Chart
	x, y   span
	hidden int
}

// drawChart makes the figure; id is unique in the page.
func drawChart(id string, c compare.Chart) (figure, error) {
	p := plottable(c)
	open := fmt.Sprintf(`class="chart" role="img" aria-labelledby="%[1]s-t %[1]s-d"><title id="%[1]s-t">%[2]s</title><desc id="%[1]s-d">%[3]s</desc>`,
		id, escape(c.Title), escape(p.describe()))
	svg, err := picture(chartWidth, chartHeight, open, p.draw)
	if err != nil {
		return figure{}, fmt.Errorf("chart %q: %w", c.Title, err)
	}
	f := figure{Title: c.Title, SVG: template.HTML(svg), Data: p.numbers()}
	if p.hidden > 0 {
		f.Hidden = fmt.Sprintf("%s cannot be shown on these axes.", format.Plural(p.hidden, "point"))
	}
	for i, l := range p.looks() {
		if err := f.key(p.Series[i].Name, l); err != nil {
			return figure{}, err
		}
	}
	for i, e := range c.Events {
		if slices.ContainsFunc(c.Events[:i], func(earlier compare.Event) bool { return earlier.Label == e.Label }) {
			continue
		}
		if err := f.key(e.Label, eventLook); err != nil {
			return figure{}, err
		}
	}
	if c.Equal {
		err = f.key("equal", equalLook)
	}
	return f, err
}

// equalLook is that of the line on which x and y are equal.
var equalLook = look{role: roleMuted, line: true, dashed: true, thin: true}

// key adds an entry to the legend.
func (f *figure) key(name string, l look) error {
	const w, h = 30, 12
	l.size = min(l.size*1.2, 4) // one marker alone may be larger than one in a crowd
	svg, err := picture(w, h, `class="key" aria-hidden="true">`, func(c draw.Canvas) {
		line := l
		line.size = 0
		line.draw(c, []vg.Point{{X: 1, Y: h / 2}, {X: w - 1, Y: h / 2}})
		l.line = false
		l.draw(c, []vg.Point{{X: w / 2, Y: h / 2}})
	})
	f.Legend = append(f.Legend, entry{name, template.HTML(svg)})
	return err
}

// plottable leaves out what has no place on the axes, and measures the rest.
func plottable(c compare.Chart) *plotted {
	c.LogY = c.LogY && !c.Stacked // heights that are added begin at 0
	p := &plotted{Chart: c}
	p.Series = nil
	var xs, ys []float64
	for _, s := range c.Series {
		kept := s
		kept.Points, kept.Intervals = nil, nil
		for i, v := range s.Points {
			if !shown(v[0], c.LogX) || !shown(v[1], c.LogY) {
				p.hidden++
				continue
			}
			kept.Points = append(kept.Points, v)
			xs, ys = append(xs, v[0]), append(ys, v[1])
			if i < len(s.Intervals) {
				kept.Intervals = append(kept.Intervals, s.Intervals[i])
				ys = append(ys, errorBarExtent(v[1], s.Intervals[i], c.LogY)...)
			}
		}
		p.Series = append(p.Series, kept)
	}
	for _, l := range p.layers() {
		ys = append(ys, 0)
		for _, v := range l.high {
			ys = append(ys, v[1])
		}
	}
	if c.Equal {
		xs = append(xs, ys...)
		ys = xs
		if c.LogX != c.LogY {
			p.LogX, p.LogY = false, false // else the line of equality is none
		}
	}
	if c.ZeroY && !p.LogY {
		ys = append(ys, 0)
	}
	p.x, p.y = spanOf(xs, p.LogX), spanOf(ys, p.LogY)
	if n := len(c.Categories); n > 0 {
		p.x = span{min: -0.5, max: float64(n) - 0.5}
	}
	return p
}

// shown reports that the value has a place on an axis. Beyond 1e±100 the
// arithmetic of axes would leave the range of numbers.
func shown(v float64, log bool) bool {
	return math.Abs(v) <= 1e100 && (!log || v >= 1e-100)
}

// draw draws axes, grid and series.
func (p *plotted) draw(c draw.Canvas) {
	g := plot.New()
	g.BackgroundColor = nil
	axis(&g.X, p.X, p.x, chartWidth*5/6)
	axis(&g.Y, p.Y, p.y, chartHeight*5/6)
	if len(p.Categories) > 0 {
		g.X.Tick.Marker = categoryTicks(p.Categories)
	}
	g.Add(eventBands{p})
	grid := plotter.NewGrid()
	for _, l := range []*draw.LineStyle{&grid.Vertical, &grid.Horizontal} {
		l.Color, l.Width = roleColour(roleGrid), 0.7
	}
	g.Add(grid)
	if p.Equal {
		lo, hi := p.x.min, p.x.max
		g.Add(drawn{equalLook, p, [][2]float64{{lo, lo}, {hi, hi}}})
	}
	for _, l := range p.layers() {
		g.Add(l)
	}
	looks := p.looks()
	for i, s := range p.Series {
		if !p.Stacked || s.Dashed {
			s.Points = p.dodge(i)
			g.Add(errorBars{p, s, looks[i].role}, drawn{looks[i], p, s.Points})
		}
	}
	g.Draw(draw.Crop(c, 2, -4, 2, -4))
}

const (
	labelSize = 13
	tickSize  = 12
)

// axis sets up an axis whose label has so much room.
func axis(a *plot.Axis, label string, s span, room vg.Length) {
	face := font.Font{Typeface: "Liberation", Variant: "Sans"}
	a.Min, a.Max = s.at(s.min), s.at(s.max)
	a.Padding = 0
	a.Label.Text = format.Wrap("", "", plain(label), int(room/labelSize*2)) // a letter is half as wide as high
	a.Label.Padding = 5
	a.Tick.Marker = plot.ConstantTicks(s.ticks())
	a.Tick.Length = 5
	styles := []*text.Style{&a.Label.TextStyle, &a.Tick.Label}
	for i, size := range []vg.Length{labelSize, tickSize} {
		styles[i].Font = font.From(face, size)
		styles[i].Color = roleColour(roleInk)
	}
	for _, l := range []*draw.LineStyle{&a.LineStyle, &a.Tick.LineStyle} {
		l.Color, l.Width = roleColour(roleMuted), 1
	}
}

// describe says in words what is drawn.
func (p *plotted) describe() string {
	var b strings.Builder
	name := func(log bool) string {
		if log {
			return ", logarithmic"
		}
		return ""
	}
	fmt.Fprintf(&b, "Horizontal axis: %s%s. Vertical axis: %s%s.", p.X, name(p.LogX), p.Y, name(p.LogY))
	for _, s := range p.Series {
		fmt.Fprintf(&b, " %s: %s", s.Name, format.Plural(len(s.Points), "point"))
		if len(s.Points) > 0 {
			x0, x1, y0, y1 := bounds(s.Points)
			fmt.Fprintf(&b, ", horizontally from %s to %s, vertically from %s to %s", p.xLabel(x0), p.xLabel(x1), format.Number(y0), format.Number(y1))
		}
		b.WriteByte('.')
	}
	if p.Equal {
		b.WriteString(" A dashed line shows where both are equal.")
	}
	return b.String()
}

func bounds(points [][2]float64) (x0, x1, y0, y1 float64) {
	x0, x1, y0, y1 = math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)
	for _, v := range points {
		x0, x1, y0, y1 = min(x0, v[0]), max(x1, v[0]), min(y0, v[1]), max(y1, v[1])
	}
	return x0, x1, y0, y1
}

// numbers makes a table of a chart that has few points.
func (p *plotted) numbers() (t compare.Table) {
	const most = 60
	t = compare.Table{Title: p.Title, Header: []string{"series", p.X, p.Y}, Right: []int{1, 2}}
	for _, s := range p.Series {
		for _, v := range s.Points {
			t.Rows = append(t.Rows, []string{s.Name, p.xLabel(v[0]), format.Number(v[1])})
		}
	}
	if len(t.Rows) > most {
		return compare.Table{}
	}
	return t
}
