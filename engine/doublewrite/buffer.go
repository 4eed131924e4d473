// Package doublewrite protects data pages from torn writes with a double-write
// buffer, as InnoDB does, instead of with full-page images in the WAL.
//
// Page writes collect in memory. A full batch, or a sync, is flushed in two steps:
//
//  1. Write the whole batch to the buffer file, and sync it.
//  2. Write each page to its place, and sync the data files.
//
// A power cut during step 1 leaves the data files untouched, and the batch fails
// its checksum. After a power cut during step 2, Open repeats the flush. Either
// way WAL replay only sees whole pages.
//
// There is one batch, so page writes wait while it is flushed. An I/O error during
// a flush, including a full disk, ends the process.
package doublewrite

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// fileName is the name of the buffer file on the data disk.
const fileName = "doublewrite"

// buffer is a host.Disk whose data files are written through the buffer file.
type buffer struct {
	host.Disk
	m        host.Machine
	file     host.File
	capacity int         // pages per batch
	latch    *host.Latch // held to change or flush the batch
	batch    batch
}

// Open repairs torn pages on a disk of m, and returns the disk with its relation
// files protected. They must be read and written one whole page at a time, and
// never be renamed or removed.
func Open(m host.Machine, disk host.Disk, batchPages int) (host.Disk, error) {
	b := &buffer{Disk: disk, m: m, capacity: batchPages, latch: host.NewLatch(m, host.WaitDataWrite)}
	if err := b.restore(); err != nil {
		return nil, fmt.Errorf("double-write buffer: %w", err)
	}
	return b, nil
}

// restore opens the buffer file and flushes the batch in it again. It repeats
// step 1 too: after a process crash the batch may exist only in the OS cache.
func (b *buffer) restore() (err error) {
	if b.file, err = b.Disk.Open(fileName, host.ClassData, true); err != nil {
		return err
	}
	size, err := b.file.Size()
	if err != nil {
		return err
	}
	data := make([]byte, size)
	if _, err := b.file.ReadAt(data, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if err := b.SyncDir(); err != nil {
		return err
	}
	if b.batch = decodeBatch(data); len(b.batch.pages) > 0 {
		b.flush()
		b.m.Mark("doublewrite.restored")
	}
	return nil
}

// flush makes the batch durable in the data files, and empties it.
func (b *buffer) flush() {
	if len(b.batch.pages) == 0 {
		return
	}
	b.writeBufferFile()
	b.writeInPlace()
	b.batch.reset()
}

func (b *buffer) writeBufferFile() {
	b.m.Charge(host.WorkPageChecksum, len(b.batch.pages))
	_, err := b.file.WriteAt(b.batch.encode(), 0)
	b.check(err)
	b.m.Mark("doublewrite.buffered")
	b.check(b.file.Sync())
}

func (b *buffer) writeInPlace() {
	var names []string
	var files []host.File
	for i, at := range b.batch.locations {
		if !slices.Contains(names, at.file) {
			f, err := b.Disk.Open(at.file, host.ClassData, true)
			b.check(err)
			names, files = append(names, at.file), append(files, f)
		}
		_, err := files[slices.Index(names, at.file)].WriteAt(b.batch.pages[i][:], int64(at.block)*page.Size)
		b.check(err)
	}
	b.m.Mark("doublewrite.written")
	for _, f := range files {
		b.check(errors.Join(f.Sync(), f.Close()))
	}
}

// check ends the process on an error. Carrying on would overwrite the buffer file
// while pages that it protects are half written.
func (b *buffer) check(err error) {
	if err != nil {
		b.m.Exit(fmt.Errorf("double-write buffer: %w", err))
	}
}
