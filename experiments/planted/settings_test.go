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

// plant returns a bug, and a program that has it.
func plant(t *testing.T, name string) (zoo.Bug, string) {
	testtier.FullOnly(t)
	root, err := zoo.Root(".")
	require.NoError(t, err)
	bugs, err := zoo.All(root)
	require.NoError(t, err)
	bugs = slices.DeleteFunc(bugs, func(b zoo.Bug) bool { return b.Name != name })
	require.Len(t, bugs, 1)

	program := filepath.Join(t.TempDir(), "program")
	require.NoError(t, Build(t.Context(), root, program, bugs))
	return bugs[0], program
}

// The check service does not count the time of slow syncs, but must still notice a wait for a faulty node.
func TestSlowSyncsHideNoBug(t *testing.T) {
	bug, program := plant(t, "read-waits-for-one")
	hunt := exec.CommandContext(t.Context(), program, "hunt", "quorum/register", "--set", "disk.sync=8ms", "--seeds", "100", "--shrink", "0")
	hunt.Dir, hunt.Env = t.TempDir(), append(os.Environ(), zoo.Env+"="+bug.Name)
	output, _ := hunt.CombinedOutput()
	require.Contains(t, string(output), "service broken")

	control := exec.CommandContext(t.Context(), program, hunt.Args[1:]...)
	control.Dir = t.TempDir()
	output, err := control.CombinedOutput()
	require.NoError(t, err, "%s", output)
}

// A deadlock that strikes in about every second seed must not be blamed on a harmless setting.
func TestRefusalHidesNoBug(t *testing.T) {
	bug, program := plant(t, "deadlock-of-three")
	dir := t.TempDir()
	plan := "tornpage plan 1\nscenario local/bank clients=5 keys=4 ops=40 timeout=1m think=1ms\nconfig disk.sync=3ms\nseed 1\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mine.plan"), []byte(plan), 0o644))

	exitCodes := map[int]int{}
	for seed := 1; seed <= 60; seed++ {
		run := exec.CommandContext(t.Context(), program, "run", "mine.plan", "--seed", strconv.Itoa(seed))
		run.Dir, run.Env = dir, append(os.Environ(), zoo.Env+"="+bug.Name)
		output, _ := run.CombinedOutput()
		require.NotContains(t, string(output), "do not work with", "seed %d", seed)
		exitCodes[run.ProcessState.ExitCode()]++
	}
	require.Greater(t, exitCodes[0], 10, "runs that passed")
	require.Greater(t, exitCodes[1], 10, "runs that failed")
}
