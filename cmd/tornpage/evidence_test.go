package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

func writeRegisterPlan(t *testing.T, lines string) {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("run.plan", []byte("tornpage plan 1\nscenario local/register\n"+lines), 0o600))
}

func TestDatabaseThatNeverStartsIsNotDurable(t *testing.T) {
	testtier.FullOnly(t)
	const plan = "tornpage plan 1\nscenario local/register ops=80\nconfig fpw=off restart.stop-loop=on\nseed 2\n"
	withPlan(t, reseed.Plan(t, plan, func(plan string) bool { return breaks(t, plan, "progress") })) // the final power cut tears a page
	stdout, _ := expectExit(t, app.ExitViolation, "replay mine.plan -v")
	require.Regexp(t, `failed +progress, pages\nundecided +durable\n`, stdout)

	expectExit(t, app.ExitClean, "export mine.plan --to bundle --out run.bundle")
	expectExit(t, app.ExitClean, "show run.bundle --html report.html")
	require.Contains(t, fileText(t, "report.html"), `durable</th><td><span class="flaky">? undecided</span></td><td>0 writes</td>`)
}

func TestRunWithoutWritesIsNotDurable(t *testing.T) {
	const args = " local/register --set writes=0 --set ops=20 --no-faults"
	stdout, _ := expectExit(t, app.ExitUnknown, "run"+args)
	require.NotRegexp(t, "durable|synced", stdout)

	stdout, _ = expectExit(t, app.ExitUnknown, "run --verbose"+args)
	require.Regexp(t, `durable +0 writes\n`, stdout)
	stdout, _ = expectExit(t, app.ExitUnknown, "run --json"+args)
	require.Regexp(t, `"check": "synced",\s+"result": "holds",\s+"what": "nothing to check",\s+"judged": \{\s+"count": 0,\s+"unit": "commit"`, stdout)

	stdout, stderr := expectExit(t, app.ExitUnknown, "hunt --seeds 2 --verbose"+args)
	require.Regexp(t, `linear +\d+ operations in 2 of 2 seeds\n`, stdout)
	require.Contains(t, stderr, "checks that no seed exercised: checkpoints, durable, rows, synced")
}

func TestHuntNamesOnlyChecksThatApply(t *testing.T) {
	stdout, _ := expectExit(t, app.ExitClean, "hunt local/bank --seeds 1 --set ops=20 --no-faults --json")
	var hunt runs.HuntJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &hunt))
	require.Positive(t, hunt.Checks["ledger"].Count)
	require.NotContains(t, hunt.Unexercised, "linear", "bank records no keys")
}

func TestPassingBundleNamesNoCheck(t *testing.T) {
	writeRegisterPlan(t, "seed 1\n")
	expectExit(t, app.ExitClean, "export run.plan --to bundle --out run.bundle")

	stdout, _ := expectExit(t, app.ExitClean, "show run.bundle")
	require.True(t, strings.HasPrefix(stdout, "local/register seed 1: all checks hold\n"), stdout)
	require.Contains(t, stdout, "passed: pages, durable,")

	stdout, _ = expectExit(t, app.ExitClean, "export run.bundle --to md")
	require.True(t, strings.HasPrefix(stdout, "# local/register: all checks hold\n"), stdout)
	require.Regexp(t, `\| durable \| holds \| [1-9]\d* writes \|`, stdout)
}
