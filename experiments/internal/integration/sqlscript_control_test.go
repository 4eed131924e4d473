package integration_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func withCheck(t *testing.T, p faults.Plan, check string) faults.Plan {
	path := filepath.Join(t.TempDir(), "check.sql")
	require.NoError(t, os.WriteFile(path, []byte(check), 0o600))
	p, err := experiments.Set(p, "sql.check", path)
	require.NoError(t, err)
	return p
}

func TestMistakesAreNotVerdicts(t *testing.T) {
	for _, c := range []struct{ script, check, want string }{
		{"\\set id random(1, :seats)\n" + atomic, check, `script.sql:1: undefined variable "seats"`},
		{"\\set id random(0, 2)\nSELECT n FROM counters WHERE id = :id \\gset", "SELECT true", `script.sql:2: \gset expected one row`},
		{"UPDATE counters SET n = n + 1 + 0 / (n - 9)", "SELECT true", "script.sql:1: division by zero"},
		{"BEGIN;\n" + atomic, check, "ends inside a transaction block"},
		{"INSERT INTO counters VALUES (1, 0)", "SELECT true", "script.sql:1: duplicate key"},
		{"BEGIN READ ONLY;\n" + atomic + "COMMIT", check, "script.sql:3: cannot change or lock rows"},
		{"SELECT pg_sleep(1000)", "SELECT true", "script.sql:1: the statement takes"},
	} {
		for _, mode := range testtier.Pick([]string{checked}, []string{checked, measured}) {
			_, err := experiments.Run(withCheck(t, newPlan(t, t.TempDir(), mode, schema, c.script), c.check), run.Options{})
			require.ErrorAs(t, err, &scenario.InputError{}, "%s: %s", mode, c.script)
			require.ErrorContains(t, err, c.want, mode)
		}
	}
}

func TestBrokenChecksAreFailures(t *testing.T) {
	for _, c := range []struct{ script, check, want string }{
		{"SELECT 1", "SET statement_timeout = 1; SELECT pg_sleep(1) IS NULL", "check.sql:1: canceling statement"},
		{atomic, "SELECT sum(n) = -1 FROM counters", "expected only true"},
		{atomic, "SELECT 1 / (count(*) - 2) > 0 FROM counters", "check.sql:1: division by zero"},
		{racy, check, "expected only true"},
	} {
		m, err := experiments.Trace(withCheck(t, newPlan(t, t.TempDir(), checked, schema, c.script), c.check), run.Options{})
		require.NoError(t, err, c.check)
		require.Equal(t, "consistency broken", m.Breach().String())
		require.Contains(t, m.Worst().What, c.want)
		require.Contains(t, strings.Join(m.Worst().Details, "\n"), "c1 on db: ")
	}
}

func TestScriptsThatSleep(t *testing.T) {
	require.Equal(t, "all checks passed", outcome(newPlan(t, t.TempDir(), "ops=4", schema, "\\sleep 9 s\n"+atomic)))
	require.Contains(t, outcome(newPlan(t, t.TempDir(), "ops=4", schema, "\\sleep 60 s\n"+atomic)), `script.sql:1: \sleep`)
}

// Chains of lock waits and deadlocks leave long gaps between commits, although the server is healthy.
func TestSleepingUnderLocksIsNoStall(t *testing.T) {
	testtier.FullOnly(t)
	const table = "CREATE TABLE s (id int PRIMARY KEY, n int); INSERT INTO s SELECT id, 0 FROM generate_series(1, 10) AS id;"
	const transfer = `\set a random(1, 10)
\set b random(1, 10)
BEGIN;
UPDATE s SET n = n + 1 WHERE id = :a;
\sleep 2 s
UPDATE s SET n = n - 1 WHERE id = :b;
COMMIT;`

	plan := withCheck(t, newPlan(t, t.TempDir(), "clients=64", table, transfer), "SELECT sum(n) = 0 FROM s;")
	require.Equal(t, "all checks passed", outcome(plan))

	few := withCheck(t, newPlan(t, t.TempDir(), "clients=4", table, transfer), "SELECT sum(n) = 0 FROM s;")
	stuck, err := run.AddSteps(few, "at 5s disk db-m/wal stall")
	require.NoError(t, err)
	require.Contains(t, outcome(stuck), "progress broken")
}

// findOutcome runs a script under the faults of generated plans until a run's outcome satisfies wanted.
func findOutcome(t *testing.T, settings, script, check string, wanted func(*run.Result, error) bool) {
	sc, err := experiments.Find("local/sql")
	require.NoError(t, err)
	files := withCheck(t, newPlan(t, t.TempDir(), settings, schema, script), check)
	for seed := range uint64(100) {
		p := sc.Plan(seed)
		for _, kv := range slices.Concat(files.Params, files.Config) {
			p, err = experiments.Set(p, kv.Key, kv.Value)
			require.NoError(t, err)
		}
		if wanted(experiments.Run(p, run.Options{})) {
			return
		}
	}
	t.Fatal("no seed had the expected outcome")
}

func TestScriptThatACrashInterrupts(t *testing.T) {
	const twoTransactions = "UPDATE counters SET n = n + 1 WHERE id = 1;\n\\sleep 5 ms\nUPDATE counters SET n = n - 1 WHERE id = 2;"
	findOutcome(t, "", twoTransactions, "SELECT sum(n) = 0 FROM counters", func(r *run.Result, err error) bool {
		require.NoError(t, err)
		worst := checkers.Worst(r.Verdicts)
		require.True(t, worst.Green() || strings.Contains(worst.What, "check.sql:1"), "%v", worst)
		return !worst.Green()
	})
}

func TestDamagedDataRemainsAVerdict(t *testing.T) {
	testtier.FullOnly(t)
	findOutcome(t, "fpw=off checksums=off", atomic, check, func(r *run.Result, err error) bool {
		require.NoError(t, err)
		return slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool {
			return v.Result == checkers.Broken && strings.Contains(v.What, "check.sql:1")
		})
	})
}

func TestDefinedVariables(t *testing.T) {
	const script = "\\set id random(1, :seats)\nUPDATE counters SET n = n + 1 WHERE id = :id AND ':who' = 'a b,c' AND :scale = 7;"
	for _, mode := range []string{checked, measured} {
		p := newPlan(t, t.TempDir(), mode+" sql.define=seats=2,who=a%20b%2Cc,scale=7", schema, script)
		require.Equal(t, "all checks passed", outcome(p))
	}
	require.Contains(t, outcome(newPlan(t, t.TempDir(), "sql.define=seats", schema, atomic)), "expected NAME=VALUE")
}
