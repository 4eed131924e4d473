package db

import (
	"fmt"
	"math"
	"slices"

	"tornpage/engine/internal/codec"
	"tornpage/engine/row"
)

// isBatch reports a message of statements, by its head alone.
func isBatch(b []byte) bool { return codec.KindOf(b) == kindBatch }

// AppendBatch encodes a valid batch over dst's memory. The result may be longer
// than MaxMessage: DecodeBatch then refuses it.
func AppendBatch(dst []byte, b *Batch) []byte {
	c := newEncoder(dst, kindBatch)
	b.code(&c)
	return codec.Seal(c.Encoded())
}

// DecodeBatch decodes msg into b, whose memory it uses. Values and positions
// point into msg. It accepts only what Batch.Validate accepts. After an error
// b's contents mean nothing.
func DecodeBatch(msg []byte, b *Batch) error {
	c := newDecoder(msg, kindBatch)
	b.Reset()
	if b.code(&c); len(b.Stmts) == 0 {
		c.Reject("number of statements", 0, 1)
	}
	return finish(&c)
}

func (b *Batch) code(c *codec.Codec) {
	c.U64(&b.ID)
	n := c.Len8(len(b.Stmts), MaxStmts, "number of statements")
	for i := 0; i < n && c.Err() == nil; i++ {
		if !c.Decoding() {
			b.Stmts[i].code(c, b.Stmts[i].fields(), nil)
			continue
		}
		// The old names stay for now, so that decoding the same names allocates nothing.
		s := b.slot()
		*s = Stmt{Name: s.Name, Table: s.Table, Index: s.Index, Sets: s.Sets[:0], Columns: s.Columns[:0], Where: s.Where[:0]}
		s.setFlags(c, s.code(c, 0, &b.values))
		if err := s.Validate(); err != nil {
			c.Check(fmt.Errorf("statement %d: %w", i+1, err))
		}
	}
}

// code codes the kind, the flags f that say which fields are present, and those
// fields. It returns the flags. A decoder allocates lists of values from arena.
func (s *Stmt) code(c *codec.Codec, f uint32, arena *[]row.Value) uint32 {
	codec.Enum(c, &s.Kind, kinds, "kind of statement")
	codec.Uint32(c, &f, fAll, "flags of a statement")
	if f&fLevel != 0 {
		codec.Enum(c, &s.Level, levels, "isolation level")
	}
	codeName(c, f&fName != 0, &s.Name)
	codeName(c, f&fTable != 0, &s.Table)
	codeName(c, f&fIndex != 0, &s.Index)
	if f&fDef != 0 {
		s.codeTable(c)
	}
	if f&fNewIndex != 0 {
		s.codeIndex(c)
	}
	if f&fRow != 0 {
		codeList(c, &s.Row, arena, row.MaxColumns, "number of values")
	}
	if f&fKey != 0 {
		codeList(c, &s.Key, arena, row.MaxKey, "number of key values")
	}
	if f&fFrom != 0 {
		codeList(c, &s.From.Key, arena, row.MaxKey, "number of values of from")
	}
	if f&fTo != 0 {
		codeList(c, &s.To.Key, arena, row.MaxKey, "number of values of to")
	}
	if f&fSets != 0 {
		for i := range codec.Resize(c, &s.Sets, c.Len8(len(s.Sets), maxSets, "number of sets")) {
			codec.Uint8(c, &s.Sets[i].Column, row.MaxColumns-1, "column of a set")
			c.Bool(&s.Sets[i].Add)
			codeValue(c, &s.Sets[i].Value)
		}
	}
	if f&fLimit != 0 {
		codec.Uint32(c, &s.Limit, math.MaxInt32, "limit")
	}
	if f&fAfter != 0 {
		c.Bytes16(&s.After, MaxPosition, "length of a position")
	}
	if f&fColumns != 0 {
		for i := range codec.Resize(c, &s.Columns, c.Len8(len(s.Columns), row.MaxColumns, "number of selected columns")) {
			codec.Uint8(c, &s.Columns[i], row.MaxColumns-1, "selected column")
		}
	}
	if f&fWhere != 0 {
		for i := range codec.Resize(c, &s.Where, c.Len8(len(s.Where), maxPredicates, "number of predicates")) {
			codec.Uint8(c, &s.Where[i].Column, row.MaxColumns-1, "column of a predicate")
			codec.Enum(c, &s.Where[i].Op, operators, "operator")
			codeValue(c, &s.Where[i].Value)
		}
	}
	if f&fStrength != 0 {
		codec.Enum(c, &s.Strength, lockStrengths, "lock strength")
	}
	return f
}

