package story

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/internal/format"
)

// drawChart draws the commits and reads in each interval, as the terminal does.
func (t *timeline) drawChart() {
	if t.Chart == nil {
		return
	}

	const height = 44
	for _, series := range t.Chart.Series {
		peak := slices.Max(series.Counts)
		t.name(format.Capitalize(series.Label))
		t.text("scale", plotLeft-8, t.y+27, "per "+t.Chart.Interval.String())
		t.text("scale", plotLeft-8, t.y+40, "at most "+format.Count(peak))
		for i, n := range series.Counts {
			if n > 0 {
				from := time.Duration(i) * t.Chart.Interval
				to, bar := min(from+t.Chart.Interval, t.workloadEnd()), height*float64(n)/float64(peak)
				t.box("rate", from, to, t.y+height-bar, bar, fmt.Sprintf("%s: %s, %s", series.Label, format.Count(n), during(from, to)))
			}
		}

		t.y += height
		fmt.Fprintf(&t.svg, `<path class="base" d="M%d %.1fH%d"/>`, plotLeft, t.y, plotRight)
		t.y += panelGap
	}
}

// drawLatency draws each operation as a line from its call to its return, with its duration on a logarithmic scale.
func (t *timeline) drawLatency() {
	ops := &t.Operations
	all := slices.Concat(ops.Reads, ops.Commits, ops.Aborted, ops.Unknown)
	if len(all) == 0 {
		return
	}

	lowest, highest := math.Inf(1), math.Inf(-1)
	for _, op := range all {
		decade := math.Floor(logLatency(op))
		lowest, highest = min(lowest, decade), max(highest, decade+1)
	}

	const height = 170
	t.name("Latency")
	top := t.y + 1.5*rowHeight
	level := func(log float64) float64 { return top + height*(highest-log)/(highest-lowest) }
	for decade := lowest; decade <= highest; decade++ {
		fmt.Fprintf(&t.svg, `<path class="grid" d="M%d %.1fH%d"/>`, plotLeft, level(decade), plotRight)
		t.text("scale", plotLeft-8, level(decade)+4, time.Duration(math.Pow10(int(decade))).String())
	}

	const dot, cross = "h0", "m-3-3l6 6m0-6l-6 6"
	t.drawMarks("read", dot, ops.Reads, level)
	t.drawMarks("commit", dot, ops.Commits, level)
	t.drawMarks("aborted", cross, ops.Aborted, level)
	t.drawMarks("unknown", cross, ops.Unknown, level)
	t.y = top + height + 4
}

// logLatency returns the decimal logarithm of an operation's duration in nanoseconds.
func logLatency(op Interval) float64 {
	const shortest = 10 * time.Microsecond
	return math.Log10(float64(max(shortest, op.To-op.From)))
}

// drawMarks draws operations with a shape, which is a relative SVG path, at their ends.
// Marks that would cover each other are drawn once, which bounds the size of a long run's report.
func (t *timeline) drawMarks(class, shape string, ops Intervals, level func(log float64) float64) {
	const markSize = 4
	var lines, marks strings.Builder
	drawn := map[[2]int]bool{}
	for _, op := range ops {
		left, right, y := t.x(op.From), t.x(op.To), level(logLatency(op))
		cell := [2]int{int(right / markSize), int(y / markSize)}
		if drawn[cell] {
			continue
		}

		drawn[cell] = true
		fmt.Fprintf(&marks, "M%.0f %.0f%s", right, y, shape)
		if right-left > markSize {
			fmt.Fprintf(&lines, "M%.0f %.0fH%.0f", left, y, right)
		}
	}
	fmt.Fprintf(&t.svg, `<g class="%s"><path class="wait" d="%s"/><path class="end" d="%s"/></g>`, class, lines.String(), marks.String())
}
