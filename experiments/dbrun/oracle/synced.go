package oracle

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// syncChecker verifies that when a commit is acknowledged, it and every earlier
// record of its writer have been synced on enough machines. It watches the
// simulated disks, so it needs neither a crash nor the engine's own flush LSN.
type syncChecker struct {
	rule    *scenario.WALCopies
	world   *sim.World
	pending []*unsyncedRecord
	decoded []byte
	err     error
	commits int  // that were checked
	found   bool // some write contained a record

	plaintexts map[*byte][]byte // of encrypted writes in progress, by their buffer

	// authors has the machine of the writer that has synced each record on its own disk. After a failover,
	// the new writer can log the very same bytes, and the former one then follows it without writing them again.
	authors map[recordID]string
}

// recordID identifies a record and, because CRCs chain, all the WAL before it.
type recordID struct {
	end wal.LSN
	crc uint32
}

// unsyncedRecord is a WAL record that does not have enough synced copies yet.
type unsyncedRecord struct {
	writer   *watched
	building *wal.MTR // set during Append, which may write the record before it returns
	crc      uint32
	end      wal.LSN
	appended time.Duration
	writes   []recordWrite // the first to each file
	syncedOn []string      // machines
}

type recordWrite struct {
	file  sim.FileID
	event uint64
}

// append appends a record to a writer's storage and tracks it. c may be nil.
func (c *syncChecker) append(w *watched, m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	if c == nil || c.err != nil { // after a violation, only the records that were pending can still be found
		return w.Storage.Append(m, builtFor)
	}
	r := &unsyncedRecord{writer: w, building: m, appended: c.world.Now()}
	c.pending = append(c.pending, r)
	end, err := w.Storage.Append(m, builtFor)
	if err != nil {
		c.pending = slices.DeleteFunc(c.pending, func(other *unsyncedRecord) bool { return other == r })
		return end, err
	}
	r.building, r.crc, r.end = nil, m.CRC(), end

	if author, ok := c.authors[recordID{end, r.crc}]; ok && author != w.machine && !slices.Contains(r.syncedOn, author) {
		r.syncedOn = append(r.syncedOn, author)
	}
	return end, nil
}

// restarted forgets the records of a process's earlier writers. c may be nil.
func (c *syncChecker) restarted(process string) {
	if c != nil {
		c.pending = slices.DeleteFunc(c.pending, func(r *unsyncedRecord) bool { return r.writer.process == process })
	}
}

// encrypted notes the plaintext of a write that is about to reach a disk. c may be nil.
func (c *syncChecker) encrypted(plaintext, ciphertext []byte) {
	if c != nil {
		c.plaintexts[&ciphertext[0]] = plaintext
	}
}

// Wrote implements sim.DiskObserver.
func (c *syncChecker) Wrote(f sim.FileID, b []byte) {
	if len(b) > 0 && c.plaintexts[&b[0]] != nil {
		buffer := &b[0]
		b = c.plaintexts[buffer]
		delete(c.plaintexts, buffer)
	}
	if f.Disk != c.rule.Disk || len(c.pending) == 0 {
		return
	}
	if c.rule.Decode != nil {
		c.decoded = c.rule.Decode(c.decoded[:0], b)
		b = c.decoded
	}
	for _, r := range c.pending {
		if r.building != nil {
			r.crc = r.building.CRC()
		}
		if r.building != nil && r.crc == 0 || slices.Contains(r.syncedOn, f.Machine) ||
			slices.ContainsFunc(r.writes, func(w recordWrite) bool { return w.file == f }) {
			continue
		}
		var crc [4]byte
		binary.LittleEndian.PutUint32(crc[:], r.crc)
		if bytes.Contains(b, crc[:]) {
			r.writes = append(r.writes, recordWrite{f, c.world.Event()})
			c.found = true
		}
	}
}

// Synced implements sim.DiskObserver.
func (c *syncChecker) Synced(f sim.FileID, upTo uint64) {
	if f.Disk != c.rule.Disk {
		return
	}
	covered := func(w recordWrite) bool { return w.event <= upTo && w.file == f }
	c.pending = slices.DeleteFunc(c.pending, func(r *unsyncedRecord) bool {
		if slices.ContainsFunc(r.writes, covered) && !slices.Contains(r.syncedOn, f.Machine) {
			r.syncedOn = append(r.syncedOn, f.Machine)
			if f.Machine == r.writer.machine {
				c.authors[recordID{r.end, r.crc}] = f.Machine
			}
		}
		return len(r.syncedOn) >= c.rule.Required(r.appended)
	})
}

// copies returns the number of machines that count as having a record.
func (c *syncChecker) copies(r *unsyncedRecord) int {
	isUnsynced := func(w recordWrite) bool { return !slices.Contains(r.syncedOn, w.file.Machine) }
	if c.rule.LastUnsynced && slices.Contains(r.syncedOn, r.writer.machine) && slices.ContainsFunc(r.writes, isUnsynced) {
		return len(r.syncedOn) + 1
	}
	return len(r.syncedOn)
}

// acknowledged checks a writer's commit. c may be nil.
func (c *syncChecker) acknowledged(w *watched, commit wal.LSN) {
	if c == nil || c.err != nil {
		return
	}
	if c.rule.Required(c.world.Now()) > 0 {
		c.commits++
	}

	for _, r := range c.pending {
		if want := c.rule.Required(r.appended); r.writer == w && r.building == nil && r.end <= commit && c.copies(r) < want {
			c.err = fmt.Errorf("at event %d, the commit at %v was acknowledged while the WAL record ending at %v was synced on %d of the %d required machines (%s)",
				c.world.Event(), commit, r.end, len(r.syncedOn), want, cmp.Or(strings.Join(r.syncedOn, ", "), "none"))
			c.err = Violation{c.err, checkers.Evidence{Event: int64(c.world.Event()), LSN: new(commit)}}
			return
		}
	}
}
