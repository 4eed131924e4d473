//go:build full && linux && (amd64 || arm64) && !tornpage_guest

package replaytest

import (
	"bytes"
	"cmp"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/testtier"
)

// journalCommand returns the command that runs TestJournal in a folder, with arguments for the server and flags for the test.
func journalCommand(t *testing.T, folder, serverArgs string, flags ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)

	c := exec.CommandContext(t.Context(), self, append([]string{"-test.run=^TestJournal$", "-test.v"}, flags...)...)
	setsFlag := regexp.MustCompile(`^TORNPAGE_(SEEDS?|SHARD|FOR|PLAN|SHRINK|STRATEGY|NEARBY|REPORT)=`)
	c.Env = slices.DeleteFunc(os.Environ(), setsFlag.MatchString)
	c.Env = append(c.Env, sourceVariable+"=testdata/journal", argsVariable+"="+serverArgs, folderVariable+"="+folder)
	return c
}

// outputOf runs a command of journalCommand. It skips the test where the simulator is not supported.
func outputOf(t *testing.T, c *exec.Cmd) (output string, passed bool) {
	t.Helper()
	text, err := c.CombinedOutput()
	if bytes.Contains(text, []byte("plaingo: skipped")) {
		t.Skipf("%s", text)
	}
	return string(text), err == nil
}

// find returns what the first group of a pattern matches in a text.
func find(t *testing.T, pattern, text string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	require.NotNil(t, match, "want %s in\n%s", pattern, text)
	return match[1]
}

const hashPattern = `plan: .* hash (\w+)`

var hunt = flag.Bool("hunt", false, "find, shrink and save the failures anew, and replace those in testdata/saved")

// The plans are committed, as a user's are. Finding and shrinking them takes minutes.
func TestSavedFailureOutlastsAnUnrelatedEdit(t *testing.T) {
	testtier.FullOnly(t)
	for _, bug := range []string{"torn-tail-refused", "rewrite-in-place", "copy-not-synced", "rename-not-synced", "sync-error-ignored"} {
		t.Run(bug, func(t *testing.T) {
			file, err := filepath.Abs("testdata/saved/" + bug + ".plan")
			require.NoError(t, err)
			if *hunt {
				saveFailure(t, bug, file)
			}
			saved, err := os.ReadFile(file)
			require.NoError(t, err)

			output, passed := outputOf(t, journalCommand(t, t.TempDir(), "-edited -bug="+bug, "-tornpage.plan="+file, "-tornpage.shrink=0"))
			require.False(t, passed, output)
			require.Contains(t, output, find(t, `expect: (.*)`, string(saved)))
			require.NotContains(t, string(saved), find(t, hashPattern, output), "the schedule must have moved")
			t.Log("edited:", cmp.Or(regexp.MustCompile(`nearby schedules .*`).FindString(output), "the plan itself fails"))

			output, passed = outputOf(t, journalCommand(t, t.TempDir(), "-edited", "-tornpage.plan="+file))
			require.True(t, passed, output)
			t.Log("fixed:", find(t, `(failed \d+ of \d+ when saved; 0 of \d+ now.*)`, output))
		})
	}
}

func saveFailure(t *testing.T, bug, file string) {
	folder := t.TempDir()
	output, _ := outputOf(t, journalCommand(t, folder, "-bug="+bug, "-tornpage.seeds=200", "-tornpage.shrink=300"))
	plan, err := os.ReadFile(filepath.Join(folder, find(t, `-tornpage.plan=(\S+)`, output)))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, plan, 0o644))
}
