package planted

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/faults/zoo"
	"tornpage/internal/testtier"
)

// A deadlock that strikes in about every second seed must not be blamed on a harmless setting.
func TestRefusalHidesNoBug(t *testing.T) {
	testtier.FullOnly(t)
	const bug = "deadlock-of-three"
	root, err := zoo.Root(".")
	require.NoError(t, err)
	bugs, err := zoo.All(root)
	require.NoError(t, err)

	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	require.NoError(t, Build(t.Context(), root, program, slices.DeleteFunc(bugs, func(b zoo.Bug) bool { return b.Name != bug })))
	plan := "tornpage plan 1\nscenario local/bank clients=5 keys=4 ops=40 timeout=1m think=1ms\nconfig disk.sync=3ms\nseed 1\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mine.plan"), []byte(plan), 0o644))

	exitCodes := map[int]int{}
	for seed := 1; seed <= 60; seed++ {
		run := exec.CommandContext(t.Context(), program, "run", "mine.plan", "--seed", strconv.Itoa(seed))
		run.Dir, run.Env = dir, append(os.Environ(), zoo.Env+"="+bug)
		output, _ := run.CombinedOutput()
		require.NotContains(t, string(output), "do not work with", "seed %d", seed)
		exitCodes[run.ProcessState.ExitCode()]++
	}
	require.Greater(t, exitCodes[0], 10, "runs that passed")
	require.Greater(t, exitCodes[1], 10, "runs that failed")
}
