// Command buntdb serves BuntDB's transactions, which run one at a time.
package main

import (
	"errors"
	"flag"
	"io"
	"math"
	"sync"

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
	return parseStamp(read).Value, err
}

// syncLog calls DB.Sync, which the release in module old does not have.
func syncLog(db io.Closer) error { return db.(interface{ Sync() error }).Sync() }

func main() {
	shrinkSize := flag.Int("shrink-size", 32<<20, "size in bytes from which the log is rewritten")
	callsSync := flag.Bool("call-sync", false, "call DB.Sync after each commit, which returns an error of the fsync, instead of using SyncPolicy Always")
	diagnoses := flag.Bool("diagnose", false, "refuse to start on half of a commit")
	flag.Parse()

	const name = "bunt.db"
	if *callsSync {
		api.Rewrite(name, math.MaxInt64)
		api.Must(checkSyncedCommits(name))
	}
	db, err := buntdb.Open(name)
	api.Must(err)
	config := buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkPercentage: 100, AutoShrinkMinSize: *shrinkSize}
	if *callsSync {
		config.SyncPolicy = buntdb.Never
		api.Must(syncLog(db))
	} else if api.SyncsLate() {
		config.SyncPolicy = buntdb.EverySecond
	}
	api.Must(db.SetConfig(config))

	var lastCommit int
	api.Must(db.View(func(tx *buntdb.Tx) (err error) {
		lastCommit, err = checkLastCommit(tx)
		return err
	}))

	var unsynced sync.Mutex // keeps the next transaction from reading a commit before DB.Sync has saved it
	api.Serve(func(statements []api.Statement) (reads []string, err error) {
		if *callsSync {
			unsynced.Lock()
			defer unsynced.Unlock()
		}

		err = db.Update(func(tx *buntdb.Tx) error {
			if *diagnoses {
				lastCommit++
				addStamps(statements, lastCommit)
			}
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
		if *callsSync {
			api.Must(err)
			api.Commit(func() error { return api.Sync(func() error { return syncLog(db) }) })
		}
		return reads, err
	})
}
