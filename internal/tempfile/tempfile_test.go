package tempfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func useDir(t *testing.T, dir string) {
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir)
}

func TestFileHasNoName(t *testing.T) {
	dir := t.TempDir()
	useDir(t, dir)
	var f File
	_, err := f.WriteAt([]byte("abc"), 5)
	require.NoError(t, err)
	got := make([]byte, 2)
	_, err = f.ReadAt(got, 6)
	require.NoError(t, err)
	require.Equal(t, "bc", string(got))
	defer f.Close()
	if runtime.GOOS == "windows" {
		f.Close()
	}
	names, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, names)
}

func TestRefusals(t *testing.T) {
	require.ErrorContains(t, Check(1<<62), "needs up to 4294967296.0 GiB")
	useDir(t, filepath.Join(t.TempDir(), "missing"))
	require.ErrorContains(t, Check(1), "cannot write there")
	_, err := new(File).WriteAt([]byte{1}, 0)
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.ErrorContains(t, err, "temporary file in "+Dir())
}
