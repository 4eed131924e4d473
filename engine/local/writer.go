package local

import (
	"tornpage/engine/invariant"
	"tornpage/engine/wal"
)

// runWriter is the log writer: the first record triggers a write, and the
// buffer fills until the write is taken. That is the whole of group commit;
// only Config.CommitDelay adds a timer. With Config.WriterDelay a write is due later, see writeDue.
func (s *Storage) runWriter() {
	for {
		for !s.writeDue() && !s.closed {
			if s.cfg.WriterDelay > 0 && s.buf.end() > s.durable.LSN() {
				s.writer.WaitFor(int64(s.waits + s.cfg.WriterDelay - s.m.Now()))
			} else {
				s.writer.Wait()
			}
		}
		if s.closed {
			return
		}
		if s.delaysFlush() {
			s.m.Sleep(s.cfg.CommitDelay)
		}
		s.flush()
	}
}

// CountActiveWith gives the storage the number of active transactions, for Config.CommitSiblings.
func (s *Storage) CountActiveWith(count func() int) { s.active = count }

// delaysFlush reports whether the next flush waits for more commits first, as in PostgreSQL's XLogFlush.
// The transaction that asks for the flush is no sibling of itself.
func (s *Storage) delaysFlush() bool {
	if s.cfg.CommitDelay == 0 || s.wanted <= s.durable.LSN() {
		return false
	}
	return s.cfg.CommitSiblings == 0 || s.active != nil && s.active() > s.cfg.CommitSiblings
}

// flush writes the buffer and, if a sync is due, syncs the log and publishes its end.
func (s *Storage) flush() {
	to := s.writtenLSN()
	if s.buf.end() > to {
		to = s.write()
	}
	if s.cfg.WriterDelay > 0 {
		s.written = to
		s.gate.Open()
		if !s.syncDue() {
			s.m.Mark("wal.written-unsynced")
			return
		}
	}
	s.syncSegment()
	s.syncLogNames()
	s.stats.Flushes++
	s.m.Mark("wal.flushed")
	if s.cfg.Synced != nil {
		s.cfg.Synced(to)
	}
	s.durable.Advance(to)
	s.waits = s.m.Now()
	s.gate.Open()
}

// write takes the buffer, writes it and returns the end of its last record. Inserts
// go on into a second buffer meanwhile, which begins with a copy of the last,
// partial log page: that page is written again by the next call.
//
// Rejected: one ring, as PostgreSQL's. There a write in flight and an insert
// share the last page, which on a real machine is a data race.
func (s *Storage) write() wal.LSN {
	b := s.take()
	for at, rest := b.start, b.data; len(rest) > 0; {
		n := min(len(rest), int(s.segmentEnd(at)-at))
		s.writeSegment(at, rest[:n])
		at, rest = at+wal.LSN(n), rest[n:]
	}
	s.spare = b.data[:0]
	return b.to
}

// writtenLSN is the end of the log that no longer takes room in the buffer.
func (s *Storage) writtenLSN() wal.LSN { return max(s.written, s.durable.LSN()) }

// writeDue tells whether the log writer has work now.
func (s *Storage) writeDue() bool {
	unwritten := s.buf.end() > s.writtenLSN()
	return s.syncDue() || unwritten && (s.gate.Waiting() > 0 || len(s.buf.data) >= s.cfg.WALBuffer/2)
}

// syncDue tells whether there is log that is to be made durable now.
func (s *Storage) syncDue() bool {
	durable := s.durable.LSN()
	if s.buf.end() == durable {
		return false
	}
	return s.cfg.WriterDelay == 0 || s.wanted > durable || s.m.Now() >= s.waits+s.cfg.WriterDelay
}

// await blocks until the log is synced up to lsn, and has it written.
func (s *Storage) await(lsn wal.LSN) error {
	if lsn > s.wanted {
		s.wanted = lsn
		if s.cfg.WriterDelay > 0 {
			s.writer.Signal()
		}
	}
	return s.durable.Wait(lsn)
}

// taken is log on its way to disk: whole log pages, the last one filled up
// with zeros from to on.
type taken struct {
	logBuffer
	to wal.LSN
}

// take exchanges the buffers. Crash: nothing of what is taken is durable yet.
func (s *Storage) take() taken {
	t := taken{logBuffer: s.buf, to: s.buf.end()}
	if t.to <= s.durable.LSN() {
		invariant.Broken("L2", "a write of the log to %v, which is durable to %v", t.to, s.durable.LSN())
	}
	last := wal.PageStart(t.to)
	s.buf = logBuffer{start: last, data: append(s.spare[:0], t.data[last-t.start:]...)}
	s.spare = nil
	if pad := int(-t.to & (wal.PageSize - 1)); pad > 0 {
		// Zeros over whatever a recycled segment holds there. Not needed, as
		// the chain tells stale records apart, but this is what PostgreSQL
		// writes, and whole pages are what a device is asked for.
		t.data = append(t.data, make([]byte, pad)...)
	}
	s.gate.Flush()
	return t
}

func (s *Storage) segmentEnd(at wal.LSN) wal.LSN {
	return s.layout.SegmentStart(s.layout.Segment(at) + 1)
}
