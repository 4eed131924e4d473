// Command server serves an append-only list from Prometheus' write-ahead log, and syncs every record.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"sync"

	"github.com/prometheus/prometheus/tsdb/wlog"
	"github.com/prometheus/prometheus/util/compression"
)

const dir = "wal"

var syncRepair = flag.Bool("sync-repair", false, "sync the segment that Repair has rewritten")

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func syncPath(name string) {
	f, err := os.Open(name)
	must(err)
	must(f.Sync())
	must(f.Close())
}

func syncSegments() {
	first, last, err := wlog.Segments(dir)
	must(err)
	for i := first; i <= last; i++ {
		syncPath(wlog.SegmentName(dir, i))
	}
}

// readAll returns the records up to the first damaged one, and the error for that. Like Prometheus, it gives
// each segment its own reader. One reader for all would blame a torn last record on the empty segment after it.
func readAll() (records []string, damage error) {
	first, last, err := wlog.Segments(dir)
	must(err)

	for i := first; i <= last && damage == nil; i++ {
		segment, err := wlog.OpenReadSegment(wlog.SegmentName(dir, i))
		must(err)

		r := wlog.NewReader(wlog.NewSegmentBufReader(segment))
		for r.Next() {
			records = append(records, string(r.Record()))
		}
		damage = r.Err()
		must(segment.Close())
	}
	return records, damage
}

// open recovers in the order of Prometheus' tsdb.Open: it opens the log, reads it, and repairs it after an error.
func open() (*wlog.WL, []string) {
	wal, err := wlog.New(slog.Default(), nil, dir, compression.None)
	must(err)
	syncSegments() // a killed process may have left a record that is visible but not durable

	records, damage := readAll()
	if damage != nil {
		must(wal.Repair(damage))
		if *syncRepair {
			syncSegments()
		}
		records, err = readAll()
		must(err)
	}

	syncPath(dir)
	syncPath(".")
	return wal, records
}

func main() {
	flag.Parse()
	wal, records := open()

	var mu sync.Mutex
	http.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		record, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		mu.Lock()
		defer mu.Unlock()
		must(wal.Log(record))
		must(wal.Sync())
		records = append(records, string(record))
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		all := records
		mu.Unlock()
		_ = json.NewEncoder(w).Encode(all) // the client may be gone
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
