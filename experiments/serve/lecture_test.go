//go:build unix

package serve

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

// The script of the exercise prints the images of the first and second update after a checkpoint.
func TestLectureCountsImagesAsPostgreSQLDoes(t *testing.T) {
	testtier.FullOnly(t)
	page, err := os.ReadFile("../../docs/labs/exercises.md")
	require.NoError(t, err)
	script := string(regexp.MustCompile("(?s)```sql file=images.sql\r?\n(.*?)```").FindSubmatch(page)[1])

	t.Run("PostgreSQL", func(t *testing.T) {
		t.Parallel()
		require.Equal(t, "1 0", psql(t, pgtest.Start(t, "full_page_writes=on", "autovacuum=off"), script))
	})
	for _, c := range []struct{ design, fpw, want string }{
		{"local", "on", "1 0"}, {"cache", "on", "1 0"}, {"streaming", "on", "1 0"}, {"lake", "on", "1 0"}, {"lake", "off", "0 0"},
	} {
		t.Run(c.design+"/fpw="+c.fpw, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, Options{Design: c.design, Settings: setting("fpw", c.fpw)})
			require.Equal(t, c.want, psql(t, s.url, script))
		})
	}
}

func TestWALFunctions(t *testing.T) {
	conn := connect(t, startServer(t, Options{}).url)
	mustExec(t, conn, "CREATE TABLE t (lsn pg_lsn, bytes numeric); CREATE USER student")
	mustExec(t, conn, "INSERT INTO t SELECT pg_current_wal_insert_lsn(), wal_bytes FROM pg_stat_wal")
	mustExec(t, conn, "INSERT INTO t SELECT NULL, n FROM generate_series(1, 1000) n")

	// Positions also count the padding of records and the headers of pages.
	logged := queryInt(t, conn, "SELECT (wal_bytes - bytes)::bigint FROM t, pg_stat_wal WHERE lsn IS NOT NULL")
	advanced := queryInt(t, conn, "SELECT (pg_current_wal_lsn() - lsn)::bigint FROM t WHERE lsn IS NOT NULL")
	require.Greater(t, logged, int64(30_000))
	require.InEpsilon(t, logged, advanced, 0.15)
	require.GreaterOrEqual(t, advanced, logged)
	require.GreaterOrEqual(t, queryInt(t, conn, "SELECT (pg_current_wal_flush_lsn() - lsn)::bigint FROM t WHERE lsn IS NOT NULL"), advanced)

	mustExec(t, conn, "SET ROLE student")
	_, err := conn.Exec(testContext(t), "CHECKPOINT")
	requireState(t, "42501", err)
}
