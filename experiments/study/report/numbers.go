package report

import (
	"cmp"
	"math"
	"slices"

	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// Farthest gives up to n points, those farthest off first, and none that is
// exact. Of those where nothing was there, the largest come first.
func Farthest(points []compare.Point, n int) []compare.Point {
	far := slices.DeleteFunc(slices.Clone(points), func(p compare.Point) bool { return p.Off() == 0 })
	slices.SortStableFunc(far, func(a, b compare.Point) int {
		return cmp.Or(cmp.Compare(b.Off(), a.Off()), cmp.Compare(math.Abs(b.Here), math.Abs(a.Here)))
	})
	return far[:min(n, len(far))]
}

// Points makes a table of points.
func Points(title string, points []compare.Point) compare.Table {
	t := compare.Table{Title: title, Header: []string{"group", "case", "quantity", "PostgreSQL", "tornpage", "ratio"}, Right: []int{3, 4, 5}}
	for _, p := range points {
		t.Rows = append(t.Rows, []string{p.Group, p.Case, p.What, format.Number(p.There), format.Number(p.Here), format.Ratio(p.Ratio())})
	}
	return t
}

// StudyPoints is Points with the value columns named after what the study compares.
func StudyPoints(s compare.Experiment, title string, points []compare.Point) compare.Table {
	t := Points(title, points)
	switch {
	case s.Against != "":
		t.Header[3], t.Header[4] = "baseline", "result"
	case s.Real:
		t.Header[3], t.Header[4] = "this machine", "simulated"
	}
	return t
}
