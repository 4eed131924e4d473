package compute_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

func init() { testtier.Rapid(25) }

// loads is a process that loads tables into a small geometry.
type loads struct {
	w   *sim.World
	mem *computetest.Mem
	do  func(m host.Machine, eng *compute.Engine)
}

func newLoads(t require.TestingT, seed uint64) *loads {
	l := &loads{mem: &computetest.Mem{WithFloor: true}}
	w, err := sim.New(sim.Config{Seed: seed, Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Costs: sim.Costs{host.WorkRecord: 4000, host.WorkTuple: 1000},
		Hosts: []sim.Host{{Name: "writer", Machine: "m", Boot: func(m host.Machine) {
			eng, err := compute.New(m, compute.Config{Relational: true, Pool: buffer.Config{Frames: 12},
				Tables: table.Config{LinesPerPage: 8, ItemsPerPage: 4}, Auto: compute.AutoConfig{Naptime: -1}})
			if err == nil {
				err = eng.Open(l.mem.Boot(m))
			}
			if err == nil {
				l.do(m, eng)
				err = errors.New("done")
			}
			m.Exit(err)
		}}}})
	require.NoError(t, err)
	l.w = w
	return l
}

// boot runs f in a boot of the process, which is killed after some time.
func (l *loads) boot(t require.TestingT, kill time.Duration, f func(m host.Machine, eng *compute.Engine)) {
	l.do = f
	l.w.Boot("writer")
	l.w.Run(l.w.Now() + kill)
	if f := l.w.Failure(); f != nil {
		require.Fail(t, f.Error(), "%s", f.Stack)
	}
	l.w.Kill("writer")
}

func loadedTable() *row.Table {
	return &row.Table{Name: "t", Fill: 60, Columns: []row.Column{{Name: "k", Type: row.Int4, NotNull: true}, {Name: "v", Type: row.Int8}},
		Indexes: []row.Index{{Name: "pk", Columns: []row.IndexColumn{{Column: 0}}, Unique: true, Primary: true},
			{Name: "v", Columns: []row.IndexColumn{{Column: 1, Desc: true}}}}}
}

// rowsOf gives rows with these keys; every fifth v is null.
func rowsOf(keys []int) table.Rows {
	return func(add func([]row.Value) error) error {
		for i, k := range keys {
			v := row.NewInt8(int64(k % 7))
			if i%5 == 0 {
				v = row.Null()
			}
			if err := add([]row.Value{row.NewInt4(int32(k)), v}); err != nil {
				return err
			}
		}
		return nil
	}
}

// statements executes and gives the last result's error.
func statements(eng *compute.Engine, out *db.Results, stmts ...db.Stmt) error {
	s := eng.NewSession()
	defer s.Close()
	out.Reset(0)
	s.Execute(stmts, out)
	if err := out.Last().Err; err != nil {
		return err
	}
	return nil
}

// TestLoad: a table that was loaded has its rows, in every index, as has one
// that statements filled, and takes changes; whenever the process is killed the
// table is there as a whole, or not at all.
func TestLoad(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 120).Draw(t, "rows")
		keys := rapid.Permutation(intsTo(n)).Draw(t, "keys")
		l := newLoads(t, rapid.Uint64().Draw(t, "seed"))
		defer l.w.Close()
		kill := time.Hour
		if rapid.Bool().Draw(t, "killed") {
			kill = time.Duration(rapid.IntRange(1, 4000).Draw(t, "after")) * time.Microsecond
		}
		finished := false
		l.boot(t, kill, func(_ host.Machine, eng *compute.Engine) {
			o, err := eng.LoadTable(loadedTable(), rowsOf(keys))
			require.NoError(t, err)
			require.Equal(t, db.Committed, o.Status)
			finished = true
		})
		require.True(t, finished || kill < time.Hour)
		l.boot(t, time.Hour, func(_ host.Machine, eng *compute.Engine) {
			var out db.Results
			if err := statements(eng, &out, db.Stmt{Kind: db.Scan, Table: "t"}); err != nil {
				require.False(t, finished, "a load that was committed is gone: %v", err)
				_, err := eng.LoadTable(loadedTable(), rowsOf(keys))
				require.NoError(t, err)
				finished = true
				require.NoError(t, statements(eng, &out, db.Stmt{Kind: db.Scan, Table: "t"}))
			}
			require.Equal(t, n, out.Last().Rows())
			changeLoaded(t, eng, n)
		})
	})
}

func intsTo(n int) (all []int) {
	for i := range n {
		all = append(all, i)
	}
	return all
}

// changeLoaded vacuums, changes and checks.
func changeLoaded(t require.TestingT, eng *compute.Engine, n int) {
	var out db.Results
	key := func(k int) []row.Value { return []row.Value{row.NewInt4(int32(k))} }
	require.NoError(t, statements(eng, &out, db.Stmt{Kind: db.Vacuum, Table: "t"}))
	for k := 0; k < n; k += 3 {
		require.NoError(t, statements(eng, &out,
			db.Stmt{Kind: db.Update, Table: "t", Key: key(k), Sets: []db.Set{{Column: 1, Value: row.NewInt8(int64(k))}}},
			db.Stmt{Kind: db.Delete, Table: "t", Key: key(k + 1)}))
	}
	require.NoError(t, statements(eng, &out, db.Stmt{Kind: db.Insert, Table: "t", Row: []row.Value{row.NewInt4(int32(n)), row.Null()}}))
	require.NoError(t, statements(eng, &out, db.Stmt{Kind: db.Check, Table: "t"}))
	require.Zero(t, out.Last().Count, "findings")
}

// TestLoadRefuses: a load that fails leaves no table.
func TestLoadRefuses(t *testing.T) {
	l := newLoads(t, 1)
	defer l.w.Close()
	l.boot(t, time.Hour, func(_ host.Machine, eng *compute.Engine) {
		_, err := eng.LoadTable(loadedTable(), rowsOf([]int{3, 1, 2, 3}))
		require.ErrorIs(t, err, table.ErrUnique)
		_, err = eng.LoadTable(loadedTable(), func(add func([]row.Value) error) error {
			return add([]row.Value{row.Null(), row.Null()})
		})
		require.ErrorIs(t, err, row.ErrNull)
		stop := errors.New("no more rows")
		_, err = eng.LoadTable(loadedTable(), func(func([]row.Value) error) error { return stop })
		require.ErrorIs(t, err, stop)
		var out db.Results
		require.Error(t, statements(eng, &out, db.Stmt{Kind: db.Scan, Table: "t"}))
		_, err = eng.LoadTable(loadedTable(), rowsOf([]int{3, 1, 2}))
		require.NoError(t, err)
		_, err = eng.LoadTable(loadedTable(), rowsOf(nil))
		require.ErrorContains(t, err, "already")
	})
}
