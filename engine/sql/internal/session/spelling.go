package session

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

func onOff(on bool) string {
	if on {
		return "on"
	}
	return "off"
}

func spellBool(value string) (string, bool) {
	v, err := types.Bool.Decode([]byte(value), false)
	return onOff(v.N != 0), err == nil
}

func spellCommitLevel(value string) (string, bool) {
	if lower := strings.ToLower(value); lower == "local" || lower == "remote_write" || lower == "remote_apply" {
		return lower, true
	}
	return spellBool(value)
}

func spellZone(value string) (string, bool) {
	z, err := zone.LoadSetting(value)
	return z.Name(), err == nil
}

// spellName truncates a value to the length of an identifier and hides bytes that are not printable ASCII.
func spellName(value string) (string, bool) {
	name := []byte(value[:min(len(value), 63)])
	for i, c := range name {
		if c < ' ' || c > '~' {
			name[i] = '?'
		}
	}
	return string(name), true
}

var punctuation = regexp.MustCompile(`[^0-9A-Za-z]`)

// spellEncoding ignores punctuation, as PostgreSQL does. asyncpg sends 'utf-8' with the quotes.
func spellEncoding(value string) (string, bool) { return punctuation.ReplaceAllString(value, ""), true }

func spellList(value string) (string, bool) { return strings.ReplaceAll(value, " ", ""), true }

func spellMessageLevel(value string) (string, bool) {
	if strings.EqualFold(value, "debug") {
		return "debug2", true
	}
	return value, true
}

var (
	timeoutPattern = regexp.MustCompile(`^\s*(.*?)\s*(us|ms|s|min|h|d)?\s*$`)
	timeUnits      = [...]struct {
		name   string
		length time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"min", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond}, {"us", time.Microsecond}}
)

// parseTimeout reads a number with an optional unit, and rounds it to milliseconds.
func parseTimeout(value string) (timeout time.Duration, valid bool) {
	match := timeoutPattern.FindStringSubmatch(value)
	if match == nil || strings.Contains(value, "_") {
		return 0, false
	}
	number, err := strconv.ParseFloat(match[1], 64)
	if n, notInteger := strconv.ParseInt(match[1], 0, 64); notInteger == nil { // may be octal or hexadecimal
		number, err = float64(n), nil
	}
	for i, unit := range timeUnits {
		if unit.name == match[2] { // a fraction is rounded to the next smaller unit
			smaller := timeUnits[min(i+1, len(timeUnits)-1)].length
			number = math.RoundToEven(number*float64(unit.length/smaller)) * float64(smaller) / float64(time.Millisecond)
		}
	}
	if number = math.RoundToEven(number); err != nil || !(number >= 0 && number <= math.MaxInt32) {
		return 0, false
	}
	return time.Duration(number) * time.Millisecond, true
}

// spellTimeout prints a timeout in the largest unit that divides it.
func spellTimeout(value string) (string, bool) {
	timeout, valid := parseTimeout(value)
	for _, unit := range timeUnits {
		if timeout > 0 && timeout%unit.length == 0 {
			return strconv.FormatInt(int64(timeout/unit.length), 10) + unit.name, true
		}
	}
	return "0", valid
}
