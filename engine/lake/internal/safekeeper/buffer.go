package safekeeper

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"sort"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
)

// walBuffer indexes a timeline's retained WAL as contiguous chunks of whole records.
// Recent chunks are in memory; older ones are evicted, and read from the journal.
type walBuffer struct {
	chunks     []chunk
	evictedLSN wal.LSN // chunks that end at or below are evicted
}

// chunk is all or part of the WAL in one journal record.
type chunk struct {
	lsn        wal.LSN
	size       int
	records    []byte // nil once evicted
	journalPos hotlog.Pos
}

func (c *chunk) end() wal.LSN { return c.lsn + wal.LSN(c.size) }

// part returns the chunk's WAL in [from, to).
func (c chunk) part(from, to wal.LSN) chunk {
	if c.records != nil {
		c.records = c.records[from-c.lsn : to-c.lsn]
	}
	c.lsn, c.size = from, int(to-from)
	return c
}

func (b *walBuffer) add(lsn wal.LSN, records []byte, journalPos hotlog.Pos) {
	b.chunks = append(b.chunks, chunk{lsn, len(records), records, journalPos})
}

// search returns the index of the first chunk that ends after lsn.
func (b *walBuffer) search(lsn wal.LSN) int {
	return sort.Search(len(b.chunks), func(i int) bool { return b.chunks[i].end() > lsn })
}

// setEnd truncates the buffer at lsn. If lsn lies past the end, it empties it.
func (b *walBuffer) setEnd(lsn wal.LSN) {
	keep := b.search(lsn)
	switch {
	case keep < len(b.chunks) && b.chunks[keep].lsn < lsn:
		b.chunks[keep] = b.chunks[keep].part(b.chunks[keep].lsn, lsn)
		keep++
	case keep > 0 && b.chunks[keep-1].end() < lsn:
		keep = 0
	}
	b.chunks, b.evictedLSN = slices.Delete(b.chunks, keep, len(b.chunks)), min(b.evictedLSN, lsn)
}

func (b *walBuffer) removeBelow(lsn wal.LSN) { b.chunks = slices.Delete(b.chunks, 0, b.search(lsn)) }

// evict frees the chunks that lie more than keep bytes below the commit LSN, as far as
// the journal is synced.
func (b *walBuffer) evict(commit wal.LSN, keep int, synced hotlog.Pos) {
	for i := b.search(b.evictedLSN); i < len(b.chunks); i++ {
		c := &b.chunks[i]
		if c.end()+wal.LSN(keep) > commit || c.journalPos >= synced {
			return
		}
		c.records, b.evictedLSN = nil, c.end()
	}
}

// covers reports whether the buffer has all WAL in [from, to).
func (b *walBuffer) covers(from, to wal.LSN) bool {
	for c := range b.between(from, to) {
		if c.lsn != from {
			return false
		}
		from = c.end()
	}
	return from >= to
}

// between yields the WAL in [from, to) chunk by chunk.
func (b *walBuffer) between(from, to wal.LSN) iter.Seq[chunk] {
	return func(yield func(chunk) bool) {
		for _, c := range b.chunks[b.search(from):] {
			start, end := max(from, c.lsn), min(to, c.end())
			if start >= end || !yield(c.part(start, end)) {
				return
			}
		}
	}
}

// span is a range of WAL. It stays valid when the buffer changes, because journal
// records are never overwritten.
type span []chunk

// span returns the WAL in [from, to), stopping at the first chunk that reaches limit bytes.
func (b *walBuffer) span(from, to wal.LSN, limit int) span {
	parts := make(span, 0, 8)
	for c := range b.between(from, to) {
		parts = append(parts, c)
		if limit -= c.size; limit <= 0 {
			break
		}
	}
	return parts
}

// startsWith reports whether the span begins with the same parts of the same journal records as prefix.
func (parts span) startsWith(prefix span) bool {
	same := func(a, b chunk) bool { return a.journalPos == b.journalPos && a.lsn == b.lsn && a.size == b.size }
	return len(prefix) <= len(parts) && slices.EqualFunc(prefix, parts[:len(prefix)], same)
}

// journalRead is a read of evicted WAL that is in progress.
type journalRead struct {
	parts span
	users []func([]byte, error)
}

// withWAL calls use with a span's records, or the first of them: at once if they are in memory, and otherwise
// in a task that has read them.
func (s *server) withWAL(parts span, use func([]byte, error)) {
	if !slices.ContainsFunc(parts, func(c chunk) bool { return c.records == nil }) {
		use(s.load(parts))
		return
	}

	// A read that outlasts the client's timeout must not begin anew with every retry.
	for _, read := range s.journalReads {
		if parts.startsWith(read.parts) {
			read.users = append(read.users, use)
			return
		}
	}

	read := &journalRead{parts: parts, users: []func([]byte, error){use}}
	s.journalReads = append(s.journalReads, read)
	s.m.Go("read journal", func() {
		records, err := s.load(parts)
		s.journalReads = slices.DeleteFunc(s.journalReads, func(other *journalRead) bool { return other == read })
		for _, use := range read.users {
			use(records, err)
		}
	})
}

// load returns a span's records, which must not be modified. It blocks if some are
// evicted, and fails if the journal has been trimmed meanwhile. An unreadable journal
// ends the process, so that the next start finds out how much is damaged.
func (s *server) load(parts span) ([]byte, error) {
	records := make([][]byte, len(parts))
	for i, c := range parts {
		if records[i] = c.records; c.records != nil {
			continue
		}
		var r journalRecord
		b, err := s.journal.Read(c.journalPos, nil)
		if errors.Is(err, host.ErrNotExist) {
			return nil, err
		} else if err == nil {
			err = codec.Decode(b, &r)
		}
		if err != nil {
			s.m.Exit(fmt.Errorf("safekeeper: read WAL at %v: %w", c.lsn, err))
		}
		records[i] = r.chunk.part(c.lsn, c.end()).records
	}
	if len(records) == 1 {
		return records[0], nil
	}
	return slices.Concat(records...), nil
}
