package doublewrite

import (
	"fmt"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// relationPrefix begins the names of the files in which package local keeps pages.
const relationPrefix = "rel-"

func (b *buffer) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := b.Disk.Open(name, class, create)
	if err != nil || !strings.HasPrefix(name, relationPrefix) {
		return f, err
	}
	return &dataFile{f, name, b}, nil
}

// dataFile is a host.File whose unsynced writes are in the batch.
type dataFile struct {
	host.File
	name   string
	buffer *buffer
}

func (f *dataFile) locate(p []byte, off int64) (location, error) {
	if len(p) != page.Size || off%page.Size != 0 {
		return location{}, fmt.Errorf("double-write buffer: %d bytes at offset %d of %s are not one page", len(p), off, f.name)
	}
	return location{f.name, uint32(off / page.Size)}, nil
}

func (f *dataFile) ReadAt(p []byte, off int64) (int, error) {
	at, err := f.locate(p, off)
	if err != nil {
		return 0, err
	}
	if pending := f.buffer.batch.find(at); pending != nil {
		return copy(p, pending[:]), nil
	}
	return f.File.ReadAt(p, off)
}

func (f *dataFile) WriteAt(p []byte, off int64) (int, error) {
	at, err := f.locate(p, off)
	if err != nil {
		return 0, err
	}
	b := f.buffer
	b.latch.Lock()
	defer b.latch.Unlock()
	b.m.Charge(host.WorkPageCopy, 1)
	if b.batch.put(at, (*page.Page)(p)); len(b.batch.pages) >= b.capacity {
		b.flush()
	}
	return len(p), nil
}

func (f *dataFile) Sync() error {
	f.buffer.latch.Lock()
	defer f.buffer.latch.Unlock()
	f.buffer.flush()
	return f.File.Sync()
}

// Truncate first empties the buffer file, or the next boot would bring truncated
// pages back. It syncs, so that a page written later cannot mix with the old one.
func (f *dataFile) Truncate(size int64) error {
	f.buffer.latch.Lock()
	defer f.buffer.latch.Unlock()
	f.buffer.flush()
	f.buffer.writeBufferFile()
	if err := f.File.Truncate(size); err != nil {
		return err
	}
	return f.File.Sync()
}

func (f *dataFile) Size() (int64, error) {
	size, err := f.File.Size()
	for _, at := range f.buffer.batch.locations {
		if at.file == f.name {
			size = max(size, (int64(at.block)+1)*page.Size)
		}
	}
	return size, err
}

// WillRead implements host.Adviser, so that recovery still prefetches.
func (f *dataFile) WillRead(off int64, n int) {
	if adviser, ok := f.File.(host.Adviser); ok {
		adviser.WillRead(off, n)
	}
}
