//go:build full

package crash_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
	"tornpage/internal/pgtest"
)

func TestRemovedSyncsOfRealPrograms(t *testing.T) {
	if *removalSeed == 0 {
		t.Skip("takes minutes; needs -removal.seed")
	}
	t.Setenv("PGBIN", filepath.Dir(pgtest.Program(t, "initdb")))

	for _, c := range []struct{ name, script, setup, run string }{
		{"sqlite-delete", "sqlite.sh", "DELETE", "EXTRA"},
		{"sqlite-wal", "sqlite.sh", "WAL", "FULL"},
		{"git", "git.sh", "", "-c core.fsync=all"},
		{"postgres", "postgres.sh", "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var score removalScore
			score.add(t, recordExample(t, "../../experiments/examples/scripts/"+c.script, c.setup, c.run), *removalSyncs)
			score.require(t)
		})
	}
}

// recordExample records one of the example scripts for "tornpage crash".
func recordExample(t *testing.T, script, setupArgs, runArgs string) *crash.RemovalTrial {
	scratch, err := os.MkdirTemp("", "removal-")
	require.NoError(t, err)
	t.Cleanup(func() { crash.RemoveAll(scratch) })
	require.NoError(t, os.Chmod(scratch, 0o711)) // PostgreSQL runs as another user

	original, dir, acks := filepath.Join(scratch, "original"), filepath.Join(scratch, "dir"), filepath.Join(scratch, "acks")
	output, err := exec.Command(script, append([]string{"setup", original}, strings.Fields(setupArgs)...)...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	initial, _, err := crash.Load(t.Context(), original)
	require.NoError(t, err)

	mirror, b := crash.NewMirror(dir), initial.Restart()
	t.Cleanup(mirror.Close)
	require.NoError(t, mirror.Show(initial.Initial().State))
	env := append(os.Environ(), "TORNPAGE_DIR="+dir, "TORNPAGE_ACKS="+acks)
	result, err := trace.Record(t.Context(), b,
		trace.Workload{Args: []string{"/bin/sh", "-c", script + " run " + runArgs}, Env: env, Dir: dir, Scratch: scratch, AckDescriptor: 1})
	require.NoError(t, err)
	require.False(t, result.Failed(), result.Output)

	check := func(img crash.Image) error {
		var lines []byte
		for _, ack := range img.Acked {
			lines = append(lines, ack+"\n"...)
		}
		if err := errors.Join(mirror.Show(img.State), os.WriteFile(acks, lines, 0o644)); err != nil {
			t.Error(err)
		}

		cmd := exec.Command(script, "check")
		cmd.Env = env
		return cmd.Run()
	}
	require.NoError(t, check(b.Final()))
	return &crash.RemovalTrial{Recording: b.Recording, Check: check, Images: *removalImages, Large: *removalLarge, Seed: *removalSeed}
}
