package story

import (
	"fmt"
	"html"
	"html/template"
	"slices"
	"strings"
	"time"

	"tornpage/internal/format"
)

// The geometry of the timeline, in the units of its viewBox.
const (
	timelineWidth = 1200
	plotLeft      = 110  // names stand to its left
	finalLeft     = 1060 // the final crash; what follows has its own scale
	plotRight     = 1190
	rowHeight     = 18
	panelGap      = 12
	charWidth     = 6.4 // an upper estimate
)

// timeline draws a whole run as SVG, in panels that share one axis of simulated time.
type timeline struct {
	*Overview
	end   time.Duration
	split time.Duration // what follows it has its own scale; 0: all has one

	svg strings.Builder
	y   float64 // the top of the next row
}

// drawTimeline returns the timeline of a story that has an Overview.
func drawTimeline(s *Story) template.HTML {
	t := &timeline{Overview: s.Overview, end: max(s.Virtual, 1), y: 2 * rowHeight, split: s.Overview.FinalAt}
	if c := t.Chart; c != nil && len(c.Series) > 0 {
		if chartEnd := c.Interval * time.Duration(len(c.Series[0].Counts)); chartEnd < t.workloadEnd() {
			t.split = chartEnd
		}
	}

	t.drawStatements()
	t.drawSteps()
	t.drawServers()
	t.drawChart()
	t.drawLatency()

	// The axis lies behind the panels, but needs their height.
	panels := t.svg.String()
	t.svg.Reset()
	t.drawAxis()

	const frame = `<svg id="whole" viewBox="0 0 %d %.0f" role="img" aria-label="Timeline of the whole run">%s%s</svg>`
	return template.HTML(fmt.Sprintf(frame, timelineWidth, t.y+rowHeight, t.svg.String(), panels))
}

// x returns the position of a time.
func (t *timeline) x(at time.Duration) float64 {
	at = min(at, t.end)
	switch {
	case t.split == 0:
		return plotLeft + (plotRight-plotLeft)*float64(at)/float64(t.end)
	case at <= t.split:
		return plotLeft + (finalLeft-plotLeft)*float64(at)/float64(t.split)
	}
	return finalLeft + (plotRight-finalLeft)*float64(at-t.split)/float64(t.end-t.split)
}

// workloadEnd is the last time that the axis shows at its main scale.
func (t *timeline) workloadEnd() time.Duration {
	if t.split > 0 {
		return t.split
	}
	return t.end
}

// roundStep returns the shortest of 1, 2, 5, 10, 20... nanoseconds that divides a time into at most so many parts.
func roundStep(total time.Duration, parts int) time.Duration {
	for decade := time.Duration(1); ; decade *= 10 {
		for _, step := range []time.Duration{decade, 2 * decade, 5 * decade} {
			if total/step < time.Duration(parts) {
				return step
			}
		}
	}
}

// text and box escape what they are given. Nothing else writes a run's words into the SVG.
func (t *timeline) text(class string, x, y float64, text string) {
	fmt.Fprintf(&t.svg, `<text class="%s" x="%.1f" y="%.1f">%s</text>`, class, x, y, html.EscapeString(text))
}

func (t *timeline) box(class string, from, to time.Duration, top, height float64, title string) {
	const narrowest = 2
	fmt.Fprintf(&t.svg, `<rect class="%s" x="%.1f" y="%.1f" width="%.1f" height="%.1f"><title>%s</title></rect>`,
		class, t.x(from), top, max(narrowest, t.x(to)-t.x(from)), height, html.EscapeString(title))
}

// name writes the name of the current row, truncated to fit.
func (t *timeline) name(text string) {
	const longest = 15
	t.text("name", plotLeft-8, t.y+13, ellipsize(text, longest))
}

