package pgbench

import (
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/experiments/evidence/server"
)

// Data is a data set.
type Data struct {
	Scale int64
	Fill  int // fill factor of all tables but history in percent; 0: 100
}

// Rows of a branch, and pgbench's names.
const (
	AccountsPerBranch = 100_000
	tellersPerBranch  = 10

	Accounts = "pgbench_accounts"
	Tellers  = "pgbench_tellers"
	Branches = "pgbench_branches"
	History  = "pgbench_history"
)

func int4(name string) row.Column { return row.Column{Name: name, Type: row.Int4} }

// keyed is a table whose first column is the primary key.
func (d Data) keyed(name, key string, filler int, others ...row.Column) *row.Table {
	t := &row.Table{Name: name, Fill: d.Fill, Columns: []row.Column{{Name: key, Type: row.Int4, NotNull: true}},
		Indexes: []row.Index{{Name: name + "_pkey", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true}}}
	t.Columns = append(t.Columns, others...)
	t.Columns = append(t.Columns, row.Column{Name: "filler", Type: row.Char, Len: filler})
	return t
}

// tables are the definitions: accounts, tellers, branches, history.
func (d Data) tables() [4]*row.Table {
	return [4]*row.Table{
		d.keyed(Accounts, "aid", 84, int4("bid"), int4("abalance")),
		d.keyed(Tellers, "tid", 84, int4("bid"), int4("tbalance")),
		d.keyed(Branches, "bid", 88, int4("bbalance")),
		{Name: History, Columns: []row.Column{int4("tid"), int4("bid"), int4("aid"), int4("delta"),
			{Name: "mtime", Type: row.Timestamp}, {Name: "filler", Type: row.Char, Len: 22}}},
	}
}

// Load makes the tables and vacuums them. Fillers are null but that of
// accounts, which is blank (COPY cannot tell it from an empty one).
func (d Data) Load(t server.Task) error {
	tables := d.tables()
	zero, blank, num := row.NewInt4(0), row.NewChar(""), func(n int64) row.Value { return row.NewInt4(int32(n)) }
	loads := [...]struct {
		n   int64
		row func(v []row.Value, i int64)
	}{
		{d.Scale * AccountsPerBranch, func(v []row.Value, i int64) {
			v[0], v[1], v[2], v[3] = num(i+1), num(i/AccountsPerBranch+1), zero, blank
		}},
		{d.Scale * tellersPerBranch, func(v []row.Value, i int64) {
			v[0], v[1], v[2], v[3] = num(i+1), num(i/tellersPerBranch+1), zero, row.Null()
		}},
		{d.Scale, func(v []row.Value, i int64) { v[0], v[1], v[2] = num(i+1), zero, row.Null() }},
	}
	for i, l := range loads {
		err := fillTable(t, tables[i], func(add func([]row.Value) error) error {
			v := make([]row.Value, len(tables[i].Columns))
			for k := range l.n {
				l.row(v, k)
				if err := add(v); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return executeAll(t, db.Stmt{Kind: db.CreateTable, Def: tables[3]}, db.Stmt{Kind: db.Vacuum, Table: Accounts},
		db.Stmt{Kind: db.Vacuum, Table: Tellers}, db.Stmt{Kind: db.Vacuum, Table: Branches})
}

// fillTable makes a table with the rows that it is given.
func fillTable(t server.Task, def *row.Table, rows func(add func([]row.Value) error) error) error {
	o, err := t.Engine.LoadTable(def, rows)
	if err == nil && o.Status != db.Committed {
		err = fmt.Errorf("%v", o)
	}
	if err != nil {
		return fmt.Errorf("load %s: %w", def.Name, err)
	}
	return nil
}

// executeAll executes statements in a session of their own, and gives the last one's
// error.
func executeAll(t server.Task, stmts ...db.Stmt) error {
	s := t.Engine.NewSession()
	defer s.Close()
	var out db.Results
	out.Reset(0)
	s.Execute(stmts, &out)
	if err := out.Last().Err; err != nil {
		return err
	}
	return nil
}
