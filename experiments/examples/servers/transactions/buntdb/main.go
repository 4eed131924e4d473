// Command buntdb serves BuntDB's transactions, which run one at a time.
package main

import (
	"errors"
	"flag"

	"github.com/tidwall/buntdb"

	"tornpage/experiments/examples/servers/transactions/api"
)

func run(tx *buntdb.Tx, s api.Statement) (read string, err error) {
	if s.Value != "" {
		_, _, err = tx.Set(s.Key, s.Value, nil)
		return "", err
	}
	read, err = tx.Get(s.Key)
	if errors.Is(err, buntdb.ErrNotFound) {
		return "", nil
	}
	return read, err
}

func main() {
	shrinkSize := flag.Int("shrink-size", 32<<20, "size in bytes from which the log is rewritten")
	flag.Parse()
	db, err := buntdb.Open("bunt.db")
	api.Must(err)
	config := buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkPercentage: 100, AutoShrinkMinSize: *shrinkSize}
	if api.SyncsLate() {
		config.SyncPolicy = buntdb.EverySecond
	}
	api.Must(db.SetConfig(config))
	api.Serve(func(statements []api.Statement) (reads []string, err error) {
		err = db.Update(func(tx *buntdb.Tx) error {
			for _, s := range statements {
				read, err := run(tx, s)
				if err != nil {
					return err
				}
				if s.Value == "" {
					reads = append(reads, read)
				}
			}
			return nil
		})
		return reads, err
	})
}
