// Package libraries tests unmodified storage libraries through plaingo.Scenario.Open.
package libraries

import (
	"context"
	"testing"

	bolt "go.etcd.io/bbolt"

	"tornpage/experiments/simtest/plaingo"
)

func TestBolt(t *testing.T) { plaingo.Run(t, boltScenario(nil)) }

// boltScenario has the options that its reports asked for. bbolt does not sync the directory of a new file,
// shows a commit during its last sync, and cannot open a file whose first write was cut short.
func boltScenario(options *bolt.Options) plaingo.Scenario {
	var db *bolt.DB
	bucket := []byte("data")
	return plaingo.Scenario{
		Open: func() (err error) {
			if db, err = bolt.Open("db", 0o600, options); err != nil {
				return err
			}
			return db.Update(func(tx *bolt.Tx) error { _, err := tx.CreateBucketIfNotExists(bucket); return err })
		},
		Put: func(_ context.Context, k, v string) error {
			return db.Update(func(tx *bolt.Tx) error { return tx.Bucket(bucket).Put([]byte(k), []byte(v)) })
		},
		Get: func(_ context.Context, k string) (v string, err error) {
			err = db.View(func(tx *bolt.Tx) error { v = string(tx.Bucket(bucket).Get([]byte(k))); return nil })
			return v, err
		},
		JournaledNames:      true,
		ShowsUnsyncedWrites: true,
		KnownFailures:       []string{"exit status .* Open: file size too small .*"},
	}
}
