package main

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments/harness/run"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

func TestVacuousChecksAreNotListedAsPassed(t *testing.T) {
	args := []string{"run", "local/bank", "--seed", "1", "--set", "ops=20", "--no-faults", "-v"}
	stdout, stderr, code := call(args...)
	require.Equal(t, app.ExitClean, code, stderr)
	require.Contains(t, stdout, "PASSED: all 10 checks hold")
	passed, _, _ := strings.Cut(stdout, "\njudged")
	require.Contains(t, passed, "ledger")
	require.NotRegexp(t, "durable|linear|dirty|views", passed)

	stdout, _, _ = call(append(args, "--json")...)
	require.Regexp(t, `"check": "durable",\s+"result": "holds",\s+"what": "nothing to check"`, stdout)
}

func TestRestoreIsNamedAsCause(t *testing.T) {
	stdout, _, _ := call("replay", "../../docs/full-page-writes/snapshot-data-first.plan")
	require.Regexp(t, `cause: +"restore db-m"; the settings wal.segment=16KiB, think=4ms and\s+writes=90\n`, stdout)
}

func TestUntilNamesTheBootOfWALPositions(t *testing.T) {
	const plan = "../../docs/full-page-writes/snapshot-together.plan"
	stdout, _, _ := call("replay", plan, "--json")
	var run runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &run))

	// The restore and the final power cut each start another boot.
	for boot, event := range map[string]uint64{"1": run.Events / 4, "3": run.Events} {
		stdout, stderr, _ := call("replay", plan, "--until", strconv.FormatUint(event, 10))
		require.Contains(t, stdout, "WAL positions of the writer db in its boot "+boot+":", stderr)
	}
}

func TestScenarioIsNamedByDesignAndWorkload(t *testing.T) {
	withPlan(t, "tornpage plan 1\nscenario failover/register ops=20\nseed 1\n")
	stdout, _ := expectExit(t, app.ExitClean, "run mine.plan")
	require.Contains(t, stdout, "failover/register, seed 1")
}

// The runs have dozens of steps, and in one of them nothing commits.
func TestFailureAmongManyFaultsFitsOnAScreen(t *testing.T) {
	testtier.FullOnly(t)
	for first, commits := range map[uint64]bool{2: true, 11: false} {
		seed := reseed.Seed(t, first, func(seed uint64) bool {
			plan, _ := expectExit(t, app.ExitClean, fmt.Sprint("plan print local/bank --set fpw=off --seed ", seed))
			m := traceOf(t, plan)
			return !m.Green() && commits == (run.OutcomesOf(m.History).Committed > 0)
		})

		stdout, stderr, _ := call("run", "local/bank", "--set", "fpw=off", "--seed", fmt.Sprint(seed), "--out", t.TempDir())
		require.Contains(t, stdout, "FAILED")
		require.Contains(t, stdout, "\ncommits")
		require.LessOrEqual(t, strings.Count(stdout+stderr, "\n"), 40, stdout+stderr)
	}
}

func TestReportOfOneFaultFits24Lines(t *testing.T) {
	testtier.FullOnly(t)
	failedWrites := failingPlan{text: "local/register ops=20\nseed 1\nat 10ms disk db-m/wal eio-write", check: "progress"}
	for _, plan := range []failingPlan{tornByPowerCut, tornByKill, failedWrites} {
		stdout := plan.enter(t)
		report, _, _ := strings.Cut(stdout, "\n\n") // the chart follows
		require.LessOrEqual(t, strings.Count(report, "\n")+1, 24, stdout)
		t.Logf("%d lines, and %d with the chart and the checks", strings.Count(report, "\n")+1, strings.Count(stdout, "\n"))
	}
}
