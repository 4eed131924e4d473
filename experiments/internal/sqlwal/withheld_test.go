package sqlwal

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"tornpage/experiments/dbrun/bench"
)

const withheldSchema = `
CREATE TABLE narrow (id serial PRIMARY KEY, n int, body text);
CREATE TABLE wide (id int PRIMARY KEY, n int, body text);
CREATE TABLE keyed (body text);
CREATE UNLOGGED TABLE scratch (n int);
INSERT INTO narrow (n, body) VALUES (0, repeat('x', 1990));
INSERT INTO wide VALUES (1, 0, ''), (2, 0, repeat('x', 2000));
INSERT INTO keyed VALUES (repeat('x', 600));
CREATE INDEX ON keyed (body);
CREATE TABLE child (parent int REFERENCES narrow);
CREATE TABLE filtered (n int);
CREATE INDEX ON filtered (n) WHERE n > 0;
`

func TestWALDiffers(t *testing.T) {
	const (
		toast    = " has rows of over 2 kB, which PostgreSQL compresses or moves to TOAST"
		catalogs = " writes PostgreSQL's system catalogs, which tornpage does not have"
	)
	init, cacheDir := writeFile(t, withheldSchema), t.TempDir()

	for _, c := range []struct {
		script string
		want   []string
	}{
		{"UPDATE narrow SET n = n + 1 WHERE id = 1; SELECT * FROM wide, scratch;", nil},
		{"UPDATE wide SET n = n + 1 WHERE id = 1;", []string{"table wide" + toast}},
		{"SELECT n FROM wide FOR UPDATE;", []string{"table wide" + toast}},
		{"UPDATE narrow SET body = repeat('x', 3000) WHERE id = 1;", []string{"table narrow" + toast}},
		{"DELETE FROM wide; INSERT INTO scratch VALUES (1);", []string{"table scratch is UNLOGGED, but writes WAL here", "table wide" + toast}},
		{"DELETE FROM keyed;", []string{"table keyed has indexed values of over 510 bytes, which PostgreSQL compresses"}},
		{"INSERT INTO child VALUES (1);", nil},
		{"INSERT INTO filtered VALUES (1);", []string{"table filtered has a partial index, for which its rows have a hidden column here"}},
		{"ANALYZE narrow;", []string{"ANALYZE" + catalogs}},
		{"CREATE TEMP TABLE IF NOT EXISTS own (n int); INSERT INTO own VALUES (1);",
			[]string{"CREATE TABLE" + catalogs, "table own is temporary, but writes WAL here"}},
	} {
		// Every case but the first reads the load from the cache's directory.
		cache := &bench.DatasetCache{Dir: cacheDir, Build: "test"}
		plan := newPlan(t, "local/sql", "sql.init="+init, "sql.script="+writeFile(t, c.script), "duration=50ms")
		assert.Equal(t, c.want, runPlan(t, plan, cache).WALDiffers, c.script)
	}

	plan := newPlan(t, "local/sql", "sql.init="+init, "sql.script="+writeFile(t, "INSERT INTO child VALUES (1);"), "duration=50ms", "clients=2")
	assert.Equal(t, []string{"transactions lock one row at the same time, as for a foreign key, and PostgreSQL then logs multixacts"},
		runPlan(t, plan, &bench.DatasetCache{Dir: cacheDir, Build: "test"}).WALDiffers)
}
