package report

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// Number prints a number for people: whole numbers as they are, others with four
// digits, thousands apart.
func Number(v float64) string {
	a := math.Abs(v)
	switch {
	case math.IsNaN(v):
		return "?"
	case math.IsInf(v, 0):
		return Ratio(v)
	case v == math.Trunc(v) && a < 1e15, a >= 1000 && a < 1e15:
		return format.Count(int64(math.RoundToEven(v)))
	case a >= 1e15 || a < 1e-4:
		return strconv.FormatFloat(v, 'g', 4, 64)
	}
	whole := 1 + int(math.Floor(math.Log10(a))) // digits before the point; not above 0: zeros behind it
	return trim(strconv.FormatFloat(v, 'f', 4-whole, 64))
}

// trim drops zeros at the end of a fraction.
func trim(s string) string {
	if !strings.Contains(s, ".") {
		return s
	}
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

// Ratio prints a ratio with three digits behind the point.
func Ratio(v float64) string {
	switch {
	case math.IsNaN(v):
		return "?"
	case math.IsInf(v, 1):
		return "∞"
	case math.IsInf(v, -1):
		return "-∞"
	}
	return strconv.FormatFloat(v, 'f', 3, 64)
}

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
		t.Rows = append(t.Rows, []string{p.Group, p.Case, p.What, Number(p.There), Number(p.Here), Ratio(p.Ratio())})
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

// Plural is "1 point" or "2 points".
func Plural(n int, noun string) string { return format.Plural(n, noun) }
