package render

import (
	"image/color"
	"math"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"tornpage/experiments/study/compare"
)

// look is how a series is drawn.
type look struct {
	role   int // of the colour
	marker int
	size   vg.Length // radius of the marker; 0: no marker
	line   bool
	dashed bool
	thin   bool
}

// The markers, by number; open ones are stroked. An open one is opened above
// its closed one.
const (
	circle = iota
	square
	triangle
	diamond
	closed // the number of closed ones
	ring   = iota - 1
	box
	delta
	rhombus
	cross
	plus
	markers
)

// crowd is the number of points from which on markers are smaller.
const crowd = 80

// looksOf are the looks of a chart's series: each another colour and marker;
// after all colours they begin anew with other markers. In a chart of several
// pairs of lines, one whole and the next dashed, a pair has one colour, and the
// dashed line the open marker.
func looksOf(series []compare.Series) []look {
	var looks []look
	n := 0
	for i, s := range series {
		l := look{line: s.Line, dashed: s.Dashed, size: 3.6}
		if len(s.Points) > crowd {
			l.size = 2.4
		}
		if i > 0 && len(series) > 2 && s.Dashed && series[i-1].Line && !series[i-1].Dashed && looks[i-1].marker < closed {
			l.role, l.marker = looks[i-1].role, looks[i-1].marker+closed
			l.size *= 1.5 // around the closed one, where both lines are the same
		} else {
			l.role, l.marker = roleSeries+n%palette, (n+n/palette)%markers
			n++
		}
		looks = append(looks, l)
	}
	return looks
}

// drawn is a series as a plotter of gonum.
type drawn struct {
	look
	on     *plotted
	points [][2]float64
}

// Plot draws the series.
func (d drawn) Plot(c draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&c)
	var at []vg.Point
	for _, v := range d.points {
		at = append(at, snap(vg.Point{X: x(d.on.x.at(v[0])), Y: y(d.on.y.at(v[1]))}, fine))
	}
	d.draw(c, at)
}

// fine is the grid on which points lie, in typographic points: what is closer
// lies in the same place.
const fine = 0.25

// snap moves a point onto a grid.
func snap(p vg.Point, grid float64) vg.Point {
	on := func(l vg.Length) vg.Length { return vg.Length(math.Round(float64(l)/grid) * grid) }
	return vg.Point{X: on(p.X), Y: on(p.Y)}
}

// draw draws a series through points of the canvas: one path for the line, one
// for all markers.
func (l look) draw(c vg.Canvas, at []vg.Point) {
	if len(at) == 0 {
		return
	}
	c.SetColor(roleColour(l.role))
	if l.line {
		l.stroke(c, thin(at))
	}
	if l.size == 0 {
		return
	}
	var path vg.Path
	for _, p := range distinct(l.marked(at)) {
		l.mark(&path, p)
	}
	if l.marker >= closed {
		c.SetLineWidth(1.3)
		c.Stroke(path)
		return
	}
	c.Fill(path)
}

// stroke draws the line.
func (l look) stroke(c vg.Canvas, at []vg.Point) {
	c.SetLineWidth(1.6)
	if l.thin {
		c.SetLineWidth(1)
	}
	if l.dashed {
		c.SetLineDash([]vg.Length{5, 3.5}, 0)
	}
	var path vg.Path
	path.Move(at[0])
	for i, p := range at[1:] {
		if p != at[i] {
			path.Line(p)
		}
	}
	c.Stroke(path)
	c.SetLineDash(nil, 0)
}

// thin leaves out points of a line that nobody can see: in a run of points in
// the same column of the picture, one point wide, the first, lowest, highest and
// last are enough (M4 aggregation: Jugel et al., VLDB 2014).
func thin(at []vg.Point) (kept []vg.Point) {
	for from := 0; from < len(at); {
		to := from + 1
		low, high := from, from
		for ; to < len(at) && math.Floor(float64(at[to].X)) == math.Floor(float64(at[from].X)); to++ {
			if at[to].Y < at[low].Y {
				low = to
			}
			if at[to].Y > at[high].Y {
				high = to
			}
		}
		last := from - 1
		for _, i := range []int{from, min(low, high), max(low, high), to - 1} {
			if i > last {
				kept = append(kept, at[i])
				last = i
			}
		}
		from = to
	}
	return kept
}

// distinct gives each place once. Of a crowd the places are made coarser, until
// there are few enough.
func distinct(at []vg.Point) (places []vg.Point) {
	const enough = 1500
	for grid := fine; ; grid *= 2 {
		places = nil
		there := map[vg.Point]bool{}
		for _, p := range at {
			if p = snap(p, grid); !there[p] {
				there[p] = true
				places = append(places, p)
			}
		}
		if len(places) <= enough {
			return places
		}
	}
}

// marked gives the points that get a marker: of a line with many points only
// some, to tell it from others.
func (l look) marked(at []vg.Point) []vg.Point {
	const most = 24
	if !l.line || len(at) <= most {
		return at
	}
	var some []vg.Point
	for i := range most / 2 {
		some = append(some, at[i*(len(at)-1)/(most/2-1)])
	}
	return some
}

// mark adds one marker to the path.
func (l look) mark(path *vg.Path, p vg.Point) {
	r := l.size
	polygon := func(corners ...vg.Point) {
		for i, d := range corners {
			if q := p.Add(d); i == 0 {
				path.Move(q)
			} else {
				path.Line(q)
			}
		}
		path.Close()
	}
	stroke := func(x, y vg.Length) { // through the middle
		path.Move(p.Add(vg.Point{X: -x, Y: -y}))
		path.Line(p.Add(vg.Point{X: x, Y: y}))
	}
	switch l.marker {
	case circle, ring:
		path.Move(p.Add(vg.Point{X: r}))
		path.Arc(p, r, 0, 2*math.Pi)
		path.Close()
	case square, box:
		s := r * 0.88
		polygon(vg.Point{X: -s, Y: -s}, vg.Point{X: s, Y: -s}, vg.Point{X: s, Y: s}, vg.Point{X: -s, Y: s})
	case triangle, delta:
		polygon(vg.Point{X: -r, Y: -r * 0.8}, vg.Point{X: r, Y: -r * 0.8}, vg.Point{Y: r})
	case diamond, rhombus:
		polygon(vg.Point{Y: -r * 1.15}, vg.Point{X: r * 1.15}, vg.Point{Y: r * 1.15}, vg.Point{X: -r * 1.15})
	case cross:
		stroke(r*0.8, r*0.8)
		stroke(-r*0.8, r*0.8)
	case plus:
		stroke(r, 0)
		stroke(0, r)
	}
}

// The roles of colours. A drawing holds the number of a role in the green of a
// colour, in steps that no rounding can cross; svg.go turns it into a class.
const (
	roleInk = iota
	roleMuted
	roleGrid
	roleSeries // the first of palette roles
	palette    = 7
)

const roleStep = 16

func roleColour(role int) color.Color {
	return color.RGBA{R: roleStep, G: uint8(role*roleStep + roleStep/2), B: roleStep, A: 255}
}
