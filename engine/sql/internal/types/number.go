package types

import (
	"bytes"
	"math"
	"strconv"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
)

// NewInteger returns n as a value of an integer type.
func NewInteger(t Type, n int64) (row.Value, error) {
	switch {
	case t == Int8:
		return row.NewInt8(n), nil
	case n != int64(int32(n)), t == Int2 && n != int64(int16(n)):
		return row.Value{}, outOfRange(t)
	}
	return row.NewInt4(int32(n)), nil
}

func outOfRange(t Type) error { return pgerr.New(pgerr.OutOfRange, "%v out of range", t) }

func divisionByZero() error { return pgerr.New(pgerr.DivisionByZero, "division by zero") }

// NewFloat encodes f as an integer of the same order. NaN is the largest value,
// and negative zero becomes zero.
func NewFloat(f float64) row.Value {
	if math.IsNaN(f) {
		f = math.NaN()
	}
	n := int64(math.Float64bits(math.Abs(f)))
	if f < 0 {
		n = -n
	}
	return row.NewInt8(n)
}

// Float is the inverse of NewFloat.
func Float(v row.Value) float64 {
	if v.N < 0 {
		return -math.Float64frombits(uint64(-v.N))
	}
	return math.Float64frombits(uint64(v.N))
}

func parseFloat(t Type, text []byte) (row.Value, error) {
	f, err := strconv.ParseFloat(string(text), 8*int(t.Size()))
	if mantissa, _, _ := bytes.Cut(bytes.ToLower(text), []byte("e")); err == nil && f == 0 && bytes.ContainsAny(mantissa, "123456789") {
		err = strconv.ErrRange // underflow
	}
	if err != nil || bytes.ContainsRune(text, '_') {
		return row.Value{}, numberError(t, text, err)
	}
	return NewFloat(f), nil
}

func appendFloat(dst []byte, f float64, bits int) []byte {
	smallest, limit := 1e-4, 1e15 // of the numbers that are printed without an exponent
	if bits == 32 {
		smallest, limit = float64(float32(smallest)), 1e6
	}
	switch size := math.Abs(f); {
	case math.IsInf(f, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(f, -1):
		return append(dst, "-Infinity"...)
	case size >= limit || size < smallest && f != 0:
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}

// Arithmetic applies one of + - * / % to two numbers of type t that are not NULL.
func Arithmetic(t Type, op byte, a, b row.Value) (row.Value, error) {
	switch t {
	case Numeric:
		return numericArithmetic(op, a, b)
	case Interval:
		return intervalArithmetic(op, a, b)
	case Float4:
		v, err := floatArithmetic(op, Float(a), Float(b))
		if err != nil {
			return v, err
		}
		return roundToReal(Float(v))
	case Float8:
		return floatArithmetic(op, Float(a), Float(b))
	}
	return integerArithmetic(t, op, a.N, b.N)
}

func integerArithmetic(t Type, op byte, a, b int64) (row.Value, error) {
	var n int64
	var overflow bool
	switch {
	case op == '+':
		n = a + b
		overflow = (n > a) != (b > 0)
	case op == '-':
		n = a - b
		overflow = (n < a) != (b > 0)
	case op == '*':
		n = a * b
		overflow = a != 0 && (n/a != b || a == -1 && b == math.MinInt64)
	case b == 0:
		return row.Value{}, divisionByZero()
	case op == '/':
		n = a / b
		overflow = a == math.MinInt64 && b == -1
	default:
		n = a % b
	}
	if overflow {
		return row.Value{}, outOfRange(t)
	}
	return NewInteger(t, n)
}

func floatArithmetic(op byte, a, b float64) (row.Value, error) {
	var f float64
	switch {
	case op == '+':
		f = a + b
	case op == '-':
		f = a - b
	case op == '*':
		f = a * b
	case b == 0 && !math.IsNaN(a):
		return row.Value{}, divisionByZero()
	default:
		f = a / b
	}
	underflow := f == 0 && a != 0 && b != 0 && (op == '*' || op == '/')
	if (math.IsInf(f, 0) || underflow) && !math.IsInf(a, 0) && !math.IsInf(b, 0) {
		return row.Value{}, outOfRange(Float8)
	}
	return NewFloat(f), nil
}
