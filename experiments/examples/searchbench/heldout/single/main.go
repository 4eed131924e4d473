// Command single is a durable message queue. A consumer leases a message, and confirms it to remove it.
// Concurrent writers share one fsync (group commit).
//
// It serves these requests on port 8080, and keeps its journal in the working directory:
//
//	POST /publish    adds the body as a message
//	POST /receive    returns "ID BODY" of the oldest message without a lease, or nothing
//	POST /ack/ID     removes the message; it may be repeated
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"strconv"

	"tornpage/experiments/examples/searchbench/internal/node"
)

func main() {
	log.SetFlags(0)
	q := openQueue()

	http.HandleFunc("POST /publish", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		q.publish(string(body))
	})
	http.HandleFunc("POST /receive", func(w http.ResponseWriter, _ *http.Request) {
		if id, body, ok := q.receive(); ok {
			fmt.Fprintf(w, "%d %s", id, body)
		}
	})
	http.HandleFunc("POST /ack/{id}", func(w http.ResponseWriter, r *http.Request) {
		id, err := strconv.Atoi(r.PathValue("id"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		q.ack(id)
	})

	node.Check(http.ListenAndServe(":8080", nil))
}
