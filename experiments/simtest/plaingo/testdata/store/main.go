// Command store is a key-value server that keeps each key in a file.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var syncDir = flag.Bool("syncdir", true, "sync the directory after a rename")

var mu sync.Mutex

// must ends the process after a disk error, because nobody knows what a failed sync has saved.
func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func syncFile(name string) {
	f, err := os.Open(name)
	must(err)
	must(f.Sync())
	must(f.Close())
}

func put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	mu.Lock()
	defer mu.Unlock()
	must(os.WriteFile("new", value, 0o600))
	syncFile("new")
	must(os.Rename("new", r.PathValue("key")))
	if *syncDir {
		syncFile(".")
	}
}

func get(w http.ResponseWriter, r *http.Request) {
	mu.Lock()
	value, err := os.ReadFile(r.PathValue("key"))
	mu.Unlock()
	if !os.IsNotExist(err) {
		must(err)
	}
	w.Write(value)
}

func main() {
	flag.Parse()
	syncFile(".") // a killed process may have left a rename that is visible but not durable
	http.HandleFunc("PUT /{key}", put)
	http.HandleFunc("GET /{key}", get)
	log.Fatal(http.ListenAndServe(":8080", nil))
}
