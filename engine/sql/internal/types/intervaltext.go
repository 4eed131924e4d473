package types

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
)

// timeUnit is a unit of an interval's text, and a field of extract and date_trunc.
type timeUnit struct {
	name, otherNames string
	length           Span
}

var timeUnits = [...]timeUnit{
	{"microsecond", "us usec usecs useconds microseconds", Span{Micros: 1}},
	{"millisecond", "ms msec msecs mseconds milliseconds", Span{Micros: second / 1000}},
	{"second", "s sec secs seconds", Span{Micros: second}},
	{"minute", "m min mins minutes", Span{Micros: minute}},
	{"hour", "h hr hrs hours", Span{Micros: hour}},
	{"day", "d days", Span{Days: 1}},
	{"week", "w weeks", Span{Days: 7}},
	{"month", "mon mons months", Span{Months: 1}},
	{"quarter", "qtr", Span{Months: 3}},
	{"year", "y yr yrs years", Span{Months: 12}},
	{"decade", "dec decs decades", Span{Months: 120}},
	{"century", "c cent centuries", Span{Months: 1200}},
	{"millennium", "mil mils millennia millenniums", Span{Months: 12000}},
}

// findUnit returns the unit of a name. That of an unknown name has only the name, in lower case.
func findUnit(name string) timeUnit {
	name = strings.ToLower(name)
	for _, u := range timeUnits {
		if name == u.name || slices.Contains(strings.Fields(u.otherNames), name) {
			return u
		}
	}
	return timeUnit{name: name}
}

// appendInterval writes the IntervalStyle postgres, such as "-1 days +02:03:00".
func appendInterval(dst []byte, v row.Value) []byte {
	s := SpanOf(v)
	var parts []string
	plus := "" // a positive part has a sign if it follows a negative one
	for i, n := range [...]int64{s.Months / 12, s.Months % 12, s.Days} {
		unit := [...]string{"year", "mon", "day"}[i]
		if n != 1 {
			unit += "s"
		}
		if n < 0 {
			parts, plus = append(parts, fmt.Sprint(n, " ", unit)), "+"
		} else if n > 0 {
			parts, plus = append(parts, fmt.Sprint(plus, n, " ", unit)), ""
		}
	}

	if s.Micros != 0 || parts == nil {
		sign, hours, rest := plus, s.Micros/hour, s.Micros%hour
		if s.Micros < 0 {
			sign, hours, rest = "-", -hours, -rest
		}
		parts = append(parts, fmt.Sprintf("%s%02d:%s", sign, hours, toTime(row.NewTimestamp(rest)).Format("04:05.999999")))
	}
	return append(dst, strings.Join(parts, " ")...)
}

var (
	// intervalField matches a number with its unit, if any.
	intervalField = regexp.MustCompile(`^[\s,]*([-+]?)\s*(\d+|\B)(\.\d*)?\s*([a-z]*)`)
	intervalClock = regexp.MustCompile(`(?:(\d)\s+|^|\s)([-+]?)(\d+):([0-5]?\d)(?::([0-5]?\d(?:\.\d*)?))?(?:\s|$)`)
	intervalISO   = regexp.MustCompile(`^P((?:[-.\d]+[YMWD])*)(?:T((?:[-.\d]+[HMS])+))?$`)
)

// withUnits rewrites ISO 8601 and a time such as "3 04:05:06" as numbers with units.
func withUnits(text string) string {
	if iso := intervalISO.FindStringSubmatch(text); iso != nil {
		text = strings.ReplaceAll(iso[1], "M", "mon") + iso[2]
	}
	text = strings.ToLower(strings.TrimPrefix(text, "@"))

	return intervalClock.ReplaceAllStringFunc(text, func(clock string) string {
		part := intervalClock.FindStringSubmatch(clock)
		if part[1] != "" { // the last digit of a number without a unit
			part[1] += " days"
		}
		return fmt.Sprintf("%s %[2]s%[3]s h %[2]s%[4]s m %[2]s0%[5]s s ", part[1], part[2], part[3], part[4], part[5])
	})
}

func parseInterval(text string) (row.Value, error) {
	rest, ago := strings.CutSuffix(strings.TrimSpace(withUnits(text)), "ago")
	var total Span
	var seen []timeUnit
	for rest = strings.TrimSpace(rest); rest != "" || seen == nil; {
		field := intervalField.FindStringSubmatch(rest)
		if field == nil || field[2] == "" && len(field[3]) < 2 {
			return row.Value{}, invalidInterval(text)
		}
		if rest = rest[len(field[0]):]; field[4] == "" && rest != "" {
			return row.Value{}, pgerr.Unsupported("the format of the interval %.200q", text).WithHint("Name the units, as in 1 day 2 hours.")
		} else if field[4] == "" {
			field[4] = "s"
		}

		unit := findUnit(field[4])
		if unit.length == (Span{}) || unit.name == "quarter" || slices.Contains(seen, unit) {
			return row.Value{}, invalidInterval(text)
		}
		seen = append(seen, unit)

		whole, rangeErr := strconv.ParseInt(field[1]+"0"+field[2], 10, 64)
		fraction, _ := strconv.ParseFloat(field[1]+"0"+field[3], 64) // the pattern has checked it
		var err error
		if total, err = total.Plus(whole, unit.length); err == nil {
			total, err = total.Plus(1, unit.length.fraction(fraction))
		}
		if err != nil || rangeErr != nil || total.Days != int64(int32(total.Days)) {
			return row.Value{}, pgerr.New(pgerr.IntervalFieldOverflow, "interval field value out of range: %.200q", text)
		}
	}

	if ago {
		total = Span{-total.Months, -total.Days, -total.Micros}
	}
	return NewInterval(total)
}

func invalidInterval(text string) error {
	return pgerr.New(pgerr.InvalidDatetime, "invalid input syntax for type interval: %.200q", text)
}

// fraction returns a part of a unit. That of a year is whole months, and that of a month or week is days and time.
func (s Span) fraction(f float64) Span {
	if s.Months > 1 {
		return Span{Months: int64(math.RoundToEven(f * float64(s.Months)))}
	}
	days, rest := math.Modf(f * float64(s.Months*daysPerMonth+s.Days))
	return Span{Days: int64(days), Micros: int64(math.RoundToEven(rest*float64(Day)) + math.RoundToEven(f*float64(s.Micros)))}
}
