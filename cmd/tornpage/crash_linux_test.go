//go:build amd64 || arm64

package main

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
)

func TestCrash(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("my data", 0o755))
	require.NoError(t, os.WriteFile("my data/page", []byte("old"), 0o644))
	const check = `PGPASSWORD=hunter2 test -s "$TORNPAGE_DIR/page" || { echo empty; exit 1; }`
	const exists = `test -e "$TORNPAGE_DIR/page"`
	const create = `cd "$TORNPAGE_DIR"; echo new >tmp; sync tmp; mv tmp page`
	const absentOrWhole = `cd "$TORNPAGE_DIR"; test ! -e page || grep -qx new page`
	test := []string{"crash", "--dir", "my data", "--run", `echo new >"$TORNPAGE_DIR/page"`, "--check", check, "--sector-size", "8kB"}

	stdout, stderr, code := call(append(test, "--json", "--html", "report.html")...)
	require.Equal(t, app.ExitViolation, code, stderr)
	var report struct {
		SectorSize int `json:"sector_size"`
		Findings   []struct{ Message, Model, File string }
	}
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	require.Equal(t, 8192, report.SectorSize)
	require.Equal(t, []struct{ Message, Model, File string }{{"empty", "kill", "failure.crash"}}, report.Findings)
	require.NotContains(t, fileText(t, "report.html"), "hunter2")
	finding, err := gzip.NewReader(strings.NewReader(fileText(t, "failure.crash")))
	require.NoError(t, err)
	text, err := io.ReadAll(finding)
	require.NoError(t, err)
	require.NotContains(t, string(text), "hunter2")

	readsOneOfTwo := []string{"crash", "--atomic-only", "--check", absentOrWhole, "--run", create + "; echo 1 >unread; sync unread"}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{test, app.ExitViolation, "Saved as failure-2.crash"},
		{[]string{"crash", "--replay", "failure.crash", "--export", "broken/"}, app.ExitClean, "after the truncation of page"},
		{[]string{"crash", "--replay", "failure.crash", "--export", "broken/"}, app.ExitUsage, "is not empty"},
		{[]string{"crash", "--replay", "failure.crash", "--check", check}, app.ExitViolation, "fails the check"},
		{[]string{"crash", "--replay", "failure.crash", "--check", "true"}, app.ExitUnknown, "accepts an empty directory"},
		{[]string{"crash", "--replay", "failure.crash", "--check", `test -e "$TORNPAGE_DIR/page"`}, app.ExitClean, "passes the check"},
		{append(test, "--check", "true"), app.ExitUnknown, "accepts an empty directory"},
		{append(test, "--check", "true", "--atomic-only"), app.ExitUnknown, "accepts an empty directory"},
		{append(test, "--check", "true", "--dir", t.TempDir()), app.ExitUnknown, "accepts an empty directory"},
		{append(test, "--check", absentOrWhole, "--run", create, "--dir", t.TempDir()), app.ExitUnknown, "acknowledged nothing"},
		{append(test, "--check", absentOrWhole, "--run", create, "--dir", t.TempDir(), "--atomic-only"), app.ExitClean, "passed the check"},
		{append(test, "--check", exists, "--atomic-only"), app.ExitUnknown, "leaves an update half done"},
		{append(readsOneOfTwo, "--dir", t.TempDir()), app.ExitClean, "incomplete"},
		{append(readsOneOfTwo, "--dir", t.TempDir(), "--require-complete"), app.ExitUnknown, "the coverage is incomplete"},
		{[]string{"crash", "--replay", "report.html"}, app.ExitUsage, "line 1: want a header"},
		{append(test, "--check", "false"), app.ExitUnknown, "fails on the undamaged directory"},
		{append(test, "--html", "my data/report.html"), app.ExitUsage, "inside --dir"},
		{append(test, "--dir", "missing"), app.ExitUsage, "no such file"},
		{append(test, "--sector-size", "1000"), app.ExitUsage, "power of two"},
	} {
		stdout, stderr, code := call(c.args...)
		require.Equal(t, c.code, code, "%v: %s", c.args, stderr)
		require.Contains(t, stdout+stderr, c.want)
	}
	require.FileExists(t, "broken/page")
	for _, name := range []string{"failure.crash", "report.html", "broken"} {
		info, err := os.Stat(name)
		require.NoError(t, err)
		require.Zero(t, info.Mode()&0o077, "others can use %s", name)
	}
}
