package diskcheck

import (
	"bytes"
	"slices"
	"strconv"

	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// walWrite is a write to a WAL segment that is not durable yet.
type walWrite struct {
	file     *watch.File
	from     wal.LSN // the first byte that it changed
	sequence uint64
}

// requireWAL fails unless a power failure now would keep the WAL up to an LSN. action and rule complete the message.
func (s *storageChecker) requireWAL(lsn wal.LSN, action, rule string) {
	if s.control == nil || lsn <= s.control.Redo {
		return
	}

	syncedLSN := s.syncedLSN
	for _, w := range s.unsyncedWAL {
		syncedLSN = min(syncedLSN, max(w.from, s.control.Redo))
	}
	if lsn > syncedLSN {
		s.crashSafe.Fail("%s %s, which needs the WAL up to %v, but a power failure would keep it only up to %v (%s)", s.server, action, lsn, syncedLSN, rule)
	}
}

// checkFlushLSN verifies that the WAL is as durable as the storage reports. A wrong report shows at the next write or sync.
func (s *storageChecker) checkFlushLSN() {
	s.requireWAL(s.storage.Durable(), "has reported its flush LSN", "L3: the segment and its name are synced first")
}

func (s *storageChecker) checkWALWrite(f *watch.File, b []byte, offset int64) (durable func()) {
	start, isSegment := s.segmentStart(f.Name)
	if !isSegment {
		return nil
	}
	s.crashSafe.Count(1)
	s.requireControl()
	s.checkFlushLSN()

	// The last WAL page is written again as it fills. That does not put its old bytes at risk.
	content := s.segments[f]
	content = append(content, make([]byte, max(0, int(offset)+len(b)-len(content)))...)
	unchanged := commonPrefix(content[offset:], b)
	copy(content[offset:], b)
	s.segments[f] = content

	s.sequence++
	sequence, begin := s.sequence, start+wal.LSN(offset)
	end := begin + wal.LSN(len(b))
	if unchanged < len(b) {
		s.unsyncedWAL = append(s.unsyncedWAL, walWrite{f, begin + wal.LSN(unchanged), sequence})
	}

	return func() {
		s.checkFlushLSN()

		// This also covers an earlier write of the same bytes that failed.
		isCovered := func(w walWrite) bool { return w.sequence <= sequence && begin <= w.from && w.from < end }
		s.unsyncedWAL = slices.DeleteFunc(s.unsyncedWAL, isCovered)
		s.syncedLSN = max(s.syncedLSN, end)
	}
}

// checkSegmentRemoval is called before a file is removed or recycled.
func (s *storageChecker) checkSegmentRemoval(f *watch.File) {
	start, isSegment := s.segmentStart(f.Name)
	if isSegment && s.control != nil && start < s.storage.Durable() && start+wal.LSN(s.control.SegSize) > s.control.Redo {
		s.crashSafe.Fail("%s discards the WAL segment %s, but recovery would start at %v (L6: the control file is synced first)", s.server, f.Name, s.control.Redo)
	}

	delete(s.segments, f)
	s.unsyncedWAL = slices.DeleteFunc(s.unsyncedWAL, func(w walWrite) bool { return w.file == f })
}

// segmentStart parses the name of a segment. No checked run writes 4 GiB of WAL, so the last eight digits suffice.
func (s *storageChecker) segmentStart(name string) (start wal.LSN, isSegment bool) {
	if len(name) != 24 {
		return 0, false
	}
	number, err := strconv.ParseUint(name[16:], 16, 32)
	return wal.Layout{SegSize: s.env.Settings.Local.SegmentSize}.SegmentStart(number), err == nil
}

// commonPrefix returns how many leading bytes of b equal those of old, which is at least as long.
func commonPrefix(old, b []byte) (n int) {
	const step = 64
	for n+step <= len(b) && bytes.Equal(old[n:n+step], b[n:n+step]) {
		n += step
	}
	for n < len(b) && old[n] == b[n] {
		n++
	}
	return n
}
