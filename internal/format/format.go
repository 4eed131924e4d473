// Package format prints numbers, sizes, durations, bars and paragraphs for people.
package format

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

type integer interface{ ~int | ~int64 | ~uint64 }

// Count groups the digits of n: 34,511.
func Count[T integer](n T) string {
	s := fmt.Sprintf("%d", n)
	first := strings.Count(s, "-") // index of the first digit
	for i := len(s) - 3; i > first; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Plural returns a count with its noun: "1 seed", "2,000 seeds".
func Plural[T integer](n T, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return Count(n) + " " + noun + "s"
}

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
		return Count(int64(math.RoundToEven(v)))
	case a >= 1e15 || a < 1e-4:
		return strconv.FormatFloat(v, 'g', 4, 64)
	}
	whole := 1 + int(math.Floor(math.Log10(a))) // digits before the point; not above 0: zeros behind it
	return Decimal(v, 4-whole)
}

// Decimal rounds v to a positive number of decimal places, and drops the zeros at their end.
func Decimal(v float64, places int) string {
	return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(v, 'f', places, 64), "0"), ".")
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

// Duration rounds d to three or four significant digits: 1.01s, 38.59ms, 250ms.
func Duration(d time.Duration) string {
	for _, unit := range []time.Duration{time.Hour, time.Second, time.Millisecond, time.Microsecond} {
		if d >= 100*unit {
			return d.Round(unit).String()
		}
		if d >= unit {
			return d.Round(unit / 100).String()
		}
	}
	return d.String()
}

// Bytes prints a size in the largest unit that divides it: 8KiB, 1000.
func Bytes(n int64) string {
	units := []string{"", "KiB", "MiB", "GiB", "TiB"}
	for n != 0 && n%1024 == 0 && len(units) > 1 {
		n, units = n/1024, units[1:]
	}
	return strconv.FormatInt(n, 10) + units[0]
}

// Bar draws value as a row of glyphs, on a scale where full takes width glyphs. It rounds
// up, so that every positive value is visible.
func Bar[T int | float64](glyph string, value, full T, width int) string {
	if value > 0 && full > 0 {
		length := math.Ceil(float64(value) * float64(width) / float64(full))
		return strings.Repeat(glyph, min(int(length), width))
	}
	return ""
}

// Capitalize makes the first letter of an English sentence upper case.
func Capitalize(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}

// List joins words as a sentence does: "a", "a and b", "a, b and c".
func List(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	last := len(words) - 1
	return strings.Join(words[:last], ", ") + " and " + words[last]
}

// CSVText puts an apostrophe before text that a spreadsheet would run as a formula.
func CSVText(s string) string {
	if strings.IndexAny(s, "\t\r") == 0 || strings.IndexAny(strings.TrimSpace(s), "=+-@") == 0 {
		return "'" + s
	}
	return s
}

// Ungrouped undoes Count. Any other text is returned unchanged.
func Ungrouped(text string) string {
	if n, err := strconv.ParseUint(strings.ReplaceAll(text, ",", ""), 10, 64); err == nil && Count(n) == text {
		return fmt.Sprint(n)
	}
	return text
}
