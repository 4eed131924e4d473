package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// The default strategy gives some seeds an earlier seed's run with other faults.
func TestSeedsWithoutFaultsDiffer(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	args := []string{"run", "local/register", "--no-faults"}
	_, stderr, code := call(append(args, "--seeds", "40", "--csv", "seeds.csv")...)
	require.Equal(t, app.ExitClean, code, stderr)

	rows, err := os.ReadFile("seeds.csv")
	require.NoError(t, err)
	hashes := regexp.MustCompile(`[0-9a-f]{16}`).FindAllString(string(rows), -1)
	slices.Sort(hashes)
	require.Len(t, slices.Compact(hashes), 40)
}

// A large set of runs that never used a log segment again is not clean, though
// every run is; a small one is, with a warning.
func TestHuntThatTestsNothing(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	args := []string{"run", "local/register", "--set", "ops=4", "--set", "clients=2", "--set", "wal.segment=1MiB", "--no-faults", "--seeds"}
	stdout, stderr, code := call(append(args, "50")...)
	require.Equal(t, app.ExitUnknown, code, "%s%s", stdout, stderr)
	require.Regexp(t, `^local/register: 50 seeds from 1, inconclusive \(the required mark .*\): `, stdout)
	require.Contains(t, stderr, "mark wal.segment-recycled was reached 0 times, and needs 1")
	require.NotContains(t, stderr, "recovery.redone", "every run ends with a recovery")

	stdout, stderr, code = call(append(args, "49")...)
	require.Equal(t, app.ExitClean, code, "%s%s", stdout, stderr)
	require.Contains(t, stdout, "49 seeds from 1, clean: ")
	require.Contains(t, stderr, "mark wal.segment-recycled was reached 0 times")

	stdout, _, code = call(append(args, "50", "--json")...)
	require.Equal(t, app.ExitUnknown, code)
	var hunt runs.HuntJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &hunt))
	require.Equal(t, "undecided", hunt.Result)
	require.Contains(t, hunt.Missed, "wal.segment-recycled")
	require.Empty(t, hunt.Failures)
}

func TestTimeLimitBeforeTheFirstSeed(t *testing.T) {
	t.Chdir(t.TempDir())
	stdout, _ := expectExit(t, app.ExitClean, "hunt local/register --for 1ns")
	require.Contains(t, stdout, "1 seed from 1, clean", "a time limit only keeps later seeds from starting")
}

func TestResumedHuntKeepsItsCSV(t *testing.T) {
	t.Chdir(t.TempDir())
	hunt := func(file string, more ...string) (rows, stderr string) {
		_, stderr, code := call(append([]string{"hunt", "local/register", "--set", "ops=30", "--csv", file}, more...)...)
		require.Equal(t, app.ExitClean, code, stderr)
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		return string(text), stderr
	}
	whole, _ := hunt("whole.csv", "--seeds", "5")

	hunt("parts.csv", "--seeds", "3", "--resume", "my.hunt")
	for range 2 { // the second time, no seed is left
		rows, stderr := hunt("parts.csv", "--seeds", "5", "--resume", "my.hunt")
		require.Equal(t, whole, rows)
		require.NotContains(t, stderr, "has rows for only")
	}

	_, stderr := hunt("other.csv", "--seeds", "6", "--resume", "my.hunt")
	require.Contains(t, stderr, "other.csv has rows for only 1 of 6 seeds")
}

