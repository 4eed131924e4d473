package types

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"github.com/shopspring/decimal"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
)

// Limits of a numeric.
const (
	MaxDigits = 1000  // before the decimal point, in a declared precision, and after the point of a quotient
	MaxScale  = 16383 // digits after the decimal point, as in PostgreSQL
)

// A numeric keeps its display scale in Value.N. Value.B sorts like the number: two
// bytes for the position of the decimal point, the significant digits, and a zero
// byte, all inverted if the number is negative.
const (
	zeroMarker = 0x80 // the only byte of zero
	pointBias  = 0xC000
)

// NewNumeric rounds d to scale decimal places.
func NewNumeric(d decimal.Decimal, scale int32) (row.Value, error) {
	scale = min(scale, MaxScale)
	d = d.Round(scale)
	v := row.Value{Kind: row.Bytea, N: int64(max(scale, 0))}
	if d.IsZero() {
		v.B = []byte{zeroMarker}
		return v, nil
	}
	digits := strings.TrimPrefix(d.Coefficient().String(), "-")
	point := len(digits) + int(d.Exponent())
	if point > MaxDigits {
		return row.Value{}, outOfRange(Numeric)
	}
	v.B = binary.BigEndian.AppendUint16(make([]byte, 0, len(digits)+3), uint16(pointBias+point))
	v.B = append(append(v.B, strings.TrimRight(digits, "0")...), 0)
	if d.IsNegative() {
		invert(v.B)
	}
	return v, nil
}

func invert(b []byte) {
	for i := range b {
		b[i] = ^b[i]
	}
}

// splitNumeric returns the parts of v = ±0.digits × 10^point.
func splitNumeric(v row.Value) (negative bool, digits string, point int) {
	b := v.B
	if len(b) < 3 {
		return false, "", 0
	}
	if negative = b[0] < zeroMarker; negative {
		b = bytes.Clone(b)
		invert(b)
	}
	return negative, string(b[2 : len(b)-1]), int(binary.BigEndian.Uint16(b)) - pointBias
}

// Decimal returns the number in a numeric value.
func Decimal(v row.Value) decimal.Decimal {
	negative, digits, point := splitNumeric(v)
	var n big.Int
	n.SetString("0"+digits, 10)
	if negative {
		n.Neg(&n)
	}
	return decimal.NewFromBigInt(&n, int32(point-len(digits)))
}

// Scale returns the number of decimal places that a numeric value shows.
func Scale(v row.Value) int32 { return int32(v.N) }

var (
	numericPattern   = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$`)
	nonFinitePattern = regexp.MustCompile(`(?i)^(nan|[+-]?inf(inity)?)$`)
)

func nonFiniteNumeric() error { return pgerr.Unsupported("NaN or infinity as a numeric") }

func parseNumeric(text []byte) (row.Value, error) {
	switch {
	case len(text) > 2*MaxScale:
		return row.Value{}, outOfRange(Numeric)
	case nonFinitePattern.Match(text):
		return row.Value{}, nonFiniteNumeric()
	case !numericPattern.Match(text):
		return row.Value{}, invalidText(Numeric, text)
	}

	// decimal.NewFromString accepts fewer decimal places than MaxScale.
	mantissa, exponentText, _ := strings.Cut(strings.ToLower(string(text)), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	exponent, err := strconv.ParseInt(cmp.Or(exponentText, "0"), 10, 32)
	exponent -= int64(len(fraction))
	if strings.Trim(mantissa, "+-0.") == "" { // zero has no digits before the point, whatever its exponent
		exponent = min(exponent, 0)
	}
	if err != nil || exponent > MaxDigits || exponent < -MaxScale {
		return row.Value{}, outOfRange(Numeric)
	}

	var digits big.Int
	digits.SetString(whole+fraction, 10)
	return NewNumeric(decimal.NewFromBigInt(&digits, int32(exponent)), int32(max(0, -exponent)))
}

// base10000 returns v's digits in PostgreSQL's base, and the power of the first.
func base10000(v row.Value) (groups []uint16, weight int) {
	_, digits, point := splitNumeric(v)
	if digits == "" {
		return nil, 0
	}
	padding := -point & 3
	for rest := "000"[:padding] + digits + "000"; len(rest) >= 4; rest = rest[4:] {
		group, _ := strconv.Atoi(rest[:4])
		groups = append(groups, uint16(group))
	}
	return groups, (point+padding)/4 - 1
}

const binaryNegative = 0x4000

func appendBinaryNumeric(dst []byte, v row.Value) []byte {
	groups, weight := base10000(v)
	var sign uint16
	if v.B[0] < zeroMarker {
		sign = binaryNegative
	}
	for _, word := range append([]uint16{uint16(len(groups)), uint16(weight), sign, uint16(v.N)}, groups...) {
		dst = binary.BigEndian.AppendUint16(dst, word)
	}
	return dst
}

func decodeBinaryNumeric(data []byte) (row.Value, error) {
	word := func(i int) int { return int(binary.BigEndian.Uint16(data[2*i:])) }
	if len(data) < 8 || len(data) != 8+2*word(0) {
		return row.Value{}, pgerr.New(pgerr.InvalidBinary, "invalid length of a binary numeric")
	}
	count, weight, sign, scale := word(0), int(int16(word(1))), word(2), word(3)
	switch {
	case sign&^binaryNegative != 0:
		return row.Value{}, nonFiniteNumeric()
	case weight > MaxDigits || max(2*count, -2*weight, scale) > MaxScale:
		return row.Value{}, outOfRange(Numeric)
	}
	var d decimal.Decimal
	for i := range count {
		if word(4+i) > 9999 {
			return row.Value{}, pgerr.New(pgerr.InvalidBinary, "invalid digit in a binary numeric")
		}
		d = d.Add(decimal.New(int64(word(4+i)), int32(4*(weight-i))))
	}
	if sign == binaryNegative {
		d = d.Neg()
	}
	return NewNumeric(d.Truncate(int32(scale)), int32(scale))
}

func numericArithmetic(op byte, a, b row.Value) (row.Value, error) {
	x, y, scale := Decimal(a), Decimal(b), max(Scale(a), Scale(b))
	switch {
	case op == '+':
		return NewNumeric(x.Add(y), scale)
	case op == '-':
		return NewNumeric(x.Sub(y), scale)
	case op == '*':
		return NewNumeric(x.Mul(y), Scale(a)+Scale(b))
	case y.IsZero():
		return row.Value{}, divisionByZero()
	case op == '%':
		return NewNumeric(x.Mod(y), scale)
	}
	// Like PostgreSQL, estimate the quotient's size and keep at least 16 significant digits.
	dividend, weight := base10000(a)
	divisor, divisorWeight := base10000(b)
	if weight -= divisorWeight; len(dividend) == 0 || dividend[0] <= divisor[0] {
		weight--
	}
	scale = min(max(scale, int32(16-4*weight)), MaxDigits)
	return NewNumeric(x.DivRound(y, scale), scale)
}
