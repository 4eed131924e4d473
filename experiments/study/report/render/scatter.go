package render

import (
	"fmt"
	"html/template"
	"image"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

// The layout in pixels, and the colours. The chart has its own background, so that a saved one is legible on a dark page.
const (
	scatterWidth, scatterHeight = 760, 480
	missingMargin               = 44

	inkColour, gridColour, frontierColour = "#24292f", "#e4e8ec", "#1a7f37"
)

var curveColours = []string{"#8250df", "#bf8700", "#1b7c83", "#bf3989", "#6e7781"}

var markerLooks = map[report.RiskLevel]struct{ symbol, colour string }{
	report.DataKept:         {"●", "#0969da"},
	report.DataLossUntested: {"○", "#57606a"},
	report.DataLost:         {"✕", "#cf222e"},
}

// scatterDrawing is a Scatter that is being drawn.
type scatterDrawing struct {
	*report.Scatter
	strings.Builder
	frame, area image.Rectangle // area is the frame without the margins for missing figures
	spans       [2]span
	taken       []image.Rectangle // by markers, intervals, lines and labels
}

// ScatterSVG draws a chart as an element that is also a whole file.
func ScatterSVG(s *report.Scatter) template.HTML {
	d := &scatterDrawing{Scatter: s, frame: image.Rect(64, 62, scatterWidth-16, scatterHeight-52)}
	d.add(`<svg xmlns="http://www.w3.org/2000/svg" role="img" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="13">`,
		scatterWidth, scatterHeight)
	d.add(`<title>%s</title><rect width="100%%" height="100%%" rx="6" fill="white"/>`, escape(s.Title))
	d.text(image.Pt(16, 26), inkColour, `font-size="15" font-weight="bold"`, s.Title)
	d.text(image.Pt(16, 46), inkColour, `font-size="12"`, scatterLegend(s))
	d.drawAxes()

	var frontier []image.Point
	for _, i := range s.Frontier() {
		at := d.position(s.Points[i])
		frontier = append(frontier, at)
		d.add(`<circle cx="%d" cy="%d" r="9" fill="none" stroke="%s" stroke-width="2"/>`, at.X, at.Y, frontierColour)
	}
	if hasCurves := d.drawCurves(); !hasCurves { // a line across the curves would look like one of them
		d.polyline(frontier, frontierColour)
	}

	// Labels come last, so that they can avoid every marker and line.
	for _, p := range s.Points {
		d.drawPoint(p)
	}
	for _, p := range s.Points {
		d.drawLabel(p)
	}
	return template.HTML(d.String() + "</svg>\n")
}

func scatterLegend(s *report.Scatter) string {
	text := "● safe, ○ not tested, ✕ unsafe. "
	hasInterval := func(p report.ScatterPoint) bool { return p.At[0].N > 1 || p.At[1].N > 1 }
	if slices.ContainsFunc(s.Points, hasInterval) {
		text += "Bars are 95% intervals. "
	}
	return text + "Green: no safe or untested arm is better on both axes."
}

func (d *scatterDrawing) add(format string, args ...any) { fmt.Fprintf(d, format+"\n", args...) }

func (d *scatterDrawing) text(at image.Point, colour, attributes, text string) {
	d.add(`<text x="%d" y="%d" fill="%s" %s>%s</text>`, at.X, at.Y, colour, attributes, escape(plain(text)))
}

func (d *scatterDrawing) line(from, to image.Point, colour string) {
	d.add(`<path d="M%d %dL%d %d" stroke="%s"/>`, from.X, from.Y, to.X, to.Y, colour)
}

// drawCurves joins the points of each curve, and reports whether there are any.
func (d *scatterDrawing) drawCurves() bool {
	var names []string
	curves := map[string][]image.Point{}
	for _, p := range d.Points {
		if p.Curve == "" || p.At[0].N == 0 || p.At[1].N == 0 {
			continue
		}
		if curves[p.Curve] == nil {
			names = append(names, p.Curve)
		}
		curves[p.Curve] = append(curves[p.Curve], d.position(p))
	}

	for i, name := range names {
		d.polyline(curves[name], curveColours[i%len(curveColours)])
	}
	return len(names) > 0
}

// polyline draws a line through points, and keeps labels away from it.
func (d *scatterDrawing) polyline(points []image.Point, colour string) {
	const step = 4 // pixels
	var corners []string
	for i, to := range points {
		corners = append(corners, fmt.Sprint(to.X, ",", to.Y))

		from := points[max(i-1, 0)]
		steps := int(math.Hypot(float64(to.X-from.X), float64(to.Y-from.Y))) / step
		for n := range steps {
			at := from.Add(to.Sub(from).Mul(n).Div(steps))
			d.taken = append(d.taken, image.Rectangle{at, at}.Inset(-step))
		}
	}
	d.add(`<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`, strings.Join(corners, " "), colour)
}

// drawAxes also chooses their spans.
func (d *scatterDrawing) drawAxes() {
	var isMissing [2]bool
	var titles [2]string
	for axis, a := range d.Axes {
		values := []float64{0}
		for _, p := range d.Points {
			e := p.At[axis]
			isMissing[axis] = isMissing[axis] || e.N == 0
			values = append(values, errorBarExtent(e.Median, [2]float64{e.Low, e.High}, false)...)
		}
		d.spans[axis], titles[axis] = spanOf(values, false), strings.TrimSuffix(format.Capitalize(a.Name)+", "+a.Unit, ", ")
	}

	d.area = d.frame
	if isMissing[0] {
		d.area.Max.X -= missingMargin
		d.text(image.Pt(d.frame.Max.X, d.frame.Max.Y+18), inkColour, `text-anchor="end"`, "none")
	}
	if isMissing[1] {
		d.area.Min.Y += missingMargin
		d.text(image.Pt(d.frame.Min.X-8, d.frame.Min.Y+missingMargin/2+4), inkColour, `text-anchor="end"`, "none")
	}
	d.add(`<path d="M%d %dH%dV%dH%dV%dH%[1]dZ" fill="#f3f4f6"/>`, d.frame.Min.X, d.frame.Min.Y, d.frame.Max.X, d.frame.Max.Y, d.area.Max.X, d.area.Min.Y)

	for _, tick := range d.spans[0].ticks() {
		x := d.pixel(0, tick.Value)
		d.line(image.Pt(x, d.area.Min.Y), image.Pt(x, d.area.Max.Y), gridColour)
		d.text(image.Pt(x, d.area.Max.Y+18), inkColour, `text-anchor="middle"`, tick.Label)
	}
	for _, tick := range d.spans[1].ticks() {
		y := d.pixel(1, tick.Value)
		d.line(image.Pt(d.area.Min.X, y), image.Pt(d.area.Max.X, y), gridColour)
		d.text(image.Pt(d.area.Min.X-8, y+4), inkColour, `text-anchor="end"`, tick.Label)
	}
	d.text(image.Pt(scatterWidth/2, scatterHeight-12), inkColour, `text-anchor="middle"`, titles[0])
	d.text(image.Pt(-scatterHeight/2, 20), inkColour, `text-anchor="middle" transform="rotate(-90)"`, titles[1])
}

// pixel returns the coordinate of a value, or of the nearest end of its axis.
func (d *scatterDrawing) pixel(axis int, v float64) int {
	s := d.spans[axis]
	share := (s.clamped(v) - s.min) / (s.max - s.min)
	if axis == 0 {
		return d.area.Min.X + int(share*float64(d.area.Dx()))
	}
	return d.area.Max.Y - int(share*float64(d.area.Dy()))
}

func (d *scatterDrawing) position(p report.ScatterPoint) image.Point {
	at := image.Pt(d.pixel(0, p.At[0].Median), d.pixel(1, p.At[1].Median))
	if p.At[0].N == 0 {
		at.X = d.area.Max.X + missingMargin/2
	}
	if p.At[1].N == 0 {
		at.Y = d.area.Min.Y - missingMargin/2
	}
	return at
}

func (d *scatterDrawing) drawPoint(p report.ScatterPoint) {
	at, look := d.position(p), markerLooks[p.Level]
	bar := func(from, to image.Point) {
		d.line(from, to, look.colour)
		d.taken = append(d.taken, image.Rectangle{from, to}.Canon().Inset(-1))
	}
	if x := p.At[0]; x.Low < x.High {
		bar(image.Pt(d.pixel(0, x.Low), at.Y), image.Pt(d.pixel(0, x.High), at.Y))
	}
	if y := p.At[1]; y.Low < y.High {
		bar(image.Pt(at.X, d.pixel(1, y.Low)), image.Pt(at.X, d.pixel(1, y.High)))
	}

	d.text(at, look.colour, `text-anchor="middle" dominant-baseline="central" font-size="15" font-weight="bold"`, look.symbol)
	d.taken = append(d.taken, image.Rectangle{at, at}.Inset(-10))
}

// drawLabel puts a label where it covers the least, and near its point. A line leads to one that is further away.
func (d *scatterDrawing) drawLabel(p report.ScatterPoint) {
	const near, far, costOfDistance = 11, 90, 3
	at, size := d.position(p), image.Pt(max(15*format.Columns(p.Name)/2, 6*format.Columns(p.Note)), 28)
	pixels := func(r image.Rectangle) int { return r.Dx() * r.Dy() }

	var best image.Rectangle
	leastCost, distance := math.MaxInt, 0
	for gap := near; gap < far; gap += near {
		for _, dx := range []int{gap, -gap - size.X, -size.X / 2} {
			for _, dy := range []int{-size.Y / 2, -size.Y - gap + 8, gap - 8, -size.Y - gap, gap} {
				box := image.Rectangle{Max: size}.Add(at.Add(image.Pt(dx, dy)))
				cost := costOfDistance*gap + 2*(pixels(box)-pixels(box.Intersect(d.frame)))
				for _, other := range d.taken {
					cost += pixels(box.Intersect(other))
				}
				if cost < leastCost {
					best, leastCost, distance = box, cost, gap
				}
			}
		}
	}

	d.taken = append(d.taken, best)
	if distance > near {
		d.line(at, image.Pt(min(max(at.X, best.Min.X), best.Max.X), min(max(at.Y, best.Min.Y), best.Max.Y)), "#afb8c1")
	}
	anchor, x := `text-anchor="start"`, best.Min.X
	if best.Max.X < at.X {
		anchor, x = `text-anchor="end"`, best.Max.X
	}
	d.text(image.Pt(x, best.Min.Y+12), inkColour, anchor, p.Name)
	d.text(image.Pt(x, best.Min.Y+25), markerLooks[p.Level].colour, anchor+` font-size="11"`, p.Note)
}