// setFlags sets the fields of a decoded statement that are stored in its flags f.
// It rejects flags that announced a field that turned out to be empty.
func (s *Stmt) setFlags(c *codec.Codec, f uint32) {
	s.Desc, s.Heap, s.ForUpdate = f&fDesc != 0, f&fHeap != 0, f&fForUpdate != 0
	s.From.Inclusive, s.To.Inclusive = f&fFromIn != 0, f&fToIn != 0
	s.Snapshot = SnapshotMode(f/fSnapshotLow&3 | f/fSnapshotTop&1<<2)
	s.WithRowID, s.ByRowID, s.Async = f&fWithRowID != 0, f&fByRowID != 0, f&fAsync != 0
	s.LogLockIfChanged, s.Confirm = f&fLogLockIfChanged != 0, f&fConfirm != 0
	s.NoWait, s.SkipLocked, s.ForSession = f&fNoWait != 0, f&fSkipLocked != 0, f&fForSession != 0
	if want := s.fields(); want != f {
		c.Reject("flags of the statement before", uint64(f), uint64(want))
	}
}

// codeName codes a name if it is present. A decoder clears an absent name.
func codeName(c *codec.Codec, present bool, name *string) {
	if present {
		c.RawText(name, c.Len8(len(*name), maxName, "length of a name"))
	} else if c.Decoding() {
		*name = ""
	}
}

func (s *Stmt) codeTable(c *codec.Codec) {
	var def []byte
	if !c.Decoding() {
		def = row.AppendTable(nil, s.Def)
	}
	c.Bytes16(&def, row.MaxDefinition, "length of the table definition")
	if c.Decoding() {
		var err error
		s.Def, err = row.DecodeTable(def)
		c.Check(err)
	}
}

func (s *Stmt) codeIndex(c *codec.Codec) {
	if !c.Decoding() {
		c.Array(row.AppendIndexDef(nil, s.NewIndex))
		return
	}
	index, size, err := row.DecodeIndexDef(c.Unread())
	c.Check(err)
	c.Raw(new([]byte), size) // skip what DecodeIndexDef read
	s.NewIndex = &index
}

// codeList codes a list of up to limit values and its length. A decoder allocates
// the list from the end of arena.
func codeList(c *codec.Codec, list, arena *[]row.Value, limit int, name string) {
	n := c.Len8(len(*list), limit, name)
	if c.Decoding() {
		start := len(*arena)
		*arena = slices.Grow(*arena, n)[:start+n]
		*list = (*arena)[start : start+n : start+n]
		clear(*list)
	}
	for i := range n {
		codeValue(c, &(*list)[i])
	}
}

// codeValue codes a value's type and then either its number or its length and
// bytes. A decoder needs a zero *v, and its bytes point into the message.
func codeValue(c *codec.Codec, v *row.Value) {
	codec.Uint8(c, &v.Kind, row.UUID, "type of a value")
	switch v.Kind {
	case row.Text, row.Bytea, row.Char, row.UUID:
		c.Bytes16(&v.B, MaxValue, "length of a value")
	case row.Int4:
		n := uint32(v.N)
		if c.U32(&n); c.Decoding() {
			v.N = int64(int32(n))
		}
	case row.Int8, row.Timestamp:
		c.I64(&v.N)
	case row.Bool:
		codec.Uint8(c, &v.N, 1, "bool")
	}
}
