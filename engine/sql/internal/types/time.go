package types

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Day is the length of a day. Dates and timestamps count microseconds since 2000-01-01 UTC.
const Day int64 = 86400e6

const (
	epoch    = 10957 * Day // in Unix time
	firstDay = -730119     // 0001-01-01
	lastDay  = 2921939     // 9999-12-31
)

// FromTime returns t as a timestamp.
func FromTime(t time.Time) row.Value { return row.NewTimestamp(t.UnixMicro() - epoch) }

// toTime returns a date or timestamp as a time in UTC.
func toTime(v row.Value) time.Time { return time.UnixMicro(v.N + epoch).UTC() }

// NewDate returns the date that many days after 2000-01-01.
func NewDate(days int64) (row.Value, error) {
	return newTimestamp(min(max(days, firstDay-1), lastDay+1) * Day)
}

func newTimestamp(micros int64) (row.Value, error) {
	if micros < firstDay*Day || micros >= (lastDay+1)*Day {
		return row.Value{}, pgerr.New(pgerr.DatetimeOverflow, "date or timestamp is outside the years 1 to 9999")
	}
	return row.NewTimestamp(micros), nil
}

// MaxTimePrecision is the most digits that a timestamp has after the seconds.
const MaxTimePrecision = 6

// roundTimestamp keeps so many digits after the seconds. Halves round away from the year 2000, as in PostgreSQL.
func roundTimestamp(v row.Value, digits int) (row.Value, error) {
	unit := int64(math.Pow10(MaxTimePrecision - digits))
	if v.N < 0 {
		return newTimestamp((v.N - unit/2) / unit * unit)
	}
	return newTimestamp((v.N + unit/2) / unit * unit)
}

func offsetAt(z *zone.Zone, micros int64) int64 {
	return z.Offset(toTime(row.NewTimestamp(micros))).Microseconds()
}

// toLocal returns what the clocks of a zone read at an instant.
func toLocal(instant row.Value, z *zone.Zone) row.Value {
	return row.NewTimestamp(instant.N + offsetAt(z, instant.N))
}

// toInstant returns when the clocks of a zone read a local time. As in PostgreSQL, a time
// that they skip has the offset from before the change, and one that they repeat the offset from after it.
func toInstant(local row.Value, z *zone.Zone) row.Value {
	offset := offsetAt(z, local.N+Day)
	if offsetAt(z, local.N-offset) != offset {
		offset = offsetAt(z, local.N-Day)
	}
	return row.NewTimestamp(local.N - offset)
}

// LocalBound returns a local time that compares with all others as the instant compares with
// their instants. There is none if the clocks change at about that time.
func LocalBound(instant row.Value, z *zone.Zone) (local row.Value, ok bool) {
	return toLocal(instant, z), offsetAt(z, instant.N-Day) == offsetAt(z, instant.N+Day)
}

func appendTime(dst []byte, t Type, v row.Value, z *zone.Zone) []byte {
	const layout = time.DateTime + ".999999"
	switch t {
	case Date:
		return toTime(v).AppendFormat(dst, time.DateOnly)
	case Timestamp:
		return toTime(v).AppendFormat(dst, layout)
	}

	offset := z.Offset(toTime(v))
	local, era := toTime(v).Add(offset), ""
	if local.Year() == 0 { // the first hours of the year 1, west of Greenwich
		local, era = local.AddDate(1, 0, 0), " BC"
	}
	return append(zone.AppendOffset(local.AppendFormat(dst, layout), offset), era...)
}

var timePattern = regexp.MustCompile(`(?i)^(\d{4})-(\d\d?)-(\d\d?)` + // date
	`(?:(?:T| +)(\d\d?):(\d\d?)(?::(\d\d?)(\.\d*)?)?(?: *([AP]M))?)?` + // time
	` *(Z|UTC|GMT|([+-])(\d\d?)(?::?(\d\d)(?::(\d\d))?)?)?$`) // zone

var (
	// otherDate matches a date in one of otherDateLayouts, and the rest of the input.
	otherDate        = regexp.MustCompile(`(?i)^(\d{8}|\d+/\d+/\d+|[a-z]+ \d\d?,? \d{4}|\d\d? [a-z]+ \d{4})([ T].*)?$`)
	otherDateLayouts = [...]string{"20060102", "2006/1/2", "1/2/2006", "January 2 2006", "Jan 2 2006", "2 January 2006", "2 Jan 2006"}
	// mayBeTime matches at least every date and timestamp that PostgreSQL accepts.
	mayBeTime = regexp.MustCompile(`(?is)\d\D+\d|\d{5}|j\d|epoch|infinity|now|today|tomorrow|yesterday`)
)

// isoDate rewrites the date at the start of text in ISO 8601, if it has another common layout.
func isoDate(text string) string {
	if match := otherDate.FindStringSubmatch(text); match != nil {
		for _, layout := range otherDateLayouts {
			if date, err := time.Parse(layout, strings.Replace(match[1], ",", "", 1)); err == nil {
				return date.Format(time.DateOnly) + match[2]
			}
		}
	}
	return text
}

func parseTime(t Type, text string, z *zone.Zone) (row.Value, error) {
	match := timePattern.FindStringSubmatch(text)
	if match == nil {
		match = timePattern.FindStringSubmatch(isoDate(text))
	}
	switch {
	case match == nil && mayBeTime.MatchString(text):
		return row.Value{}, pgerr.Unsupported("the format of the %v %.200q", t, text).WithHint("Use ISO 8601, such as 2024-02-29 13:45:00+01.")
	case match == nil:
		return row.Value{}, pgerr.New(pgerr.InvalidDatetime, "invalid input syntax for type %v: %.200q", t, text)
	}
	field := func(i int) int {
		n, _ := strconv.Atoi(match[i]) // an absent field is 0
		return n
	}
	seconds := func(i int) int64 { return int64(field(i)*3600+field(i+1)*60+field(i+2)) * 1e6 }
	date := time.Date(field(1), time.Month(field(2)), field(3), 0, 0, 0, 0, time.UTC)
	fraction, _ := strconv.ParseFloat("0"+match[7], 64)
	clock := seconds(4) + int64(math.RoundToEven(fraction*1e6))
	if match[8] != "" && field(4) == 12 {
		clock -= Day / 2
	}
	if strings.EqualFold(match[8], "PM") {
		clock += Day / 2
	}
	if int(date.Month()) != field(2) || clock > Day || field(5) > 59 || field(6) > 60 || match[8] != "" && field(4) > 12 {
		return row.Value{}, pgerr.New(pgerr.DatetimeOverflow, "date/time field value out of range: %q", text)
	}
	if field(11) > 15 || field(12) > 59 || field(13) > 59 {
		return row.Value{}, pgerr.New(pgerr.InvalidZoneOffset, "time zone displacement out of range: %q", text)
	}
	switch {
	case t == Date:
		clock = 0
	case t == Timestamptz && match[9] == "":
		return newTimestamp(toInstant(row.NewTimestamp(FromTime(date).N+clock), z).N)
	case t == Timestamptz && match[10] == "-":
		clock += seconds(11)
	case t == Timestamptz:
		clock -= seconds(11)
	}
	return newTimestamp(FromTime(date).N + clock)
}
