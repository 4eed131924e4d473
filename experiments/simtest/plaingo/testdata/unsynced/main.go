// Command unsynced keeps each key in a file, which readers see before its name is durable.
// It is an example of Scenario.ShowsUnsyncedWrites.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

var flaw = flag.String("flaw", "", `"acknowledges-early" or "removes-first"`)

var writer sync.Mutex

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
	writer.Lock()
	defer writer.Unlock()

	must(os.WriteFile("new", value, 0o600))
	syncFile("new")
	if *flaw == "removes-first" {
		must(os.RemoveAll(r.PathValue("key")))
	}
	must(os.Rename("new", r.PathValue("key")))

	if *flaw == "acknowledges-early" {
		go syncFile(".")
	} else {
		syncFile(".")
	}
}

func get(w http.ResponseWriter, r *http.Request) {
	value, err := os.ReadFile(r.PathValue("key"))
	if !os.IsNotExist(err) {
		must(err)
	}
	w.Write(value)
}

func main() {
	flag.Parse()
	syncFile(".")
	http.HandleFunc("PUT /{key}", put)
	http.HandleFunc("GET /{key}", get)
	log.Fatal(http.ListenAndServe(":8080", nil))
}
