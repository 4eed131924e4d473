package local

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Backup is a base backup in progress. It reads pages while they are written, so it may get
// torn ones. Until End, the WAL therefore has full-page images even if they are turned off
// (rule L14), as between PostgreSQL's pg_backup_start and pg_backup_stop.
type Backup struct {
	// Start is the state from which a restore must replay the WAL.
	Start wal.Control

	storage *Storage
}

// BeginBackup starts a base backup. If full-page writes are off or a policy replaces them, it blocks for a checkpoint.
func (s *Storage) BeginBackup() *Backup {
	s.toggle.Lock()
	defer s.toggle.Unlock()

	s.pauseInserts()
	s.backups++
	s.resumeInserts()

	// Pages that were changed without an image must be written before the backup reads them.
	if !s.fpw || s.policy.OnChange != nil {
		s.m.Mark("basebackup.images-forced")
		s.moveRedoStart()
	}
	return &Backup{Start: s.control, storage: s}
}

// Files passes the data files to f in runs of blocks.
func (b *Backup) Files(f func(rel page.Rel, block uint32, b []byte) error) error {
	s := b.storage
	s.m.Mark("basebackup.read-begun")
	err := s.readFiles(func(r *relation, buf []byte, off int64) (int, error) { return r.file.ReadAt(buf, off) }, f)
	s.m.Mark("basebackup.read-ended")
	return err
}

// End lets the storage omit images again.
func (b *Backup) End() { b.storage.backups-- }

// Files is like Backup.Files, but keeps writers out of each run of blocks while it reads it. It
// needs neither images nor a checkpoint. A restore starts from the Control before the call.
func (s *Storage) Files(f func(rel page.Rel, block uint32, b []byte) error) error {
	return s.readFiles(func(r *relation, buf []byte, off int64) (int, error) {
		r.latch.Lock()
		defer r.latch.Unlock()
		return r.file.ReadAt(buf, off)
	}, f)
}

// copyBlocks is how many blocks are read at once for a copy.
const copyBlocks = 16

func (s *Storage) readFiles(read func(*relation, []byte, int64) (int, error), f func(page.Rel, uint32, []byte) error) error {
	b := make([]byte, copyBlocks*page.Size)
	for _, r := range s.sorted() {
		for block, n := uint32(0), len(b); n == len(b); block += copyBlocks {
			var err error
			n, err = read(r, b, int64(block)*page.Size)
			if err != nil && !errors.Is(err, io.EOF) {
				return fmt.Errorf("local: read %s from block %d on: %w", r.name, block, err)
			}
			if err := f(r.rel, block, b[:n-n%page.Size]); err != nil {
				return err
			}
		}
	}
	return nil
}
