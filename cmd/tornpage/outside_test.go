package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/testtier"
)

// enterOutsideModule makes testdata/outside a module of its own in the current directory, and builds ./mine from it.
func enterOutsideModule(t *testing.T) {
	checkout, err := filepath.Abs("../..")
	require.NoError(t, err)
	inCopyOf(t, "testdata/outside")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.org/outside\ngo 1.26.0\n"), 0o600))
	// Unlike a replace directive, a workspace shares the checkout's build cache.
	require.NoError(t, os.WriteFile("go.work", fmt.Appendf(nil, "go 1.26.0\nuse .\nuse %q\n", checkout), 0o600))
	t.Setenv("GOWORK", "auto")
	runProgram(t, 0, "go build -buildvcs=false -o mine.exe .")
}

// runProgram runs a command line as a process, and returns all its output.
func runProgram(t *testing.T, code int, line string) string {
	t.Helper()
	words := strings.Fields(line)
	c := exec.CommandContext(t.Context(), words[0], words[1:]...)
	out, err := c.CombinedOutput()
	require.Equal(t, code, c.ProcessState.ExitCode(), "%s: %v\n%s", line, err, out)
	return string(out)
}

func TestOutsideModule(t *testing.T) {
	testtier.FullOnly(t)
	enterOutsideModule(t)
	t.Run("design", testOutsideDesign)
	t.Run("kvtest", testOutsideKVTest)
}

func mine(t *testing.T, code int, args string) string {
	t.Helper()
	out := runProgram(t, code, "./mine.exe "+args)
	require.NotRegexp(t, `(^|\s)tornpage (list|run|hunt|replay|show|shrink|study) `, out, "a hint names the stock program")
	return out
}

func testOutsideDesign(t *testing.T) {
	require.Regexp(t, `(?s)\nsparse +local storage.*\nmykeys .*TestForgetful`, mine(t, app.ExitClean, "list"))
	require.Contains(t, mine(t, app.ExitClean, "list sparse/bank"), "sparse.every")
	require.Contains(t, mine(t, app.ExitUsage, "list spares/bank"), `did you mean "sparse/bank"?`)
	require.Contains(t, mine(t, app.ExitClean, "hunt sparse/mykeys --seeds 2 --set ops=40 --set full_page_write_interval=1"), "2 seeds from 1, clean")

	const guarantees = "guarantees sparse --seeds 6 --shrink 0 --set full_page_write_interval="
	require.Regexp(t, `durable-crash +held`, mine(t, app.ExitClean, guarantees+"1"))
	require.Regexp(t, `durable-crash +FAILED`, mine(t, app.ExitViolation, guarantees+"2"))

	const plan = "tornpage plan 1\nscenario sparse/mykeys ops=10\nconfig full_page_write_interval=2\nseed 5\n"
	require.NoError(t, os.WriteFile("skips.plan", []byte(plan), 0o600))
	require.Contains(t, mine(t, app.ExitViolation, "replay skips.plan"), "skips")
	const stem = "failures/sparse-mykeys-5"
	require.Contains(t, mine(t, app.ExitViolation, "shrink skips.plan --tries 5"), "replay: ./mine.exe replay "+stem+".bundle")
	require.Contains(t, fileText(t, stem+".html"), "go run example.org/outside replay")
	require.Contains(t, fileText(t, stem+".html"), "every WAL record is checked for its images")
	require.Contains(t, fileText(t, stem+".plan"), "sparse.every=2")
	shown, _ := expectExit(t, app.ExitClean, "show "+stem+".bundle")
	require.Contains(t, shown, "A record skipped the image check: ", "the stock program reads the description in the bundle")
	require.Contains(t, mine(t, app.ExitViolation, "replay "+stem+".bundle"), "(hash equal)")
	require.Contains(t, mine(t, app.ExitClean, "replay "+stem+".bundle --until 50"), "after event 50")
	require.Contains(t, mine(t, app.ExitClean, "export "+stem+".bundle --to perfetto"), `"traceEvents"`)
	for _, file := range []string{stem + ".plan", stem + ".bundle"} {
		_, stderr := expectExit(t, app.ExitUsage, "replay "+file)
		require.Contains(t, stderr, "was written by the program example.org/outside")
		require.Contains(t, stderr, "go run example.org/outside replay ")
	}

	out := mine(t, app.ExitClean, "study local/tpcb --vary design=local,sparse --set full_page_write_interval=2 --set keys=2000 --seeds 1 --warmup 10ms --duration 30ms --verbose --html study.html")
	require.Regexp(t, `(?m)^sparse +\d`, out)
	require.Contains(t, fileText(t, "study.html"), "./mine.exe study local/tpcb")
	require.Contains(t, out, "The sparse design risks torn pages.")
	require.Contains(t, fileText(t, "study.html"), "The sparse design risks torn pages.")
}

func testOutsideKVTest(t *testing.T) {
	require.Contains(t, runProgram(t, 1, "go test -buildvcs=false -tornpage.report=reports -tornpage.shrink=20"), "durable broken")
	plans, _ := filepath.Glob("testdata/tornpage/TestForgetful/*.plan")
	bundles, _ := filepath.Glob("reports/*.bundle")
	require.Len(t, plans, 1)
	require.Len(t, bundles, 1)
	for _, file := range []string{plans[0], bundles[0]} {
		require.Contains(t, mine(t, app.ExitViolation, "replay "+file), "(hash equal)")
		require.Contains(t, mine(t, app.ExitClean, "replay "+file+" --until 5"), "Store")
		require.Contains(t, mine(t, app.ExitClean, "export "+file+" --to shiviz"), "Store")
		_, stderr := expectExit(t, app.ExitUsage, "replay "+file+" --until 5")
		require.Regexp(t, `in package example.org/outside with: go test -run .\^TestForgetful\$. -tornpage.plan=`, stderr)
	}
	require.Contains(t, mine(t, app.ExitUsage, "run TestForgetful --load"), `process "db"`)
	require.Contains(t, mine(t, app.ExitUsage, "run TestForgetful --real"), "only in the simulator")
}
