package blocks

import (
	"errors"
	"fmt"
	"io"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// The files of a store.
const (
	pagesName     = "blocks.pages"
	directoryName = "blocks.directory"
	directoryNew  = "blocks.directory.new" // until all of it is durable
)

// directory is the end of the directory's file.
type directory struct {
	file    host.File
	number  uint64 // of the last batch
	sum     uint32 // its CRC
	end     int64  // where the next one goes
	unknown bool   // a write or sync of it failed: nothing may be added
}

// Open opens the store on a disk, or makes an empty one. It reads the directory
// and writes it anew: what a killed process or a failed sync left may be in the
// machine's cache only, and nothing may be built on that.
//
// An error that wraps ErrDamaged says that the directory is lost: Wipe the disk
// and fetch the pages from peers.
func Open(m host.Machine, disk host.Disk, cfg Config) (*Store, error) {
	s := &Store{m: m, disk: disk, cfg: cfg.withDefaults(), index: newIndex(), flushing: host.NewLatch(m, host.WaitCheckpoint),
		reading: map[Key]*host.Cond{}}
	var err error
	if s.pages, err = disk.Open(pagesName, host.ClassData, true); err != nil {
		return nil, fmt.Errorf("blocks: open %s: %w", pagesName, err)
	}
	if err := s.load(); err != nil {
		return nil, fmt.Errorf("blocks: read %s: %w", directoryName, err)
	}
	return s, s.rewrite(max(1, s.dir.number))
}

// Wipe removes a store's files, damaged or not, so that Open makes an empty one.
// Nobody may have it open.
func Wipe(disk host.Disk) error {
	for _, name := range []string{pagesName, directoryNew, directoryName} {
		if err := disk.Remove(name); err != nil && !errors.Is(err, host.ErrNotExist) {
			return fmt.Errorf("blocks: remove %s: %w", name, err)
		}
	}
	if err := disk.SyncDir(); err != nil {
		return fmt.Errorf("blocks: sync the directory: %w", err)
	}
	return nil
}

// load reads the directory into the index.
func (s *Store) load() error {
	f, err := s.disk.Open(directoryName, host.ClassControl, false)
	if errors.Is(err, host.ErrNotExist) {
		// Pages are written only after a directory is durable.
		if n, err := s.pages.Size(); err != nil || n > 0 {
			return errors.Join(err, fmt.Errorf("missing, but %s has %d bytes: %w", pagesName, n, ErrDamaged))
		}
		return nil
	}
	if err != nil {
		return err
	}
	s.dir.file = f
	size, err := f.Size()
	if err != nil {
		return err
	}
	b := make([]byte, size)
	if _, err := f.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	s.m.Charge(host.WorkRecordBytes, len(b)/64)
	if s.dir.number, err = scan(b, s.apply); err != nil {
		return err
	}
	return s.claim()
}

// apply does to the index what a record of the directory says.
func (s *Store) apply(r record) {
	id := s.index.find(r.key)
	switch {
	case r.slot < 0 && id >= 0:
		s.index.remove(id)
	case r.slot >= 0:
		if id < 0 {
			id = s.index.add(r.key)
		}
		e := &s.index.entries[id]
		e.exists, e.slot, e.sum = true, r.slot, r.sum
	}
}

// claim marks the slots that the directory names as taken.
func (s *Store) claim() error {
	size, err := s.pages.Size()
	if err != nil {
		return err
	}
	for i := range s.index.entries {
		e := &s.index.entries[i]
		if e.exists && size == 0 { // the disk was replaced just before the directory was rewritten
			return fmt.Errorf("it lists pages, but %s is missing or empty: %w", pagesName, ErrDamaged)
		}
		if e.exists && (e.slot >= maxSlots || !s.space.claim(e.slot)) {
			return fmt.Errorf("slot %d of %v in group %d is out of range or another page's: %w", e.slot, e.key.Page, e.key.Group, ErrDamaged)
		}
	}
	return nil
}

// rewrite makes a directory of one batch, of that number, take the place of the
// present one.
func (s *Store) rewrite(number uint64) error {
	s.dir.unknown = true
	b := make([]byte, batchHeader, batchHeader+recordSize*s.index.n)
	for i := range s.index.entries {
		if e := &s.index.entries[i]; e.slot >= 0 {
			b = record{key: e.key, slot: e.slot, sum: e.sum}.appendTo(b)
		}
	}
	f, err := s.disk.Open(directoryNew, host.ClassControl, true)
	if err != nil {
		return fmt.Errorf("blocks: create %s: %w", directoryNew, err)
	}
	next := directory{file: f, number: number - 1}
	if err = f.Truncate(0); err == nil {
		err = next.add(s.m, b)
	}
	if err != nil {
		f.Close()
		return fmt.Errorf("blocks: write %s: %w", directoryNew, err)
	}
	if err := s.disk.Rename(directoryNew, directoryName); err != nil {
		f.Close()
		return fmt.Errorf("blocks: rename %s: %w", directoryNew, err)
	}
	if s.dir.file != nil {
		s.dir.file.Close()
	}
	next.unknown = true
	s.dir = next
	if err := s.disk.SyncDir(); err != nil {
		return fmt.Errorf("blocks: sync the directory of the disk: %w", err)
	}
	s.dir.unknown, s.flushed = false, number
	return nil
}

// add writes a batch twice and makes it durable. b has room for the header.
func (d *directory) add(m host.Machine, b []byte) error {
	m.Charge(host.WorkRecordBytes, 1+len(b)/64)
	d.number++
	d.sum = seal(b, d.number, d.sum)
	for range 2 {
		if _, err := d.file.WriteAt(b, d.end); err != nil {
			return err
		}
		d.end += aligned(len(b))
	}
	return d.file.Sync()
}

// commit makes durable what a Flush changed in the directory: by a batch, or by
// a new directory when most of it is dead.
func (s *Store) commit(b []byte) error {
	live := 2 * aligned(batchHeader+recordSize*s.index.n)
	if s.dir.end+2*aligned(len(b)) > 2*live+s.cfg.Slack {
		if err := s.rewrite(s.dir.number + 1); err != nil {
			return err
		}
		s.m.Mark("blocks.directory-compacted")
		return nil
	}
	s.dir.unknown = true
	if err := s.dir.add(s.m, b); err != nil {
		return fmt.Errorf("blocks: write %s: %w", directoryName, err)
	}
	s.dir.unknown, s.flushed = false, s.dir.number
	return nil
}

// slotOffset is where a slot begins in the file of pages.
func slotOffset(slot int32) int64 { return int64(slot) * page.Size }
