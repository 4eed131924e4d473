// Command cache keeps two small values in memory, and evicts the newer one. It is an example of Scenario.Evicts.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"slices"
	"sync"
)

var flaw = flag.String("flaw", "", `"keeps-old-on-reject" or "evicts-newer-copy"`)

const capacity, largestValue = 2, 1000

type entry struct {
	key   string
	value []byte
}

var (
	mu      sync.Mutex
	entries []entry // oldest first
)

func put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	mu.Lock()
	defer mu.Unlock()

	key, fits := r.PathValue("key"), len(value) <= largestValue
	keepsOld := *flaw == "keeps-old-on-reject" && !fits || *flaw == "evicts-newer-copy" && fits
	if !keepsOld {
		entries = slices.DeleteFunc(entries, func(e entry) bool { return e.key == key })
	}
	if fits {
		entries = append(entries[:min(len(entries), capacity-1)], entry{key, value})
	}
}

func get(w http.ResponseWriter, r *http.Request) {
	mu.Lock()
	defer mu.Unlock()
	for _, e := range slices.Backward(entries) {
		if e.key == r.PathValue("key") {
			w.Write(e.value)
			return
		}
	}
}

func main() {
	flag.Parse()
	http.HandleFunc("PUT /{key}", put)
	http.HandleFunc("GET /{key}", get)
	log.Fatal(http.ListenAndServe(":8080", nil))
}
