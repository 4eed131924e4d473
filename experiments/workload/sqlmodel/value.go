package sqlmodel

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
)

// Null stands for NULL in a result row. No generated string equals it.
const Null = "NULL"

type kind uint8

const (
	nullKind kind = iota
	integerKind
	textKind
	listedKind // a type of which the model knows only a sorted list of values
)

// value is a SQL value. The zero value is NULL.
type value struct {
	kind kind
	n    int64  // an integer, or the position of a listed value
	s    string // the text form, except of an integer
}

func integer(n int64) value { return value{kind: integerKind, n: n} }
func text(s string) value   { return value{kind: textKind, s: s} }

func boolean(b bool) value {
	if b {
		return boolType.at(1)
	}
	return boolType.at(0)
}

func (v value) isNull() bool  { return v.kind == nullKind }
func (v value) isTrue() bool  { return v.n == 1 }
func (v value) isFalse() bool { return !v.isNull() && v.n == 0 }

func (v value) String() string {
	switch v.kind {
	case nullKind:
		return Null
	case integerKind:
		return strconv.FormatInt(v.n, 10)
	}
	return v.s
}

// compare orders two values of one type, with NULL last.
func compare(a, b value) int {
	if a.isNull() || b.isNull() {
		return cmp.Compare(b.kind, a.kind)
	}
	return cmp.Or(cmp.Compare(a.n, b.n), strings.Compare(a.s, b.s))
}

// dataType is a column type with the values that the generator uses.
type dataType struct {
	name     string // in a column definition
	cast     string // without a length or precision
	kind     kind
	size     int // bytes of an integer, or most characters of a string
	oid      uint32
	values   []string // in ascending order
	binaries []string // of values, in hexadecimal; nil if they equal the text
	noMinMax bool     // PostgreSQL 15 has no min and max for it
}

var (
	intType      = &dataType{name: "int", cast: "int", kind: integerKind, size: 4}
	integerTypes = []*dataType{intType, intType, {name: "bigint", cast: "bigint", kind: integerKind, size: 8},
		{name: "smallint", cast: "smallint", kind: integerKind, size: 2}}

	strs        = []string{"", "A", "a", "a ", "a\t\\", "a,\"", "ab", "b", "b'a", "é"}
	textType    = &dataType{name: "text", cast: "text", kind: textKind, values: strs}
	varcharType = &dataType{name: "varchar(4)", cast: "varchar", kind: textKind, size: 4, values: strs}

	boolType = listed("boolean", "boolean", 16, "f=00|t=01")
	enumType = listed("mood", "mood", 0, "sad|calm|ok|happy")

	listedTypes = []*dataType{
		boolType, enumType,
		listed("char(3)", "bpchar", 0, "   |a  |a\t |a b|ab |b  "),
		listed("numeric(7,2)", "numeric", 1700, "-10000.00=00010001400000020001|-0.50=0001ffff400000021388|0.00=0000000000000002|"+
			"0.01=0001ffff000000020064|9.99=0002000000000002000926ac|10.00=0001000000000002000a"),
		listed("double precision", "float8", 701, "-Infinity=fff0000000000000|-1.5=bff8000000000000|0=0000000000000000|"+
			"0.1=3fb999999999999a|1e+20=4415af1d78b58c40|Infinity=7ff0000000000000"),
		listed("real", "real", 700, "-2=c0000000|0=00000000|0.1=3dcccccd|1.5=3fc00000|Infinity=7f800000"),
		listed("date", "date", 1082, "1969-12-31=ffffd532|1999-12-31=ffffffff|2000-01-01=00000000|2000-02-29=0000003b|2001-01-01=0000016e"),
		listed("timestamp", "timestamp", 1114, "1999-12-31 23:59:59.999999=ffffffffffffffff|2000-01-01 00:00:00=0000000000000000|"+
			"2000-01-01 00:00:00.5=000000000007a120|2000-01-02 00:00:00=000000141dd76000"),
		listed("timestamptz", "timestamptz", 1184, "1999-12-31 23:59:59+00=fffffffffff0bdc0|2000-01-01 00:00:00+00=0000000000000000|"+
			"2000-01-01 01:00:00+00=00000000d693a400"),
		listed("bytea", "bytea", 17, `\x=|\x00=00|\x0000=0000|\x00ff=00ff|\x01=01|\xff=ff`),
		listed("uuid", "uuid", 2950, "00000000-0000-0000-0000-000000000000=00000000000000000000000000000000|"+
			"00000000-0000-0000-0000-0000000000ff=000000000000000000000000000000ff|7fffffff-0000-4000-8000-000000000001=7fffffff000040008000000000000001|"+
			"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11=a0eebc999c0b4ef8bb6d6bb9bd380a11"),
	}
)

