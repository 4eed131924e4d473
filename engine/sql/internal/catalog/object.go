// Package catalog holds the definitions of SQL objects, and stores them in
// ordinary tables so that they change with the transaction on any backend.
package catalog

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/types"
)

// Kind is the kind of an Object. The values are stored.
type Kind string

// The kinds of objects.
const (
	Table    Kind = "table"
	View     Kind = "view"
	Schema   Kind = "schema"
	Role     Kind = "role"
	Function Kind = "function"
	Sequence Kind = "sequence"
	Enum     Kind = "type"
)

// Privilege is a set of privileges. The values are stored.
type Privilege uint16

// The privileges on tables and views, then those on schemas.
const (
	Select Privilege = 1 << iota
	Insert
	Update
	Delete
	Truncate
	References
	CreateTrigger
	Usage
	Create
)

// Built-in names.
const (
	Superuser  = "postgres"
	Database   = "postgres"
	Public     = "public" // the default schema, and the grantee that stands for all roles
	TempPrefix = "pg_temp_"
)

// Object is one definition. It is immutable once its DDL statement has ended.
type Object struct {
	ID     int64
	Kind   Kind
	Schema string `json:",omitempty"`
	Name   string
	Owner  string               `json:",omitempty"`
	Grants map[string]Privilege `json:",omitempty"`

	Columns []Column `json:",omitempty"` // of a table or view
	TableOptions

	Source string `json:",omitempty"` // a view's query or a function's body
	// Zone is the time zone of the session that created a view, in which its literals are read. "" is UTC.
	Zone string `json:",omitempty"`
	// Bindings says what each relation name in a view meant when the view was created.
	Bindings map[string]Binding `json:",omitempty"`

	// Unsupported says why a view or trigger function from a dump has only its name.
	Unsupported string `json:",omitempty"`

	Sequence *SequenceOptions `json:",omitempty"`
	Labels   []Label          `json:",omitempty"` // of an enum, in its order

	Node      string `json:",omitempty"` // the process that owns a temporary schema
	Superuser bool   `json:",omitempty"`
	Login     bool   `json:",omitempty"`

	stored []byte // the encoding in ObjectsTable; nil until it is saved
}

// TableOptions is the part of an Object that only tables have.
type TableOptions struct {
	Storage        string       `json:",omitempty"` // the backend's table, or a sequence's counter
	StorageVersion int64        `json:",omitempty"` // catalog version that created Storage or its newest index
	Version        int64        `json:",omitempty"` // catalog version of the last change under an exclusive lock
	Fill           int          `json:",omitempty"`
	Unlogged       bool         `json:",omitempty"`
	Indexes        []Index      `json:",omitempty"`
	Checks         []Check      `json:",omitempty"`
	ForeignKeys    []ForeignKey `json:",omitempty"`
	Triggers       []Trigger    `json:",omitempty"` // by name, which is the firing order

	// RowSecurity and ForceRowSecurity come from a dump. The policies are not stored; see RequireAllRows.
	RowSecurity      bool `json:",omitempty"`
	ForceRowSecurity bool `json:",omitempty"`
}

// Binding is a relation in a view's query. Columns added later stay invisible.
type Binding struct {
	ID      int64
	Columns int
}

// Column is a column of a table or view.
type Column struct {
	types.Column
	NotNull bool   `json:",omitempty"`
	Default string `json:",omitempty"`
	// DefaultZone is to Default what Object.Zone is to a view.
	DefaultZone string `json:",omitempty"`
	// UnusableDefault says that Default came from a dump and is outside the subset. Only an INSERT that needs it fails.
	UnusableDefault bool `json:",omitempty"`
	// Sequence is the counter of a serial column that was created before sequences
	// were objects. Newer serial columns call nextval in their Default.
	Sequence string   `json:",omitempty"`
	Identity Identity `json:",omitempty"`
	// Narrow says that a smallint takes two bytes and a date four, as in PostgreSQL.
	// The columns of earlier releases take twice as many.
	Narrow bool `json:",omitempty"`
}

// Index is an index, or the primary key or unique constraint that it enforces.
type Index struct {
	row.Index
	Constraint bool `json:",omitempty"`
	// Builder is the process that is still building the index. Queries do not use it yet.
	Builder string `json:",omitempty"`
	// Where is the predicate of a partial index, and Zone is as in Object.
	Where, Zone string `json:",omitempty"`
}

// Check is a CHECK constraint.
type Check struct {
	Name, Expr string
	Zone       string `json:",omitempty"` // as in Object
	NotValid   bool   `json:",omitempty"` // older rows may violate it
}

// Action is what a foreign key does when a referenced row changes.
type Action string

// The actions, as SQL writes them.
const (
	NoAction Action = "NO ACTION"
	Restrict Action = "RESTRICT"
	Cascade  Action = "CASCADE"
	SetNull  Action = "SET NULL"
)

// ForeignKey belongs to the referencing table.
type ForeignKey struct {
	Name               string
	Columns            []string
	Parent             int64
	ParentColumns      []string
	ParentIndex        string
	OnUpdate, OnDelete Action
	Deferred           bool `json:",omitempty"` // checked at commit

	// PostgreSQL enforces a foreign key with triggers on both tables, which DISABLE TRIGGER ALL turns off.
	ChildDisabled  bool `json:",omitempty"`
	ParentDisabled bool `json:",omitempty"`
}

