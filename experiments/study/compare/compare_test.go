package compare_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
)

func TestGoals(t *testing.T) {
	p := []compare.Point{{Group: "a", Case: "1", There: 100, Here: 104}, {Group: "a", Case: "2", There: 100, Here: 89}, {Group: "b", Case: "1"}}
	require.Equal(t, 2, compare.Within(p, 0.05))
	require.Equal(t, compare.Goal{Text: "x", Reached: "2 of 3 within 5 %; worst ratio (a 2): 0.890"}, compare.Share("x", p, 67, 0.05))
	require.True(t, compare.Share("x", p, 66, 0.05).Met)
	require.False(t, compare.Share("x", nil, 0, 0.05).Met, "nothing was measured")
	require.Len(t, compare.Of(p, ""), 3)
	_, ok := compare.Worst(nil)
	require.False(t, ok)
}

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
		j, err := compare.OpenJournal(path, "one")
		require.NoError(t, err)
		v, err := compare.Once(j, "x", measure(result{1.5, 1.0 / 3}, nil))
		require.NoError(t, err)
		require.Equal(t, result{1.5, 1.0 / 3}, v)
		_, err = compare.Once(j, "bad", measure(result{}, errors.New("failed")))
		require.EqualError(t, err, "failed")
		require.NoError(t, j.Close())
	}
	require.Equal(t, 3, runs, "one success, two failures")

	_, err := compare.OpenJournal(path, "two")
	require.ErrorContains(t, err, "another program or job")

	b, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, b[:len(b)-3], 0o644))
	j, err := compare.OpenJournal(path, "one")
	require.NoError(t, err)
	_, err = compare.Once(j, "x", measure(result{2, 2}, nil))
	require.NoError(t, err)
	require.Equal(t, 4, runs, "the line that was cut off")
	require.NoError(t, j.Close())

	require.NoError(t, os.WriteFile(path, append(b, "{\n"...), 0o644))
	_, err = compare.OpenJournal(path, "one")
	require.ErrorContains(t, err, "line 3")

	v, err := compare.Once(nil, "x", measure(result{A: 7}, nil))
	require.NoError(t, err)
	require.Equal(t, 7.0, v.A)
}

func TestJournalKeepsForeignFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes.txt")
	require.NoError(t, os.WriteFile(path, []byte("one line, no newline"), 0o644))
	_, err := compare.OpenJournal(path, "job")
	require.Error(t, err)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "one line, no newline", string(text))
}
