package calibrate

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

const password = "pass-that-must-not-show"

// calibrate runs the command, and returns all that it printed and wrote.
func calibrate(ctx context.Context, t *testing.T, url, duration string) (output, file string, err error) {
	var out bytes.Buffer
	file = filepath.Join(t.TempDir(), "server.conf")
	c := Command(&app.App{Out: &out, Err: &out, Env: os.Getenv, Now: time.Now})
	c.SetArgs([]string{url, "--for", duration, "--out", file})
	c.SetOut(&out)
	c.SetErr(&out)
	err = c.ExecuteContext(ctx)
	written, _ := os.ReadFile(file)
	output = out.String() + string(written)
	require.NotContains(t, output, password)
	return output, file, err
}

func TestMalformedURLHidesItsPassword(t *testing.T) {
	_, _, err := calibrate(t.Context(), t, "postgres://monitor:"+password+"@[::1/shop", "2s")
	require.ErrorContains(t, err, "cannot be parsed")
}

func TestRealServer(t *testing.T) {
	if !testtier.Full() {
		t.Skip("needs PostgreSQL")
	}
	superuser := pgtest.Start(t, "track_wal_io_timing=on", "checkpoint_timeout=77", "wal_sync_method=open_datasync",
		"wal_level=logical", "statement_timeout=5min", "allow_system_table_mods=on")
	admin, err := pgx.Connect(t.Context(), superuser)
	require.NoError(t, err)
	run := func(sql string) {
		_, err := admin.Exec(t.Context(), sql)
		require.NoError(t, err)
	}
	run("create role monitor login password '" + password + "' in role pg_monitor; create role plain login")
	run("create table secret_table (secret text)")
	// Only the monitoring role needs a password.
	run(`do $$ begin execute format('copy (values (%L), (%L)) to %L', 'host all monitor 127.0.0.1/32 scram-sha-256',
		'host all all 127.0.0.1/32 trust', current_setting('hba_file')); end $$`)
	run("select pg_reload_conf()")
	as := func(login string) string { return strings.Replace(superuser, "postgres@", login+"@", 1) }
	monitor := as("monitor:"+password) + "&keepalives=1&gssencmode=disable&hostaddr=127.0.0.1"

	_, _, err = calibrate(t.Context(), t, as("plain"), "2s")
	require.ErrorContains(t, err, `the role "plain" cannot see other sessions`)
	_, file, err := calibrate(t.Context(), t, monitor, "2s")
	require.ErrorContains(t, err, "the server was idle")
	require.NoFileExists(t, file)
	_, _, err = calibrate(t.Context(), t, monitor[:strings.Index(monitor, "@")]+"x"+monitor[strings.Index(monitor, "@"):], "2s")
	require.ErrorContains(t, err, "password authentication failed")

	script := filepath.Join(t.TempDir(), "load.sql")
	require.NoError(t, os.WriteFile(script, []byte(
		"begin; savepoint a; savepoint b; insert into secret_table values ('secret row'); commit\n"), 0o600))
	load := exec.CommandContext(t.Context(), pgtest.Program(t, "pgbench"), "-n", "-T", "600", "-R", "200", "-f", script, superuser)
	require.NoError(t, load.Start())
	t.Cleanup(func() { _ = load.Wait() })

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	go func() {
		defer interrupt()
		time.Sleep(3 * time.Second)
		_, _ = admin.Exec(ctx, "select pg_stat_reset_shared('wal'), "+
			"(select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = 'monitor')")
		time.Sleep(6 * time.Second)
	}()
	output, file, err := calibrate(ctx, t, monitor, "1h")
	require.ErrorIs(t, err, app.ErrInterrupted, output)
	require.NotContains(t, output, "secret")
	require.Contains(t, output, "checkpoint_timeout = '77s'")
	require.Contains(t, output, "wal_level = 'logical'")
	require.Contains(t, output, "statement_timeout = '300000'")
	require.Contains(t, output, "The server sets allow_system_table_mods, which")
	require.Contains(t, output, "disk.sync = ")
	require.NotContains(t, output, "Set track_wal_io_timing")
	require.Contains(t, output, "The figures leave out")
	// The rate depends on the machine: on a slow disk, the one client is always busy and looks like a closed loop.
	require.Regexp(t, `rate = '\d+' +# assumed`, output)
	require.Regexp(t, `observed.writes = '(0\.[5-9]|1\.0)\d+' +# observed`, output)
	require.Regexp(t, `rows inserted +(0\.[5-9]|1\.[0-4]|1 )`, output)
	require.Regexp(t, `observed.record-bytes = '\d+' +# observed`, output)
	parameters, _, err := pgconf.Read(file)
	require.NoError(t, err)
	described, _, err := app.NewServer(parameters)
	require.NoError(t, err)
	require.NotNil(t, described)

	t.Run("pooler", func(t *testing.T) { testPooler(t, superuser) })

	run("revoke execute on function pg_stat_get_wal() from public")
	_, _, err = calibrate(t.Context(), t, monitor, "1h")
	require.ErrorContains(t, err, "permission denied for function pg_stat_get_wal")
	run("create function aurora_version() returns text language sql return '15.4'")
	_, _, err = calibrate(t.Context(), t, monitor, "1h")
	require.ErrorContains(t, err, "Aurora")
	run("drop function aurora_version")

	// A newer version is tried. This one lacks the views of the newest.
	run(`create schema newer; grant usage on schema newer to monitor; alter role monitor set search_path = newer, pg_catalog;
		create function newer.current_setting(name text) returns text language sql
		return case name when 'server_version_num' then '990000' else pg_catalog.current_setting(name) end`)
	_, _, err = calibrate(t.Context(), t, monitor, "1h")
	require.ErrorContains(t, err, "PostgreSQL 99, tornpage knows versions up to 18, and the statistics could not be read")

	// The server restarts as a standby if this file exists.
	run(`do $$ begin execute format('copy (select) to %L', current_setting('data_directory') || '/standby.signal'); end $$`)
	_, _ = admin.Exec(t.Context(), "copy (select) to program 'kill -QUIT $PPID'") // the crash of its own backend restarts it
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, _, err := calibrate(t.Context(), t, monitor, "2s")
		assert.ErrorContains(c, err, "the server is a standby")
	}, time.Minute, 200*time.Millisecond)
}

// testPooler samples through PgBouncer in its strictest mode, and checks that no setting stays behind.
func testPooler(t *testing.T, direct string) {
	pooled := pgtest.StartPgBouncer(t, direct, "pool_mode = statement", "default_pool_size = 1")
	s, err := newServer(pooled)
	require.NoError(t, err)
	defer s.close()
	require.NoError(t, s.check(t.Context()))
	d, err := s.describe(t.Context())
	require.NoError(t, err)
	require.True(t, d.pooled)
	_, err = s.sample(t.Context())
	require.NoError(t, err)

	const settings = `select current_setting('transaction_read_only') || ' ' || current_setting('statement_timeout')`
	var own, next string
	require.NoError(t, s.query(t.Context(), settings, &own))
	require.NoError(t, s.exec(t.Context(), settings, &next))
	require.Equal(t, []string{"on 10s", "off 5min"}, []string{own, next})
}
