package oshost

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNewDirectoriesAreSyncedInTheirParents(t *testing.T) {
	root := t.TempDir()
	var durable []string
	require.NoError(t, makeDurableDir(filepath.Join(root, "a", "b"), func(dir string) error {
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			durable = append(durable, filepath.Join(dir, e.Name()))
		}
		return err
	}))
	require.Equal(t, []string{root, filepath.Join(root, "a"), filepath.Join(root, "a", "b")}, durable)

	failing := func(string) error { return syscall.EIO }
	require.ErrorIs(t, makeDurableDir(filepath.Join(root, "c"), failing), syscall.EIO)
}

func TestRetryInterrupted(t *testing.T) {
	results := []error{syscall.EINTR, syscall.EINTR, syscall.ENOSPC, nil}
	require.ErrorIs(t, retryInterrupted(func() (err error) {
		err, results = results[0], results[1:]
		return err
	}), syscall.ENOSPC)
}
