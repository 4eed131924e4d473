package integration_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/internal/testtier"
)

// refusal returns the blockers for which a run is refused, without the folder and the SQLSTATEs.
func refusal(t *testing.T, settings, init, script string) (blockers []string) {
	dir := t.TempDir()
	_, err := experiments.Run(newPlan(t, dir, settings, init, script), run.Options{})
	require.Error(t, err)
	for _, line := range strings.Split(err.Error(), "\n")[1:] {
		line, _, _ = strings.Cut(line[strings.Index(line, "my ")+3:], " (SQLSTATE")
		blockers = append(blockers, line)
	}
	return blockers
}

func TestAllBlockersAreListed(t *testing.T) {
	const init = `BEGIN;
CREATE TABLE counters (
	id int PRIMARY KEY,
	wait money,
	n int,
	address inet
) PARTITION BY RANGE (id);
CREATE INDEX ON counters USING gin (n);
\copy counters FROM 'file'
CREATE TABEL other (id int);
INSERT INTO other VALUES (1);
INSERT INTO counters (id) SELECT 1 UNION SELECT 2;
COMMIT;`
	const script = `SET lock_timeout = 5;
SELECT n FROM counters WHERE id = 0 \gset
\if :n > 0
	UPDATE counters
	SETT n = :n;
\endif
SELECT * FROM other;
SELECT sum(n) OVER () FROM counters WHERE n = :n;
COMMIT;`
	for _, mode := range []string{checked, measured} {
		want := []string{"init.sql:2: PARTITION BY", "init.sql:4: type money", "init.sql:6: type inet", "init.sql:8: the index method gin",
			`init.sql:9: \copy`, "init.sql:10: syntax error", "init.sql:12: UNION",
			"script.sql:1: lock_timeout", "script.sql:5: syntax error", "script.sql:8: a window function"}
		got := refusal(t, mode, init, script)
		require.Len(t, got, len(want), "%s", strings.Join(got, "\n"))
		for i := range want {
			require.Contains(t, got[i], want[i])
		}
	}
}

func TestMistakesAreRefusedOnce(t *testing.T) {
	testtier.FullOnly(t)
	const lateTrigger = `;CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN IF NEW.n > 3 THEN PERFORM sqrt(2); END IF; RETURN NEW; END';
		CREATE TRIGGER f AFTER UPDATE ON counters FOR EACH ROW EXECUTE FUNCTION f()`
	const large = "CREATE TABLE counters (id int PRIMARY KEY, n int);\nINSERT INTO counters SELECT g, 0 FROM generate_series(1, 7000) g;\n"
	for _, c := range []struct{ mode, init, script, want string }{
		{checked, schema + ";\nCREATE TABLE t (\na money)", atomic, "init.sql:10: type money"},
		{checked, schema + ";\nINSERT INTO counters VALUES (1, 1)", atomic, "init.sql:9: duplicate key"},
		{checked, schema, "UPDATE counters SET m = 1", `script.sql:1: column "m"`},
		{checked, schema, "SELECT :undefined", "script.sql:1: syntax error"},
		{checked, schema + lateTrigger, atomic, "script.sql:2: the function sqrt"},
		{measured, schema + lateTrigger, atomic, "script.sql:2: the function sqrt"},
		{checked, large, atomic, "that fit a checked run"},
		{measured, large + "LISTEN x", atomic, "init.sql:3: LISTEN"},
		{measured, large, "DELETE FROM missing", `script.sql:1: relation "missing"`},
	} {
		got := refusal(t, c.mode, c.init, c.script)
		require.Len(t, got, 1, c.want)
		require.Contains(t, got[0], c.want)
	}
}

func TestSchemaBeyondTheDesignsLimitsIsRefused(t *testing.T) {
	p := newPlan(t, t.TempDir(), checked+" ndb.max-ordered-indexes=2", schema+strings.Repeat(";\nCREATE INDEX ON counters (n)", 3), atomic)
	p.Scenario = "ndb/sql"
	_, err := experiments.Run(p, run.Options{})
	require.ErrorAs(t, err, &scenario.InputError{})
	require.ErrorContains(t, err, "too many ordered indexes")
}

func TestScriptsThatOnlyLookWrongRun(t *testing.T) {
	const script = `\if :scale > 1
	SELECT * FROM only_at_large_scale;
\elif :scale < 1
	SELECT 'DESC' AS direction FROM counters WHERE id = 0 \gset
	SELECT * FROM counters ORDER BY id :direction;
\endif
` + atomic
	require.Equal(t, "all checks passed", outcome(newPlan(t, t.TempDir(), checked, schema, script)))
}
