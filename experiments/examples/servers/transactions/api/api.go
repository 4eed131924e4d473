// Package api serves transactions over HTTP. The servers beside it supply the storage engine.
package api

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

// Statement stores Value under Key. If Value is empty, it reads Key.
type Statement struct{ Key, Value string }

// ErrConflict is the error of a transaction that was rolled back. The client gets status 409.
var ErrConflict = errors.New("the transaction conflicts with another")

// The planted mistakes, which a test's excuses for the engine's bugs must not hide.
var mistake = flag.String("mistake", "", `"reset" deletes the database after an error, "late-sync" acknowledges a commit before its sync, and "ignore-error" one that has failed`)

// SyncsLate reports whether the server is to acknowledge a commit before its sync.
func SyncsLate() bool { return *mistake == "late-sync" }

// Sync calls an engine's function that makes the commits durable.
func Sync(sync func() error) error {
	if SyncsLate() {
		time.AfterFunc(100*time.Millisecond, func() { Must(sync()) })
		return nil
	}
	return sync()
}

// Commit calls an engine's function that commits a transaction, and ends the process if that fails.
func Commit(commit func() error) {
	if err := commit(); *mistake != "ignore-error" {
		Must(err)
	}
}

// Must ends the process after an error of the engine, because nobody knows what a failed write has saved.
func Must(err error) {
	if err != nil && *mistake == "reset" {
		_ = os.RemoveAll("/data") // which empties it, although it cannot be removed
	}
	if err != nil {
		log.Fatal(err)
	}
}

// Rewrite marks the first bytes of a file dirty, so that the next sync saves them. After a failed
// fsync, only the page cache may have them, and the engine would commit on top of them.
func Rewrite(name string, size int64) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	Must(err)
	defer f.Close()

	content, err := io.ReadAll(io.LimitReader(f, size))
	Must(err)
	_, err = f.WriteAt(content, 0)
	Must(err)
}

// Serve runs each request's statements through execute, and answers with the values that were read.
func Serve(execute func([]Statement) (reads []string, err error)) {
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var statements []Statement
		if err := json.NewDecoder(r.Body).Decode(&statements); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		reads, err := execute(statements)
		if errors.Is(err, ErrConflict) {
			w.WriteHeader(http.StatusConflict)
			return
		}
		Must(err)
		_ = json.NewEncoder(w).Encode(reads) // the client may be gone
	})))
}
