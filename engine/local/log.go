package local

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// ErrLogGone says that log which somebody wants to read was given up.
var ErrLogGone = errors.New("that part of the log is not kept any more")

// HoldLog keeps the log from lsn on for who reads it, as far as Config.HeldLog
// allows (PostgreSQL's replication slots). Before the first call all is kept that
// the files still have: nobody knows yet how far the readers of the boot before
// have come.
func (s *Storage) HoldLog(from wal.LSN) { s.held = from }

// firstNeeded is the oldest segment that recovery may read, or a standby.
func (s *Storage) firstNeeded() uint64 {
	redo := s.layout.Segment(s.control.Redo)
	if s.cfg.HeldLog == 0 {
		return redo
	}
	bound := s.ins.End - min(s.ins.End, wal.LSN(s.cfg.HeldLog))
	return min(redo, s.layout.Segment(max(bound, s.held)))
}

// Log reads the log beside the one who writes it. Each reader has its own.
type Log struct {
	s      *Storage
	number uint64
	file   host.File // of the segment with that number; nil: none
}

// Log makes a reader.
func (s *Storage) Log() *Log { return &Log{s: s} }

// Read is a wal.Source of what is durable. ErrLogGone: it was given up, which a
// reader learns after the call, too, since the file may have been used again.
func (l *Log) Read(b []byte, at wal.LSN) (int, error) {
	s := l.s
	end := min(s.durable.LSN(), s.segmentEnd(at))
	if at >= end {
		return 0, io.EOF
	}
	b = b[:min(len(b), int(end-at))]
	seg := s.layout.Segment(at)
	if l.file == nil || l.number != seg {
		l.Close()
		f, err := s.logs.Open(s.layout.SegmentName(seg), host.ClassWAL, false)
		if errors.Is(err, host.ErrNotExist) {
			return 0, fmt.Errorf("local: log segment %s: %w", s.layout.SegmentName(seg), ErrLogGone)
		}
		if err != nil {
			return 0, fmt.Errorf("local: open log segment %s: %w", s.layout.SegmentName(seg), err)
		}
		l.number, l.file = seg, f
	}
	n, err := l.file.ReadAt(b, s.layout.Offset(at))
	if seg < s.firstNeeded() {
		return 0, fmt.Errorf("local: log segment %s: %w", s.layout.SegmentName(seg), ErrLogGone)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, fmt.Errorf("local: read log segment %s at byte %d: %w", s.layout.SegmentName(seg), s.layout.Offset(at), err)
	}
	if n == 0 {
		return 0, io.EOF
	}
	return n, nil
}

// Has tells whether this log has the record that pos names. Then it has all that
// precedes it there, too: the CRC of each record starts from its predecessor's.
func (l *Log) Has(pos wal.Position) (bool, error) {
	if pos.End > l.s.durable.LSN() || pos.Prev == 0 {
		return false, nil
	}
	head, err := l.readHeader(pos.Prev)
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	length, crc := wal.HeaderSum(head[:])
	if length < wal.RecordHeader || length > wal.MaxRecord {
		return false, nil
	}
	_, end := l.s.layout.Next(pos.Prev, length)
	return end == pos.End && crc == pos.CRC, nil
}

// readHeader reads the header of the record that follows at. It may cross a page boundary.
func (l *Log) readHeader(at wal.LSN) (head [wal.RecordHeader]byte, err error) {
	for rest := head[:]; len(rest) > 0; {
		at = l.s.layout.RecordStart(at)
		n, err := l.Read(rest[:min(len(rest), int(wal.PageSize-at%wal.PageSize))], at)
		if err != nil {
			return head, err
		}
		at, rest = at+wal.LSN(n), rest[n:]
	}
	return head, nil
}

// Close releases the file.
func (l *Log) Close() {
	if l.file != nil {
		l.file.Close()
		l.file = nil
	}
}

// Control is the state that recovery would start from now.
func (s *Storage) Control() wal.Control { return s.control }
