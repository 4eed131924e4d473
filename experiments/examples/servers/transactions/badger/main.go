// Command badger serves Badger's optimistic transactions.
package main

import (
	"errors"
	"flag"

	"github.com/dgraph-io/badger/v4"

	"tornpage/experiments/examples/servers/transactions/api"
)

func run(txn *badger.Txn, s api.Statement) (read []byte, found bool, err error) {
	if s.Value != "" {
		return nil, false, txn.Set([]byte(s.Key), []byte(s.Value))
	}
	item, err := txn.Get([]byte(s.Key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, false, nil
	} else if err != nil {
		return nil, false, err
	}
	read, err = item.ValueCopy(nil)
	return read, true, err
}

func main() {
	conflicts := flag.Bool("conflicts", true, "detect conflicts between transactions")
	sync := flag.String("sync", "option", "how commits become durable: \"option\" sets SyncWrites, and \"call\" calls DB.Sync")
	diagnose := flag.Bool("diagnose", false, "answer a read that a known bug has affected with the name of that bug")
	flag.Parse()
	// Small tables make flushes and compactions happen within a short run.
	db, err := badger.Open(badger.DefaultOptions("/data").WithSyncWrites(*sync == "option").WithDetectConflicts(*conflicts).
		WithMemTableSize(128 << 10).WithValueThreshold(1 << 10).WithValueLogFileSize(1 << 20).WithBlockCacheSize(1 << 20))
	api.Must(err)
	known := &diagnoser{db: db, syncMode: *sync}
	api.Serve(func(statements []api.Statement) (reads []string, err error) {
		txn := db.NewTransaction(true)
		defer txn.Discard()
		for _, s := range statements {
			read, found, err := run(txn, s)
			if err != nil {
				return nil, err
			}
			if s.Value == "" && *diagnose {
				reads = append(reads, known.explain(read, found))
			} else if s.Value == "" {
				reads = append(reads, string(read))
			}
		}
		err = txn.Commit()
		if errors.Is(err, badger.ErrConflict) {
			return nil, api.ErrConflict
		}
		if err == nil && *sync == "call" { // also after reads, which may have seen a commit that is not synced yet
			err = api.Sync(db.Sync)
		}
		return reads, err
	})
}
