package safekeeper

import (
	"fmt"
	"slices"

	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
)

type recordKind uint8

const (
	recordState  recordKind = iota // a copy's state; truncates its WAL at FlushLSN
	recordWAL                      // WAL appended to a copy
	recordDelete                   // one copy is deleted
	recordReset                    // all copies are discarded after journal damage
	recordKinds
)

// journalRecord is one entry of the journal.
type journalRecord struct {
	kind     recordKind
	timeline proto.TimelineID
	state    *proto.CopyState
	chunk    chunk
}

func (r *journalRecord) Fields(c *codec.Codec) {
	codec.Enum(c, &r.kind, recordKinds, "journal record kind")
	proto.CodeTimeline(c, &r.timeline)
	switch r.kind {
	case recordState:
		if c.Decoding() {
			r.state = new(proto.CopyState)
		}
		c.Version(1)
		r.state.Fields(c)
	case recordWAL:
		c.LSN(&r.chunk.lsn)
		c.OwnedBytes(&r.chunk.records)
	}
}

func (s *server) log(r journalRecord) {
	c := codec.Encoder(s.buf[:0])
	r.Fields(&c)
	s.buf = c.Encoded()
	s.journal.Append(s.buf)
}

func (a *acceptor) save() {
	a.savedCommit = a.CommitLSN
	a.server.log(journalRecord{kind: recordState, timeline: a.Timeline, state: &a.CopyState})
}

// saveCommit journals the commit LSN, which appends only advance in memory.
func (a *acceptor) saveCommit() {
	if a.savedCommit != a.CommitLSN {
		a.save()
	}
}

func (a *acceptor) saveWAL(records []byte) {
	a.wal.add(a.FlushLSN, records, a.server.journal.End())
	a.server.log(journalRecord{kind: recordWAL, timeline: a.Timeline, chunk: chunk{lsn: a.FlushLSN, records: records}})
	a.FlushLSN += wal.LSN(len(records))
}

// openJournal rebuilds the copies. If synced records are unreadable, a vote or an
// acknowledged append may be among them, so every copy is discarded; the
// controller then replaces them through a membership change.
func (s *server) openJournal() (err error) {
	var lastReset hotlog.Pos
	s.journal, err = hotlog.Open(s.m, s.m.Disk(s.cfg.Disk), hotlog.Config{FileSize: int64(s.cfg.SegmentBytes)}, func(pos hotlog.Pos, b []byte) error {
		r := journalRecord{chunk: chunk{journalPos: pos}}
		if err := codec.Decode(b, &r); err != nil {
			return fmt.Errorf("journal record at %d: %w", pos, err)
		}
		if r.kind == recordReset {
			lastReset = pos
			clear(s.copies)
		} else {
			s.replay(&r)
		}
		return nil
	})
	if err != nil {
		return err
	}
	// Losing the first files looks like trimming, except that retained WAL is missing.
	incomplete := slices.ContainsFunc(s.sortedCopies(), func(a *acceptor) bool { return !a.wal.covers(a.StartLSN, a.FlushLSN) })
	if incomplete || slices.ContainsFunc(s.journal.Lost(), func(pos hotlog.Pos) bool { return pos >= lastReset }) {
		s.m.Logf("safekeeper: discarding all timelines; replay left a gap in a timeline's WAL: %t; damaged positions: %v", incomplete, s.journal.Lost())
		clear(s.copies)
		s.log(journalRecord{kind: recordReset})
		s.m.Mark("safekeeper.journal-damaged")
	}
	return nil
}

// replay applies one record. Old journal files are dropped, so a copy's WAL may
// precede its first state record.
func (s *server) replay(r *journalRecord) {
	a := s.copies[r.timeline]
	if a == nil {
		a = &acceptor{server: s}
		s.copies[r.timeline] = a
	}
	switch r.kind {
	case recordState:
		a.CopyState, a.savedCommit = *r.state, r.state.CommitLSN
		a.wal.setEnd(a.FlushLSN)
		a.wal.removeBelow(a.StartLSN)
		a.wal.evict(a.CommitLSN, s.cfg.SafekeeperBuffer, r.chunk.journalPos)
	case recordWAL:
		a.wal.add(r.chunk.lsn, r.chunk.records, r.chunk.journalPos)
		a.FlushLSN = r.chunk.lsn + wal.LSN(len(r.chunk.records))
	case recordDelete:
		delete(s.copies, r.timeline)
	}
}

// trimJournal drops journal files that hold no retained WAL, after journaling
// the state of every copy again.
func (s *server) trimJournal() {
	needed, copies := s.journal.End(), s.sortedCopies()
	for _, a := range copies {
		if len(a.wal.chunks) > 0 {
			needed = min(needed, a.wal.chunks[0].journalPos)
		}
	}
	if needed < s.trimmed+hotlog.Pos(s.cfg.SegmentBytes) {
		return
	}
	for _, a := range copies {
		a.save()
	}
	s.trimmed = needed
	s.m.Go("trim journal", func() {
		err := s.journal.Wait(s.journal.End())
		if err == nil {
			err = s.journal.Drop(needed)
		}
		if err != nil {
			s.m.Exit(fmt.Errorf("safekeeper: %w", err))
		}
	})
}
