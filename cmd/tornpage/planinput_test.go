package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/internal/testtier"
)

const (
	killPlan = "tornpage plan 1\nscenario local/register ops=20\nseed 5\nat 20ms for 30ms kill db\n"
	// tearPlan passes with some seeds, and fails with others.
	tearPlan = "tornpage plan 1\nscenario local/register\nconfig fpw=off cores=4\nseed 1\nafter 33 io.write for 1ms power-off db-m\n"
)

// withPlan moves the test to a new directory that has the file mine.plan.
func withPlan(t *testing.T, text string) {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("mine.plan", []byte(text), 0o600))
}

// hashOfCommand returns the trace hash that a passing command prints with --json.
func hashOfCommand(t *testing.T, line string) string {
	t.Helper()
	stdout, _ := expectExit(t, app.ExitClean, line+" --json")
	var result struct{ Hash string }
	require.NoError(t, json.Unmarshal([]byte(stdout), &result))
	require.NotEmpty(t, result.Hash)
	return result.Hash
}

func TestRunVariesOnlyThePlansSeed(t *testing.T) {
	withPlan(t, killPlan)
	expectExit(t, app.ExitClean, "export mine.plan --to bundle --out mine.bundle")
	edited := strings.NewReplacer("seed 5", "seed 6", "ops=20", "ops=30").Replace(killPlan)
	require.NoError(t, os.WriteFile("edited.plan", []byte(edited), 0o600))

	own, other := hashOfCommand(t, "replay mine.plan"), hashOfCommand(t, "replay edited.plan")
	require.Equal(t, own, hashOfCommand(t, "run mine.plan"))
	require.Equal(t, own, hashOfCommand(t, "run mine.bundle"))
	require.Equal(t, other, hashOfCommand(t, "run mine.plan --seed 6 --set ops=30"))

	expectExit(t, app.ExitClean, "run mine.plan --seeds 2 --set ops=30 --csv seeds.csv")
	require.Contains(t, strings.Split(fileText(t, "seeds.csv"), "\n")[2], other)
}

func TestHuntShrinksAPlanAndKeepsItsSettings(t *testing.T) {
	testtier.FullOnly(t)
	withPlan(t, hiddenFailure(t, tearPlan))
	expectExit(t, app.ExitClean, "run mine.plan")

	_, stderr := expectExit(t, app.ExitViolation, "hunt mine.plan --seeds 30 --shrink 30")
	_, bundle, found := strings.Cut(stderr, "tornpage show ")
	require.True(t, found, stderr)
	bundle = strings.TrimSpace(bundle)
	require.Regexp(t, `^failures/mine-\d+.bundle$`, bundle)

	file := strings.TrimSuffix(bundle, ".bundle") + ".plan"
	shrunk := fileText(t, file)
	require.Contains(t, shrunk, "fpw=off")
	require.Contains(t, shrunk, "cores=4")

	expectExit(t, app.ExitViolation, "run "+file)
	require.Equal(t, shrunk, fileText(t, file), "the input is not overwritten")
}

func TestHuntOfAPlanRequiresNoMarks(t *testing.T) {
	withPlan(t, killPlan)
	_, stderr := expectExit(t, app.ExitClean, "hunt mine.plan --seeds 60")
	require.Equal(t, "warning: checks that no seed exercised: checkpoints\nnext: tornpage hunt mine.plan --seed 65 --seeds 60\n", stderr)
}

func TestHuntOfAPlanResumesAndMerges(t *testing.T) {
	withPlan(t, killPlan)
	const hunt = "hunt mine.plan --seed 1 --seeds "
	whole := hashOfCommand(t, hunt+"6")

	expectExit(t, app.ExitClean, hunt+"3 --resume saved")
	require.Equal(t, whole, hashOfCommand(t, hunt+"6 --resume saved"))
	expectExit(t, app.ExitClean, hunt+"6 --shard 1/2 --resume 1.shard")
	expectExit(t, app.ExitClean, hunt+"6 --shard 2/2 --resume 2.shard")
	stdout, _ := expectExit(t, app.ExitClean, "merge 1.shard 2.shard")
	require.Contains(t, stdout, whole)

	require.NoError(t, os.WriteFile("mine.plan", []byte(strings.Replace(killPlan, "20ms", "25ms", 1)), 0o600))
	_, stderr := expectExit(t, app.ExitUsage, hunt+"9 --resume saved")
	require.Contains(t, stderr, "belongs to a different hunt")
	_, stderr = expectExit(t, app.ExitUnknown, "merge 1.shard 2.shard")
	require.Contains(t, stderr, "an input has changed")
}

