// Package format prints counts, sizes, durations and paragraphs for people.
package format

import (
	"fmt"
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
