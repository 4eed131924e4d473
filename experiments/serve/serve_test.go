//go:build unix

package serve

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func setting(key, value string) []faults.KV { return []faults.KV{{Key: key, Value: value}} }

func TestInvalidOptionsCreateNothing(t *testing.T) {
	for want, opt := range map[string]Options{
		`did you mean "quorum"`:       {Design: "quorom"},
		"cost.cpu":                    {Settings: setting("cost.cpu", "200")},
		"does not apply when":         {Settings: setting("disk.profile", "gp3")},
		"needs --cache":               {Settings: setting("cache.mode", "safe")},
		"pool.pages":                  {Settings: setting("pool.pages", "1")},
		"shmem":                       {Cache: "redis"},
		"expected 1 to 8192":          {MaxConnections: -1},
		"needs both --tls-cert":       {RequireTLS: true},
		"password of user u is empty": {Passwords: map[string]string{"u": ""}},
	} {
		opt.Data = filepath.Join(t.TempDir(), "data")
		err := Run(testContext(t), withDefaults(t, opt))
		require.ErrorContains(t, err, want)
		require.ErrorAs(t, err, new(OptionError))
		require.NoDirExists(t, opt.Data)
	}
}

func TestDataDirectory(t *testing.T) {
	s := startServer(t, Options{Settings: setting("wal.segment", "1MiB")})
	conn := connect(t, s.url)
	mustExec(t, conn, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
	mustExec(t, conn, "BEGIN; INSERT INTO t VALUES (2)")
	refused := func(opt Options, want string) {
		opt.Data = s.Data
		require.ErrorContains(t, Run(testContext(t), withDefaults(t, opt)), want)
	}
	refused(Options{}, "is in use by process")
	require.NoError(t, s.stop())
	require.ErrorIs(t, syscall.Kill(s.pids["db"], 0), syscall.ESRCH)
	_, err := conn.PgConn().ReceiveMessage(testContext(t))
	requireState(t, "57P01", err)

	refused(Options{Design: "lake"}, `belongs to design "local"`)
	refused(Options{Settings: setting("wal.segment", "2MiB")}, "created with wal.segment=1MiB")
	again := startServer(t, Options{Data: s.Data, Cache: "shmem", Settings: setting("shared_buffers", "1MB")})
	require.EqualValues(t, 1, queryInt(t, connect(t, again.url), "SELECT sum(n) FROM t"))
	require.NoError(t, again.stop())

	path := filepath.Join(s.Data, manifestName)
	for text, want := range map[string]string{`{"format": 2, "settings": []}`: "has format 2", `{"form`: "damaged", `{}`: "damaged"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		refused(Options{}, want)
	}
	require.NoError(t, os.Remove(path))
	refused(Options{}, "is not empty")
}

func TestEveryDesignKeepsItsData(t *testing.T) {
	for _, d := range testtier.Pick(experiments.Designs()[:1], experiments.Designs()) {
		if d.Name == "cache" { // TestDataDirectory covers it
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, Options{Design: d.Name})
			mustExec(t, connect(t, s.url), "CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t VALUES (1)")
			mustExec(t, connect(t, s.url), "SET synchronous_commit = off; INSERT INTO t VALUES (2)") // the shutdown flushes it
			require.Equal(t, d.Name == "ndb", len(s.warnings) > 0, "only ndb can lose synchronous commits: %q", s.warnings)
			require.NoError(t, s.stop())
			s = startServer(t, s.Options)
			s.crash()
			require.EqualValues(t, 3, queryInt(t, connect(t, s.url), "SELECT sum(n) FROM t"))
		})
	}
}

func TestAddressSurvivesFailover(t *testing.T) {
	testtier.FullOnly(t)
	for _, design := range []string{"failover", "mirrored"} {
		t.Run(design, func(t *testing.T) { testFailover(t, design) })
	}
}

