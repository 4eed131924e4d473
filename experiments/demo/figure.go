package demo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/demo/recording"
)

// columns is the width of a figure over time.
const columns = 58

// Figure is a demo's picture: rows of equal length over one horizontal axis. The
// terminal draws it with block characters and the browser as SVG.
type Figure struct {
	Title  string  `json:"title"`
	Left   string  `json:"left"` // labels of the axis
	Right  string  `json:"right"`
	Rows   []Row   `json:"rows"`
	Legend []State `json:"legend,omitempty"`
	// From and To are set if the axis is simulated time.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// Row is either a bar chart or a strip of states.
type Row struct {
	Label  string    `json:"label"`
	Values []float64 `json:"values,omitempty"`
	Unit   string    `json:"unit,omitempty"`
	Max    float64   `json:"max,omitempty"` // top of the scale, shared by rows with the same unit
	// Summary is the figure that a caption may quote, such as "52 in total".
	Summary string `json:"summary,omitempty"`
	States  []int  `json:"states,omitempty"` // indexes in Figure.Legend
}

// State is an entry of a legend.
type State struct {
	Label string `json:"label"`
	Tone  Tone   `json:"tone"`
}

// Tone selects a state's colour and pattern.
type Tone string

// The tones.
const (
	Good    Tone = "good"
	Bad     Tone = "bad"
	Neutral Tone = "neutral"
)

// timeFigure returns an empty figure whose axis is simulated time.
func timeFigure(title string, from, to time.Duration) Figure {
	return Figure{Title: title, From: from, To: to, Left: formatTime(from), Right: formatTime(to)}
}

// fromZero relabels the axis of a finished timeFigure with the time since its start.
func (f Figure) fromZero() Figure {
	relabelled := timeFigure(f.Title, 0, f.To-f.From)
	relabelled.Rows, relabelled.Legend = f.Rows, f.Legend
	return relabelled
}

// columnStart returns the time at which a column of a timeFigure begins.
func (f *Figure) columnStart(column int) time.Duration {
	return f.From + (f.To-f.From)*time.Duration(column)/columns
}

// addBars adds a bar chart, and rescales the others that have its unit.
func (f *Figure) addBars(label, unit string, values []float64) {
	f.Rows = append(f.Rows, Row{Label: label, Unit: unit, Values: values})
	var top float64
	if unit == "%" {
		top = 100
	}
	for _, row := range f.Rows {
		if row.Unit == unit {
			top = max(top, slices.Max(row.Values))
		}
	}
	for i := range f.Rows {
		if f.Rows[i].Unit == unit {
			f.Rows[i].Max = top
		}
	}
}

// statistic reduces the samples of a period to one number.
type statistic struct {
	format string // of Row.Summary
	of     func(recording.Series) float64
}

var (
	total      = statistic{"%s in total", count}
	peak       = statistic{"at most %s", func(s recording.Series) float64 { return float64(s.Peak().Value) }}
	peakMillis = statistic{"at most %s ms", func(s recording.Series) float64 { return float64(s.Peak().Value) / float64(time.Millisecond) }}
)

func count(s recording.Series) float64 { return float64(len(s)) }

// addSeries adds a bar chart to a timeFigure, with a statistic of each column's samples.
func (f *Figure) addSeries(label, unit string, s recording.Series, stat statistic) {
	values := make([]float64, columns)
	for i := range values {
		values[i] = stat.of(s.Between(f.columnStart(i), f.columnStart(i+1)))
	}
	f.addBars(label, unit, values)
	f.Rows[len(f.Rows)-1].Summary = fmt.Sprintf(stat.format, formatNumber(stat.of(s.Between(f.From, f.To))))
}

// addLevel adds a bar chart to a timeFigure, sampled at the end of each column.
func (f *Figure) addLevel(label, unit string, level func(time.Duration) int64) {
	values := make([]float64, columns)
	for i := range values {
		values[i] = float64(level(f.columnStart(i + 1)))
	}
	f.addBars(label, unit, values)
	f.Rows[len(f.Rows)-1].Summary = "up to " + formatAmount(slices.Max(values), unit)
}

// addCurrentLevel is addLevel for a figure that ends at a step's moment.
func (f *Figure) addCurrentLevel(label, unit string, level func(time.Duration) int64) {
	f.addLevel(label, unit, level)
	f.Rows[len(f.Rows)-1].Summary = "now " + formatAmount(float64(level(f.To)), unit)
}

// addStates adds a strip to a timeFigure. state returns an index in the legend.
func (f *Figure) addStates(label string, state func(time.Duration) int64) {
	states := make([]int, columns)
	for i := range states {
		states[i] = int(state((f.columnStart(i) + f.columnStart(i+1)) / 2))
	}
	f.Rows = append(f.Rows, Row{Label: label, States: states})
}

// during returns a function for addStates that is 1 while a fault is in effect, otherwise 0.
func during(fault recording.Fault) func(time.Duration) int64 {
	return recording.Series{{At: fault.From, Value: 1}, {At: fault.To}}.At
}

// midpoint returns the time halfway through a fault.
func midpoint(fault recording.Fault) time.Duration { return (fault.From + fault.To) / 2 }

// formatTime formats nanoseconds as milliseconds.
func formatTime[T ~int64](ns T) string { return formatNumber(float64(ns)/1e6) + " ms" }

// formatAmount joins a number and its unit.
func formatAmount(v float64, unit string) string {
	if unit == "%" {
		return formatNumber(v) + unit
	}
	return formatNumber(v) + " " + unit
}

// formatNumber keeps three significant digits, or all digits before the point.
func formatNumber(v float64) string {
	if v >= 100 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}
