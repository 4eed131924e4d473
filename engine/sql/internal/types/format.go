package types

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/zone"
)

// Append is AppendIn for UTC.
func (t Type) Append(dst []byte, v row.Value, binaryFormat bool) []byte {
	return t.AppendIn(nil, dst, v, binaryFormat)
}

// AppendIn appends a value that is not NULL in the text or binary format, for a session in a time zone.
func (t Type) AppendIn(z *zone.Zone, dst []byte, v row.Value, binaryFormat bool) []byte {
	if binaryFormat {
		return t.appendBinary(dst, v)
	}
	switch t {
	case Int2, Int4, Int8:
		return strconv.AppendInt(dst, v.N, 10)
	case Bool:
		return append(dst, "ft"[v.N])
	case Bytea:
		return hex.AppendEncode(append(dst, `\x`...), v.B)
	case Float8:
		return appendFloat(dst, Float(v), 64)
	case Float4:
		return appendFloat(dst, Float(v), 32)
	case UUID:
		return appendUUID(dst, v)
	case LSN:
		return appendLSN(dst, v)
	case Numeric:
		return append(dst, Decimal(v).StringFixed(Scale(v))...)
	case Date, Timestamp, Timestamptz:
		return appendTime(dst, t, v, z)
	case Interval:
		return appendInterval(dst, v)
	}
	return append(dst, v.B...)
}

func (t Type) appendBinary(dst []byte, v row.Value) []byte {
	switch t {
	case Bool:
		return append(dst, byte(v.N))
	case Int2:
		return binary.BigEndian.AppendUint16(dst, uint16(v.N))
	case Int4:
		return binary.BigEndian.AppendUint32(dst, uint32(v.N))
	case Date:
		return binary.BigEndian.AppendUint32(dst, uint32(v.N/Day))
	case Int8, Timestamp, Timestamptz:
		return binary.BigEndian.AppendUint64(dst, uint64(v.N))
	case Float8:
		return binary.BigEndian.AppendUint64(dst, math.Float64bits(Float(v)))
	case Float4:
		return binary.BigEndian.AppendUint32(dst, math.Float32bits(float32(Float(v))))
	case LSN:
		return binary.BigEndian.AppendUint64(dst, LSNOf(v))
	case Interval:
		return appendBinaryInterval(dst, v)
	case JSONB:
		dst = append(dst, jsonbVersion)
	case Numeric:
		return appendBinaryNumeric(dst, v)
	}
	return append(dst, v.B...)
}

// Decode is DecodeIn for UTC.
func (t Type) Decode(data []byte, binaryFormat bool) (row.Value, error) {
	return t.DecodeIn(nil, data, binaryFormat)
}

// DecodeIn reads a value that is not NULL, for a session in a time zone. The result may point into data.
func (t Type) DecodeIn(z *zone.Zone, data []byte, binaryFormat bool) (row.Value, error) {
	if element := ElementOf(t); element != 0 {
		return decodeArray(z, element, data, binaryFormat)
	}
	if binaryFormat {
		return t.decodeBinary(data)
	}
	if IsInteger(t) {
		if n, ok := parseDigits(data); ok {
			return NewInteger(t, n)
		}
	}
	if err := CheckEncoding(data); err != nil {
		return row.Value{}, err
	}
	trimmed := bytes.Trim(data, " \t\n\r\v\f")
	switch t {
	case Int2, Int4, Int8:
		n, err := strconv.ParseInt(string(trimmed), 10, 64)
		if err != nil {
			return row.Value{}, numberError(t, data, err)
		}
		return NewInteger(t, n)
	case Float4, Float8:
		return parseFloat(t, trimmed)
	case UUID:
		return parseUUID(data)
	case LSN:
		return parseLSN(data)
	case JSON, JSONB:
		return parseJSON(t, data)
	case Numeric:
		return parseNumeric(trimmed)
	case Bool:
		return parseBool(trimmed)
	case Bytea:
		return parseBytea(data)
	case Date, Timestamp, Timestamptz:
		return parseTime(t, string(trimmed), z)
	case Interval:
		return parseInterval(string(trimmed))
	case Char:
		return row.Value{Kind: row.Char, B: data}, nil
	}
	return NewText(data), nil
}

