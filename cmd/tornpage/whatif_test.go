package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhatif(t *testing.T) {
	const capture = "../../experiments/whatif/testdata/pg14-rows.tar.gz"
	other := filepath.Join(t.TempDir(), "000000010000000000000001")
	require.NoError(t, os.WriteFile(other, []byte("short"), 0o600))
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{capture}, exitClean, "373 records"},
		{[]string{capture, "--json"}, exitClean, "\n  \"wal_bytes\": 206824,"},
		{[]string{capture, "--start", "12"}, exitUsage, "is not an LSN"},
		{[]string{capture, "--html", other}, exitUsage, "overwrite"},
		{[]string{other}, exitUnknown, "offset 5: the segment is truncated"},
	} {
		var out bytes.Buffer
		a := &app{out: &out, err: &out, env: os.Getenv, now: time.Now}
		require.Equal(t, c.code, a.execute(t.Context(), append([]string{"whatif"}, c.args...)), out.String())
		require.Contains(t, out.String(), c.want)
	}
}
