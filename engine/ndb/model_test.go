package ndb_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/internal/testtier"
)

func TestMain(m *testing.M) {
	testtier.Rapid(30)
	m.Run()
}

// model is a table as a list of rows: id (the primary key), tag (unique) and score.
type model [][]row.Value

func modelIndexes() []row.Index {
	return []row.Index{
		{Name: "id", Primary: true, Unique: true, Columns: []row.IndexColumn{{Column: 0}}},
		{Name: "tag", Unique: true, Columns: []row.IndexColumn{{Column: 1}}},
		{Name: "score", Columns: []row.IndexColumn{{Column: 2, Desc: true}, {Column: 0}}},
	}
}

func drawValue(t *rapid.T, column int) row.Value {
	if column == 1 {
		return row.NewText(rapid.StringOfN(rapid.SampledFrom([]rune("\x00a")), 0, 3, -1).Draw(t, "tag"))
	}
	if n := rapid.Int32Range(-4, 5).Draw(t, "number"); n < 5 || column == 0 {
		return row.NewInt4(n)
	}
	return row.Null()
}

// drawWrite returns a write, the table after it, and whether that has unique keys.
func (m model) drawWrite(t *rapid.T) (db.Stmt, model, bool) {
	by := rapid.IntRange(0, 1).Draw(t, "index")
	st := db.Stmt{Kind: db.Delete, Table: "t", Index: modelIndexes()[by].Name, Key: []row.Value{drawValue(t, by)}}
	m = slices.Clone(m)
	at := slices.IndexFunc(m, func(r []row.Value) bool { return row.Compare(r[by], st.Key[0]) == 0 })
	switch kind := rapid.SampledFrom([]db.Kind{db.Insert, db.Update, db.Delete}).Draw(t, "kind"); {
	case kind == db.Insert:
		st = db.Stmt{Kind: kind, Table: "t", Row: []row.Value{drawValue(t, 0), drawValue(t, 1), drawValue(t, 2)}}
		m = append(m, st.Row)
	case kind == db.Update:
		column := rapid.IntRange(0, 2).Draw(t, "column")
		if st.Kind, st.Sets = kind, []db.Set{{Column: column, Value: drawValue(t, column)}}; at >= 0 {
			m[at] = slices.Clone(m[at])
			m[at][column] = st.Sets[0].Value
		}
	case at >= 0:
		m = slices.Delete(m, at, at+1)
	}
	keys := map[string]bool{}
	for _, r := range m {
		keys[r[0].String()], keys[r[1].String()] = true, true
	}
	return st, m, len(keys) == 2*len(m)
}

// drawScan returns a scan and its rows.
func (m model) drawScan(t *rapid.T) (db.Stmt, model) {
	by := rapid.IntRange(0, 2).Draw(t, "index")
	bound := func() (b db.Bound) {
		if rapid.Bool().Draw(t, "bounded") {
			b = db.Bound{Key: []row.Value{drawValue(t, by)}, Inclusive: rapid.Bool().Draw(t, "inclusive")}
		}
		return b
	}
	st := db.Stmt{Kind: db.Scan, Table: "t", Index: modelIndexes()[by].Name, From: bound(), To: bound(),
		Desc: rapid.Bool().Draw(t, "desc"), ForUpdate: rapid.Bool().Draw(t, "lock"), Limit: rapid.IntRange(1, 20).Draw(t, "limit")}
	if rapid.Bool().Draw(t, "filter") {
		st.Where = []db.Predicate{{Column: 2, Op: db.NotEqual, Value: drawValue(t, 2)}}
	}
	direction := [...]int{1, 1, -1}[by]
	outside := func(r []row.Value, b db.Bound, side int) bool {
		return b.Key != nil && (side*direction*row.Compare(r[by], b.Key[0]) > 0 || !b.Inclusive && row.Compare(r[by], b.Key[0]) == 0)
	}
	m = slices.DeleteFunc(slices.Clone(m), func(r []row.Value) bool { return outside(r, st.From, -1) || outside(r, st.To, 1) || !st.Matches(r) })
	slices.SortFunc(m, func(a, b []row.Value) int { return 2*direction*row.Compare(a[by], b[by]) + row.Compare(a[0], b[0]) })
	if st.Desc {
		slices.Reverse(m)
	}
	return st, m[:min(len(m), st.Limit)]
}

// transact runs a transaction that reads its own writes, and returns the table after it.
func (m model) transact(t *rapid.T, c *cluster) model {
	stmts, current, valid := []db.Stmt{{Kind: db.Begin}}, m, true
	for i := rapid.IntRange(1, 4).Draw(t, "writes"); i > 0 && valid; i-- {
		st, next, unique := current.drawWrite(t)
		if valid = unique; rapid.IntRange(0, 4).Draw(t, "undo") == 4 {
			stmts = append(stmts, db.Stmt{Kind: db.Savepoint, Name: "s"}, st, db.Stmt{Kind: db.RollbackTo, Name: "s"})
		} else {
			stmts, current = append(stmts, st), next
		}
	}
	scan, want := current.drawScan(t)
	out := c.execute(rapid.SampledFrom(c.cfg.SQLNodes).Draw(t, "node"), append(stmts, scan, db.Stmt{Kind: db.Commit})...)
	if !valid {
		require.NotNil(t, out.Last().Err)
		require.Equal(t, db.CodeUnique, out.Last().Err.Code)
		return m
	}
	require.Nil(t, out.Last().Err)
	require.Equal(t, fmt.Sprint(want), fmt.Sprint(rowsOf(out.At(len(stmts)))))
	return current
}

func TestTablesMatchAModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg := testConfig(2, 1, 1, 1)
		cfg.TablespaceDisk = rapid.SampledFrom([]string{"", "disk"}).Draw(t, "tablespace")
		cfg.Threads = rapid.SampledFrom([]int{1, 4, 8}).Draw(t, "threads")
		c := startCluster(t, cfg)
		defer c.Close()
		indexes, initial := modelIndexes(), rapid.IntRange(0, 3).Draw(t, "indexes at creation")
		stmts := []db.Stmt{{Kind: db.CreateTable, Def: &row.Table{Name: "t", Indexes: indexes[:initial],
			Columns: []row.Column{{Name: "id", Type: row.Int4, NotNull: true}, {Name: "tag", Type: row.Text}, {Name: "score", Type: row.Int4}}}}}
		var m model
		for i := range int32(12) {
			m = append(m, []row.Value{row.NewInt4(i + 2), row.NewText(fmt.Sprint("a", i)), row.NewInt4(i % 3)})
			stmts = append(stmts, db.Stmt{Kind: db.Insert, Table: "t", Row: m[i]})
		}
		for _, index := range indexes[initial:] {
			stmts = append(stmts, db.Stmt{Kind: db.CreateIndex, Table: "t", NewIndex: &index})
		}
		require.Nil(t, c.execute("sql1", stmts...).Last().Err)
		for range rapid.IntRange(1, 30).Draw(t, "transactions") {
			switch m = m.transact(t, c); rapid.IntRange(0, 15).Draw(t, "event") {
			case 14:
				c.groups = 2
			case 15:
				require.Nil(t, c.execute("sql1", db.Stmt{Kind: db.Vacuum, Table: "t"}).Last().Err)
				c.powerFailure()
				for _, m := range c.Machines() {
					c.PowerOn(m)
				}
				c.wait(100 * time.Millisecond)
			}
		}
		findings := c.execute("sql2", db.Stmt{Kind: db.Check, Table: "t"}).Last()
		require.Nil(t, findings.Err)
		require.Empty(t, rowsOf(findings))
		c.requireEqualReplicas()
	})
}
