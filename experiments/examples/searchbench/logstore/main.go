// Command logstore is a log-structured key-value store in the manner of Bitcask. It appends each write to a segment
// file, keeps an index of the keys in memory, and compacts old segments in the background.
//
// It serves PUT, GET and DELETE of /KEY on port 8080, and keeps its files in the working directory.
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
		value, err := store.get(r.PathValue("key"))
		respond(w, value, err)
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err == nil {
			err = store.write(record{Key: r.PathValue("key"), Value: string(value)})
		}
		respond(w, "", err)
	})
	http.HandleFunc("DELETE /{key}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, "", store.write(record{Key: r.PathValue("key")}))
	})

	node.Check(http.ListenAndServe(":8080", nil))
}

func respond(w http.ResponseWriter, body string, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	io.WriteString(w, body)
}