// listed returns a type from a list of the form "text=binary|text=binary".
func listed(name, cast string, oid uint32, list string) *dataType {
	t := &dataType{name: name, cast: cast, kind: listedKind, oid: oid, noMinMax: name == "boolean" || name == "bytea" || name == "uuid"}
	for item := range strings.SplitSeq(list, "|") {
		text, encoded, hasBinary := strings.Cut(item, "=")
		if t.values = append(t.values, text); hasBinary {
			t.binaries = append(t.binaries, encoded)
		}
	}
	return t
}

// at returns the type's value number i. The list of a type other than an integer repeats.
func (t *dataType) at(i int) value {
	switch t.kind {
	case integerKind:
		return integer(int64(i))
	case textKind:
		return text(t.values[i%len(t.values)])
	}
	i %= len(t.values)
	return value{listedKind, int64(i), t.values[i]}
}

func (t *dataType) comparableWith(other *dataType) bool {
	return t == other || t.kind == other.kind && t.kind != listedKind
}

// parse is the inverse of value.String.
func (t *dataType) parse(s string) value {
	switch {
	case s == Null:
		return value{}
	case t.kind == integerKind:
		n, _ := strconv.ParseInt(s, 10, 64) // the replay reports a malformed number
		return integer(n)
	case t.kind == textKind:
		return text(s)
	}
	return value{listedKind, int64(slices.Index(t.values, s)), s}
}

// encode returns a value in the binary or text format of the protocol, or nil for NULL.
func (t *dataType) encode(v value, binaryFormat bool) []byte {
	switch {
	case v.isNull():
		return nil
	case binaryFormat && t.kind == integerKind:
		return binary.BigEndian.AppendUint64(nil, uint64(v.n))[8-t.size:]
	case binaryFormat && t.binaries != nil:
		data, _ := hex.AppendDecode([]byte{}, []byte(t.binaries[v.n])) // the lists are well formed
		return data
	}
	return append([]byte{}, v.String()...)
}

// DecodeBinary returns the text form of a result in the binary format.
func DecodeBinary(oid uint32, data []byte) string {
	const int8OID, int2OID, int4OID = 20, 21, 23
	if size := map[uint32]int{int8OID: 8, int2OID: 2, int4OID: 4}[oid]; size > 0 && size == len(data) {
		n := int64(int8(data[0]))
		for _, b := range data[1:] {
			n = n<<8 | int64(b)
		}
		return strconv.FormatInt(n, 10)
	}
	for _, t := range listedTypes {
		if t.oid != oid {
			continue
		}
		if i := slices.Index(t.binaries, hex.EncodeToString(data)); i >= 0 {
			return t.values[i]
		}
	}
	return string(data)
}

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// mapped returns f of each item.
func mapped[T, U any](items []T, f func(T) U) []U {
	results := make([]U, len(items))
	for i, item := range items {
		results[i] = f(item)
	}
	return results
}

// commaList joins f of each item with commas.
func commaList[T any](items []T, f func(T) string) string {
	return strings.Join(mapped(items, f), ", ")
}

// project returns the values of some columns.
func project(values []value, columns []int) []value {
	return mapped(columns, func(c int) value { return values[c] })
}

func formatRow(fields []string) string { return "(" + strings.Join(fields, ",") + ")" }
func formatValues(row []value) string  { return formatRow(mapped(row, value.String)) }
