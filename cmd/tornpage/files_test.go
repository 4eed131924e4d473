package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
)

func writeText(t *testing.T, name, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
}

// callWith is call with another standard output. It calls tick whenever the command reads the clock.
func callWith(stdout io.Writer, tick func(), line string) (stderr string, code int) {
	var messages bytes.Buffer
	now := time.Unix(0, 0)
	a := &app.App{Out: stdout, Err: &messages, Env: func(string) string { return "" }, Now: func() time.Time {
		tick()
		now = now.Add(2 * time.Second)
		return now
	}}
	code = commands.Execute(context.Background(), a, strings.Fields(line))
	return messages.String(), code
}

func TestSavedFailureIsNeverReplaced(t *testing.T) {
	handed(t)
	shrink := func() string {
		_, stderr := expectExit(t, app.ExitViolation, "shrink lost.bundle --tries 1")
		return strings.TrimSuffix(stderr[strings.LastIndex(stderr, " ")+1:], ".bundle\n")
	}

	stem := shrink()
	require.Equal(t, stem, shrink(), "the same failure keeps its name")

	writeText(t, stem+".plan", "my notes")
	require.Equal(t, stem+"-2", shrink())
	require.Equal(t, "my notes", fileText(t, stem+".plan"))
	require.Contains(t, fileText(t, stem+"-2.html"), stem+"-2.bundle")

	expectExit(t, app.ExitViolation, "shrink lost.bundle --tries 1 --json")
}

func TestUnsavedFailureIsNotOffered(t *testing.T) {
	handed(t)
	writeText(t, "failures", "")
	stdout, stderr := expectExit(t, app.ExitUnknown, "hunt lost.bundle --seeds 1")
	require.Empty(t, stdout)
	require.Contains(t, stderr, "cannot write failures")

	for _, line := range []string{"hunt lost.bundle --seeds 1 --shrink 1", "hunt lost.bundle --seeds 1 --shrink 0"} {
		require.NoError(t, os.Remove("failures"))
		var stdout bytes.Buffer
		stderr, code := callWith(&stdout, func() { writeText(t, "failures", "") }, line)

		require.Equal(t, app.ExitViolation, code, stderr)
		require.Contains(t, stderr, "the failure was not saved")
		require.NotRegexp(t, `(replay|report|next):`, stdout.String()+stderr)
	}
}

// withScript writes the files of a small SQL workload, and returns the command that hunts in it.
func withScript(t *testing.T) string {
	t.Chdir(t.TempDir())
	writeText(t, "schema.sql", "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0);")
	writeText(t, "txn.sql", "UPDATE t SET n = n + 1 WHERE id = 1;")
	return "local/sql --set sql.init=schema.sql --set sql.script=txn.sql --set ops=5 --strategy swarm --no-faults"
}

func TestOutputNeverOverwritesIndirectInput(t *testing.T) {
	scenario := withScript(t)
	plan, _ := expectExit(t, app.ExitClean, "plan print "+scenario)
	writeText(t, "sql.plan", plan)
	writeText(t, "main.conf", "include 'more.conf'")
	writeText(t, "more.conf", "shared_buffers = 128MB")
	require.NoError(t, os.Link("txn.sql", "link"))

	for _, line := range []string{
		"hunt " + scenario + " --csv txn.sql",
		"run sql.plan --trace link",
		"export sql.plan --to csv --out schema.sql",
		"study local/tpcb --config main.conf --csv main.conf",
		"study local/tpcb --config main.conf --html more.conf",
		"calibrate --pgbench-log txn.sql --out link",
		"lab grade . --results txn.sql",
		"crash --dir data --run true --check $PWD/txn.sql --html txn.sql",
	} {
		_, stderr := expectExit(t, app.ExitUsage, line)
		require.Regexp(t, "would overwrite (the input file|.*, which is not an HTML report)", stderr, line)
	}
}

func TestOutputOfPrivateInputIsPrivate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no permission bits")
	}
	inCopyOf(t, "testdata/v1")
	require.NoError(t, os.Chmod("torn-page.bundle", 0o600))
	require.NoError(t, os.Mkdir("private", 0o700))
	require.NoError(t, os.Rename("demo.bundle", "private/demo.bundle"))

	for input, report := range map[string]string{"torn-page.bundle": "file.html", "private/demo.bundle": "directory.html"} {
		expectExit(t, app.ExitClean, "show "+input+" --html "+report)

		info, err := os.Stat(report)
		require.NoError(t, err)
		require.EqualValues(t, 0o600, info.Mode(), input)
	}
}

func TestResumeNoticesEditedScript(t *testing.T) {
	hunt := "hunt " + withScript(t) + " --seeds 1 --resume my.hunt"
	expectExit(t, app.ExitClean, hunt)
	stored := fileText(t, "my.hunt")

	writeText(t, "txn.sql", "UPDATE t SET n = n - 1 WHERE id = 1;")
	_, stderr := expectExit(t, app.ExitUsage, hunt)
	require.Contains(t, stderr, "an input has changed since my.hunt was written: txn.sql")

	writeText(t, "my.hunt", strings.Replace(stored, `"files"`, `"unknown"`, 1))
	_, stderr = expectExit(t, app.ExitClean, hunt)
	require.Contains(t, stderr, "its 1 seed will be run again")
}

// A copy of the directory in the middle of a hunt is what a kill would leave.
func TestKilledHuntKeepsItsWork(t *testing.T) {
	for name, flags := range map[string]string{"whole": "", "shard": " --shard 1/1"} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			hunt := "hunt local/register --strategy swarm --set ops=10 --seeds 4 -j 1 --csv my.csv --resume my.hunt" + flags
			killed, refusal := "", ""
			stderr, code := callWith(io.Discard, func() {
				if rows, _ := os.ReadFile("my.csv"); killed == "" && bytes.Count(rows, []byte("\n")) == 4 {
					killed = t.TempDir()
					require.NoError(t, os.CopyFS(killed, os.DirFS(".")))
					_, refusal, _ = call(strings.Fields(hunt)...)
				}
			}, hunt)
			require.Equal(t, app.ExitClean, code, stderr)
			require.Contains(t, refusal, "my.hunt is in use by another tornpage process")
			rows := fileText(t, "my.csv")

			t.Chdir(killed)
			require.Regexp(t, `"Seeds": ?2,`, fileText(t, "my.hunt"))
			expectExit(t, app.ExitClean, hunt)
			require.Equal(t, rows, fileText(t, "my.csv"))
			left, _ := filepath.Glob("*")
			require.Equal(t, []string{"my.csv", "my.hunt"}, left)
		})
	}
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestFailedStandardOutput(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	for _, line := range []string{"plan print local.plan", "show demo.bundle", "export demo.bundle --to csv", "list --json", "--help", "--version"} {
		stderr, code := callWith(fullDisk{}, func() {}, line)
		require.Equal(t, app.ExitUnknown, code, line)
		require.Equal(t, 1, strings.Count(stderr, "writing the output"), line)
	}
}
