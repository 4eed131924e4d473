package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/internal/testtier"
)

// inCopyOf changes to a temporary copy of a directory.
func inCopyOf(t *testing.T, dir string) {
	t.Helper()
	temp := t.TempDir()
	require.NoError(t, os.CopyFS(temp, os.DirFS(dir)))
	t.Chdir(temp)
}

// expectExit runs a command line, requires an exit code, and returns the output.
func expectExit(t *testing.T, want int, line string) (stdout, stderr string) {
	t.Helper()
	stdout, stderr, code := call(strings.Fields(line)...)
	require.Equal(t, want, code, "tornpage %s\n%s%s", line, stdout, stderr)
	return stdout, stderr
}

func fileText(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(data)
}

// The files in testdata/v1 were written by the first release. Never regenerate them.

func TestReleasedPlans(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	plans := []string{"local.plan", "quorum.plan", "streaming.plan"}
	for _, file := range plans {
		printed, _ := expectExit(t, app.ExitClean, "plan print "+file)
		require.Equal(t, fileText(t, file), printed)
		expectExit(t, app.ExitClean, "plan check "+file)
	}
	for _, file := range testtier.Pick(plans[:1], plans) {
		expectExit(t, app.ExitClean, "replay "+file)
	}
}

func TestFilesOfReleases(t *testing.T) {
	for release, plans := range map[string][]string{
		"e4f8b569": {"doublewrite-register.plan", "streaming-bank.plan", "lake-tpcb.plan", "quorum-sqlgen.plan"},
		"a56e5360": {"snapshot-together.plan", "streaming-bank.plan", "failover-register.plan"},
		"df87e29a": {"ndb-register.plan", "lake-register.plan", "quorum-bank.plan"},
		"64fb1ad4": {"streaming-demand.plan", "failover-register.plan"},
		"449a6314": {"cancelled-wait.plan", "streaming-bank.plan"},
		"441eca5f": {"ndb-threads.plan", "failover-quiet.plan", "streaming-long.plan"},
		"869e28fd": {"indexed-standby.plan", "indexed-quorum.plan"},
		"e7da6164": {"commit-delay.plan", "rebuild-quorum.plan"},
		"ec9d13ea": {"one-zone.plan"},
		"ea5f7a41": {"nine.plan"},
	} {
		t.Run(release, func(t *testing.T) { checkReleasedFiles(t, release, plans...) })
	}
}

// checkReleasedFiles opens the files of a release. The full tier also requires that its plans still pass,
// and that its bundle still fails.
func checkReleasedFiles(t *testing.T, release string, plans ...string) {
	inCopyOf(t, "testdata/"+release)
	for _, file := range plans {
		expectExit(t, app.ExitClean, "plan check "+file)
	}
	bundles, _ := filepath.Glob("*.bundle")
	require.Len(t, bundles, 1)
	expectExit(t, app.ExitClean, "show --html report.html "+bundles[0])

	if testtier.Full() {
		for _, file := range plans {
			expectExit(t, app.ExitClean, "replay "+file)
		}
		requireStillFails(t, bundles[0])
	}
}

func TestReleasedCalibration(t *testing.T) {
	testtier.FullOnly(t)
	inCopyOf(t, "testdata/386a62ad")
	stdout, _ := expectExit(t, app.ExitClean, "study local/observed --config server.conf --vary rate=31 --duration 2s --seeds 1 --verbose")
	require.Contains(t, stdout, "Baseline: your server's own settings")
}

func TestReleasedBundles(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	sections := func(bundle string) string { return bundle[strings.Index(bundle, "-- plan --"):] }
	for _, file := range []string{"torn-page.bundle", "demo.bundle"} {
		rewritten, _ := expectExit(t, app.ExitClean, "export --to bundle "+file)
		require.True(t, sections(fileText(t, file)) == sections(rewritten), "%s lost something when it was read", file)

		b := reread(t, file)
		decoded, err := json.Marshal(b.Told())
		require.NoError(t, err)
		require.JSONEq(t, string(b.Story), string(decoded))
		expectExit(t, app.ExitClean, "show --html report.html "+file)

		// An engine change may move the trace hash, but these pages must still tear.
		requireStillFails(t, file)
	}
}

// The smallest form of the demo has a transaction without writes.
func TestReleasedBundleShrinks(t *testing.T) {
	testtier.FullOnly(t)
	inCopyOf(t, "testdata/v1")
	stdout, _ := expectExit(t, app.ExitViolation, "shrink demo.bundle")
	require.Regexp(t, `shrunk: +from`, stdout)
}

// huntTornPages runs a hunt that must fail. It returns its result, and the failing seeds of each group.
func huntTornPages(t *testing.T, flags string) (j runs.HuntJSON, groups [][]uint64) {
	stdout, _ := expectExit(t, app.ExitViolation, "hunt local/register -j 1 --shrink 0 --set fpw=off --set checksums=off --json "+flags)
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	for _, group := range j.Failures {
		groups = append(groups, group.Seeds)
	}
	return j, groups
}

func TestReleasedResumeFile(t *testing.T) {
	testtier.FullOnly(t)
	inCopyOf(t, "testdata/v1")
	stored, storedGroups := huntTornPages(t, "--seeds 5 --resume register.hunt")
	require.Contains(t, slices.Concat(storedGroups...), uint64(3))

	rest, restGroups := huntTornPages(t, "--seed 6 --seeds 5 --strategy swarm")
	resumed, groups := huntTornPages(t, "--seeds 10 --resume register.hunt")
	require.Equal(t, stored.Events+rest.Events, resumed.Events)
	require.ElementsMatch(t, slices.Concat(append(storedGroups, restGroups...)...), slices.Concat(groups...))
}

// New failures must join the groups of a resume file, even if another release worded the verdicts differently.
func TestResumeFileWithOtherWording(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const hunt = "--strategy swarm --set ops=30 --set restart.stop-loop=on --seeds "
	_, stored := huntTornPages(t, hunt+"8 --resume my.hunt")
	text := fileText(t, "my.hunt")
	require.Contains(t, text, `"Cause": "`)
	writeText(t, "my.hunt", strings.ReplaceAll(text, `"Cause": "`, `"Cause": "old wording: `))

	_, resumed := huntTornPages(t, hunt+"16 --resume my.hunt")
	_, fresh := huntTornPages(t, hunt+"16")
	require.Equal(t, fresh, resumed)
	require.NotEqual(t, stored, resumed[:len(stored)], "no later failure belongs to a stored group")
}

// Another seed stands in for an engine change after which the page happens not to
// tear. The failure is hidden, and replay must not call it fixed.
func TestReleasedBundleWithMovedSchedule(t *testing.T) {
	inCopyOf(t, "testdata/v1")
	b := reread(t, "torn-page.bundle")
	for b.Plan.Seed = 1; b.Plan.Seed < 20; b.Plan.Seed++ {
		put(t, "moved.bundle", b)
		if stdout, _ := expectExit(t, app.ExitViolation, "replay moved.bundle"); strings.HasPrefix(stdout, "DIVERGED") {
			require.Regexp(t, `not fixed: \S+ fails check pages`, stdout)
			return
		}
	}
	t.Fatal("no seed hid the failure")
}
