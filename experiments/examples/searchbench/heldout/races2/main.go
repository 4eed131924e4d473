// Command races2 is a multiversion store with serializable transactions and a change feed.
// Transactions read from a snapshot and are validated when they commit. A background vacuum removes old row versions.
//
// It serves these requests on port 8080, and keeps its journal in the working directory:
//
//	POST /execute          runs a JSON list of statements as one transaction
//	GET  /watch/REVISION   streams the later commits as JSON, and an empty commit after each second without one
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"strconv"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

const keepaliveInterval = time.Second

func main() {
	log.SetFlags(0)
	db := openDatabase()
	go db.vacuumForever()

	http.HandleFunc("POST /execute", func(w http.ResponseWriter, r *http.Request) {
		var statements []statement
		if err := json.NewDecoder(r.Body).Decode(&statements); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		json.NewEncoder(w).Encode(db.execute(statements))
	})
	http.HandleFunc("GET /watch/{after}", func(w http.ResponseWriter, r *http.Request) {
		after, err := strconv.ParseInt(r.PathValue("after"), 10, 64)
		if err != nil || after < 0 {
			http.Error(w, "invalid revision", http.StatusBadRequest)
			return
		}
		streamCommits(w, &db.feed, after)
	})

	node.Check(http.ListenAndServe(":8080", nil))
}

// streamCommits sends the commits after a revision, until the client disconnects or falls too far behind.
func streamCommits(w http.ResponseWriter, f *feed, after int64) {
	send := func(c commit) bool {
		return json.NewEncoder(w).Encode(c) == nil && http.NewResponseController(w).Flush() == nil
	}

	backlog, live := f.subscribe(after)
	defer f.unsubscribe(live)
	for _, c := range backlog {
		if !send(c) {
			return
		}
	}

	for {
		select {
		case c, isOpen := <-live:
			if !isOpen || !send(c) {
				return
			}
		case <-time.After(keepaliveInterval):
			if !send(commit{}) {
				return
			}
		}
	}
}
