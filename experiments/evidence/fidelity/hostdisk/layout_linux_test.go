package hostdisk

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindLayout(t *testing.T) {
	data := t.TempDir()
	find := func(walDir string) layout {
		l, err := findLayout(data, walDir)
		require.NoError(t, err)
		return l
	}
	require.True(t, find("").shared)
	require.Equal(t, data, find("").walDir)
	require.True(t, find(t.TempDir()).shared)

	require.NoError(t, os.Symlink("/proc", filepath.Join(data, "pg_wal")))
	require.False(t, find("").shared)
	require.Contains(t, find("").reason, "assumed")

	_, err := findLayout(data, filepath.Join(data, "missing"))
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestDisksBelow(t *testing.T) {
	sysfs := t.TempDir()
	for _, dir := range []string{"sda/sda1/partition", "sda/sda2/partition", "sdb/slaves", "dm-0/slaves"} {
		require.NoError(t, os.MkdirAll(filepath.Join(sysfs, dir), 0o700))
	}
	require.NoError(t, os.Symlink("../../sda/sda2", filepath.Join(sysfs, "dm-0/slaves/sda2")))
	require.NoError(t, os.Symlink("../../sdb", filepath.Join(sysfs, "dm-0/slaves/sdb")))
	require.Equal(t, []string{"sda"}, disksBelow(filepath.Join(sysfs, "sda/sda1")))
	require.Equal(t, []string{"sda", "sdb"}, disksBelow(filepath.Join(sysfs, "dm-0")))
	require.Empty(t, disksBelow(filepath.Join(sysfs, "0:42")))
}
