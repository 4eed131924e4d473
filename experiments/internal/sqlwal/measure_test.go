package sqlwal

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/pgtest"
)

// testCase is a workload that runs on both databases.
type testCase struct {
	init, script string // the script may use :n, the number of the transaction
	transactions int
	cycles       int  // checkpoint cycles, of equal length
	vacuums      bool // each cycle but the first begins with VACUUM
	checksums    bool
	mayWithhold  bool
}

func (c testCase) String() string {
	return fmt.Sprintf("checksums=%s\n%s\n%s", onOff[c.checksums], c.init, c.fullScript())
}

var onOff = map[bool]string{true: "on", false: "off"}

// fullScript counts the transactions and takes the checkpoints. It idles after the last transaction,
// because a measured run ends by the clock.
func (c testCase) fullScript() string {
	const format = `\set n :n + 1
\if :n > %d
\sleep 1 s
\else
%s
\if :n %% %d = 0 and :n < %[1]d
%[4]s
\endif
\endif
`
	between := "CHECKPOINT;"
	if c.vacuums {
		between = "VACUUM items;\nCHECKPOINT;"
	}
	return fmt.Sprintf(format, c.transactions, c.script, c.transactions/c.cycles, between)
}

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "case.sql")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// simulatedSettings match those of the server: no checkpoints or vacuums but the script's.
const simulatedSettings = "measure=on clients=1 warmup=0s duration=20s sql.define=n=0 " +
	"vacuum.nap=1h checkpoint.time=0s checkpoint.bytes=0 checkpoint.target=0 pool.pages=2048 wal.segment=1MiB disk.sector=8192"

// newPlan returns a measured plan with further settings of the form key=value.
func newPlan(t *testing.T, scenario string, settings ...string) faults.Plan {
	plan := faults.Plan{Scenario: scenario, Seed: 1}
	for _, setting := range append(strings.Fields(simulatedSettings), settings...) {
		key, value, _ := strings.Cut(setting, "=")
		var err error
		plan, err = experiments.Set(plan, key, value)
		require.NoError(t, err)
	}
	return plan
}

func runPlan(t *testing.T, plan faults.Plan, cache *bench.DatasetCache) *bench.Measurement {
	r, err := experiments.Run(plan, run.Options{System: bench.Instruments{Datasets: cache}})
	require.NoError(t, err)
	require.True(t, r.Green(), r.Verdicts)
	require.Zero(t, bench.StatsOf(r.Stats).Measurement.Aborts+bench.StatsOf(r.Stats).Measurement.Errors)
	return bench.StatsOf(r.Stats).Measurement
}

// simulate returns the measurement of a case on local/sql.
func (c testCase) simulate(t *testing.T, fpw bool) *bench.Measurement {
	m := runPlan(t, newPlan(t, "local/sql", "fpw="+onOff[fpw], "checksums="+onOff[c.checksums],
		"sql.init="+writeFile(t, c.init), "sql.script="+writeFile(t, c.fullScript())), nil)
	require.Greater(t, m.Commits, uint64(c.transactions), "the window is too short")
	return m
}

type serverKind struct{ fpw, checksums bool }

// servers starts each kind of PostgreSQL server when a case first needs it.
type servers struct {
	owner *testing.T
	urls  map[serverKind]string
}

func newServers(t *testing.T) servers { return servers{t, map[serverKind]string{}} }

func (s servers) url(kind serverKind) string {
	if s.urls[kind] == "" {
		s.urls[kind] = pgtest.Start(s.owner, "full_page_writes="+onOff[kind.fpw], "wal_log_hints="+onOff[kind.checksums],
			"fsync=off", "jit=off", "autovacuum=off", "checkpoint_timeout=1d", "wal_keep_size=256MB", "wal_init_zero=off")
	}
	return s.urls[kind]
}

// resetDatabase removes the previous case. The extension is in a schema that stays.
const resetDatabase = `CREATE EXTENSION IF NOT EXISTS pg_walinspect SCHEMA pg_catalog;
	DROP SCHEMA public CASCADE; CREATE SCHEMA public`

// recordsByType sums the records between two LSNs.
const recordsByType = `SELECT sum(combined_size)::bigint,
	string_agg(format('%s: %s records, %s bytes, and %s of images', "resource_manager/record_type", count, record_size, fpi_size), E'\n')
	FROM pg_get_wal_stats($1::text::pg_lsn, $2::text::pg_lsn, true) WHERE count > 0`

// measure returns the bytes of WAL that PostgreSQL writes for a case, and a list of its records by type.
func (s servers) measure(t *testing.T, c testCase, fpw bool) (bytes uint64, records string) {
	url := s.url(serverKind{fpw, c.checksums})
	conn, err := pgx.Connect(t.Context(), url)
	require.NoError(t, err)
	defer conn.Close(t.Context())

	run := func(statements ...string) (lsn string) {
		for _, statement := range statements {
			_, err := conn.Exec(t.Context(), statement)
			require.NoError(t, err, statement)
		}
		require.NoError(t, conn.QueryRow(t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&lsn))
		return lsn
	}

	// VACUUM comes last, so that no hint bit is left to set in the catalogs.
	from := run(resetDatabase, c.init, "ANALYZE items", "VACUUM", "CHECKPOINT")
	pgbench := exec.Command(pgtest.Program(t, "pgbench"), "-n", "-D", "n=0", "-t", fmt.Sprint(c.transactions), "-f", writeFile(t, c.fullScript()), url)
	output, err := pgbench.CombinedOutput()
	require.NoError(t, err, "%s", output)
	to := run("CHECKPOINT")

	require.NoError(t, conn.QueryRow(t.Context(), recordsByType, from, to).Scan(&bytes, &records))
	return bytes, records
}
