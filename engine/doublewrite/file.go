package doublewrite

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// isRelation reports whether package local keeps pages in the file.
func isRelation(name string) bool { return strings.HasPrefix(name, "rel-") }

func (b *buffer) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := b.Disk.Open(name, class, create)
	if err != nil || !isRelation(name) {
		return f, err
	}
	return &dataFile{f, name, b}, nil
}

// Remove implements host.Disk. Handles of a removed relation file must not be written to.
func (b *buffer) Remove(name string) error {
	return b.changeNames(func() error { return b.Disk.Remove(name) }, name)
}

// Rename implements host.Disk. A renamed relation file must be opened again.
func (b *buffer) Rename(from, to string) error {
	return b.changeNames(func() error { return b.Disk.Rename(from, to) }, from, to)
}

// changeNames removes or renames files. For a relation file it syncs the directory, or
// recovery could write the pages of a later file of that name into the old one.
func (b *buffer) changeNames(change func() error, names ...string) error {
	if !slices.ContainsFunc(names, isRelation) {
		return change()
	}
	for _, name := range names {
		b.forget(name)
	}
	if err := change(); err != nil {
		return err
	}
	b.check(b.SyncDir())
	return nil
}

// forget retires the batches of a file whose name is about to change (rule B5).
func (b *buffer) forget(name string) {
	f := b.files[name]
	if f == nil {
		return
	}
	b.retireFile(name)
	b.syncLatch.Lock() // a sync may still be using the handle
	defer b.syncLatch.Unlock()
	delete(b.files, name)
	if f.handle != nil {
		b.check(f.handle.Close())
	}
}

// dataFile is a host.File whose writes go through the buffer.
type dataFile struct {
	host.File
	name   string
	buffer *buffer
}

// locate returns the location of the first of the whole pages in p.
func (f *dataFile) locate(p []byte, off int64) (location, error) {
	if len(p)%page.Size != 0 || off%page.Size != 0 {
		return location{}, fmt.Errorf("double-write buffer: %d bytes at offset %d of %s are not whole pages", len(p), off, f.name)
	}
	return location{f.name, uint32(off / page.Size)}, nil
}

func (f *dataFile) ReadAt(p []byte, off int64) (int, error) {
	at, err := f.locate(p, off)
	if err != nil {
		return 0, err
	}
	if len(p) != page.Size {
		return f.readPages(p, at)
	}
	if pending := f.buffer.find(at); pending != nil {
		return copy(p, pending[:]), nil
	}
	return f.File.ReadAt(p, off)
}

// readPages reads several pages with one request, as a base backup does.
func (f *dataFile) readPages(p []byte, first location) (int, error) {
	off := int64(first.block) * page.Size
	size, err := f.Size()
	if err != nil {
		return 0, err
	}
	want := int(min(int64(len(p)), max(size-off, 0)))

	// Copy the pending pages first: the flusher may write them in place during the read.
	pending := make([][]byte, want/page.Size)
	for i := range pending {
		if found := f.buffer.find(location{f.name, first.block + uint32(i)}); found != nil {
			pending[i] = slices.Clone(found[:])
		}
	}

	n, err := f.File.ReadAt(p[:want], off)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	clear(p[n:want]) // a hole before a pending page
	for i, newer := range pending {
		copy(p[i*page.Size:], newer)
	}

	if want < len(p) {
		return want, io.EOF
	}
	return want, nil
}

func (f *dataFile) WriteAt(p []byte, off int64) (int, error) {
	at, err := f.locate(p, off)
	if err != nil {
		return 0, err
	}
	if len(p) == page.Size && !Protects(f.buffer, (*page.Page)(p)) {
		f.buffer.retireFile(f.name) // or the flusher, or recovery, could write an older version over this one
		return f.File.WriteAt(p, off)
	}
	for one := range slices.Chunk(p, page.Size) {
		f.buffer.add(at, (*page.Page)(one))
		at.block++
	}
	return len(p), nil
}

func (f *dataFile) Sync() error {
	if !f.buffer.retireFile(f.name) || f.buffer.bypasses != nil {
		f.syncInPlace() // for pages that bypassed the buffer, and a truncation that an earlier process left unsynced
	}
	return nil
}

// syncInPlace syncs the data file, never at the same time as the buffer does (rule B6).
func (f *dataFile) syncInPlace() {
	f.buffer.syncLatch.Lock()
	defer f.buffer.syncLatch.Unlock()
	f.buffer.check(f.File.Sync())
}

// Truncate first retires the file's batches (rule B5). It syncs, so that the sectors of
// a truncated page cannot mix with zeros once the file grows again. A crash before
// it returns can leave them mixed, so the caller must then truncate again, as redo does.
func (f *dataFile) Truncate(size int64) error {
	f.buffer.retireFile(f.name)
	if err := f.File.Truncate(size); err != nil {
		return err
	}
	f.syncInPlace()
	return nil
}

func (f *dataFile) Size() (int64, error) {
	// Look at the batches first: their pages may move to the file while Size blocks.
	var pending int64
	for _, b := range []*batch{&f.buffer.open, &f.buffer.flushing} {
		for _, at := range b.locations {
			if at.file == f.name {
				pending = max(pending, (int64(at.block)+1)*page.Size)
			}
		}
	}
	size, err := f.File.Size()
	return max(size, pending), err
}

// WillRead implements host.Adviser, so that recovery still prefetches.
func (f *dataFile) WillRead(off int64, n int) {
	host.WillRead(f.File, off, n)
}

// StartWriteback implements host.Flusher. For a page that is still in a batch, it takes
// effect once the page is in place.
func (f *dataFile) StartWriteback(off int64, n int) {
	for block := off / page.Size; block*page.Size < off+int64(n); block++ {
		at := location{f.name, uint32(block)}
		for _, b := range []*batch{&f.buffer.open, &f.buffer.flushing} {
			if b.find(at) != nil {
				b.hurried = append(b.hurried, at)
			}
		}
	}
	host.StartWriteback(f.File, off, n)
}
