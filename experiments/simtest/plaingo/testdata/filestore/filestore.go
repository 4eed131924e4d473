// Package filestore is a key-value library that keeps each key in a file.
package filestore

import (
	"errors"
	"log"
	"os"
	"path/filepath"
	"sync"
)

// DB is an open store. Several goroutines may use it at once.
type DB struct {
	dir     string
	syncDir bool
	mu      sync.Mutex
}

// Open opens the store in an existing directory. Without syncDir, a power failure can undo a Put.
func Open(dir string, syncDir bool) (*DB, error) {
	// A killed process may have left a rename that is visible but not durable.
	return &DB{dir: dir, syncDir: syncDir}, syncFile(dir)
}

// Put stores a value.
func (db *DB) Put(key, value string) error {
	db.mu.Lock()
	defer db.mu.Unlock()

	temporary := filepath.Join(db.dir, "new")
	if err := os.WriteFile(temporary, []byte(value), 0o600); err != nil {
		return err
	}
	if err := syncFile(temporary); err != nil {
		return err
	}
	if err := os.Rename(temporary, filepath.Join(db.dir, key)); err != nil || !db.syncDir {
		return err
	}

	// Readers must not see a rename that may still be lost, and it cannot be taken back.
	if err := syncFile(db.dir); err != nil {
		log.Fatal(err)
	}
	return nil
}

// Get returns the value of a key, or "" if it has none.
func (db *DB) Get(key string) (string, error) {
	db.mu.Lock()
	defer db.mu.Unlock()

	value, err := os.ReadFile(filepath.Join(db.dir, key))
	if os.IsNotExist(err) {
		return "", nil
	}
	return string(value), err
}

func syncFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
