// Command bbolt serves bbolt's transactions, which run one at a time.
package main

import (
	"errors"
	"flag"
	"os"
	"sync"

	"go.etcd.io/bbolt"

	"tornpage/experiments/examples/servers/transactions/api"
)

var bucket = []byte("values")

// create prepares the file under another name, because bbolt cannot open one whose first write was torn.
func create(name string, options *bbolt.Options) {
	temporary := name + ".new"
	api.Must(os.RemoveAll(temporary))
	db, err := bbolt.Open(temporary, 0o600, options)
	api.Must(err)
	api.Must(db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket(bucket)
		return err
	}))
	api.Must(db.Close())
	api.Must(os.Rename(temporary, name))
}

func main() {
	syncFreelist := flag.Bool("sync-freelist", true, "store the list of free pages, instead of rebuilding it at each start")
	rewritesMeta := flag.Bool("rewrite-meta", false, "write the meta pages again at each start, in case their fsync has failed")
	flag.Parse()
	const name = "bolt.db"
	options := &bbolt.Options{NoFreelistSync: !*syncFreelist}
	if _, err := os.Stat(name); errors.Is(err, os.ErrNotExist) {
		create(name, options)
	}
	if *rewritesMeta {
		api.Rewrite(name, 2*int64(os.Getpagesize()))
	}
	dir, err := os.Open(".")
	api.Must(err)
	api.Must(dir.Sync())
	db, err := bbolt.Open(name, 0o600, options)
	api.Must(err)
	api.Must(db.Sync()) // the last process may have been killed between a write and its sync
	// After a failed fsync, bbolt lets the next transaction read the failed commit and overwrite
	// pages of the last durable one. This lock keeps that transaction out until the process has ended.
	var mu sync.Mutex
	api.Serve(func(statements []api.Statement) (reads []string, err error) {
		mu.Lock()
		defer mu.Unlock()
		tx, err := db.Begin(true)
		api.Must(err)
		for _, s := range statements {
			if s.Value == "" {
				reads = append(reads, string(tx.Bucket(bucket).Get([]byte(s.Key))))
			} else {
				api.Must(tx.Bucket(bucket).Put([]byte(s.Key), []byte(s.Value)))
			}
		}
		if len(reads) == len(statements) {
			return reads, tx.Rollback()
		}
		api.Commit(tx.Commit)
		return reads, nil
	})
}
