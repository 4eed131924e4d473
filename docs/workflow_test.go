package docs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestWorkflows checks the workflow in tools/ci.md, and the project's own, with actionlint. It is skipped
// where that is missing; .ci/run installs it if it has micromamba.
func TestWorkflows(t *testing.T) {
	page, err := os.ReadFile("tools/ci.md")
	require.NoError(t, err)
	workflow := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, workflow)
	if _, err := exec.LookPath("actionlint"); err != nil {
		t.Skip("actionlint is not installed")
	}
	file := filepath.Join(t.TempDir(), "simulation.yml")
	require.NoError(t, os.WriteFile(file, workflow[1], 0o644))
	workflows, _ := filepath.Glob("../.github/workflows/*.yml")
	output, err := exec.Command("actionlint", append(workflows, file)...).CombinedOutput()
	require.NoError(t, err, "%s", output)
}

// For go-version-file, setup-go installs the oldest release that go.mod allows, which is too old for some examples.
func TestWorkflowsUseAVerifiedGoRelease(t *testing.T) {
	edits, err := os.ReadFile("../experiments/simtest/plaingo/internal/overlay/edits.go")
	require.NoError(t, err)
	verified := string(regexp.MustCompile(`var verified = .*`).Find(edits))

	workflows, _ := filepath.Glob("../.github/workflows/*.yml")
	for _, file := range append(workflows, "tools/ci.md") {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		version := regexp.MustCompile(`go-version: "(.*?)"`).FindSubmatch(text)
		require.NotNil(t, version, file)
		require.Contains(t, verified, `"go`+string(version[1])+`"`, file)
	}
}

// A test that hangs must reach its own timeout, which prints its stacks, before the workflow ends its step.
func TestSoakTimeoutsFitTheWorkflow(t *testing.T) {
	matches := func(file, pattern string) [][]string {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
		require.NotEmpty(t, found, "%s in %s", pattern, file)
		return found
	}
	minutes := func(file, pattern string) time.Duration {
		n, err := strconv.Atoi(matches(file, pattern)[0][1])
		require.NoError(t, err)
		return time.Duration(n) * time.Minute
	}
	limit := minutes("../.github/workflows/soak.yml", `(?s)\.ci/soak "\$STEP".*?timeout-minutes: (\d+)`)
	require.Less(t, minutes("../.ci/soak", `step_minutes=(\d+)`), limit)

	for _, step := range matches("../.ci/soak", `(?m)^(step_\w+)\(\) \{(.*\}$|(?s:.*?)^\})`) {
		var sum time.Duration
		for _, flag := range regexp.MustCompile(`-timeout (\w+)`).FindAllStringSubmatch(step[2], -1) {
			timeout, err := time.ParseDuration(flag[1])
			require.NoError(t, err)
			sum += timeout
		}
		require.Less(t, sum, limit, step[1])
	}
}
