// Package bbolt crash-tests an unmodified bbolt.
package bbolt

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"tornpage/experiments/crashtest"
)

func withDB(dir string, use func(*bolt.DB) error) error {
	db, err := bolt.Open(filepath.Join(dir, "db"), 0o600, nil)
	if err != nil {
		return err
	}
	return errors.Join(use(db), db.Close())
}

func value(key string) []byte { return bytes.Repeat([]byte(key), 300) }

func put(db *bolt.DB, key string) error {
	return db.Update(func(tx *bolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists([]byte("data"))
		if err != nil {
			return err
		}
		return bucket.Put([]byte(key), value(key))
	})
}

// verify checks the values of the keys, and the structure of the file.
func verify(tx *bolt.Tx, keys []string) (err error) {
	for _, key := range keys {
		if !bytes.Equal(tx.Bucket([]byte("data")).Get([]byte(key)), value(key)) {
			return fmt.Errorf("acknowledged key %s is missing or wrong", key)
		}
	}
	for problem := range tx.Check() {
		err = errors.Join(err, problem)
	}
	return err
}

var puts = crashtest.Test{
	WorkloadDir: func(dir string, ack func(string)) error {
		return withDB(dir, func(db *bolt.DB) error {
			for i := range 10 {
				key := fmt.Sprint("key", i)
				if err := put(db, key); err != nil {
					return err
				}
				ack(key)
			}
			return nil
		})
	},
	CheckDir: func(dir string, acked []string) error {
		return withDB(dir, func(db *bolt.DB) error {
			if err := put(db, "new"); err != nil {
				return err
			}
			return db.View(func(tx *bolt.Tx) error { return verify(tx, append(acked, "new")) })
		})
	},
	MaxImages: 100,
	Timeout:   time.Minute,
}

func TestExistingFile(t *testing.T) {
	test := puts
	test.SetupDir = func(dir string) error {
		return withDB(dir, func(db *bolt.DB) error { return put(db, "old") })
	}
	crashtest.Run(t, test)
}

// Open creates a file with one write of four pages. If the last of them are lost,
// the next Open reads beyond the end of its memory map.
// https://github.com/etcd-io/bbolt/issues/567
func TestTornCreation(t *testing.T) {
	test := puts
	test.WorkloadDir = func(dir string, _ func(string)) error {
		return withDB(dir, func(*bolt.DB) error { return nil })
	}
	test.Model, test.SectorSize = crashtest.Ext4, 4096
	test.Subprocess = true // SIGBUS ends the process
	finding := crashtest.ExpectFailure(t, test, "fatal error: fault")
	require.Len(t, finding.Lost, 1)
	require.Contains(t, finding.Lost[0], "at offset 0 of db")
}
