package oltp

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/row"
)

// effect is a statement that wrote or locked a row.
type effect struct {
	Kind    db.Kind
	Table   string
	Key     []row.Value `json:",omitempty"`
	Sets    []db.Set    `json:",omitempty"`
	Columns []int       `json:",omitempty"`
	Row     []row.Value `json:",omitempty"` // inserted, or returned by a locking read
}

func newEffect(st *db.Stmt, r *db.Result) effect {
	e := effect{Kind: st.Kind, Table: st.Table, Key: cloneRow(st.Key), Sets: slices.Clone(st.Sets),
		Columns: slices.Clone(st.Columns), Row: cloneRow(st.Row)}
	for i := range e.Sets {
		e.Sets[i].Value.B = bytes.Clone(e.Sets[i].Value.B)
	}
	if r.Rows() > 0 {
		e.Row = cloneRow(r.Row(0))
	}
	return e
}

func cloneRow(values []row.Value) []row.Value {
	values = slices.Clone(values)
	for i := range values {
		values[i].B = bytes.Clone(values[i].B)
	}
	return values
}

// modelTable is the expected contents of a table. Without a primary key the
// whole row is the key, so a suite must not insert equal rows.
type modelTable struct {
	def  *row.Table
	rows map[string][]row.Value // by encoded key; rows are shared and never modified
}

func (t *modelTable) key(values []row.Value) (key []row.Value) {
	primary := t.def.Primary()
	if primary == nil {
		return values
	}
	for _, c := range primary.Columns {
		key = append(key, values[c.Column])
	}
	return key
}

func encodeKey(key []row.Value) string {
	b := make([]byte, 0, 64)
	for _, v := range key {
		b = append(binary.AppendVarint(b, v.N+int64(len(v.B))), v.B...)
	}
	return string(b)
}

// apply replays an effect. It fails if the statement cannot have had its result.
func (t *modelTable) apply(e effect) error {
	if e.Kind == db.Insert {
		e.Key = t.key(e.Row)
	}
	key := encodeKey(e.Key)
	values, exists := t.rows[key]
	switch {
	case e.Kind == db.Insert && exists:
		return fmt.Errorf("inserted key %v into table %s, which already had it", e.Key, e.Table)
	case e.Kind == db.Insert:
		t.rows[key] = e.Row
	case !exists:
		return fmt.Errorf("found key %v in table %s, which should not have had it", e.Key, e.Table)
	case e.Kind == db.Delete:
		delete(t.rows, key)
	case e.Kind == db.Update:
		values = slices.Clone(values)
		for _, set := range e.Sets {
			if set.Add {
				set.Value.N += values[set.Column].N
			}
			values[set.Column] = set.Value
		}
		t.rows[key] = values
	default:
		want := (&db.Stmt{Columns: e.Columns}).Project(nil, values)
		if slices.CompareFunc(e.Row, want, row.Compare) != 0 {
			return fmt.Errorf("locked key %v of table %s and read %v, want %v", e.Key, e.Table, e.Row, want)
		}
	}
	return nil
}

// compare returns the first difference from the rows that were read. It empties t.
func (t *modelTable) compare(rows [][]row.Value) error {
	for _, got := range rows {
		key := t.key(got)
		want, exists := t.rows[encodeKey(key)]
		if !exists {
			return fmt.Errorf("table %s has an extra row with key %v", t.def.Name, key)
		}
		for i, column := range t.def.Columns {
			if row.Compare(got[i], want[i]) != 0 {
				return fmt.Errorf("table %s has a wrong %s at key %v (got %v, want %v)", t.def.Name, column.Name, key, got[i], want[i])
			}
		}
		delete(t.rows, encodeKey(key))
	}
	if missing := slices.Sorted(maps.Keys(t.rows)); len(missing) > 0 {
		return fmt.Errorf("table %s is missing the row with key %v (%d missing in all)", t.def.Name, t.key(t.rows[missing[0]]), len(missing))
	}
	return nil
}
