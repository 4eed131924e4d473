//go:build linux && (amd64 || arm64)

package mistakes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/examples/internal/mistake"
)

// TestReplay checks that each mistake in table.go fails under its plan, and that the correct store passes the same plan.
func TestReplay(t *testing.T) {
	runner := mistake.NewRunner(t, Program)
	for _, m := range Program.Mistakes {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			runner.Replay(t, m)
		})
	}
}

// TestCoverage checks that a profile counts what the servers ran. Every plan elects a leader, and ends by killing it.
func TestCoverage(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "cover.out")
	command := exec.CommandContext(t.Context(), "go", "test", "-v", "-coverprofile="+profile, ".",
		"-tornpage.plan=mistakes/testdata/longest-log.plan")
	command.Dir = ".."
	output, err := command.CombinedOutput()
	require.NoError(t, err, "%s", output)
	if strings.Contains(string(output), "--- SKIP") {
		t.Skip(string(output))
	}
	require.Regexp(t, `the largest that never ran:\n(.*\n)* +\S*InstallSnapshot at \S+/snapshot.go:\d+`, string(output))

	text, err := os.ReadFile(profile)
	require.NoError(t, err)
	require.Regexp(t, `(?m)election\.go:.* 1$`, string(text))
}
