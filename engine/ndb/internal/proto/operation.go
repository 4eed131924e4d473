package proto

import (
	"math"

	"tornpage/engine/db"
	"tornpage/engine/internal/codec"
	"tornpage/engine/row"
)

// Action is what an operation does to its row.
type Action uint8

// The actions. All but Read take locks that last until the transaction ends.
const (
	Read       Action = iota
	ShareTable        // locks only the table, in shared mode
	Lock              // on a catalog row, also locks its table exclusively
	Insert
	Update // applies Sets if the row exists
	Write  // stores Value; nil deletes
	actions
)

func (a Action) String() string {
	return [actions]string{"read", "share table", "lock", "insert", "update", "write"}[a]
}

// Op is an operation on one row.
type Op struct {
	Action     Action
	Table      TableID
	Version    uint64 // of the schema
	Key, Value []byte
	Sets       []db.Set
	WantBefore bool
	HoldsTable bool // the transaction already has a lock on the table, on some node
}

func (o *Op) fields(c *codec.Codec) {
	codec.Enum(c, &o.Action, actions, "action")
	c.U64((*uint64)(&o.Table))
	c.U64(&o.Version)
	bytesField(c, &o.Key)
	bytesField(c, &o.Value)
	for i := range codec.Slice(c, &o.Sets, 3) {
		columnField(c, &o.Sets[i].Column)
		c.Bool(&o.Sets[i].Add)
		ValueField(c, &o.Sets[i].Value)
	}
	c.Bool(&o.WantBefore)
	c.Bool(&o.HoldsTable)
}

// Result is the result of an operation, a scan or a commit.
type Result struct {
	Err    Error
	Token  db.Token // of the commit, or the primary's clock
	Found  bool
	Before []byte // the row before the operation, with Op.WantBefore
}

func (r *Result) fields(c *codec.Codec) {
	c.U32((*uint32)(&r.Err))
	c.LSN(&r.Token)
	c.Bool(&r.Found)
	bytesField(c, &r.Before)
}

// RowOrder is the Scan.Index of a scan in the order of row keys.
const RowOrder = row.MaxIndexes

// Scan asks each active node for the next rows of its primary replicas.
type Scan struct {
	Table    TableID
	Version  uint64
	Index    uint8
	From, To []byte // positions in the index; To is excluded
	Desc     bool
	Limit    uint32
	// Candidates asks for the positions of rows to lock, including those that only
	// match in an uncommitted version.
	Candidates bool
	Columns    []int
	Where      []db.Predicate
	Direct     NodeSet // nodes that can reply to the SQL node without the coordinator
}

// Fields implements codec.Value.
func (s *Scan) Fields(c *codec.Codec) {
	c.U64((*uint64)(&s.Table))
	c.U64(&s.Version)
	codec.Enum(c, &s.Index, RowOrder+1, "index")
	bytesField(c, &s.From)
	bytesField(c, &s.To)
	c.Bool(&s.Desc)
	c.U32(&s.Limit)
	c.Bool(&s.Candidates)
	for i := range codec.Slice(c, &s.Columns, 1) {
		columnField(c, &s.Columns[i])
	}
	for i := range codec.Slice(c, &s.Where, 3) {
		columnField(c, &s.Where[i].Column)
		codec.Enum(c, &s.Where[i].Op, db.IsNotNull+1, "operator")
		ValueField(c, &s.Where[i].Value)
	}
	c.U64((*uint64)(&s.Direct))
}

// Skip narrows the scan to what follows a position.
func (s *Scan) Skip(position []byte) {
	if s.Desc {
		s.To = position
	} else {
		s.From = append(position[:len(position):len(position)], 0)
	}
}

// ScanRow is a row that a scan found.
type ScanRow struct {
	Position []byte // ends with the row's key
	KeyLen   uint32
	Columns  []byte // a ValueField for each selected column
}

// Key returns the row's key.
func (r *ScanRow) Key() []byte { return r.Position[len(r.Position)-int(r.KeyLen):] }

// RowImage is a version of a row. A nil Value means that the row was deleted.
type RowImage struct {
	Table      TableID
	Token      db.Token
	Key, Value []byte
}

// Fields implements codec.Value.
func (r *RowImage) Fields(c *codec.Codec) {
	c.U64((*uint64)(&r.Table))
	c.LSN(&r.Token)
	bytesField(c, &r.Key)
	bytesField(c, &r.Value)
}

// Batch is one step of a scan (Rows) or of a copy (Images).
type Batch struct {
	Rows   []ScanRow
	Images []RowImage
	More   bool
	// With More, a scan continues after Position, and a copy at Position of Table.
	Table    TableID
	Position []byte
}

// Fields implements codec.Value.
func (b *Batch) Fields(c *codec.Codec) {
	for i := range codec.Slice(c, &b.Rows, 12) {
		r := &b.Rows[i]
		bytesField(c, &r.Position)
		if c.U32(&r.KeyLen); r.KeyLen > uint32(len(r.Position)) {
			c.Fail("a key of %d bytes in a position of %d", r.KeyLen, len(r.Position))
		}
		bytesField(c, &r.Columns)
	}
	codec.List(c, &b.Images)
	c.Bool(&b.More)
	c.U64((*uint64)(&b.Table))
	bytesField(c, &b.Position)
}

// bytesField decodes an empty string of bytes as nil.
func bytesField(c *codec.Codec, b *[]byte) {
	if c.Bytes(b, math.MaxInt32); len(*b) == 0 {
		*b = nil
	}
}

func columnField(c *codec.Codec, column *int) {
	n := uint8(*column)
	codec.Enum(c, &n, row.MaxColumns, "column")
	*column = int(n)
}

// ValueField codes one column value.
func ValueField(c *codec.Codec, v *row.Value) {
	codec.Enum(c, &v.Kind, math.MaxUint8, "type")
	switch {
	case v.IsNull():
	case !v.Kind.Known():
		c.Fail("unknown %v", v.Kind)
	case v.Kind.Bytes():
		c.Bytes(&v.B, db.MaxValue)
	default:
		n := uint64(v.N)
		c.U64(&n)
		v.N = int64(n)
	}
}