// A hunt that is cut in two says what one in one piece says, and refuses a file
// that belongs to a different hunt.
func TestHuntResumes(t *testing.T) {
	t.Chdir(t.TempDir())
	args := []string{"hunt", "local/register", "--set", "ops=30", "--json", "--seeds"}
	found := func(more ...string) (h runs.HuntJSON) {
		stdout, stderr, code := call(append(args, more...)...)
		require.Equal(t, app.ExitClean, code, "%s%s", stdout, stderr)
		require.NoError(t, json.Unmarshal([]byte(stdout), &h))
		h.WallNS = 0
		return h
	}
	whole := found("7")
	require.Equal(t, uint64(3), found("3", "--resume", "my.hunt").Seeds)
	require.Equal(t, whole, found("7", "--resume", "my.hunt"))
	require.Equal(t, whole, found("5", "--resume", "my.hunt"), "what was found stays found")

	_, stderr, code := call(append(args, "9", "--resume", "my.hunt", "--seed", "4")...)
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, "my.hunt belongs to a different hunt: local/register from seed 1")
	require.NoError(t, os.WriteFile("my.hunt", []byte("{"), 0o644))
	_, stderr, code = call(append(args, "9", "--resume", "my.hunt")...)
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, "my.hunt is not a hunt's resume file")
}

// A failure comes as a small plan that fails again, a bundle and a page.
func TestHuntShrinks(t *testing.T) {
	t.Chdir(t.TempDir())
	const flags = " local/register --strategy swarm --set fpw=off --set checksums=off --seed "
	seed := reseed.Seed(t, 9, func(seed uint64) bool {
		plan, _ := expectExit(t, app.ExitClean, fmt.Sprint("plan print", flags, seed))
		return breaks(t, plan, "pages")
	})
	stem := fmt.Sprint("failures/local-register-", seed)

	stdout, _ := expectExit(t, app.ExitViolation, fmt.Sprint("hunt", flags, seed, " --seeds 1 --shrink 200"))
	_, story, _ := strings.Cut(stdout, "\n\n")
	require.Contains(t, story, "\n  cause: ")
	for _, line := range strings.Split(story, "\n")[2:] { // the headline stays whole
		require.LessOrEqual(t, len(line), app.StandardWidth, line)
	}
	require.Contains(t, stdout, "replay: tornpage replay "+stem+".bundle")
	found, err := runs.ReadPlan(stem + ".plan")
	require.NoError(t, err)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	require.Less(t, len(found.Steps), len(sc.Plan(seed).Steps)/2)
	page, err := os.ReadFile(stem + ".html")
	require.NoError(t, err)
	require.Contains(t, string(page), "tornpage replay "+stem+".bundle")

	stdout, _, code := call("replay", stem+".bundle")
	require.Equal(t, app.ExitViolation, code)
	require.Contains(t, stdout, "REPRODUCED")

	require.Contains(t, story, fmt.Sprintf("local/register seed %d:", seed))
	require.Regexp(t, `cause: +.*fpw=off`, story)
	require.Contains(t, found.String(), "checksums=off")
	before := fileText(t, stem+".bundle")
	stdout, _, _ = call("shrink", stem+".bundle", "--tries", "5")
	require.Contains(t, stdout, stem+"-2.bundle")
	require.Equal(t, before, fileText(t, stem+".bundle"), "the input is not overwritten")
}

func TestResumeKeepsTheStrategy(t *testing.T) {
	t.Chdir(t.TempDir())
	hash := func(more ...string) string {
		stdout, stderr, code := call(append([]string{"hunt", "local/register", "--set", "ops=30", "--seeds"}, more...)...)
		require.Equal(t, app.ExitClean, code, stderr)
		_, hash, _ := strings.Cut(stdout, "hash ")
		return hash
	}
	hash("2", "--strategy", "swarm", "--resume", "old.hunt")
	resumed := hash("4", "--resume", "old.hunt")
	require.Equal(t, hash("4", "--strategy", "swarm"), resumed)
	require.NotEqual(t, hash("4"), resumed)
}

func TestHuntWithOneClient(t *testing.T) {
	t.Chdir(t.TempDir())
	stdout, stderr, code := call("hunt", testScenario, "--strategy", "correlated", "--seed", "556008000", "--seeds", "3",
		"--set", "clients=1", "--set", "ops=10", "--out", "elsewhere")

	require.Equal(t, app.ExitClean, code, stdout+stderr)
	require.Contains(t, stderr, "--out elsewhere")
}
