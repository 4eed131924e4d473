package types

import (
	"bytes"
	"math"
	"strconv"
	"unicode/utf8"

	"github.com/shopspring/decimal"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Coercion is the context of a cast. Each allows the casts of those before it.
type Coercion uint8

// The contexts.
const (
	Implicit Coercion = iota
	Assignment
	Explicit
)

// CanCast reports whether a value converts between two types in a context.
func CanCast(from, to Type, context Coercion) bool {
	common, related := Common(from, to)
	switch {
	case related && (common == to || CategoryOf(to) == String):
		return true
	case related || CategoryOf(to) == String || IsJSON(from) && IsJSON(to):
		return context >= Assignment
	case CategoryOf(from) == String, from == Int4 && to == Bool, from == Bool && to == Int4:
		return context == Explicit
	}
	return false
}

// Cast is CastIn for UTC.
func Cast(v row.Value, from, to Type) (row.Value, error) { return CastIn(nil, v, from, to) }

// CastIn converts a value between types that CanCast allows, in a time zone.
func CastIn(z *zone.Zone, v row.Value, from, to Type) (row.Value, error) {
	switch {
	case from == to || v.IsNull():
		return v, nil
	case IsInteger(to) && (IsInteger(from) || from == Bool):
		return NewInteger(to, v.N)
	case from == Char && CategoryOf(to) == String:
		return to.Decode(bytes.TrimRight(v.B, " "), false)
	case from == Text || from == Char || from == Varchar || from == Unknown:
		return to.DecodeIn(z, v.B, false)
	case from == Bool:
		return to.Decode(strconv.AppendBool(nil, v.N != 0), false)
	case to == Bool:
		return row.NewBool(v.N != 0), nil
	case to == Timestamptz:
		return toInstant(v, z), nil
	case from == Timestamptz && CategoryOf(to) == Time:
		local, err := newTimestamp(toLocal(v, z).N)
		if err != nil {
			return local, err
		}
		return Cast(local, Timestamp, to)
	case to == Date:
		return row.NewTimestamp(v.N - (v.N%Day+Day)%Day), nil
	case to == Timestamp:
		return v, nil
	case IsInteger(to):
		return roundToInteger(v, from, to)
	case to == Numeric && from == Float8:
		return parseNumeric(strconv.AppendFloat(nil, Float(v), 'g', 15, 64))
	case to == Numeric && from == Float4:
		return parseNumeric(strconv.AppendFloat(nil, Float(v), 'g', 6, 64))
	case to == Float8 && from == Float4:
		return v, nil
	case to == Float4 && from == Float8:
		return roundToReal(Float(v))
	case to == Numeric:
		return NewNumeric(decimal.NewFromInt(v.N), 0)
	case to == Float8 && from != Numeric:
		return NewFloat(float64(v.N)), nil
	}
	return to.Decode(from.AppendIn(z, nil, v, false), false)
}

func roundToInteger(v row.Value, from, to Type) (row.Value, error) {
	if from == Numeric {
		if n := Decimal(v).Round(0).BigInt(); n.IsInt64() {
			return NewInteger(to, n.Int64())
		}
	} else if f := math.RoundToEven(Float(v)); f >= -0x1p63 && f < 0x1p63 {
		return NewInteger(to, int64(f))
	}
	return row.Value{}, outOfRange(to)
}

// Fit applies a column's modifier to a value of its type: it rounds numerics and
// timestamps, and pads char(n). Only an explicit cast truncates characters other than blanks.
func Fit(v row.Value, c Column, context Coercion) (row.Value, error) {
	limit := c.Modifier.Length
	if limit == 0 || v.IsNull() {
		return v, nil
	}
	if CategoryOf(c.Type) == Time {
		return roundTimestamp(v, c.Modifier.Scale)
	}
	if c.Type == Numeric {
		v, err := NewNumeric(Decimal(v), int32(c.Modifier.Scale))
		if _, _, point := splitNumeric(v); point > limit-c.Modifier.Scale {
			err = pgerr.New(pgerr.OutOfRange, "numeric field overflow for type %s", c.TypeName())
		}
		return v, err
	}
	switch length := utf8.RuneCount(v.B); {
	case length > limit:
		end := CharOffset(v.B, int64(limit))
		if context != Explicit && len(bytes.TrimRight(v.B, " ")) > end {
			return v, pgerr.New(pgerr.StringTooLong, "value too long for type %s", c.TypeName())
		}
		v.B = v.B[:end]
	case length == 0 && limit <= len(spaces) && c.Type == Char:
		v.B = spaces[:limit:limit]
	case length < limit && c.Type == Char:
		padded := make([]byte, len(v.B)+limit-length)
		for rest := padded[copy(padded, v.B):]; len(rest) > 0; {
			rest = rest[copy(rest, spaces):]
		}
		v.B = padded
	}
	return v, nil
}

var spaces = bytes.Repeat([]byte{' '}, 256)

// CharOffset returns the length in bytes of the first n characters of text.
func CharOffset(text []byte, n int64) int {
	offset := 0
	for ; n > 0 && offset < len(text); n-- {
		_, size := utf8.DecodeRune(text[offset:])
		offset += size
	}
	return offset
}
