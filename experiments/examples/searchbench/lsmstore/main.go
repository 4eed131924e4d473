// Command lsmstore is a key-value store with a write-ahead log, a memtable and immutable tables.
// It flushes the memtable to a new table in the background, and never compacts.
//
// It serves PUT and GET of /KEY on port 8080, and keeps its files in the working directory.
// A missing key has the empty value.
package main

import (
	"io"
	"log"
	"net/http"

	"tornpage/experiments/examples/searchbench/internal/node"
)

func main() {
	log.SetFlags(0)
	store := openStore()

	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, store.get(r.PathValue("key")))
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		store.put(r.PathValue("key"), string(value))
	})

	node.Check(http.ListenAndServe(":8080", nil))
}
