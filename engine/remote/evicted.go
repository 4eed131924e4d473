package remote

import (
	"fmt"
	"hash/crc32"
	"sort"

	"tornpage/engine/errkind"
	"tornpage/engine/wal"
)

// evictedBatch describes whole records that the log host has only in its file.
type evictedBatch struct {
	start, end wal.LSN
	checksum   uint32
}

// dataLSN returns where the log in memory begins.
func (h *logHost) dataLSN() wal.LSN {
	if n := len(h.evicted); n > 0 {
		return h.evicted[n-1].end
	}
	return firstLSN
}

// evict drops old records from memory once it has more than Config.Buffer below
// writtenLSN, the end of the records in the file. At most half of that remains.
func (h *logHost) evict(writtenLSN wal.LSN) {
	start, limit := h.dataLSN(), wal.LSN(h.cfg.Buffer)
	if writtenLSN-start <= limit {
		return
	}
	rest := h.data
	for writtenLSN-start > limit/2 {
		b := batch(rest[:writtenLSN-start])
		end := start + wal.LSN(len(b))
		h.evicted = append(h.evicted, evictedBatch{start, end, crc32.ChecksumIEEE(b)})
		start, rest = end, rest[len(b):]
	}
	h.data = append(h.data[:0], rest...)
}

// feedFromFile is a task that sends a reader the next batch from the file. If that is
// damaged the process exits, and the next boot finds out where the log ends.
func (h *logHost) feedFromFile(r *reading) {
	e := h.evicted[sort.Search(len(h.evicted), func(i int) bool { return h.evicted[i].end > r.sent })]
	b := make([]byte, e.end-e.start)
	if n, err := h.file.ReadAt(b, int64(e.start-firstLSN)); n < len(b) {
		h.m.Exit(fmt.Errorf("remote: log host: read %s at %v: %w", logName, e.start, err))
	}
	if crc32.ChecksumIEEE(b) != e.checksum {
		h.m.Exit(errkind.Damagedf("remote: log host: %s is damaged between %v and %v", logName, e.start, e.end))
	}
	h.m.Mark("remote.read-from-file")
	h.sendRecords(r, b[r.sent-e.start:])
	r.loading = false
	h.feed(r)
}
