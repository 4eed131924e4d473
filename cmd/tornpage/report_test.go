package main

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/testtier"
)

func TestPassingRunHasAReport(t *testing.T) {
	testtier.FullOnly(t)
	withPlan(t, "tornpage plan 1\nscenario quorum/register\nseed 1\nat 200ms for 500ms zone b down\nat 200ms for 500ms kill s1\n")
	expectExit(t, app.ExitClean, "export mine.plan --to bundle --out mine.bundle")
	hash := hashOfCommand(t, "run mine.plan")

	for i, command := range []string{"run mine.plan", "replay mine.plan", "show mine.bundle"} {
		file := string(rune('a'+i)) + ".html"
		_, stderr := expectExit(t, app.ExitClean, command+" --html "+file)
		require.Equal(t, "next: open "+file+" in a browser\n", stderr)

		report := fileText(t, file)
		for _, want := range []string{`<header class="holds">`, hash, `<rect class="stall"`, "zone b down, 200ms to 700ms", "<iframe", "kill s1\n"} {
			require.Contains(t, report, want, command)
		}
	}
}

func TestFailingRunGetsTheFailureReport(t *testing.T) {
	lostSync.enter(t)
	seed := traceOf(t, fileText(t, "mine.plan")).Plan.Seed
	expectExit(t, app.ExitViolation, "run mine.plan --json --html report.html")

	report := fileText(t, "report.html")
	for _, want := range []string{`<header class="broken">`, `<ol class="told">`, `<ol class="statements">`, fmt.Sprint("tornpage run mine.plan --seed ", seed)} {
		require.Contains(t, report, want)
	}
}

func TestRunsWithoutAReport(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, message := range map[string]string{
		"run local/tpcb --for 24h":         "add --load",
		"run local/tpcb --set measure=on":  "add --load",
		"run local/register --real":        "cannot be combined with --real",
		"run local/register --seeds 10000": "for one seed",
	} {
		_, stderr := expectExit(t, app.ExitUsage, line+" --html report.html")
		require.Contains(t, stderr, message)
		require.NoFileExists(t, "report.html")
	}
}
