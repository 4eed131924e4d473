package study

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
)

// FormatNumber prints three significant digits, or all digits before the point.
func FormatNumber(v float64) string {
	if math.Abs(v) < 1000 {
		v = describe.Round(v, 3)
	}
	return format.Number(v)
}

// FormatEstimate prints a median with the half-width of its interval: "1,250 ±2.1%".
func FormatEstimate(e stats.Estimate) string {
	switch {
	case e.N == 0:
		return "-"
	case e.N == 1 || e.High == 0:
		return FormatNumber(e.Median)
	case e.Median == 0:
		return "0 ±" + FormatNumber(e.High)
	}
	return FormatNumber(e.Median) + " ±" + percent((e.High-e.Median)/e.Median) + "%"
}

// percent prints the magnitude of a fraction in percent, without the percent sign.
func percent(fraction float64) string {
	if v := math.Abs(100 * fraction); v < 99.95 {
		return strconv.FormatFloat(v, 'f', 1, 64)
	}
	return format.Number(math.Round(math.Abs(100 * fraction)))
}

// largerUnits says from which value on a figure is printed in the next unit.
var largerUnits = map[string]struct {
	name         string
	factor, from float64
}{
	"µs": {"ms", 1000, 1000}, "ms": {"s", 1000, 1000}, "s": {"min", 60, 120}, "min": {"h", 60, 120},
	"bytes": {"kB", 1000, 1000}, "kB": {"MB", 1000, 1000}, "MB": {"GB", 1000, 1000}, "GB": {"TB", 1000, 1000},
	"bytes/txn": {"kB/txn", 1000, 100_000}, "kB/txn": {"MB/txn", 1000, 1000},
	"MiB of WAL": {"GiB of WAL", 1024, 1024},
}

// inNaturalUnit converts a figure to the unit in which it has the fewest digits before the point.
func inNaturalUnit(e stats.Estimate, unit string) (stats.Estimate, string) {
	for {
		larger, ok := largerUnits[unit]
		if !ok || math.Abs(e.Median) < larger.from {
			return e, unit
		}
		e, unit = e.Map(func(v float64) float64 { return v / larger.factor }), larger.name
	}
}

// formatSingle prints three significant digits. With two, 2,660 and 2,840 would not look 7% apart.
func formatSingle(v float64) string { return format.Number(describe.Round(v, 3)) }

// formatQuantity prints a median with its unit: "2.6 min".
func formatQuantity(e stats.Estimate, unit string) string {
	e, unit = inNaturalUnit(e, unit)
	return strings.TrimSpace(formatSingle(e.Median) + " " + unit)
}

// formatFromTo prints two figures of one metric: "from 8,000 to 400 bytes/txn".
func formatFromTo(from, to stats.Estimate, unit string) string {
	first := formatQuantity(from, unit)
	_, fromUnit := inNaturalUnit(from, unit)
	if _, toUnit := inNaturalUnit(to, unit); toUnit == fromUnit {
		first = strings.TrimSuffix(first, " "+fromUnit)
	}
	return "from " + first + " to " + formatQuantity(to, unit)
}

// formatCell prints a median and its interval for a table. unit is "" if the column's header has it.
func formatCell(e stats.Estimate, unit string) string {
	text := formatQuantity(e, unit)
	switch {
	case e.N == 0:
		return "-"
	case e.High == e.Median:
		return text
	case e.Median == 0:
		return "0 ±" + formatQuantity(stats.Estimate{Median: describe.Round(e.High, 2)}, unit)
	}
	margin := 100 * (e.High - e.Median) / math.Abs(e.Median)
	return text + " ±" + formatMargin(margin) + "%"
}

// formatMargin prints the half-width of an interval in percent, and never rounds it to zero.
func formatMargin(margin float64) string {
	if margin < 0.95 {
		return strconv.FormatFloat(max(margin, 0.1), 'f', 1, 64)
	}
	return format.Number(math.Round(describe.Round(margin, 2)))
}

// formatPercent prints the magnitude of a change in percent, with a decimal only if its interval supports one.
func formatPercent(change stats.Estimate) string {
	size := math.Abs(change.Median)
	precise := change.N > 1 && change.High-change.Median < 0.95
	nearlyAll := change.Median > -100 && change.Median < -99 // must not read as 100%
	switch {
	case nearlyAll:
		size = math.Floor(10*size) / 10
	case precise && size < 10:
		size = math.Round(10*size) / 10
	default:
		size = math.Round(describe.Round(size, 3))
	}
	return format.Number(size) + "%"
}

// withSign puts the sign of v before a printed magnitude, unless that is zero.
func withSign(v float64, magnitude string) string {
	switch {
	case magnitude == "0" || magnitude == "0%":
		return magnitude
	case v < 0:
		return "-" + magnitude
	}
	return "+" + magnitude
}

// formatDifference prints a paired difference as a percentage of the baseline, or
// in the metric's unit if the baseline is 0.
func formatDifference(s Summary, unit string) string {
	d := *cmp.Or(s.Change, s.Difference)
	size, margin := formatPercent(d), formatMargin(d.High-d.Median)
	if s.Change == nil {
		size = formatQuantity(stats.Estimate{Median: math.Abs(d.Median)}, unit)
		margin = formatQuantity(stats.Estimate{Median: describe.Round(d.High-d.Median, 2)}, unit)
	}

	if s.Change != nil && !strings.Contains(size, ".") && size != "0%" { // the rounding of size may exceed a small margin
		margin = formatMargin(max(d.High-d.Median, 1))
	}

	text := withSign(d.Median, size)
	switch {
	case d.Low == 0 && d.High == 0:
		return "same"
	case d.High == d.Median:
		return text
	case !d.Excludes(0), text == "0%":
		text = "~" + text
	}

	asymmetric := d.High-d.Low > 10 && d.High-d.Median > 1.2*(d.Median-d.Low)
	// The interval of a ratio is wider above its median, and both figures are rounded. The
	// margin can therefore seem to reach zero when it does not.
	seemsToIncludeZero := text[0] != '~' && (d.High-d.Median > 0.9*math.Abs(d.Median) || strings.TrimSuffix(size, "%") == margin)
	if s.Change != nil && (asymmetric || seemsToIncludeZero) {
		return fmt.Sprintf("%s [%s,%s]", text, formatBound(d.Low), formatBound(d.High))
	}
	return text + " ±" + margin
}

// formatBound prints an end of an interval with its sign, and never rounds it to zero.
func formatBound(v float64) string {
	return withSign(v, format.Number(describe.Round(math.Abs(v), 2)))
}
