package resume_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/resume"
)

type result struct{ A, B float64 }

// TestJournal: what was measured is not measured again, a line that was cut off
// is, and another job's results are refused.
func TestJournal(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.journal")
	runs := 0
	measure := func(v result, err error) func() (result, error) {
		return func() (result, error) { runs++; return v, err }
	}
	for range 2 {
		j, err := resume.Open(path, "one")
		require.NoError(t, err)
		v, err := resume.Once(j, "x", measure(result{1.5, 1.0 / 3}, nil))
		require.NoError(t, err)
		require.Equal(t, result{1.5, 1.0 / 3}, v)
		_, err = resume.Once(j, "bad", measure(result{}, errors.New("failed")))
		require.EqualError(t, err, "failed")
		require.NoError(t, j.Close())
	}
	require.Equal(t, 3, runs, "one success, two failures")

	_, err := resume.Open(path, "two")
	require.ErrorContains(t, err, "another program or job")

	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, b[:len(b)-3], 0o644))
	j, err := resume.Open(path, "one")
	require.NoError(t, err)
	_, err = resume.Once(j, "x", measure(result{2, 2}, nil))
	require.NoError(t, err)
	require.Equal(t, 4, runs, "the line that was cut off")
	require.NoError(t, j.Close())

	require.NoError(t, os.WriteFile(path, append(b, "{\n"...), 0o644))
	_, err = resume.Open(path, "one")
	require.ErrorContains(t, err, "line 3")

	v, err := resume.Once(nil, "x", measure(result{A: 7}, nil))
	require.NoError(t, err)
	require.Equal(t, 7.0, v.A)
}

func TestJournalKeepsForeignFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes.txt")
	require.NoError(t, os.WriteFile(path, []byte("one line, no newline"), 0o644))
	_, err := resume.Open(path, "job")
	require.Error(t, err)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "one line, no newline", string(text))
}