func ellipsize(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

func during(from, to time.Duration) string {
	if from == to {
		return "at " + briefTime(from)
	}
	return fmt.Sprintf("%s to %s", briefTime(from), briefTime(to))
}

func (t *timeline) drawAxis() {
	const top = 2*rowHeight - 8
	if t.split > 0 {
		label, title := "final crash and audit", "The crash that ends every run, recovery and the audit: "
		if t.split != t.FinalAt {
			label, title = "rest of the run", "The rest of the run: "
		}
		t.box("final", t.split, t.end, top, t.y-top, title+during(t.split, t.end))
		t.text("tick", (finalLeft+plotRight)/2, top-16, label)
		t.text("tick", (finalLeft+plotRight)/2, top-4, briefTime(t.end-t.split)+", own scale")
	}
	for _, s := range t.Statements {
		if s.Numbers["stalls"] > 0 { // of commits or of reads
			t.box("stall", s.From, s.To, top, t.y-top, s.Text)
		}
	}

	step := roundStep(t.workloadEnd(), 13)
	for at := time.Duration(0); at <= t.workloadEnd(); at += step {
		fmt.Fprintf(&t.svg, `<path class="grid" d="M%.1f %dV%.1f"/>`, t.x(at), top, t.y)
		t.text("tick", t.x(at), t.y+13, at.String())
		if t.split == 0 || t.x(at) < finalLeft-20 {
			t.text("tick", t.x(at), top-4, at.String())
		}
	}
}

// labelledBar is a span of time with a label beside it.
type labelledBar struct {
	class, label, title string
	from, to            time.Duration
}

func (t *timeline) drawStatements() {
	var bars []labelledBar
	for i, s := range t.Statements {
		label := fmt.Sprintf("%d. %s", i+1, strings.ReplaceAll(string(s.Kind), "-", " "))
		bars = append(bars, labelledBar{"statement", label, s.Text, s.From, s.To})
	}
	t.drawBars("Statements", bars)
}

func (t *timeline) drawSteps() {
	const mostLabels, longestLabel = 24, 60
	var bars []labelledBar
	steps := mergeSteps(t.Steps)
	for _, s := range steps {
		bar := labelledBar{class: "step", label: ellipsize(s.Action, longestLabel), title: s.Action + ", " + during(s.From, s.To), from: s.From, to: s.To}
		switch {
		case s.NoEffect:
			bar.class, bar.label, bar.title = "missed", bar.label+" (no effect)", bar.title+" (no effect)"
		case s.IsFault:
			bar.class = "harm"
		}
		if len(steps) > mostLabels {
			bar.label, _, _ = strings.Cut(s.Action, " ")
		}
		bars = append(bars, bar)
	}
	t.drawBars("Plan steps", bars)
}

// mergeSteps joins many steps of one kind that act at the same time, such as the cuts that isolate a node.
func mergeSteps(steps []StepSpan) (merged []StepSpan) {
	const mostApart = 3
	kindOf := func(s StepSpan) StepSpan {
		s.Action, _, _ = strings.Cut(s.Action, " ")
		return s
	}

	count, seen := map[StepSpan]int{}, map[StepSpan]bool{}
	for _, s := range steps {
		count[kindOf(s)]++
	}
	for _, s := range steps {
		switch kind := kindOf(s); {
		case count[kind] <= mostApart:
			merged = append(merged, s)
		case !seen[kind]:
			seen[kind] = true
			s.Action += fmt.Sprintf(" and %d more", count[kind]-1)
			merged = append(merged, s)
		}
	}
	return merged
}

// drawBars draws a panel, with each bar in the first row that has room for it and its label.
func (t *timeline) drawBars(name string, bars []labelledBar) {
	if len(bars) == 0 {
		return
	}
	t.name(name)

	const margin = 6
	var rows [][][2]float64 // the occupied ranges of each row
	for _, bar := range bars {
		left, right := t.x(bar.from), t.x(bar.to)
		width := charWidth*float64(len(bar.label)) + 2*margin
		labelX, labelClass := left+margin, "label"
		switch {
		case width <= right-left: // inside
		case right+width <= timelineWidth:
			labelX, right = right+margin, right+width
		case left-width >= plotLeft:
			labelX, labelClass, left = left-margin, "label before", left-width
		default:
			right = left + width
		}

		overlaps := func(taken [2]float64) bool { return taken[0] < right+margin && left < taken[1]+margin }
		row := slices.IndexFunc(rows, func(taken [][2]float64) bool { return !slices.ContainsFunc(taken, overlaps) })
		if row < 0 {
			row, rows = len(rows), append(rows, nil)
		}
		rows[row] = append(rows[row], [2]float64{left, right})

		top := t.y + float64(row*rowHeight)
		t.box(bar.class, bar.from, bar.to, top+1, rowHeight-3, bar.title)
		t.text(labelClass, labelX, top+13, bar.label)
	}
	t.y += float64(len(rows)*rowHeight) + panelGap
}

func (t *timeline) drawServers() {
	for _, server := range t.Servers {
		t.name(server.Name)
		span := func(class, state string, from, to time.Duration) {
			t.box(class, from, to, t.y+4, rowHeight-8, fmt.Sprintf("%s %s, %s", server.Name, state, during(from, to)))
		}

		for _, b := range server.Boots {
			if b.Opened < b.To {
				span("up", "is up", b.Opened, b.To)
			}
			if b.Retries > 0 {
				span("off", "starts "+format.Plural(b.Retries+1, "time")+" without opening", b.From, b.Opened)
			} else if b.From < b.Opened {
				span("recovering", "recovers", b.From, b.Opened)
			}
		}

		// Outages come last, so that even an instant restart is visible.
		for i, b := range server.Boots {
			if i+1 < len(server.Boots) {
				span("off", "is down", b.To, server.Boots[i+1].From)
			} else if b.To < t.end {
				span("off", "is down", b.To, t.end)
			}
		}
		t.y += rowHeight
	}
	t.y += panelGap
}