func testFailover(t *testing.T, design string) {
	t.Parallel()
	s := startServer(t, Options{Design: design})
	old := connect(t, s.url)
	mustExec(t, old, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
	require.NoError(t, syscall.Kill(s.pids["db"], syscall.SIGSTOP))
	require.NotEqual(t, "db", s.await(Ready).Process)
	mustExec(t, connect(t, s.url), "UPDATE t SET n = 2")
	require.NoError(t, syscall.Kill(s.pids["db"], syscall.SIGCONT))
	_, err := old.Exec(testContext(t), "SELECT n FROM t")
	require.Error(t, err, "the old writer must not answer")
	if design == "mirrored" { // a demoted writer exits, which would spoil the shutdown
		s.await(Restarted)
	}
}

func TestRepeatedFailuresStopTheServer(t *testing.T) {
	testtier.FullOnly(t)
	t.Parallel()
	s := startServer(t, Options{})
	require.NoError(t, s.stop())
	require.NoError(t, os.WriteFile(filepath.Join(s.Data, "nodes", "db", "boot"), []byte("damaged"), 0o600))
	err := Run(testContext(t), s.Options)
	require.ErrorContains(t, err, "db exited on 7 consecutive starts")
	require.ErrorContains(t, err, "the file is damaged")
}

func TestCancelOnAFullServer(t *testing.T) {
	s, ctx := startServer(t, Options{MaxConnections: 2}), testContext(t)
	holder, waiter := connect(t, s.url), connect(t, s.url)
	_, err := pgx.Connect(ctx, s.url)
	requireState(t, "53300", err)
	mustExec(t, holder, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)")
	mustExec(t, holder, "BEGIN; UPDATE t SET n = 2")
	done := make(chan error, 1)
	go func() {
		_, err := waiter.Exec(ctx, "UPDATE t SET n = 3")
		done <- err
	}()
	for len(done) == 0 { // a request that overtakes the statement has no effect
		require.NoError(t, waiter.PgConn().CancelRequest(ctx))
	}
	requireState(t, "57014", <-done)
	require.NoError(t, holder.Close(ctx))
	require.EqualValues(t, 1, queryInt(t, waiter, "SELECT n FROM t FOR UPDATE"))
}

// A cancel request ends the wait of its own commit only.
func TestCancelOfAWaitingCommit(t *testing.T) {
	testtier.FullOnly(t)
	s, ctx := startServer(t, Options{Design: "streaming", Settings: setting("streaming.like", "postgres")}), testContext(t)
	cancelled, other := connect(t, s.url), connect(t, s.url)
	mustExec(t, other, "CREATE TABLE t (n int)")
	mustExec(t, other, "INSERT INTO t VALUES (0)")
	mustExec(t, other, "BEGIN; INSERT INTO t VALUES (1)")
	mustExec(t, cancelled, "BEGIN; INSERT INTO t VALUES (2)")

	standby := s.pids["db2"]
	require.Positive(t, standby)
	require.NoError(t, syscall.Kill(standby, syscall.SIGSTOP))
	defer syscall.Kill(standby, syscall.SIGCONT)
	_, err := syscall.Wait4(standby, nil, syscall.WUNTRACED, nil) // the signal takes effect later
	require.NoError(t, err)

	start := func(conn *pgx.Conn, sql string) chan error {
		done := make(chan error, 1)
		go func() {
			_, err := conn.Exec(ctx, sql)
			done <- err
		}()
		return done
	}
	waiting := start(other, "COMMIT")
	done := start(cancelled, "COMMIT; CREATE TABLE u (n serial PRIMARY KEY)")
	time.Sleep(2 * time.Second) // a request that came before the wait would fail the statement
	require.NoError(t, cancelled.PgConn().CancelRequest(ctx))
	time.Sleep(2 * time.Second)
	require.EqualValues(t, 2, queryInt(t, connect(t, s.url), "SELECT sum(n) FROM t"))
	require.Empty(t, done, "the next transaction of the request must wait again")

	// One cancel is enough for it, although DDL takes several commits.
	require.NoError(t, cancelled.PgConn().CancelRequest(ctx))
	require.NoError(t, <-done)
	require.Empty(t, waiting)

	require.NoError(t, syscall.Kill(standby, syscall.SIGCONT))
	require.NoError(t, <-waiting)
}
