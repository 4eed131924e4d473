package outfile

import (
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

// requireFiles asserts the names and contents of all files in the current directory.
func requireFiles(t *testing.T, want map[string]string) {
	t.Helper()
	entries, err := os.ReadDir(".")
	require.NoError(t, err)
	got := map[string]string{}
	for _, e := range entries {
		data, err := os.ReadFile(e.Name())
		require.NoError(t, err)
		got[e.Name()] = string(data)
	}
	require.Equal(t, want, got)
}

func TestFailedWriteKeepsOldContents(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, WriteBytes("a", []byte("old")))
	require.ErrorIs(t, Write("a", func(w io.Writer) error {
		_, _ = w.Write(make([]byte, 1<<20))
		return io.ErrUnexpectedEOF
	}), io.ErrUnexpectedEOF)
	requireFiles(t, map[string]string{"a": "old"})
}

func TestLinksAndPermissionsSurvive(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("a", nil, 0o600))
	before, err := os.Stat("a")
	require.NoError(t, err)
	if err := os.Symlink("a", "link"); err != nil {
		t.Skip(err)
	}
	require.NoError(t, WriteBytes("link", []byte("new")))
	requireFiles(t, map[string]string{"a": "new", "link": "new"})
	after, err := os.Stat("a")
	require.NoError(t, err)
	require.Equal(t, before.Mode(), after.Mode())
	require.True(t, Same("a", "link"))
	require.True(t, Same("b", "./b"))
	require.False(t, Same("a", "b"))
}

func TestChecksChangeNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, WriteBytes("a", []byte("old")))
	require.NoError(t, Check("a"))
	require.NoError(t, Check("b"))
	require.NoError(t, CheckDir("c/d"))
	require.ErrorContains(t, Check("c/d"), "cannot write c/d: ")
	require.Error(t, Check("."))
	require.Error(t, CheckDir("a"))
	require.Error(t, CheckDir("a/b"))
	requireFiles(t, map[string]string{"a": "old"})
}

func TestCheckRemovesWhatAKilledWriterLeft(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile(tempPrefix("a")+"X", nil, 0o600))
	require.NoError(t, os.WriteFile(tempPrefix("b")+"X", nil, 0o600))

	require.NoError(t, Check("a"))

	requireFiles(t, map[string]string{tempPrefix("b") + "X": ""})
}

func TestPartsOfAFailureBelongTogether(t *testing.T) {
	t.Chdir(t.TempDir())
	defer Reset()
	Reserve("--html", "f-4.html")

	for _, c := range []struct {
		plan, bundle Content
		want         string
	}{
		{Text("plan"), Text("bundle"), "f"},
		{Text("plan"), Text("bundle"), "f"},
		{Text("plan"), nil, "f"},
		{Text("pla"), nil, "f-2"},
		{nil, Text("other"), "f-3"},
		{Text("plan 2"), nil, "f-5"},
		{Text("pla"), Text("its bundle"), "f-2"},
	} {
		stem, err := WriteFailure("f", c.plan, c.bundle, nil)
		require.NoError(t, err)
		require.Equal(t, c.want, stem)
	}

	_, err := WriteFailure("g", func(io.Writer, string) error { return io.ErrShortWrite }, nil, nil)
	require.ErrorIs(t, err, io.ErrShortWrite)
	requireFiles(t, map[string]string{
		"f.plan": "plan", "f.bundle": "bundle", "f-2.plan": "pla", "f-2.bundle": "its bundle", "f-3.bundle": "other", "f-5.plan": "plan 2",
	})
}
