package mistake

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Runner runs the plaingo test of one Program, with or without a mistake.
type Runner struct {
	*Source
	test Test
}

// NewRunner reads a program's source, and builds its test unless that is the running one.
func NewRunner(t *testing.T, p Program) *Runner {
	r := &Runner{Source: ReadSource(t, p)}
	r.test = Test{Name: p.TestName, Dir: r.path(p.TestDir), Env: os.Environ()}

	ownDir, err := os.Getwd()
	require.NoError(t, err)
	if ownDir == r.test.Dir {
		r.test.Executable, err = os.Executable()
		require.NoError(t, err)
		return r
	}

	r.test.Executable = filepath.Join(t.TempDir(), p.Name+".test")
	output, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", r.test.Executable, r.test.Dir).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return r
}

// Run tests the servers in the folder source. Any failure other than a broken check fails t.
func (r *Runner) Run(t *testing.T, source string, flags ...string) Outcome {
	outcome, err := r.test.Run(t.Context(), source, flags...)
	if errors.Is(err, ErrUnsupported) {
		t.Skip(err)
	}
	require.NoError(t, err)

	return outcome
}
