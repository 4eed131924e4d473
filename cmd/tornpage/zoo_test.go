package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

// TestZooAsks: what is wrong with a call or an edit is said before anything is
// built, with the line.
func TestZooAsks(t *testing.T) {
	source, err := filepath.Abs("../..")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	_, stderr, code := call("zoo", "--source", ".")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stderr, "is not in a checkout of tornpage")
	require.Contains(t, stderr, "--source DIR")

	stdout, stderr, code := call("zoo", "--source", source, "--list", "latch-*")
	require.Equal(t, app.ExitClean, code, stderr)
	require.Contains(t, stdout, "latch-wakes-one")
	require.NotContains(t, stdout, "ack-before-sync")

	stdout, stderr, code = call("zoo", "--source", source, "--list", "--slow")
	require.Equal(t, app.ExitClean, code, stderr)
	require.Contains(t, stdout, "latch-wakes-one")
	require.NotContains(t, stdout, "ack-before-sync")

	_, stderr, code = call("zoo", "--source", source, "--slow", "ack-before-sync")
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, "none of the selected bugs is marked slow")

	_, stderr, code = call("zoo", "--source", source, "no-such-*")
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, `no planted bug matches "no-such-*"`)

	const edit = "edit engine/local/writer.go\n<<<<\n\ts.syncSegment()\n\ts.stats.Flushes++\n====\n>>>>\n"
	require.NoError(t, os.WriteFile("my.bug", []byte(edit), 0o600))
	_, stderr, code = call("zoo", "--source", source, "--edit", "my.bug")
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, `is "\ts.syncLogNames()", the old text has "\ts.stats.Flushes++" there (line 4 of the edit's file)`)
}