// Trigger is a row trigger.
type Trigger struct {
	Name     string
	Before   bool
	Events   []string // INSERT, DELETE, UPDATE
	Function int64
	Disabled bool `json:",omitempty"`
}

// IsRelation reports whether the object is a table, view or sequence.
func (o *Object) IsRelation() bool { return o.Kind == Table || o.Kind == View || o.Kind == Sequence }

// Temporary reports whether the object is in a temporary schema.
func (o *Object) Temporary() bool { return strings.HasPrefix(o.Schema, TempPrefix) }

// Column returns the position of a column, or -1.
func (o *Object) Column(name string) int {
	return slices.IndexFunc(o.Columns, func(c Column) bool { return c.Name == name })
}

// IsSystemColumn reports whether every table of PostgreSQL has a column of that name.
func IsSystemColumn(name string) bool {
	return slices.Contains([]string{"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}, name)
}

// Index returns the index of that name, or nil.
func (o *Object) Index(name string) *Index {
	for i := range o.Indexes {
		if o.Indexes[i].Name == name {
			return &o.Indexes[i]
		}
	}
	return nil
}

// KeyColumns returns the names of an index's columns.
func (o *Object) KeyColumns(index *Index) (names []string) {
	for _, c := range index.Columns {
		names = append(names, o.Columns[c.Column].Name)
	}
	return names
}

// IsKeyColumn reports whether a column is in an index that a foreign key could refer to.
func (o *Object) IsKeyColumn(column int) bool {
	return slices.ContainsFunc(o.Indexes, func(index Index) bool {
		return index.Unique && !index.Partial && slices.ContainsFunc(index.Columns, func(c row.IndexColumn) bool { return c.Column == column })
	})
}

// Resources returns the names of a table's storage and sequences.
func (o *Object) Resources() []string {
	names := []string{o.Storage}
	for _, c := range o.Columns {
		if c.Sequence != "" {
			names = append(names, c.Sequence)
		}
	}
	return names
}

// Definition returns the backend's definition of a table. SQL checks NOT NULL
// itself, so the backend knows it only for the primary key.
//
// The backend evaluates no SQL. Each partial index therefore ends with a hidden column,
// its marker, which is true in the rows that satisfy the predicate and NULL in the others.
func (o *Object) Definition() *row.Table {
	def := &row.Table{Name: o.Storage, Fill: o.Fill}
	for _, c := range o.Columns {
		def.Columns = append(def.Columns, c.definition())
	}
	for _, index := range o.Indexes {
		if index.Partial {
			index.Columns = append(slices.Clip(index.Columns), row.IndexColumn{Column: len(def.Columns)})
			def.Columns = append(def.Columns, row.Column{Name: fmt.Sprintf("(marker %d)", len(def.Columns)), Type: row.Bool})
		}
		def.Indexes = append(def.Indexes, index.Index)
		for _, c := range index.Columns {
			def.Columns[c.Column].NotNull = def.Columns[c.Column].NotNull || index.Primary
		}
	}
	return def
}

func (c *Column) definition() row.Column {
	if c.StoresDays() {
		return row.Column{Name: c.Name, Type: row.Int4}
	}
	return row.Column{Name: c.Name, Type: types.Storage(c.Type), Short: c.Narrow}
}

// StoresDays reports whether the column stores a date as a number of days.
func (c *Column) StoresDays() bool { return c.Narrow && c.Type == types.Date }

// Indexable reports whether equal values of the column are stored as equal bytes.
func (c *Column) Indexable() bool {
	return c.Modifier.Length > 0 || c.Type != types.Numeric && c.Type != types.Char && c.Type != types.Interval && !types.IsJSON(c.Type)
}

// Store converts a value to the backend's form. A char(n) or jsonb is stored as padded
// text, and a numeric without a declared scale is followed by its own.
func (c *Column) Store(v row.Value) row.Value {
	switch {
	case v.IsNull():
	case c.Type == types.Char:
		v.Kind = row.Text
	case c.Type == types.Float4:
		return types.PackReal(v)
	case c.StoresDays():
		return row.NewInt4(int32(v.N / types.Day))
	case c.Type == types.JSONB:
		return types.PadJSONB(v)
	case c.Type == types.Interval:
		return row.Value{Kind: row.UUID, B: c.Type.Append(nil, v, true)}
	case types.IsEnum(c.Type):
		v.B = nil
	case c.Type == types.Numeric && !c.Indexable():
		v.B = binary.BigEndian.AppendUint16(slices.Clip(v.B), uint16(v.N))
	}
	return v
}

// Load is the inverse of Store. It finds the labels of enums in the catalog.
func (c *Column) Load(v row.Value, catalog *Catalog) row.Value {
	switch end := len(v.B) - 2; {
	case v.IsNull():
	case c.Type == types.Char:
		v.Kind = row.Char
	case c.Type == types.Float4:
		return types.UnpackReal(v)
	case c.StoresDays():
		return row.NewTimestamp(v.N * types.Day)
	case c.Type == types.JSONB:
		return types.UnpadJSONB(v)
	case c.Type == types.Interval:
		return types.DecodeInterval(v.B)
	case types.IsEnum(c.Type):
		v.B = catalog.ByID(int64(c.Type)).labelAt(v.N)
	case c.Type == types.Numeric && !c.Indexable() && end > 0:
		v.B, v.N = v.B[:end], int64(binary.BigEndian.Uint16(v.B[end:]))
	case c.Type == types.Numeric:
		v.N = int64(c.Modifier.Scale)
	}
	return v
}
