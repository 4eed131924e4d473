// Command badger is a workload and a check for "tornpage crash". See ../compare.sh.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/dgraph-io/badger/v4"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 || os.Getenv("TORNPAGE_DIR") == "" {
		log.Fatal("usage: TORNPAGE_DIR=DIR badger run|check")
	}
	options := badger.DefaultOptions(os.Getenv("TORNPAGE_DIR")).WithLogger(nil).
		WithValueThreshold(256).WithMemTableSize(64 << 10).WithValueLogFileSize(1 << 20).WithBlockCacheSize(1 << 20)
	db, err := badger.Open(options)
	for retries := 2; retries > 0 && err != nil && strings.Contains(err.Error(), "Create a new file"); retries-- {
		db, err = badger.Open(options) // an empty log file is another bug, which no version has fixed
	}
	must(err)
	set := func(key string) {
		must(db.Update(func(txn *badger.Txn) error { return txn.Set([]byte(key), []byte(key)) }))
	}
	if os.Args[1] == "run" {
		for _, key := range []string{"a", "b", "c"} {
			set(key)
			must(db.Sync())
			fmt.Println(key)
		}
		return
	}
	set("new")
	acks, err := os.ReadFile(os.Getenv("TORNPAGE_ACKS"))
	must(err)
	must(db.View(func(txn *badger.Txn) error {
		for key := range strings.FieldsSeq(string(acks) + " new") {
			if _, err := txn.Get([]byte(key)); err != nil {
				return fmt.Errorf("acknowledged key %s: %w", key, err)
			}
		}
		return nil
	}))
}
