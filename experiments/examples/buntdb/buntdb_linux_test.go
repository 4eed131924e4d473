// Package buntdb crash-tests an unmodified BuntDB.
package buntdb

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/buntdb"

	"tornpage/experiments/crashtest"
)

func withDB(dir string, use func(*buntdb.DB) error) error {
	db, err := buntdb.Open(filepath.Join(dir, "db"))
	if err != nil {
		return err
	}
	if err = db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true}); err == nil {
		err = use(db)
	}
	return errors.Join(err, db.Close())
}

func value(name string) string { return strings.Repeat(name, 300) }

// commit sets several keys in one transaction.
func commit(db *buntdb.DB, name string, keys int) error {
	return db.Update(func(tx *buntdb.Tx) error {
		for i := range keys {
			if _, _, err := tx.Set(fmt.Sprint(name, "/", i), value(name), nil); err != nil {
				return err
			}
		}
		return nil
	})
}

// verify checks that no transaction is present in part, and that the named ones are present.
func verify(tx *buntdb.Tx, names []string, keys int) error {
	found := map[string]int{}
	err := tx.Ascend("", func(key, stored string) bool {
		if name, _, _ := strings.Cut(key, "/"); stored == value(name) {
			found[name]++
		}
		return true
	})
	for name, n := range found {
		if n != keys {
			return fmt.Errorf("transaction %s has %d of its %d keys", name, n, keys)
		}
	}
	for _, name := range names {
		if found[name] == 0 {
			return fmt.Errorf("acknowledged transaction %s is missing", name)
		}
	}
	return err
}

// transactions returns a test that commits transactions with the given number of keys.
func transactions(keys int) crashtest.Test {
	return crashtest.Test{
		WorkloadDir: func(dir string, ack func(string)) error {
			return withDB(dir, func(db *buntdb.DB) error {
				for i := range 6 {
					name := fmt.Sprint("txn", i)
					if err := commit(db, name, keys); err != nil {
						return err
					}
					ack(name)
				}
				return nil
			})
		},
		CheckDir: func(dir string, acked []string) error {
			if err := withDB(dir, func(db *buntdb.DB) error { return commit(db, "new", keys) }); err != nil {
				return err
			}
			return withDB(dir, func(db *buntdb.DB) error {
				return db.View(func(tx *buntdb.Tx) error { return verify(tx, append(acked, "new"), keys) })
			})
		},
		Model:      crashtest.Ext4,
		SectorSize: 4096,
		Timeout:    time.Minute,
	}
}

// Open discards a command that a kill has cut short, so a transaction with one key is safe.
func TestSurvivesKill(t *testing.T) {
	test := transactions(1)
	test.Model = crashtest.Kill
	crashtest.Run(t, test)
}

// The file has no commit records, so Open keeps the complete commands of a torn transaction.
func TestHalfTransaction(t *testing.T) {
	finding := crashtest.ExpectFailure(t, transactions(2), "has 1 of its 2 keys")
	require.Contains(t, finding.Models, crashtest.Kill)
}

// Open skips zeros between commands, but not within the last one.
func TestZerosInLastCommand(t *testing.T) {
	crashtest.ExpectFailure(t, transactions(1), "^invalid database$")
}
