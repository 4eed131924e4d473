package types

import (
	"strings"
	"time"

	"github.com/shopspring/decimal"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Extract returns a field of a date, timestamp or interval as a numeric. The zone must be nil except for a timestamptz.
func Extract(z *zone.Zone, name string, t Type, v row.Value) (row.Value, error) {
	unit := findUnit(name)
	var fields map[string]int64
	var clock int64
	var epochMicros decimal.Decimal
	if t == Interval {
		const microsPerYear = 365*Day + Day/4
		s := SpanOf(v)
		years, months := s.Months/12, s.Months%12
		fields = map[string]int64{"day": s.Days, "month": months, "quarter": months/3 + 1, "year": years,
			"decade": years / 10, "century": years / 100, "millennium": years / 1000}

		times := func(n, micros int64) decimal.Decimal { return decimal.NewFromInt(n).Mul(decimal.NewFromInt(micros)) }
		clock, epochMicros = s.Micros, decimal.Sum(times(years, microsPerYear), times(months*daysPerMonth+s.Days, Day), times(s.Micros, 1))
	} else {
		local := toLocal(v, z)
		fields = calendarFields(toTime(local))
		clock, epochMicros = (local.N%Day+Day)%Day, decimal.NewFromInt(v.N+epoch)
	}

	if t != Date {
		fields["hour"], fields["minute"] = clock/hour, clock%hour/minute
	}
	if n, ok := fields[unit.name]; ok {
		return NewNumeric(decimal.NewFromInt(n), 0)
	}

	// Seconds and their parts have all the digits down to microseconds.
	digits, isSeconds := map[string]int32{"second": 6, "millisecond": 3, "microsecond": 0}[unit.name]
	switch {
	case unit.name == "epoch" && t == Date:
		return NewNumeric(epochMicros.Shift(-6), 0)
	case unit.name == "epoch":
		return NewNumeric(epochMicros.Shift(-6), 6)
	case isSeconds && t != Date:
		return NewNumeric(decimal.New(clock%minute, -digits), digits)
	}

	_, ofCalendar := calendarFields(time.Time{})[unit.name]
	return row.Value{}, unitError(unit, t, ofCalendar || unit.name == "julian")
}

func calendarFields(date time.Time) map[string]int64 {
	year, month, weekday := int64(date.Year()), int64(date.Month()), int64(date.Weekday())
	isoYear, week := date.ISOWeek()
	return map[string]int64{"day": int64(date.Day()), "month": month, "quarter": (month + 2) / 3, "year": year,
		"decade": year / 10, "century": (year + 99) / 100, "millennium": (year + 999) / 1000,
		"dow": weekday, "isodow": (weekday+6)%7 + 1, "doy": int64(date.YearDay()), "week": int64(week), "isoyear": int64(isoYear)}
}

// unitError refuses a unit. exists says that PostgreSQL knows the name, although it is no length of time.
func unitError(unit timeUnit, t Type, exists bool) error {
	if exists || unit.length != (Span{}) || strings.HasPrefix(unit.name, "timezone") {
		return pgerr.Unsupported("the unit %.200q of type %v", unit.name, t)
	}
	return pgerr.New(pgerr.InvalidParameter, "unit %.200q not recognized for type %v", unit.name, t)
}

// Truncate returns the start of the unit in which a timestamp lies, or an interval without its smaller parts.
// The zone must be nil except for a timestamptz.
func Truncate(z *zone.Zone, name string, t Type, v row.Value) (row.Value, error) {
	unit := findUnit(name)
	length := unit.length
	if length == (Span{}) || t == Interval && unit.name == "week" {
		return row.Value{}, unitError(unit, t, false)
	}

	if t == Interval {
		switch s := SpanOf(v); {
		case length.Months > 0:
			return NewInterval(Span{Months: s.Months - s.Months%length.Months})
		case length.Days > 0:
			return NewInterval(Span{s.Months, s.Days, 0})
		default:
			return NewInterval(Span{s.Months, s.Days, s.Micros - s.Micros%length.Micros})
		}
	}

	// The first day, 0001-01-01, is a Monday. Weeks, centuries and millennia count from it, and decades from the year 0.
	local := toLocal(v, z)
	elapsed := local.N - firstDay*Day
	switch {
	case length.Micros > 0: // it keeps its offset, even in an hour that the clocks repeat
		return newTimestamp(v.N - elapsed%length.Micros)
	case length.Days > 0:
		local.N -= elapsed % (length.Days * Day)
	default:
		date, origin := toTime(local), 1
		if unit.name == "decade" {
			origin = 0
		}
		months := (date.Year()-origin)*12 + int(date.Month()) - 1
		local = FromTime(time.Date(origin, time.Month(1+months-months%int(length.Months)), 1, 0, 0, 0, 0, time.UTC))
	}
	return newTimestamp(toInstant(local, z).N)
}
