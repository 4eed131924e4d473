// Command server serves an append-only list from Prometheus' write-ahead log, and syncs every record.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/prometheus/prometheus/tsdb/wlog"
	"github.com/prometheus/prometheus/util/compression"
)

const dir = "wal"

var (
	syncRepair = flag.Bool("sync-repair", false, "sync the segment that Repair has rewritten")
	diagnose   = flag.Bool("diagnose", false, "refuse to start if Repair has lost records, so that a test can tell this loss from others")
	skipSync   = flag.Bool("skip-sync", false, "a planted mistake: acknowledge a record without syncing it")
)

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

// checkRepairs exits if the log does not begin with the records that an earlier Repair was given. Before another
// Repair, it saves their number and checksum as the name of an empty file, which no crash can tear.
func checkRepairs(records []string, willRepair bool) {
	noteOf := func(n int) string {
		return fmt.Sprintf("repaired-%d-%x", n, crc32.ChecksumIEEE([]byte(strings.Join(records[:n], "\n"))))
	}

	notes, err := filepath.Glob("repaired-*")
	must(err)
	for _, note := range notes {
		if n, _ := strconv.Atoi(strings.Split(note, "-")[1]); n > len(records) || note != noteOf(n) {
			log.Fatal("Repair has lost records")
		}
	}

	if willRepair {
		syncPath(dir) // the note must not count a segment whose name a power failure could still lose
		must(os.WriteFile(noteOf(len(records)), nil, 0o600))
		syncPath(".")
	}
}

// open recovers in the order of Prometheus' tsdb.Open: it opens the log, reads it, and repairs it after an error.
func open() (*wlog.WL, []string) {
	wal, err := wlog.New(slog.Default(), nil, dir, compression.None)
	must(err)
	syncSegments() // a killed process may have left a record that is visible but not durable

	records, damage := readAll()
	if *diagnose {
		checkRepairs(records, damage != nil)
	}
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
		if !*skipSync {
			must(wal.Sync())
		}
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