// parseDigits is the fast path for integers: 1 to 18 digits and nothing else.
func parseDigits(text []byte) (n int64, ok bool) {
	for _, c := range text {
		if c-'0' > 9 {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return n, len(text) > 0 && len(text) <= 18
}

func (t Type) decodeBinary(data []byte) (row.Value, error) {
	switch size := int(t.Size()); {
	case t == Bytea || t == OIDArray:
		return row.NewBytea(data), nil
	case t == Numeric:
		return decodeBinaryNumeric(data)
	case t == JSONB:
		return decodeBinaryJSONB(data)
	case size <= 0:
		return t.Decode(data, false)
	case size != len(data):
		return row.Value{}, pgerr.New(pgerr.InvalidBinary, "incorrect binary data format: %v has %d bytes, got %d", t, size, len(data))
	}
	n := int64(int8(data[0]))
	for _, b := range data[1:] {
		n = n<<8 | int64(b)
	}
	switch t {
	case Bool:
		return row.NewBool(n != 0), nil
	case Float8:
		return NewFloat(math.Float64frombits(uint64(n))), nil
	case Float4:
		return NewFloat(float64(math.Float32frombits(uint32(n)))), nil
	case UUID:
		return row.Value{Kind: row.UUID, B: data}, nil
	case Interval:
		return DecodeInterval(data), nil
	case LSN:
		return NewLSN(uint64(n)), nil
	case Date:
		return NewDate(n)
	case Timestamp, Timestamptz:
		return newTimestamp(n)
	}
	return NewInteger(t, n)
}

// NewText returns a text value that keeps b.
func NewText(b []byte) row.Value { return row.Value{Kind: row.Text, B: b} }

// CheckEncoding rejects text that is not UTF-8 or has a zero byte.
func CheckEncoding(text []byte) error {
	if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
		return pgerr.New(pgerr.InvalidEncoding, `invalid byte sequence for encoding "UTF8"`)
	}
	return nil
}

func invalidText(t Type, text []byte) error {
	return pgerr.New(pgerr.InvalidText, "invalid input syntax for type %v: %.200q", t, text)
}

func numberError(t Type, text []byte, cause error) error {
	if errors.Is(cause, strconv.ErrRange) {
		return pgerr.New(pgerr.OutOfRange, "value %.200q is out of range for type %v", text, t)
	}
	return invalidText(t, text)
}

func parseBool(text []byte) (row.Value, error) {
	switch s := strings.ToLower(string(text)); {
	case s == "":
	case s == "1", s == "on", strings.HasPrefix("true", s), strings.HasPrefix("yes", s):
		return row.NewBool(true), nil
	case s == "0", s == "of", s == "off", strings.HasPrefix("false", s), strings.HasPrefix("no", s):
		return row.NewBool(false), nil
	}
	return row.Value{}, invalidText(Bool, text)
}

func parseBytea(text []byte) (row.Value, error) {
	if digits, ok := bytes.CutPrefix(text, []byte(`\x`)); ok {
		b, err := hex.AppendDecode(nil, bytes.Join(bytes.Fields(digits), nil))
		if err != nil {
			return row.Value{}, pgerr.New(pgerr.InvalidParameter, "invalid hexadecimal data: %.200q", text)
		}
		return row.NewBytea(b), nil
	}
	var b []byte
	for rest := text; len(rest) > 0; {
		switch {
		case rest[0] != '\\':
			b, rest = append(b, rest[0]), rest[1:]
		case len(rest) > 1 && rest[1] == '\\':
			b, rest = append(b, '\\'), rest[2:]
		default:
			n, err := strconv.ParseUint(string(rest[1:min(4, len(rest))]), 8, 8)
			if err != nil || len(rest) < 4 {
				return row.Value{}, invalidText(Bytea, text)
			}
			b, rest = append(b, byte(n)), rest[4:]
		}
	}
	return row.NewBytea(b), nil
}
