package narrative

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/internal/format"
)

// glyphs are the characters of a chart in a terminal.
type glyphs struct {
	levels       []rune // from few answers to the most
	idle, active rune
	ellipsis     string
}

var (
	unicodeGlyphs = glyphs{[]rune("▁▂▃▄▅▆▇"), '·', '━', "…"}
	asciiGlyphs   = glyphs{[]rune("_:ioO8#"), '.', '=', "~"}
)

// Lines draws the chart in at most 80 columns. A blank is a stop, "!" one that is shorter than a column, and a dot a pause in which no client waited.
func (c *Chart) Lines(ascii bool) []string {
	const longestLabel, tickEvery = 22, 10
	g := unicodeGlyphs
	if ascii {
		g = asciiGlyphs
	}

	var labels, drawings []string
	columns := 0
	for _, s := range c.Series {
		labels, drawings, columns = append(labels, s.Label), append(drawings, s.draw(g)), len(s.Counts)
	}
	for _, r := range c.Rows {
		cells := slices.Repeat([]rune{' '}, len(r.Active))
		for i, isActive := range r.Active {
			if isActive {
				cells[i] = g.active
			}
		}
		labels, drawings = append(labels, r.Label), append(drawings, string(cells))
	}

	width := 0
	for i, label := range labels {
		if runes := []rune(label); len(runes) > longestLabel {
			labels[i] = string(runes[:longestLabel-1]) + g.ellipsis
		}
		width = max(width, len([]rune(labels[i])))
	}

	axis := ""
	for column := 0; column < columns; column += tickEvery {
		axis += fmt.Sprintf("%-*s", tickEvery, strings.Replace(format.Duration(c.Interval*time.Duration(column)), "µ", "u", 1))
	}
	labels, drawings = slices.Insert(labels, 0, ""), slices.Insert(drawings, 0, axis)

	var lines []string
	for i, label := range labels {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("%-*s  %s", width, label, drawings[i]), " "))
	}
	return lines
}

func (s ChartSeries) draw(g glyphs) string {
	most := slices.Max(s.Counts)
	cells := make([]rune, len(s.Counts))
	for i, count := range s.Counts {
		switch {
		case slices.Contains(s.Stalls, i):
			cells[i] = '!'
		case count > 0:
			cells[i] = g.levels[(count*len(g.levels)-1)/most]
		case s.Waiting[i]:
			cells[i] = ' '
		default:
			cells[i] = g.idle
		}
	}
	return string(cells)
}
