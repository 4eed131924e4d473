package integration_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

const (
	schema = "\ufeffBEGIN;\r\nCREATE TABLE counters (id int PRIMARY KEY, n int);\r\nCOPY counters FROM stdin;\r\n1\t0\r\n2\t0\r\n\\.\r\nCOMMIT;\r\nVACUUM counters"
	atomic = "\\set id random(1, 2)\nUPDATE counters SET n = n + 1 WHERE id = :id;"
	racy   = "SELECT n FROM counters WHERE id = 1 \\gset\nUPDATE counters SET n = :n + 1 WHERE id = 1;"
	check  = "SELECT sum(n) BETWEEN :completed AND :started FROM counters;"

	checked  = "ops=40 think=0s"
	measured = "measure=on warmup=10ms duration=50ms clients=4 pool.pages=64 wal.segment=1MiB sql.protocol=prepared"
)

// newPlan saves the files in dir and returns a plan that has been through its text form.
func newPlan(t *testing.T, dir, settings, init, script string) faults.Plan {
	p := faults.Plan{Scenario: "local/sql", Seed: 1}
	set := func(key, value string) {
		var err error
		p, err = experiments.Set(p, key, value)
		require.NoError(t, err)
	}
	for _, file := range [][2]string{{"init", init}, {"script", script}, {"check", check}} {
		path := filepath.Join(dir, "my "+file[0]+".sql")
		require.NoError(t, os.WriteFile(path, []byte(file[1]), 0o600))
		set("sql."+file[0], path)
	}
	for setting := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(setting, "=")
		set(key, value)
	}
	p, err := faults.Parse("plan", faults.Print(p))
	require.NoError(t, err)
	return p
}

func outcome(p faults.Plan) string {
	r, err := experiments.Run(p, run.Options{})
	switch {
	case err != nil:
		return err.Error()
	case r.Green():
		return "all checks passed"
	}
	return fmt.Sprint(r.Verdicts)
}

func TestUserScripts(t *testing.T) {
	for _, c := range []struct{ init, script, want string }{
		{schema, atomic, "all checks passed"},
		{schema, racy, "my check.sql:1: SELECT sum(n) BETWEEN"},
		{schema, "\nSELECT * FROM missing", `my script.sql:2: relation "missing" does not exist`},
		{schema, "BEGIN", "ends inside a transaction block"},
		{schema, "-- nothing", "has no SQL statement"},
		{schema + ";\nSELEC 1", atomic, "my init.sql:9: syntax error"},
	} {
		for _, mode := range []string{checked, measured} {
			require.Contains(t, outcome(newPlan(t, t.TempDir(), mode, c.init, c.script)), c.want, mode)
		}
	}
}

func TestPlansPinTheirFiles(t *testing.T) {
	dir := t.TempDir()
	saved := newPlan(t, dir, checked, schema, atomic)
	require.NotEqual(t, saved, newPlan(t, dir, checked, schema, racy))
	require.Contains(t, outcome(saved), "my script.sql has changed since the plan was made")

	saved.Params = []faults.KV{{Key: "sql.script", Value: "testdata/ledger.sql"}}
	require.Contains(t, outcome(saved), "write testdata/ledger.sql@sha256:")
}

func TestScriptOnPgbenchTables(t *testing.T) {
	testtier.FullOnly(t)
	const script = "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = 100000 * :scale;"
	const check = `SELECT count(*) = 100000 * :scale, max(bid) = :scale, sum(abalance) > 0 FROM pgbench_accounts;
		SELECT count(*) = 10 * :scale, max(bid) = :scale FROM pgbench_tellers;
		SELECT count(*) = :scale FROM pgbench_branches;
		SELECT count(*) = 0 FROM pgbench_history;`
	dir := t.TempDir()
	checkFile := filepath.Join(dir, "check.sql")
	require.NoError(t, os.WriteFile(checkFile, []byte(check), 0o600))

	settings := fmt.Sprintf("%s sql.init=%s sql.scale=2", measured, scenario.BuiltinFile)
	p, err := experiments.Set(newPlan(t, dir, settings, "", script), "sql.check", checkFile)
	require.NoError(t, err)
	require.Equal(t, "all checks passed", outcome(p))
}
