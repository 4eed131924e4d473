// Package types defines the SQL data types, their text and binary formats, and casts.
//
// Every value is a row.Value chosen so that row.Compare gives the SQL order. The
// engine's indexes therefore serve types that it does not know.
package types

import (
	"fmt"
	"strings"

	"tornpage/engine/row"
)

// Type is a data type, identified by its PostgreSQL OID.
type Type uint32

// The supported types.
const (
	Bool        Type = 16
	Bytea       Type = 17
	Int8        Type = 20
	Int2        Type = 21
	Int4        Type = 23
	Text        Type = 25
	JSON        Type = 114
	Float4      Type = 700
	Float8      Type = 701
	Unknown     Type = 705 // a literal or parameter whose context has not given it a type yet
	Char        Type = 1042
	Varchar     Type = 1043
	Date        Type = 1082
	Timestamp   Type = 1114
	Timestamptz Type = 1184
	Interval    Type = 1186
	Numeric     Type = 1700
	Void        Type = 2278
	UUID        Type = 2950
	LSN         Type = 3220
	JSONB       Type = 3802
)

// Category groups the types that convert to each other implicitly.
type Category uint8

// The categories.
const (
	Other Category = iota
	Number
	String
	Time
)

type properties struct {
	name, sqlName string
	size          int16
	storage       row.Type
	category      Category
	rank          int // mixed operands take the type of the higher rank
}

var typeProperties = map[Type]properties{
	Bool:        {"bool", "boolean", 1, row.Bool, Other, 0},
	Bytea:       {"bytea", "bytea", -1, row.Bytea, Other, 0},
	Int2:        {"int2", "smallint", 2, row.Int4, Number, 1},
	Int4:        {"int4", "integer", 4, row.Int4, Number, 2},
	Int8:        {"int8", "bigint", 8, row.Int8, Number, 3},
	Numeric:     {"numeric", "numeric", -1, row.Bytea, Number, 4},
	Float4:      {"float4", "real", 4, row.Int4, Number, 5},
	Float8:      {"float8", "double precision", 8, row.Int8, Number, 6},
	Varchar:     {"varchar", "character varying", -1, row.Text, String, 1},
	Char:        {"bpchar", "character", -1, row.Text, String, 2},
	Text:        {"text", "text", -1, row.Text, String, 3},
	Date:        {"date", "date", 4, row.Timestamp, Time, 1},
	Timestamp:   {"timestamp", "timestamp without time zone", 8, row.Timestamp, Time, 2},
	Timestamptz: {"timestamptz", "timestamp with time zone", 8, row.Timestamp, Time, 3},
	Interval:    {"interval", "interval", row.UUIDSize, row.UUID, Other, 0},
	UUID:        {"uuid", "uuid", row.UUIDSize, row.UUID, Other, 0},
	LSN:         {"pg_lsn", "pg_lsn", 8, row.Int8, Other, 0},
	JSON:        {"json", "json", -1, row.Text, Other, 0},
	JSONB:       {"jsonb", "jsonb", -1, row.Text, Other, 0},
	Unknown:     {"unknown", "unknown", -2, 0, Other, 0},
	Void:        {"void", "void", 4, 0, Other, 0},
}

// ByName finds a column type by its name in pg_type.
func ByName(name string) (Type, bool) {
	for _, t := range [...]Type{Int4, Int8, Text, Bool, Bytea, Int2, Numeric, Float8, Varchar, Char, Date, Timestamp, Timestamptz, UUID, Float4, JSON, JSONB, LSN, Interval} {
		if typeProperties[t].name == name {
			return t, true
		}
	}
	return Unknown, false
}

func propertiesOf(t Type) properties {
	switch p, builtin := typeProperties[t]; {
	case builtin:
		return p
	case IsEnum(t):
		return properties{sqlName: "enum", size: -1, storage: row.Int4}
	case ElementOf(t) != 0:
		return properties{sqlName: ElementOf(t).String() + "[]", size: -1, storage: row.Bytea}
	}
	return properties{}
}

// String returns the type's name in SQL.
func (t Type) String() string { return propertiesOf(t).sqlName }

// Size is the type's length in a RowDescription, negative if it varies.
func (t Type) Size() int16 { return propertiesOf(t).size }

// Storage returns the engine's column type for t, or 0 if there is none.
func Storage(t Type) row.Type { return propertiesOf(t).storage }

// CategoryOf returns the category of t.
func CategoryOf(t Type) Category { return typeProperties[t].category }

// IsInteger reports whether t is smallint, integer or bigint.
func IsInteger(t Type) bool { return t == Int4 || t == Int8 || t == Int2 }

// Common returns the type in which values of a and b are compared.
func Common(a, b Type) (Type, bool) {
	switch {
	case a == b || b == Unknown:
		return a, true
	case a == Unknown:
		return b, true
	case CategoryOf(a) != CategoryOf(b) || CategoryOf(a) == Other:
		return a, false
	case typeProperties[a].rank > typeProperties[b].rank:
		return a, true
	}
	return b, true
}

// Modifier is the n of char(n) and varchar(n), or the precision and scale of a
// numeric. A timestamp(p) has Length 1 and Scale p. The zero Modifier sets no limit.
type Modifier struct {
	Length int `json:",omitempty"`
	Scale  int `json:",omitempty"`
}

// Column is a named and typed column of a table or a result.
type Column struct {
	Name     string
	Type     Type
	Modifier Modifier `json:",omitzero"`
}

// TypeModifier returns the modifier as a RowDescription encodes it.
func (c Column) TypeModifier() int32 {
	const header = 4
	switch {
	case c.Modifier.Length == 0:
		return -1
	case CategoryOf(c.Type) == Time:
		return int32(c.Modifier.Scale)
	case c.Type == Numeric:
		return int32(c.Modifier.Length<<16|c.Modifier.Scale) + header
	}
	return int32(c.Modifier.Length) + header
}

// TypeName returns the column's type as it is declared, such as numeric(8,2).
func (c Column) TypeName() string {
	switch {
	case c.Modifier.Length == 0:
		return c.Type.String()
	case CategoryOf(c.Type) == Time:
		return strings.Replace(c.Type.String(), " ", fmt.Sprintf("(%d) ", c.Modifier.Scale), 1)
	case c.Type == Numeric:
		return fmt.Sprintf("numeric(%d,%d)", c.Modifier.Length, c.Modifier.Scale)
	}
	return fmt.Sprintf("%v(%d)", c.Type, c.Modifier.Length)
}
