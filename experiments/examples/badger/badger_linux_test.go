// Package badger crash-tests an unmodified Badger, which writes through memory maps.
package badger

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

// open opens a database with small files. Values above 256 bytes go to the value log.
func open(dir string) (*badger.DB, error) {
	return badger.Open(badger.DefaultOptions(dir).WithLogger(nil).WithValueThreshold(256).
		WithMemTableSize(64 << 10).WithValueLogFileSize(1 << 20).WithBaseTableSize(64 << 10).
		WithCompression(options.None).WithBlockCacheSize(0))
}

// openWithRetries works around the bug of TestEmptyLogFile. Each failed attempt extends
// one empty file.
func openWithRetries(dir string) (db *badger.DB, err error) {
	for range 3 {
		if db, err = open(dir); err == nil || !strings.Contains(err.Error(), "Create a new file") {
			break
		}
	}
	return db, err
}

// workload commits one key per transaction, and acknowledges it after DB.Sync.
type workload struct{ valueSize int }

var keys = []string{"a", "b", "c", "d"}

func (w workload) value(key string) []byte { return bytes.Repeat([]byte(key), w.valueSize) }

func (w workload) put(db *badger.DB, key string) error {
	return db.Update(func(txn *badger.Txn) error { return txn.Set([]byte(key), w.value(key)) })
}

// run ends without Close, as a server does that is still running when the power fails.
func (w workload) run(dir string, ack func(string)) error {
	db, err := open(dir)
	if err != nil {
		return err
	}
	for _, key := range keys {
		if err := errors.Join(w.put(db, key), db.Sync()); err != nil {
			return err
		}
		ack(key)
	}
	return nil
}

// verify checks that the required keys are present, and that each present key has its value.
func (w workload) verify(txn *badger.Txn, required []string) error {
	for _, key := range slices.Concat(required, keys) {
		item, err := txn.Get([]byte(key))
		if errors.Is(err, badger.ErrKeyNotFound) && !slices.Contains(required, key) {
			continue
		} else if err != nil {
			return fmt.Errorf("acknowledged key %s: %w", key, err)
		}
		if value, err := item.ValueCopy(nil); err != nil {
			return err
		} else if !bytes.Equal(value, w.value(key)) {
			return fmt.Errorf("key %s has a wrong value of %d bytes, without an error", key, len(value))
		}
	}
	return nil
}

func (w workload) test(open func(dir string) (*badger.DB, error)) crashtest.Test {
	return crashtest.Test{
		SetupDir: func(dir string) error {
			db, err := open(dir)
			if err != nil {
				return err
			}
			return db.Close()
		},
		WorkloadDir: w.run,
		CheckDir: func(dir string, acked []string) error {
			db, err := open(dir)
			if err != nil {
				return err
			}
			err = db.View(func(txn *badger.Txn) error { return w.verify(txn, acked) })
			if err == nil {
				err = w.put(db, "z")
			}
			if err == nil {
				err = db.View(func(txn *badger.Txn) error { return w.verify(txn, append(acked, "z")) })
			}
			return errors.Join(err, db.Close())
		},
		Model:      crashtest.Ext4,
		SectorSize: 4096,
		Timeout:    time.Minute,
	}
}

func TestSmallValues(t *testing.T) { crashtest.Run(t, workload{valueSize: 100}.test(openWithRetries)) }

// Open fails if the process died between creating a memtable's log and extending it.
// https://github.com/dgraph-io/badger/issues/2207
func TestEmptyLogFile(t *testing.T) {
	finding := crashtest.ExpectFailure(t, workload{valueSize: 100}.test(open), "(?s)while opening memtables.*Create a new file")
	require.Contains(t, finding.Models, crashtest.Kill)
}

// A key can persist in the memtable's log before its value does in the value log.
// https://github.com/dgraph-io/badger/issues/2000
func TestKeyWithoutValue(t *testing.T) {
	finding := crashtest.ExpectFailure(t, workload{valueSize: 1000}.test(openWithRetries), "wrong value of 0 bytes")
	require.Empty(t, finding.Acked) // the transaction may be lost, but only as a whole
	require.Contains(t, finding.String(), ".vlog did not persist")
}
