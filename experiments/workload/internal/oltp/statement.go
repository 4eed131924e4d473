package oltp

import (
	"tornpage/engine/db"
	"tornpage/engine/row"
)

// Statement refines the statement that was queued last. It must find exactly one
// row unless Expect says otherwise. Keys are int4 columns.
type Statement struct {
	tx   *Tx
	stmt *db.Stmt
	want *expectation
}

func appendKey(dst []row.Value, key []int64) []row.Value {
	for _, n := range key {
		dst = append(dst, Int(n))
	}
	return dst
}

func (tx *Tx) byKey(kind db.Kind, t *row.Table, key []int64) Statement {
	s := tx.add(kind, t.Name, 1)
	s.stmt.Key = appendKey(s.stmt.Key, key)
	return s
}

// Get reads the row with a primary key.
func (tx *Tx) Get(t *row.Table, key ...int64) Statement { return tx.byKey(db.Get, t, key) }

// Update changes the row with a primary key, as Set and Add say.
func (tx *Tx) Update(t *row.Table, key ...int64) Statement { return tx.byKey(db.Update, t, key) }

// Delete removes the row with a primary key.
func (tx *Tx) Delete(t *row.Table, key ...int64) Statement { return tx.byKey(db.Delete, t, key) }

// Insert adds a row. Texts must not change until the transaction ends.
func (tx *Tx) Insert(t *row.Table, values ...row.Value) Statement {
	s := tx.add(db.Insert, t.Name, 1)
	s.stmt.Row = append(s.stmt.Row, values...)
	return s
}

// Scan reads the rows whose keys in an index begin with prefix. The index "" is
// the primary key.
func (tx *Tx) Scan(t *row.Table, index string, prefix ...int64) Statement {
	s := tx.add(db.Scan, t.Name, 1)
	s.stmt.Index = index
	s.stmt.From = db.Bound{Key: appendKey(s.stmt.From.Key, prefix), Inclusive: true}
	s.stmt.To = db.Bound{Key: appendKey(s.stmt.To.Key, prefix), Inclusive: true}
	return s
}

// Range bounds the key column that follows a scan's prefix, both ends included.
func (s Statement) Range(from, to row.Value) Statement {
	s.stmt.From.Key, s.stmt.To.Key = append(s.stmt.From.Key, from), append(s.stmt.To.Key, to)
	return s
}

// First limits a scan to its first row.
func (s Statement) First() Statement { s.stmt.Limit = 1; return s }

// Last limits a scan to its last row.
func (s Statement) Last() Statement { s.stmt.Desc = true; return s.First() }

// ForUpdate locks the row of a Get.
func (s Statement) ForUpdate() Statement { s.stmt.ForUpdate = true; return s }

// Select chooses the columns to return.
func (s Statement) Select(columns ...int) Statement {
	s.stmt.Columns = append(s.stmt.Columns, columns...)
	return s
}

// Where adds a filter.
func (s Statement) Where(column int, op db.Operator, v row.Value) Statement {
	s.stmt.Where = append(s.stmt.Where, db.Predicate{Column: column, Op: op, Value: v})
	return s
}

// Set assigns a value to a column.
func (s Statement) Set(column int, v row.Value) Statement {
	s.stmt.Sets = append(s.stmt.Sets, db.Set{Column: column, Value: v})
	return s
}

// Add adds a value to a column.
func (s Statement) Add(column int, v row.Value) Statement {
	s.stmt.Sets = append(s.stmt.Sets, db.Set{Column: column, Add: true, Value: v})
	return s
}

// Expect sets how many rows a correct database may find.
func (s Statement) Expect(least, most int64) Statement {
	s.want.least, s.want.most = least, most
	return s
}

// MayExist makes a unique violation an ordinary abort instead of a WrongResult.
func (s Statement) MayExist() { s.want.mayExist = true }

// Rows keeps the statement's rows until the transaction ends.
func (s Statement) Rows() Rows {
	s.want.keepRows = true
	return Rows{s.tx, s.tx.results.Len() + len(s.tx.wanted) - 1}
}

// Rows is the result of a statement. Its first use sends the queued statements.
type Rows struct {
	tx    *Tx
	index int
}

// Len returns the number of rows that were read or written.
func (r Rows) Len() int {
	if r.index >= r.tx.results.Len() {
		r.tx.flush()
	}
	return r.tx.results.At(r.index).Count
}

// At returns a selected column of row i, or null if there is no such row.
func (r Rows) At(i, column int) row.Value {
	if i >= r.Len() || r.tx.err != nil {
		return row.Null()
	}
	return r.tx.results.At(r.index).Row(i)[column]
}
