// Command blobstore keeps each value in a file of its own. A write goes to a temporary file, which is then renamed.
//
// It serves PUT and GET of /KEY on port 8080, and keeps its files in the working directory.
// A missing key has the empty value.
package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// store lets several writes copy their data at the same time, also for one key.
type store struct {
	uploads   atomic.Int64 // numbers the temporary files
	publishMu sync.RWMutex // hides a renamed file from readers until the rename is durable
}

func main() {
	log.SetFlags(0)
	s := &store{}

	// The previous process may have ended between a rename and its sync.
	node.SyncDir()

	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		w.Write(s.get(r.PathValue("key")))
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err == nil {
			err = s.put(r.PathValue("key"), value)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})

	node.Check(http.ListenAndServe(":8080", nil))
}

func blobFile(key string) string {
	return fmt.Sprintf("blob-%x", key)
}

func (s *store) get(key string) []byte {
	s.publishMu.RLock()
	defer s.publishMu.RUnlock()

	value, err := os.ReadFile(blobFile(key))
	if !errors.Is(err, fs.ErrNotExist) {
		node.Check(err)
	}
	return value
}

func (s *store) put(key string, value []byte) error {
	temporary := fmt.Sprint("upload-", s.uploads.Add(1))
	file, err := os.Create(temporary)
	if err != nil {
		return err
	}
	defer file.Close()

	if _, err := file.Write(value); err != nil {
		return err
	}
	node.Check(file.Sync())

	s.publishMu.Lock()
	defer s.publishMu.Unlock()
	if err := os.Rename(temporary, blobFile(key)); err != nil {
		return err
	}
	node.SyncDir()
	return nil
}
