package libraries

import (
	"context"
	"testing"

	"github.com/tidwall/buntdb"

	"tornpage/experiments/simtest/plaingo"
)

func TestBuntDB(t *testing.T) { plaingo.Run(t, buntScenario(buntdb.Always)) }

// buntScenario has the options that its reports asked for. BuntDB does not sync its directory, and cannot
// open a file whose last command is torn. The small AutoShrinkMinSize lets it compact its file in a test.
func buntScenario(sync buntdb.SyncPolicy) plaingo.Scenario {
	var db *buntdb.DB
	return plaingo.Scenario{
		Open: func() (err error) {
			if db, err = buntdb.Open("db"); err != nil {
				return err
			}
			return db.SetConfig(buntdb.Config{SyncPolicy: sync, AutoShrinkPercentage: 100, AutoShrinkMinSize: 20_000})
		},
		Put: func(_ context.Context, k, v string) error {
			return db.Update(func(tx *buntdb.Tx) error { _, _, err := tx.Set(k, v, nil); return err })
		},
		Get: func(_ context.Context, k string) (v string, err error) {
			err = db.View(func(tx *buntdb.Tx) error { v, _ = tx.Get(k); return nil }) // its only error is ErrNotFound
			return v, err
		},
		JournaledNames: true,
		KnownFailures:  []string{"exit status .* Open: invalid database"},
	}
}
