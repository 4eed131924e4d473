package badger

import (
	"crypto/rand"
	"syscall"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/stretchr/testify/require"
)

// TestFailedCompaction needs no simulator and no crash: the kernel refuses to create a compaction's
// output, and Badger deletes its input all the same. It must not be parallel, because it limits the process.
func TestFailedCompaction(t *testing.T) {
	require.NoError(t, readAfterCompaction(t, 1<<30))
	require.ErrorIs(t, readAfterCompaction(t, 4096), badger.ErrKeyNotFound)
}

// readAfterCompaction compacts six tables while files may have at most so many bytes, and reads their key.
func readAfterCompaction(t *testing.T, fileBytes uint64) error {
	key := []byte("key")
	options := badger.DefaultOptions(t.TempDir()).WithLogger(nil).WithSyncWrites(true).WithNumCompactors(0).
		WithMemTableSize(8 << 20).WithValueLogFileSize(2 << 20).WithValueThreshold(64 << 10)

	// Each Close flushes the memtable to a table of its own.
	for range 6 {
		db, err := badger.Open(options)
		require.NoError(t, err)
		value := make([]byte, 20_000)
		rand.Read(value)
		require.NoError(t, db.Update(func(txn *badger.Txn) error { return txn.Set(key, value) }))
		require.NoError(t, db.Close())
	}

	db, err := badger.Open(options)
	require.NoError(t, err)
	defer db.Close()

	var limit syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: min(fileBytes, limit.Max), Max: limit.Max}))
	err = db.Flatten(1)
	require.NoError(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit))
	require.NoError(t, err)

	return db.View(func(txn *badger.Txn) error {
		_, err := txn.Get(key)
		return err
	})
}
