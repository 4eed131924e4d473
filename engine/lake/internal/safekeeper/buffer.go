package safekeeper

import (
	"iter"
	"slices"
	"sort"

	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
)

// walBuffer holds a timeline's retained WAL as contiguous chunks of whole records.
type walBuffer struct{ chunks []chunk }

type chunk struct {
	lsn        wal.LSN
	records    []byte
	journalPos hotlog.Pos
}

func (c *chunk) end() wal.LSN { return c.lsn + wal.LSN(len(c.records)) }

// search returns the index of the first chunk that ends after lsn.
func (b *walBuffer) search(lsn wal.LSN) int {
	return sort.Search(len(b.chunks), func(i int) bool { return b.chunks[i].end() > lsn })
}

// setEnd truncates the buffer at lsn. If lsn lies past the end, it empties it.
func (b *walBuffer) setEnd(lsn wal.LSN) {
	keep := b.search(lsn)
	switch {
	case keep < len(b.chunks) && b.chunks[keep].lsn < lsn:
		c := &b.chunks[keep]
		c.records = c.records[:lsn-c.lsn]
		keep++
	case keep > 0 && b.chunks[keep-1].end() < lsn:
		keep = 0
	}
	b.chunks = slices.Delete(b.chunks, keep, len(b.chunks))
}

func (b *walBuffer) removeBelow(lsn wal.LSN) { b.chunks = slices.Delete(b.chunks, 0, b.search(lsn)) }

// covers reports whether the buffer has all WAL in [from, to).
func (b *walBuffer) covers(from, to wal.LSN) bool {
	for lsn, records := range b.between(from, to) {
		if lsn != from {
			return false
		}
		from += wal.LSN(len(records))
	}
	return from >= to
}

// between yields the WAL in [from, to) chunk by chunk.
func (b *walBuffer) between(from, to wal.LSN) iter.Seq2[wal.LSN, []byte] {
	return func(yield func(wal.LSN, []byte) bool) {
		for _, c := range b.chunks[b.search(from):] {
			start, end := max(from, c.lsn), min(to, c.end())
			if start >= end || !yield(start, c.records[start-c.lsn:end-c.lsn]) {
				return
			}
		}
	}
}

// read returns WAL in [from, to), stopping at the first chunk that reaches limit
// bytes. The result must not be modified.
func (b *walBuffer) read(from, to wal.LSN, limit int) []byte {
	parts := make([][]byte, 0, 8)
	for _, records := range b.between(from, to) {
		parts = append(parts, records)
		if limit -= len(records); limit <= 0 {
			break
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return slices.Concat(parts...)
}
