package diskcheck

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

const controlFile = "control"

// checkControlWrite verifies what a new control file promises to recovery.
func (s *storageChecker) checkControlWrite(f *watch.File, b []byte, offset int64) (durable func()) {
	next, err := wal.DecodeControl(b)
	if err != nil {
		return nil
	}

	if isFirst := f.Name != controlFile; isFirst && s.discarded { // it gets its name last
		s.checkBaseBackup(next.Redo)
	}
	if old := s.control; old != nil {
		s.crashSafe.Count(1)
		if offset == s.controlOffset {
			s.crashSafe.Fail("%s overwrites the only current slot of its control file (L7: the two slots are written in turn)", s.server)
		}
		if next.Redo > old.Redo {
			s.requireWAL(next.Checkpoint+1, "moves the redo point", "L6: the checkpoint record is durable first")
			s.checkCheckpoint(next.Redo)
		}
		if next.MinRecovery > old.MinRecovery {
			s.requireWAL(next.MinRecovery, "moves the minimum recovery point", "L12: a standby's WAL reaches beyond its pages")
		}
	}

	s.controlWritten = true
	return func() {
		if !s.discarded {
			s.control, s.controlOffset = &next, offset
		}
	}
}

// checkCheckpoint verifies that every page change before a new redo point is durable in the data files (L6).
func (s *storageChecker) checkCheckpoint(redo wal.LSN) {
	covered, _ := slices.BinarySearch(s.uncounted, redo+1)
	s.checkpoints.Count(covered)
	s.uncounted = slices.Delete(s.uncounted, 0, covered)

	var missed []page.ID
	for id, changes := range s.changes {
		if changes[0].end <= redo {
			missed = append(missed, id)
		}
	}
	if len(missed) == 0 {
		return
	}

	id := slices.MinFunc(missed, page.ID.Compare)
	first, state := s.changes[id][0], "not written"
	if lsn, written := s.writtenLSN[id]; written && lsn >= first.end {
		state = "written but not synced"
	}
	s.checkpoints.Fail("a checkpoint of %s moved the redo point to %v, but the change of %v at %v was %s", s.server, redo, id, first.end, state)
}

// requireControl fails if the server builds on a control file that a power failure could still take away.
func (s *storageChecker) requireControl() {
	if s.controlWritten && s.control == nil && !s.discarded {
		s.crashSafe.Fail("%s writes WAL or pages before its control file and that file's name are synced (L9: recovery relies on nothing unsynced)", s.server)
	}
}

// controlDisk verifies that a standby removes no other file while a power failure could bring its
// control file back, which would make the remains look like a complete copy.
type controlDisk struct {
	host.Disk
	checker *storageChecker
}

func (d controlDisk) Remove(name string) error {
	s := d.checker
	if name == controlFile {
		s.control, s.discarded, s.removalAtRisk = nil, true, true
	} else if s.removalAtRisk {
		s.crashSafe.Fail("%s removes %s before the removal of its control file is synced (L12: the disks hold a whole copy or none)", s.server, name)
	}
	return d.Disk.Remove(name)
}

func (d controlDisk) SyncDir() error {
	err := d.Disk.SyncDir()
	if err == nil {
		d.checker.removalAtRisk = false
	}
	return err
}
