package bench

import (
	"math"
	"regexp"

	"tornpage/engine/wal"
)

// The meter sees the records that compute appends. A storage can also log by itself, for
// example a page image at each page write. Those bytes are found from two traces that
// they leave, whatever wraps the storage:
//
//   - Records in the same log move the LSNs of compute's records apart.
//   - A log in files of its own is written to the writer's disks as host.ClassWAL.

// leastStorageWAL is the share of compute's WAL below which a surplus is taken for framing,
// such as the headers of log pages, and for checkpoint records. WALBytes leaves both out.
const leastStorageWAL = 0.02

// notePosition records where a record of compute ended.
func (s *meteredStorage) notePosition(end wal.LSN, length uint32) {
	const alignment = 8
	if s.firstLSN == 0 {
		s.firstLSN = end - min(end, wal.LSN(length))
	}
	s.recordBytes += uint64(length)
	s.computeSpan += uint64((length + alignment - 1) / alignment * alignment)
	s.lastLSN = max(s.lastLSN, end)
}

// segmentName matches the names that wal.Layout gives to WAL segments.
var segmentName = regexp.MustCompile(`^[0-9A-F]{24}$`)

// logSnapshot is the state of the writer's log files at one end of the window.
type logSnapshot struct {
	writers   int    // boots so far
	written   uint64 // World.LogBytes of the writer's machine
	segments  uint64 // the part of written that went to WAL segments
	unflushed uint64 // WAL that is appended but not durable; some of it may be written
}

func (m *meter) snapshotLog() logSnapshot {
	if len(m.writers) == 0 {
		return logSnapshot{}
	}

	s := m.writers[len(m.writers)-1]
	machine := m.World.MachineOf(s.machine.Name())
	return logSnapshot{
		writers:   len(m.writers),
		written:   m.World.LogBytes(machine),
		segments:  m.World.LogBytesOf(machine, segmentName.MatchString),
		unflushed: uint64(s.latestLSN - min(s.Durable(), s.latestLSN)),
	}
}

// loggedSince returns the bytes logged between two snapshots, while the LSN advanced by span.
func (after logSnapshot) loggedSince(before logSnapshot, span uint64) uint64 {
	written := after.written - before.written

	// If the WAL is in segments, every other file is a second log. Otherwise it may be the WAL itself.
	if after.segments > 0 {
		span += written - (after.segments - before.segments)
	}

	// Files lag behind the LSN at both ends of the window, so their total is only a lower bound.
	return max(span, written-min(before.unflushed, written))
}

// countStorageWAL adds the WAL that storage logged by itself during the window.
func (m *meter) countStorageWAL(before logSnapshot) {
	var recordBytes, computeBytes, logged uint64
	for _, s := range m.writers {
		recordBytes += s.recordBytes
		computeBytes += s.computeSpan
		logged += uint64(s.lastLSN - s.firstLSN)
	}

	// A storage need not count its LSNs in bytes. If they went further than the devices can explain, they do not.
	if logged > m.DiskWriteBytes+m.NetworkBytes+uint64(m.Settings.Local.WALBuffer) {
		logged = 0
	}

	// Recovery may rewrite old WAL, so the files say nothing about a window with a restart.
	if before.writers > 0 && before.writers == len(m.writers) {
		logged = m.snapshotLog().loggedSince(before, logged)
	}

	const partialPages = 2 * wal.PageSize // at the two ends of the window
	if m.WALBytes == 0 || float64(logged) <= (1+leastStorageWAL)*float64(computeBytes)+partialPages {
		return
	}

	// When those bytes were logged is not known, so each interval gets its share, and
	// so does any part of the window that the workload did not count.
	share := float64(logged-computeBytes) / float64(recordBytes)
	factor := 1 + share
	m.StorageWALBytes = uint64(math.Round(share * float64(m.WALBytes)))
	m.WALBytes += m.StorageWALBytes
	for i := range m.Series {
		m.Series[i].WALBytes = uint64(factor * float64(m.Series[i].WALBytes))
	}
	for i := range m.Cycles {
		m.Cycles[i].WALBytes = uint64(factor * float64(m.Cycles[i].WALBytes))
	}
}
