package integration_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/internal/pgtest"
	"tornpage/internal/testtier"
)

const (
	ledgerScript = `\set account random(1, 3)
BEGIN;
INSERT INTO ledger.entries (account, details) VALUES (:account, '{"b": 1, "a": 2}');
INSERT INTO "Totals" AS t VALUES (:account, 1) ON CONFLICT (account) DO UPDATE SET entries = t.entries + 1;
COMMIT;`
	// The columns number and receipt have no unique index, so a repeated value would be stored.
	ledgerCheck = `SELECT count(*) - 1 BETWEEN :completed AND :started, count(*) = count(DISTINCT number), count(*) = count(DISTINCT receipt),
	count(*) = (SELECT sum(entries) FROM "Totals"), count(*) - 1 = (SELECT count(*) FROM debits) FROM ledger.entries;
SELECT count(*) = 2 FROM ledger.accounts WHERE name = 'at :' || 'scale' AND risk = '0.1' OR name = E'tab\t\\. é';`
)

// runLedger loads a dump of testdata/ledger.sql and runs transactions on it, under the faults of a generated plan.
func runLedger(t *testing.T, scenario string, dump []byte) {
	sc, err := experiments.Find(scenario)
	require.NoError(t, err)
	p, dir := sc.Plan(1), t.TempDir()
	for _, file := range [][2]string{{"init", string(dump)}, {"script", ledgerScript}, {"check", ledgerCheck}} {
		path := filepath.Join(dir, file[0]+".sql")
		require.NoError(t, os.WriteFile(path, []byte(file[1]), 0o600))
		p, err = experiments.Set(p, "sql."+file[0], path)
		require.NoError(t, err)
	}
	require.Equal(t, "all checks passed", outcome(p), scenario)
}

func TestStoredDumps(t *testing.T) {
	read := func(name string) []byte {
		dump, err := os.ReadFile(filepath.Join("testdata", name))
		require.NoError(t, err)
		return dump
	}
	runLedger(t, "local/sql", read("ledger-18.dump"))
	for _, design := range testtier.Pick(nil, []string{"quorum", "ndb"}) {
		runLedger(t, design+"/sql", read("ledger-14.dump"))
	}
}

func TestIgnoredStatementsGetOneWarning(t *testing.T) {
	dump, err := os.ReadFile("testdata/ledger-14.dump")
	require.NoError(t, err)
	sc, err := experiments.Find("local/sql")
	require.NoError(t, err)
	warnings := sc.Warnings(newPlan(t, t.TempDir(), checked, string(dump), ledgerScript))
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "my init.sql: accepted without effect: COMMENT (2), CREATE EXTENSION (1), CREATE FUNCTION (1), CREATE VIEW (1), ")
	require.Empty(t, sc.Warnings(newPlan(t, t.TempDir(), checked, schema, atomic)))
	require.Contains(t, outcome(newPlan(t, t.TempDir(), checked, "PGDMP\x01\x10\x00", atomic)), "pg_restore -f")
	tar := "toc.dat" + strings.Repeat("\x00", 250) + "ustar\x00"
	require.Contains(t, outcome(newPlan(t, t.TempDir(), checked, tar, atomic)), "tar format")
}

func TestManyTablesInACheckedRun(t *testing.T) {
	testtier.FullOnly(t)
	for tables, want := range map[int]string{60: "all checks passed", 70: "more than the 256 tables and indexes"} {
		init := schema + ";"
		for i := range tables {
			init += strings.ReplaceAll("\nCREATE TABLE tN (a int, b int); ALTER TABLE tN ADD PRIMARY KEY (a); CREATE INDEX ON tN (b); CREATE INDEX ON tN (b, a);", "tN", fmt.Sprint("t", i))
		}
		require.Contains(t, outcome(newPlan(t, t.TempDir(), checked, init, atomic)), want)
	}
}

func TestPgDumpOptions(t *testing.T) {
	testtier.FullOnly(t)
	url := pgtest.Start(t, "fsync=off")
	output, err := exec.Command(pgtest.Program(t, "psql"), "-X", "-v", "ON_ERROR_STOP=1", "-f", "testdata/ledger.sql", url).CombinedOutput()
	require.NoError(t, err, "%s", output)
	for _, options := range []string{"--clean --if-exists --column-inserts --on-conflict-do-nothing", "--create --quote-all-identifiers",
		"-n public -n ledger --no-owner", "--encoding=UTF8 --inserts"} {
		t.Run(options, func(t *testing.T) {
			dump, err := exec.Command(pgtest.Program(t, "pg_dump"), append(strings.Fields(options), url)...).Output()
			require.NoError(t, err)
			runLedger(t, "local/sql", dump)
		})
	}

	dump, err := exec.Command(pgtest.Program(t, "pg_dump"), "--encoding=LATIN9", url).Output()
	require.NoError(t, err)
	require.Contains(t, outcome(newPlan(t, t.TempDir(), checked, string(dump), atomic)), "use pg_dump --encoding=UTF8")
}

func TestDataOnlyDumpWithDisabledTriggers(t *testing.T) {
	testtier.FullOnly(t)
	url := pgtest.Start(t, "fsync=off")
	output, err := exec.Command(pgtest.Program(t, "psql"), "-X", "-v", "ON_ERROR_STOP=1", "-f", "testdata/ledger.sql", url).CombinedOutput()
	require.NoError(t, err, "%s", output)
	schema, err := exec.Command(pgtest.Program(t, "pg_dump"), "--schema-only", url).Output()
	require.NoError(t, err)
	data, err := exec.Command(pgtest.Program(t, "pg_dump"), "--data-only", "--disable-triggers", url).Output()
	require.NoError(t, err)
	runLedger(t, "local/sql", append(schema, data...))
}

func TestQuotedVariables(t *testing.T) {
	sc, err := experiments.Find("local/sql")
	require.NoError(t, err)
	const literal = "SELECT 1 AS one WHERE length('oauth:client_id') = 15 \\gset"
	for _, c := range []struct{ settings, script, warning string }{
		{"sql.quoted-variables=warn", literal, ":1: :client_id is inside quotes"},
		{"sql.quoted-variables=keep", literal, ""},
		{"", "SELECT 1 AS one WHERE ':scale' = '1' \\gset", ""},
		{"sql.quoted-variables=warn sql.define=who=x", "SELECT $$:who$$;", ":1: :who is inside quotes"},
		{"sql.quoted-variables=warn", "\\set id 1\nSELECT ':id';", ":2: :id is inside quotes"},
		{"sql.quoted-variables=warn", "SELECT 1 AS Total \\gset p_\nSELECT ':p_total';", ":2: :p_total is inside quotes"},
		{"", "SELECT count(*), 'HH24:MI' AS format FROM counters \\gset\nSELECT 'urn:x' /* :scale */;", ""},
	} {
		p := newPlan(t, t.TempDir(), checked+" "+c.settings, schema, c.script+"\n"+atomic)
		require.Equal(t, "all checks passed", outcome(p), c.script)
		warnings := strings.Join(sc.Warnings(p), "\n")
		require.Equal(t, c.warning == "", warnings == "", "%s: %s", c.script, warnings)
		require.Contains(t, warnings, c.warning)
	}
}
