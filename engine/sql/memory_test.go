package sql_test

import (
	"fmt"
	"runtime"
	"sort"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/engine/table"
	"tornpage/internal/testtier"
)

func limitedEngine(m host.Machine, database *compute.Engine, bytes int) *sql.Engine {
	return sql.NewEngine(m, sql.Config{Connect: sql.Local(database), SingleNode: true, MemoryLimit: bytes})
}

// unreserved returns how many more bytes a session can hold.
func unreserved(s *sql.Session) int {
	return sort.Search(1<<30, func(bytes int) bool {
		if s.Hold(bytes+1) != nil {
			return true
		}
		s.Release(bytes + 1)
		return false
	})
}

func list(item string, count int) string { return strings.Repeat(item+",", count-1) + item }

const memorySchema = `create table t (a int primary key, b text default 'x' || 'y');
	insert into t select g, repeat('x', 2000) from generate_series(1, 300) g;
	create table u (a int, b text)`

func TestMemoryLimit(t *testing.T) {
	const big = "repeat('x', 600000)"
	cases := map[string]string{
		"VALUES":        "insert into u values " + list("(1, 'a')", 5000),
		"IN":            "select 1 in (" + list("2", 3000) + ")",
		"literal":       "select length('" + strings.Repeat("x", 200_000) + "')",
		"converted":     "select '" + strings.Repeat("x", 50_000) + "' in (" + list("''::bytea", 100) + ")",
		"views":         "select " + list("(select 1 from wide)", 40),
		"temporaries":   "select " + strings.Repeat(big+" = (", 8) + "''" + strings.Repeat(")::text", 8),
		"subqueries":    "select " + list("(select length(s) from (select "+big+" s) q)", 8),
		"sort":          "select g from generate_series(1, 1000000) g order by -g",
		"distinct":      "select count(distinct g) from generate_series(1, 1000000) g",
		"groups":        "select g from generate_series(1, 1000000) g group by g",
		"aggregates":    "select length(max(" + big + ")) from generate_series(1, 100) g group by g",
		"hash join":     "select count(*) from generate_series(1, 1000000) g join generate_series(1, 1000000) h on g = h",
		"cached inside": "select " + list("(select a in (select generate_series from generate_series(1, 5000)))", 20) + " from t",
		"scans":         "select " + list("(select max(length(b)) from t)", 20),
		"RETURNING":     "update t set a = a returning " + big,
	}
	simulate(t, func(m host.Machine, database *compute.Engine) {
		e := limitedEngine(m, database, 2<<20)
		s, other := connect(t, e), connect(t, e)
		mustRun(t, s, memorySchema+"; create view wide as select 1 in ("+list("2", 200)+")")
		free := unreserved(other)
		for name, text := range cases {
			require.Equal(t, "ERROR 53200", run(s, text).String(), name)
			require.Equal(t, free, unreserved(other), name)
		}
		// Streaming needs no memory for rows that have passed.
		require.Equal(t, "(5000000)", mustRun(t, s, "select sum(length(repeat('x', 5000))) from generate_series(1, 1000)"))
		require.Equal(t, "(300)", mustRun(t, s, "select count(*) from t where a in (select g from generate_series(a, a + 99) g)"))
		require.Equal(t, "ERROR 54000", run(s, "select set_config('application_name', "+big+", false)").String())
	})
}

func TestPreparedStatementsShareTheMemoryLimit(t *testing.T) {
	simulate(t, func(m host.Machine, database *compute.Engine) {
		e := limitedEngine(m, database, 2<<20)
		s, other := connect(t, e), connect(t, e)
		free, medium := unreserved(other), "select 1 in ("+list("2", 500)+")"
		fill := func() (last *sql.Statement) {
			for i := 0; ; i++ {
				st, err := s.Prepare(fmt.Sprint(i), "select 1 in ("+list("2", 50)+")", nil)
				if err != nil {
					require.Equal(t, "53200", sql.AsError(err).Code)
					return last
				}
				last = st
			}
		}
		st := fill()
		require.Equal(t, "ERROR 53200", run(other, medium).String())
		require.Equal(t, "(1)", mustRun(t, other, "select 1"))
		s.Pin(st)
		mustRun(t, s, "deallocate all")
		require.Equal(t, "(f)", mustRun(t, other, medium))
		s.Unpin(st)
		require.Equal(t, free, unreserved(other))
		fill()
		s.Close()
		require.Equal(t, free, unreserved(other))
	})
}

// firstRow is a result that calls a function at its first row, and discards all rows.
type firstRow struct {
	result
	call func()
}

func (r *firstRow) Row([]sql.Value) error {
	if r.call != nil {
		r.call()
	}
	r.call = nil
	return nil
}

func liveHeap() int {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// TestMemoryEstimates compares what a statement has reserved at its first row with the heap.
func TestMemoryEstimates(t *testing.T) {
	testtier.FullOnly(t)
	const n, series = 3000, " from generate_series(1, 50000) g "
	in := func(item string) string { return "select a in (" + list(item, n) + ") from t limit 1" }
	queries := []string{
		in("1"), in("a"), in("a+a"), in("-a"), in("1.5"), in("length(b)"), in("(select 1)"), in("'1'::int"),
		in("case a when 1 then 2 end"), in("(a between 1 and 2)::int"), in("length(b||a)"), in("nullif(a,1.0)"),
		"values " + list("(1,'a')", n), "insert into u values " + list("(1,default)", n) + " returning a",
		"select 1; select 1/0" + strings.Repeat("; table t", n), "select " + list("(select max(b) from t)", 30),
		"select g" + series + "order by -g", "select g::text" + series + "group by g", "select count(distinct g)" + series + "group by g",
		"select 1" + series + "join generate_series(1, 50000) h on g = h", "select 1 in (select g" + series + ")",
		"select left(repeat('x', 100000), g % 2) from generate_series(1, 500) g order by g",
	}
	simulate(t, func(m host.Machine, database *compute.Engine) {
		e := limitedEngine(m, database, 400<<20)
		s, other := connect(t, e), connect(t, e)
		mustRun(t, s, memorySchema)
		for _, text := range queries {
			free, before := unreserved(other), liveHeap()
			out := &firstRow{call: func() {
				reserved, used := free-unreserved(other)+256<<10, liveHeap()-before
				t.Logf("%.60s: %d kB reserved, %d kB used", text, reserved/1000, used/1000)
				assert.Less(t, used, reserved*5/4, "%.60s", text)
			}}
			err := s.Query(text, out)
			require.Nil(t, out.call, "%.60s: %v", text, err)
		}
	})
}

func TestIndexBuildInSeveralPasses(t *testing.T) {
	simulateWith(t, compute.Config{Relational: true, Tables: table.Config{BuildBytes: 2000}}, func(m host.Machine, database *compute.Engine) {
		s := connect(t, singleNode(m, database))
		mustRun(t, s, "create table t (a int, b int); insert into t select g * 7919 % 1000, g % 3 from generate_series(0, 999) g")
		want := mustRun(t, s, "select a from t order by a")
		mustRun(t, s, "create index on t (b)")
		require.Equal(t, "(333)", mustRun(t, s, "select count(*) from t where b = 1"))
		mustRun(t, s, "insert into t values (999, 0)")
		require.Equal(t, "ERROR 23505", run(s, "create unique index on t (a)").String())
		mustRun(t, s, "delete from t where a = 999; insert into t values (999, 0)")
		mustRun(t, s, "create unique index on t (a)")
		require.Contains(t, mustRun(t, s, "explain select a from t order by a"), "Index Scan")
		require.Equal(t, want, mustRun(t, s, "select a from t order by a"))
	})
}