func TestHintsKeepThePlan(t *testing.T) {
	withPlan(t, killPlan)
	for line, hint := range map[string]string{
		"replay mine.plan":                      "run mine.plan --seeds 1000",
		"run mine.plan --set keys=9":            "run mine.plan --seeds 1000 --set keys=9",
		"run mine.plan --seeds 2 --set keys=9":  "hunt mine.plan --seed 7 --seeds 2 --set keys=9",
		"sweep mine.plan --to 2 --set keys=9":   "run mine.plan --seeds 1000 --set keys=9",
		"list local/register --set clients=2":   "run local/register --seed 1 --set clients=2",
		"run local/register --set checksums=on": "run local/register --seeds 1000 --set checksums=on",
	} {
		_, stderr := expectExit(t, app.ExitClean, line)
		require.Contains(t, stderr, "next: tornpage "+hint+"\n", line)
	}
}

func TestFlagsThatContradictAPlan(t *testing.T) {
	withPlan(t, killPlan)
	for line, message := range map[string]string{
		"run mine.plan --strategy swarm": "--strategy cannot be combined with the plan mine.plan",
		"run mine.plan --for 1h":         "--for cannot be combined with the plan mine.plan",
		"run mine.plan --real":           "--real cannot be combined with the plan mine.plan",
		"hunt mine.plan --coverage":      "mine.plan is a file",
		"hunt - --shard 1/2":             "--shard needs the plan in a file",
		"hunt missing.plan":              "open missing.plan",
	} {
		_, stderr := expectExit(t, app.ExitUsage, line)
		require.Contains(t, stderr, message)
	}
}

func TestCompletionOffersPlans(t *testing.T) {
	withPlan(t, "tornpage plan 1\nscenario quorum/register\nseed 1\n")
	stdout, _ := expectExit(t, app.ExitClean, "__completeNoDesc hunt mi")
	require.Contains(t, stdout, "mirrored/bank\n")
	require.Contains(t, stdout, "mine.plan\n")

	stdout, _ = expectExit(t, app.ExitClean, "__completeNoDesc run mine.plan --set quorum.sc")
	require.Contains(t, stdout, "quorum.scheme=")
}

func TestListToleratesWhatTheQuorumsDo(t *testing.T) {
	const diskLoss = "rot, misdirect-read, lose"
	stdout, _ := expectExit(t, app.ExitClean, "list quorum/register")
	require.Contains(t, stdout, diskLoss)

	stdout, _ = expectExit(t, app.ExitClean, "list quorum/register --set quorum.scheme=1/3+read3")
	require.NotContains(t, stdout, diskLoss)
}

func TestListStartsWithNames(t *testing.T) {
	stdout, _ := expectExit(t, app.ExitClean, "list quorum/register")
	lines := strings.Split(stdout, "\n")
	require.Less(t, len(lines), 80)
	require.Regexp(t, `(?s)db +db-m +a.*s6 +s6-m +\w +s6-m/\w+.*quorum.gap\*`, strings.Join(lines[:40], "\n"))
	require.Contains(t, stdout, "quorum.scheme")
	require.NotContains(t, stdout, "cost.cpu")
	require.Regexp(t, `(?s)s9-m.*repair-m.*rebuild.filling`, stdout)

	stdout, _ = expectExit(t, app.ExitClean, "list quorum/register --set quorum.spares=0 --set quorum.rebuild=0s")
	require.NotContains(t, stdout, "s7-m")
	require.NotContains(t, stdout, "rebuild.filling")

	stdout, _ = expectExit(t, app.ExitClean, "list quorum/register --set quorum.nodes=12 --json")
	var listed struct{ Scenarios []runs.ScenarioJSON }
	require.NoError(t, json.Unmarshal([]byte(stdout), &listed))
	require.Greater(t, len(listed.Scenarios[0].Config), 50, "JSON has every setting")
	require.Contains(t, stdout, `"s12-m"`)
}

// Reruns cannot tell such a setting from a bug that depends on a size, so the run fails.
func TestSettingThatStallsIsNamedAsTheCause(t *testing.T) {
	testtier.FullOnly(t)
	withPlan(t, "tornpage plan 1\nscenario local/register\nconfig disk.size=16KiB pool.pages=7 restart.stop-loop=on\nseed 1\nat 20ms for 30ms kill db\n")
	const hunt = "hunt local/register --set disk.size=16KiB --set restart.stop-loop=on --seeds 2"
	for _, line := range []string{"run mine.plan", "run mine.plan --seeds 3", hunt} {
		stdout, _ := expectExit(t, app.ExitViolation, line)
		require.Regexp(t, `(the\s+setting|passes:\s+without)\s+disk.size=16KiB`, stdout, line)
	}

	// A limit that the design declares is refused before the run.
	_, stderr := expectExit(t, app.ExitUsage, "run local/bank --set fill=9")
	require.Contains(t, stderr, "want 10 to 100")

	// The saved run shows the failure, whichever command runs it.
	for _, line := range []string{"replay failures/mine-1.plan", "run failures/mine-1.plan", "run failures/mine-1.plan --seeds 2"} {
		expectExit(t, app.ExitViolation, line)
	}
}
