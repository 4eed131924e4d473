package sql_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/host"
)

func TestCopyFreeze(t *testing.T) {
	const rows, total = 1000, "select count(*), sum(a), max(b) from t"
	var data strings.Builder
	for i := range rows {
		fmt.Fprintf(&data, "%d\t\n", i)
	}
	load := func(lastLine string) string {
		return "copy t (a, b) from stdin (freeze) <<< " + strconv.Quote(data.String()+lastLine)
	}
	const loaded, old = "(1000,499500,   )", "(1,7,old)"
	for _, c := range []struct {
		before, lastLine, result, after, want string
		frozen                                bool
	}{
		{"truncate t", "", "COPY 1000", "commit", loaded, true},
		{"drop table t; create table t (a int, b char(3))", "", "COPY 1000", "commit", loaded, true},
		{"truncate t", "", "COPY 1000", "update t set b = 'new' where a = 1; delete from t where a = 2; commit", "(999,499498,new)", true},
		{"truncate t", "", "COPY 1000", "rollback", old, true},
		{"truncate t", "x\t\n", "ERROR 22P02", "commit", old, true},
		{"truncate t", "-1\t\n", "ERROR 23514", "commit", old, true},
		{"delete from t", "", "COPY 1000", "rollback", old, false},
		{"truncate t; savepoint s", "", "COPY 1000", "rollback to s; commit", "(0,NULL,NULL)", false},
		{"truncate t; insert into t values (1, 'a')", "", "COPY 1000", "commit", "(1001,499501,a  )", false},
		{"truncate t; alter table t add primary key (a)", "1\t\n", "ERROR 23505", "commit", old, false},
		{"truncate t; alter table t add c serial", "", "COPY 1000", "commit", loaded, false},
	} {
		simulate(t, func(m host.Machine, database *compute.Engine) {
			s := connect(t, singleNode(m, database))
			mustRun(t, s, "create table t (a int check (a >= 0), b char(3)); insert into t values (7, 'old')")
			mustRun(t, s, "begin; "+c.before)
			records := database.Stats().Records
			require.Equal(t, c.result, run(s, load(c.lastLine)).String(), c)
			require.Equal(t, c.frozen, database.Stats().Records-records < rows, c)
			mustRun(t, s, c.after)
			mustRun(t, s, "vacuum t")
			require.Equal(t, c.want, mustRun(t, s, total), c)
		})
	}
}
