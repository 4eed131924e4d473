// Package pogreb crash-tests an unmodified Pogreb.
package pogreb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/akrylysov/pogreb"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/crashtest"
)

func init() { pogreb.SetLogger(log.New(io.Discard, "", 0)) }

func withDB(dir string, use func(*pogreb.DB) error) error {
	db, err := pogreb.Open(dir, &pogreb.Options{BackgroundSyncInterval: -1}) // sync every write
	if err != nil {
		return err
	}
	return errors.Join(use(db), db.Close())
}

func value(key string) []byte { return bytes.Repeat([]byte(key), 150) }

var puts = crashtest.Test{
	SetupDir: func(dir string) error {
		return withDB(dir, func(db *pogreb.DB) error { return db.Put([]byte("old"), value("old")) })
	},
	WorkloadDir: func(dir string, ack func(string)) error {
		return withDB(dir, func(db *pogreb.DB) error {
			for i := range 2 {
				key := fmt.Sprint("key", i)
				if err := db.Put([]byte(key), value(key)); err != nil {
					return err
				}
				ack(key)
			}
			return nil
		})
	},
	CheckDir: func(dir string, acked []string) error {
		return withDB(dir, func(db *pogreb.DB) error {
			if err := db.Put([]byte("new"), value("new")); err != nil {
				return err
			}
			for _, key := range append(acked, "old", "new") {
				if stored, err := db.Get([]byte(key)); err != nil {
					return err
				} else if !bytes.Equal(stored, value(key)) {
					return fmt.Errorf("acknowledged key %s has %d bytes", key, len(stored))
				}
			}
			return nil
		})
	},
	Model:      crashtest.Ext4,
	SectorSize: 4096,
	Timeout:    time.Minute,
}

func TestSurvivesKill(t *testing.T) {
	test := puts
	test.Model = crashtest.Kill
	crashtest.Run(t, test)
}

// Close removes the lock file without syncing the index. Open then trusts the old index.
func TestUnsyncedIndex(t *testing.T) {
	finding := crashtest.ExpectFailure(t, puts, "acknowledged key .* has 0 bytes")
	require.Contains(t, strings.Join(finding.Lost, "\n"), "main.pix")
	_, err := finding.Image().Stat("lock")
	require.ErrorIs(t, err, fs.ErrNotExist)
}
