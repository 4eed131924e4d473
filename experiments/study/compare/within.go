package compare

import (
	"fmt"
	"math"
	"slices"
)

// Off is how far the ratio is from 1: 0.05 is five percent, in either direction.
func (p Point) Off() float64 { return math.Abs(p.Ratio() - 1) }

// Within counts the points that are at most so far off.
func Within(points []Point, off float64) (n int) {
	for _, p := range points {
		if p.Off() <= off {
			n++
		}
	}
	return n
}

// Of gives the points of one quantity.
func Of(points []Point, what string) (of []Point) {
	for _, p := range points {
		if p.What == what {
			of = append(of, p)
		}
	}
	return of
}

// Worst is the point that is farthest off; ok: there is one.
func Worst(points []Point) (worst Point, ok bool) {
	if len(points) == 0 {
		return Point{}, false
	}
	return slices.MaxFunc(points, func(a, b Point) int {
		switch x, y := a.Off(), b.Off(); {
		case x < y:
			return -1
		case x > y:
			return 1
		}
		return 0
	}), true
}

// Share makes a goal: at least so many percent of the points are at most so far
// off. Without points it is not met.
func Share(text string, points []Point, percent int, off float64) Goal {
	n := Within(points, off)
	g := Goal{Text: text, Met: len(points) > 0 && 100*n >= percent*len(points)}
	g.Reached = fmt.Sprintf("%d of %d within %g %%", n, len(points), math.Round(off*1000)/10)
	if w, ok := Worst(points); ok {
		g.Reached += fmt.Sprintf("; worst ratio (%s %s): %.3f", w.Group, w.Case, w.Ratio())
	}
	return g
}
