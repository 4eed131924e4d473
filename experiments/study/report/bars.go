package report

import (
	"fmt"
	"math"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/internal/format"
)

// Bars draws a chart of positive values for a terminal, with one bar per point.
// Dashed series are reference lines and are left out.
func Bars(c compare.Chart) string {
	const width = 48
	low, high := math.Inf(1), 0.0
	for _, s := range c.Series {
		for _, p := range s.Points {
			low, high = min(low, p[1]), max(high, p[1])
		}
	}
	scale, length := "linear", func(y float64) float64 { return y / high }
	if c.LogY && low > 0 {
		scale, length = "logarithmic", func(y float64) float64 { return math.Log(2*y/low) / math.Log(2*high/low) }
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\nrows: %s; bars: %s, %s\n", c.Title, c.X, c.Y, scale)
	for _, s := range c.Series {
		if s.Dashed {
			continue
		}
		fmt.Fprintf(&b, "  %s\n", s.Name)
		for _, p := range s.Points {
			bar := ""
			if p[1] > 0 {
				bar = format.Bar("█", length(p[1]), 1, width)
			}
			fmt.Fprintf(&b, "  %6s %s %.3g\n", format.Number(p[0]), bar, p[1])
		}
	}
	return b.String()
}
