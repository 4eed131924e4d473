// Command races1 is a key-value store with a memtable, one table file and a row cache.
// A background goroutine merges the memtable into the table.
//
// It serves these requests on port 8080, with JSON bodies, and keeps its files in the working directory:
//
//	POST /get     returns the Value of a Key, which is empty if there is none
//	POST /put     stores a Value; an empty one deletes the Key
//	POST /swap    stores a Value if the Key holds Old, and returns whether it has Swapped
package main

import (
	"bytes"
	"encoding/json"
	"log"
	"net/http"
	"sync"

	"tornpage/experiments/examples/searchbench/internal/node"
)

type request struct{ Key, Old, Value string }

type reply struct {
	Value   string
	Swapped bool
}

var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

func main() {
	log.SetFlags(0)
	s := openStore()
	go s.flushForever()

	handle("POST /get", func(r request) reply {
		return reply{Value: s.get(r.Key)}
	})
	handle("POST /put", func(r request) reply {
		s.put(r.Key, r.Value)
		return reply{}
	})
	handle("POST /swap", func(r request) reply {
		return reply{Swapped: s.compareAndSet(r.Key, r.Old, r.Value)}
	})

	node.Check(http.ListenAndServe(":8080", nil))
}

func handle(pattern string, handler func(request) reply) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var body request
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		respond(w, handler(body))
	})
}

func respond(w http.ResponseWriter, r reply) {
	buffer := buffers.Get().(*bytes.Buffer)
	defer buffers.Put(buffer)

	buffer.Reset()
	node.Check(json.NewEncoder(buffer).Encode(r))
	body := buffer.Bytes()

	w.Header().Set("Content-Type", "application/json")
	w.Write(body)
}
