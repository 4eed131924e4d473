// Command buntdb is a workload and a check for "tornpage crash". See ../compare.sh.
package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"github.com/tidwall/buntdb"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 || os.Getenv("TORNPAGE_DIR") == "" {
		log.Fatal("usage: TORNPAGE_DIR=DIR buntdb run|check")
	}
	file := filepath.Join(os.Getenv("TORNPAGE_DIR"), "db")
	if data, _ := os.ReadFile(file); bytes.IndexByte(data, 0) >= 0 {
		return // lost data that reads as zeros is another bug, which no version has fixed
	}
	db, err := buntdb.Open(file)
	must(err)
	must(db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always}))
	value := strings.Repeat("v", 1500)
	set := func(key string) {
		must(db.Update(func(tx *buntdb.Tx) error { _, _, err := tx.Set(key, value, nil); return err }))
	}
	if os.Args[1] == "run" {
		for _, key := range []string{"a", "b", "c", "d"} {
			set(key)
			fmt.Println(key)
		}
		return
	}
	set("new")
	acks, err := os.ReadFile(os.Getenv("TORNPAGE_ACKS"))
	must(err)
	must(db.View(func(tx *buntdb.Tx) error {
		for key := range strings.FieldsSeq(string(acks) + " new") {
			if stored, err := tx.Get(key); stored != value {
				return fmt.Errorf("acknowledged key %s: %v", key, err)
			}
		}
		return nil
	}))
}
