package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/internal/testtier"
)

const tinyStudy = " --seeds 1 --set pool.pages=64 --set redo.pages=64 --set wal.segment=1MiB --warmup 0s --duration 5ms --json"

func TestLoadCache(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	env := map[string]string{}
	run := func(line string) (stdout, stderr string, entries []string) {
		var out, errOut bytes.Buffer
		a := &app.App{Out: &out, Err: &errOut, Env: func(key string) string { return env[key] }, Now: time.Now, CacheDir: "cache"}
		require.Zero(t, commands.Execute(context.Background(), a, strings.Fields(line)), errOut.String())
		entries, err := filepath.Glob("cache/tornpage/loads/*")
		require.NoError(t, err)
		return out.String(), errOut.String(), entries
	}
	const study = "study local/tpcb --set keys=1000" + tinyStudy
	env["TORNPAGE_LOAD_CACHE"] = "off"
	want, _, entries := run(study)
	require.Empty(t, entries)

	env = map[string]string{"TORNPAGE_LOAD_CACHE_SIZE": "1KiB"}
	_, stderr, entries := run(study)
	require.Contains(t, stderr, "exceed the cache's limit")
	require.Empty(t, entries)

	clear(env)
	_, _, entries = run(study)
	require.Len(t, entries, 1)
	first, err := os.Stat(entries[0])
	require.NoError(t, err)
	got, _, _ := run(study + " --disk-memory 64KiB")
	require.Equal(t, want, got)
	second, err := os.Stat(entries[0])
	require.NoError(t, err)
	require.True(t, os.SameFile(first, second), "the load was not repeated")

	require.NoError(t, os.Truncate(entries[0], first.Size()/2))
	got, stderr, _ = run(study)
	require.Equal(t, want, got)
	require.Contains(t, stderr, "the entry is damaged")

	require.NoError(t, os.WriteFile("script.sql", []byte("SELECT a FROM t;\n"), 0o600))
	for i, value := range []string{"1", "2"} { // the same file name with other contents
		require.NoError(t, os.WriteFile("init.sql", []byte("CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES ("+value+");\n"), 0o600))
		_, _, entries = run("study local/sql --set sql.init=init.sql --set sql.script=script.sql" + tinyStudy)
		require.Len(t, entries, 2+i)
	}
	got, _, entries = run("study --clear-cache")
	require.Contains(t, got, "Removed 3 cached bulk loads")
	require.Empty(t, entries)
}

func TestStudyWithoutTemporarySpace(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing)
	_, stderr := expectExit(t, app.ExitUsage, "study local/tpcb --set keys=10000000 --duration 1s")
	require.Regexp(t, `needs up to [\d.]+ GiB of temporary disk space in .*missing`, stderr)
	require.Contains(t, stderr, "TMPDIR")
}
