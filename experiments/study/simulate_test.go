package study

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/internal/plan"
	"tornpage/internal/tempfile"
)

// A survey that lacks its temporary file is an error, and a resumed study repeats it.
func TestSurveyIsNotSavedAfterAnErrorOfTheMachine(t *testing.T) {
	r, err := Study{Settings: Settings("design=local workload=tpcb keys=2000")}.prepare()
	require.NoError(t, err)
	survey := plan.FirstSurvey(r.Arms[0].server)

	dir := t.TempDir()
	journal, err := resume.Open(filepath.Join(dir, "journal"), "test")
	require.NoError(t, err)
	defer func() { require.NoError(t, journal.Close()) }()
	options := Options{Journal: journal, DiskMemory: 128 << 10}

	missing := filepath.Join(dir, "missing")
	t.Setenv("TMPDIR", missing)
	_, err = newQueue(nil, options).survey(t.Context(), survey, 1)
	require.ErrorAs(t, err, new(*tempfile.Error))

	require.NoError(t, os.Mkdir(missing, 0o700))
	seen, err := newQueue(nil, options).survey(t.Context(), survey, 1)
	require.NoError(t, err)
	require.Positive(t, seen.Transactions)
}
