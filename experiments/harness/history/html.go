package history

import (
	_ "embed"
	"fmt"
	"io"
	"math"
	"slices"

	"tornpage/checkers"
	"tornpage/internal/htmlreport"
)

//go:embed report.html
var reportHTML string

// bar is an operation on the timeline. Left and Width are percentages.
type bar struct {
	Operation
	Left, Width    float64
	Culprit, NoEnd bool
}

// shape is a node or an arrow of the dependency graph. X and Y place its label.
type shape struct {
	Label, Path string
	X, Y        int
}

// WriteHTML writes a self-contained report that draws the counterexample.
func (r *Report) WriteHTML(w io.Writer, title string) error {
	page := struct {
		*Report
		Title         string
		Bars          []bar
		Nodes, Arrows []shape
	}{Report: r, Title: title, Bars: r.timeline()}
	if len(r.Dependencies) > 0 {
		page.Nodes, page.Arrows = r.graph()
	}
	return htmlreport.Template(reportHTML, nil).Execute(w, page)
}

// timeline spaces calls and returns evenly, because only their order matters.
func (r *Report) timeline() (bars []bar) {
	var times []int64
	for _, o := range r.Counterexample {
		times = append(times, o.call, o.end)
	}
	times = slices.Compact(slices.Sorted(slices.Values(times)))
	unit := 100 / float64(len(times))
	for _, o := range r.Counterexample {
		from, to := float64(slices.Index(times, o.call)), float64(slices.Index(times, o.end))
		bars = append(bars, bar{o, (from + 0.25) * unit, (to - from + 0.5) * unit, o.ID == r.Verdict.Ops[0], o.end == checkers.Open})
	}
	return bars
}

// graph places the transactions on an ellipse. Points are complex numbers.
func (r *Report) graph() (nodes, arrows []shape) {
	const clearance, bend = 36, 50
	points := map[int64]complex128{}
	for i, id := range r.Verdict.Ops {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(len(r.Verdict.Ops)))
		points[id] = complex(-220*cos, -140*sin)
		nodes = append(nodes, shape{Label: fmt.Sprint("T", id), X: int(real(points[id])), Y: int(imag(points[id]))})
	}
	direction := func(z complex128) complex128 { return z / complex(math.Hypot(real(z), imag(z)), 0) }
	drawn := map[[2]int64]int{} // index in arrows
	for _, d := range r.Dependencies {
		if i, ok := drawn[[2]int64{d.From, d.To}]; ok {
			arrows[i].Label += ", " + d.Kind
			continue
		}
		drawn[[2]int64{d.From, d.To}] = len(arrows)
		from, to := points[d.From], points[d.To]
		middle, aside := (from+to)/2, direction(to-from)*-1i*bend
		control, label := middle+aside, middle+aside*0.6
		from, to = from+direction(control-from)*clearance, to+direction(control-to)*clearance
		path := fmt.Sprintf("M%.0f %.0f Q%.0f %.0f %.0f %.0f", real(from), imag(from), real(control), imag(control), real(to), imag(to))
		arrows = append(arrows, shape{d.Kind, path, int(real(label)), int(imag(label))})
	}
	return nodes, arrows
}
