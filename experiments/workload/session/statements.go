package session

import (
	"errors"
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
)

// HotKeys is the number of keys that get most operations, so that clients conflict.
const HotKeys = 6

// Damaged stands in a history for a value that no client wrote.
const Damaged = ^uint64(0)

// Code returns the code of a statement's error, or 0 for nil and for a broken connection.
func Code(err error) db.Code {
	var e *db.Error
	if errors.As(err, &e) {
		return e.Code
	}
	return 0
}

// Exec sends a batch and returns the error of the connection or of the statement that failed.
func Exec(conn *db.Conn, b *db.Batch) error {
	res, err := conn.Do(b)
	if err == nil && res.Last().Err != nil {
		return res.Last().Err
	}
	return err
}

// EnsureTable creates a table unless it exists.
func EnsureTable(conn *db.Conn, def *row.Table) error {
	if err := conn.CreateTable(def); err != nil && Code(err) != db.CodeExists {
		return fmt.Errorf("create table %q: %w", def.Name, err)
	}
	return nil
}

// EnsureRow inserts a row unless its key exists.
func EnsureRow(conn *db.Conn, table string, values ...row.Value) error {
	if err := conn.Insert(table, values...); err != nil && Code(err) != db.CodeUnique {
		return err
	}
	return nil
}

// ScanAll reads every row of a scan and stores the LSN of its snapshot.
func ScanAll(conn *db.Conn, st db.Stmt, lsn *db.Token, each func([]row.Value)) error {
	for {
		r, err := conn.Exec(&st)
		if err != nil {
			return err
		}
		*lsn = r.At
		for i := range r.Rows() {
			each(r.Row(i))
		}
		if !r.More {
			return nil
		}
		st.After = append([]byte(nil), r.Next...)
	}
}

// AddTo appends an update that adds amount to a column of the row with the key.
func AddTo(b *db.Batch, table string, key row.Value, column int, amount row.Value) {
	st := b.Add(db.Update)
	st.Table, st.Key = table, append(st.Key, key)
	st.Sets = append(st.Sets, db.Set{Column: column, Add: true, Value: amount})
}

// PrimaryKey returns a primary key on the given columns.
func PrimaryKey(name string, columns ...int) row.Index {
	index := row.Index{Name: name, Unique: true, Primary: true}
	for _, c := range columns {
		index.Columns = append(index.Columns, row.IndexColumn{Column: c})
	}
	return index
}

// Int8Column returns a NOT NULL int8 column.
func Int8Column(name string) row.Column { return row.Column{Name: name, Type: row.Int8, NotNull: true} }

// Padding returns a text of at most the given length that depends only on n.
func Padding(n int64, most int) string {
	b := make([]byte, host.Mix(uint64(n))%uint64(most+1))
	for i := range b {
		b[i] = 'a' + byte(n)%26
	}
	return string(b)
}
