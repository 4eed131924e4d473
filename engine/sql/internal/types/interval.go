package types

import (
	"cmp"
	"encoding/binary"
	"math"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Span is the content of an interval. Its parts stay apart, because months and days differ in length.
type Span struct{ Months, Days, Micros int64 }

const (
	second = int64(1e6)
	minute = 60 * second
	hour   = 60 * minute

	daysPerMonth = 30 // where intervals are compared or divided
	signBit      = 1 << 63
)

func intervalOverflow() error { return pgerr.New(pgerr.DatetimeOverflow, "interval out of range") }

// NewInterval returns an interval. Its bytes are its whole length, so that '1 day' equals
// '24 hours', and its number has the months and days.
func NewInterval(s Span) (row.Value, error) {
	if s.Months != int64(int32(s.Months)) || s.Days != int64(int32(s.Days)) {
		return row.Value{}, intervalOverflow()
	}

	days, micros := s.Months*daysPerMonth+s.Days+s.Micros/Day, s.Micros%Day
	if micros < 0 {
		days, micros = days-1, micros+Day
	}
	length := binary.BigEndian.AppendUint64(make([]byte, 0, row.UUIDSize), uint64(days)^signBit)
	length = binary.BigEndian.AppendUint64(length, uint64(micros))
	return row.Value{Kind: row.UUID, N: s.Months<<32 | int64(uint32(s.Days)), B: length}, nil
}

// SpanOf is the inverse of NewInterval.
func SpanOf(v row.Value) Span {
	s := Span{Months: v.N >> 32, Days: int64(int32(v.N))}
	days := int64(binary.BigEndian.Uint64(v.B)^signBit) - s.Months*daysPerMonth - s.Days
	s.Micros = days*Day + int64(binary.BigEndian.Uint64(v.B[8:]))
	return s
}

func appendBinaryInterval(dst []byte, v row.Value) []byte {
	s := SpanOf(v)
	dst = binary.BigEndian.AppendUint64(dst, uint64(s.Micros))
	dst = binary.BigEndian.AppendUint32(dst, uint32(s.Days))
	return binary.BigEndian.AppendUint32(dst, uint32(s.Months))
}

// DecodeInterval reads the 16 bytes of the binary format, which is also how a table stores an interval.
func DecodeInterval(data []byte) row.Value {
	v, _ := NewInterval(Span{ // 32 bits cannot overflow
		Micros: int64(binary.BigEndian.Uint64(data)),
		Days:   int64(int32(binary.BigEndian.Uint32(data[8:]))),
		Months: int64(int32(binary.BigEndian.Uint32(data[12:]))),
	})
	return v
}

// Plus returns s + count * other.
func (s Span) Plus(count int64, other Span) (Span, error) {
	var overflow error
	add := func(a, b int64) int64 {
		product, err := integerArithmetic(Int8, '*', count, b)
		sum, sumErr := integerArithmetic(Int8, '+', a, product.N)
		if cmp.Or(err, sumErr) != nil {
			overflow = intervalOverflow()
		}
		return sum.N
	}
	s = Span{add(s.Months, other.Months), add(s.Days, other.Days), add(s.Micros, other.Micros)}
	return s, overflow
}

// intervalArithmetic adds or subtracts two intervals, or multiplies or divides one by a double precision.
func intervalArithmetic(op byte, a, b row.Value) (row.Value, error) {
	switch op {
	case '*':
		return scaleInterval(SpanOf(a), func(n int64) float64 { return float64(n) * Float(b) })
	case '/':
		if Float(b) == 0 {
			return row.Value{}, divisionByZero()
		}
		return scaleInterval(SpanOf(a), func(n int64) float64 { return float64(n) / Float(b) })
	}

	sum, err := SpanOf(a).Plus(signOf(op), SpanOf(b))
	if err != nil {
		return row.Value{}, err
	}
	return NewInterval(sum)
}

func signOf(op byte) int64 {
	if op == '-' {
		return -1
	}
	return 1
}

// scaleInterval scales each part. A fraction of a month becomes days, and a fraction of a day time.
// The conversions to float64 keep the compiler from fusing operations, which would round differently on some processors.
func scaleInterval(s Span, scale func(int64) float64) (row.Value, error) {
	const secondsPerDay = float64(Day / second)
	round := func(f float64) float64 { return math.RoundToEven(f*1e6) / 1e6 }

	months, monthFraction := math.Modf(scale(s.Months))
	days, dayFraction := math.Modf(scale(s.Days))
	daysOfMonth, rest := math.Modf(round(monthFraction * daysPerMonth))
	seconds := round((dayFraction + rest) * secondsPerDay)

	carried := math.Trunc(seconds / secondsPerDay)
	seconds -= float64(carried * secondsPerDay)
	days += daysOfMonth + carried
	micros := math.RoundToEven(scale(s.Micros) + float64(seconds*1e6))

	if !(max(math.Abs(months), math.Abs(days), math.Abs(micros)) < 0x1p63) { // or NaN
		return row.Value{}, intervalOverflow()
	}
	return NewInterval(Span{int64(months), int64(days), int64(micros)})
}

// Shift adds an interval to a timestamp, or subtracts it. Months and days follow the clocks of
// the zone, and a day that the new month lacks becomes its last.
func Shift(z *zone.Zone, v row.Value, op byte, interval row.Value) (row.Value, error) {
	s, err := Span{}.Plus(signOf(op), SpanOf(interval))
	const longest = lastDay - firstDay // in days; more could wrap around
	if err != nil || max(s.Months, -s.Months, s.Days, -s.Days, s.Micros/Day, -s.Micros/Day) > longest {
		return newTimestamp(math.MaxInt64)
	}

	if s.Months != 0 {
		local := toTime(toLocal(v, z))
		first := local.AddDate(0, int(s.Months), 1-local.Day())
		daysInMonth := first.AddDate(0, 1, -1).Day()
		v = toInstant(FromTime(first.AddDate(0, 0, min(local.Day(), daysInMonth)-1)), z)
	}
	if _, err := newTimestamp(v.N); err != nil {
		return row.Value{}, err
	}
	if s.Days != 0 {
		v = toInstant(row.NewTimestamp(toLocal(v, z).N+s.Days*Day), z)
	}
	return newTimestamp(v.N + s.Micros)
}
