package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
)

func TestWhatif(t *testing.T) {
	const capture = "../../experiments/study/whatif/testdata/pg14-rows.tar.gz"
	other := filepath.Join(t.TempDir(), "000000010000000000000001")
	require.NoError(t, os.WriteFile(other, []byte("short"), 0o600))
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{capture}, app.ExitClean, "373 records"},
		{[]string{capture, "--json"}, app.ExitClean, "\n  \"wal_bytes\": 206824,"},
		{[]string{capture, "--start", "12"}, app.ExitUsage, "is not an LSN"},
		{[]string{capture, "--html", other}, app.ExitUsage, "overwrite"},
		{[]string{other}, app.ExitUnknown, "offset 5: the segment is truncated"},
	} {
		var out bytes.Buffer
		a := &app.App{Out: &out, Err: &out, Env: os.Getenv, Now: time.Now}
		require.Equal(t, c.code, commands.Execute(t.Context(), a, append([]string{"whatif"}, c.args...)), out.String())
		require.Contains(t, out.String(), c.want)
	}
}
