package lazy

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

func isReserved(name string) bool { return strings.HasPrefix(name, reservedPrefix) }

func checkName(name string) error {
	if isReserved(name) {
		return fmt.Errorf("%w: the file name %q is reserved for the chunk map", host.ErrIO, name)
	}
	return host.CheckFileName(name)
}

// Open implements host.Disk.
func (v *Volume) Open(name string, class host.FileClass, create bool) (host.File, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	v.names.RLock()
	defer v.names.RUnlock()
	backing, err := v.backing.Open(name, class, create)
	if err != nil {
		return nil, err
	}
	if v.accessed[name] == nil {
		v.accessed[name] = new([]bool)
	}
	h := &handle{File: backing, v: v, accessed: v.accessed[name]}
	if f := v.byName[name]; f != nil && f.unrecorded > 0 {
		h.restored = f
		f.handles++
	}
	return h, nil
}

// List implements host.Disk.
func (v *Volume) List() ([]string, error) {
	names, err := v.backing.List()
	return slices.DeleteFunc(names, isReserved), err
}

// SyncDir implements host.Disk.
func (v *Volume) SyncDir() error { return v.backing.SyncDir() }

// Rename implements host.Disk. It first loads both files completely (Z5).
func (v *Volume) Rename(from, to string) error {
	for _, name := range [...]string{from, to} {
		if err := checkName(name); err != nil {
			return err
		}
		if f := v.byName[name]; f != nil && f.unrecorded > 0 {
			if err := v.load(f, 0, f.Size); err != nil {
				return err
			}
			v.commit(f)
			v.m.Mark("lazy.loaded-for-rename")
		}
	}
	v.names.Lock()
	defer v.names.Unlock()
	delete(v.accessed, from)
	return v.backing.Rename(from, to)
}

// Remove implements host.Disk. Remote chunks are fetched only if the file is still open.
func (v *Volume) Remove(name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	v.names.Lock()
	defer v.names.Unlock()
	delete(v.accessed, name)
	f := v.byName[name]
	if f == nil || f.unrecorded == 0 {
		return v.backing.Remove(name)
	}
	return v.discard(f, 0, f.handles == 0, func() error {
		err := v.backing.Remove(name)
		if err == nil {
			v.must(v.backing.SyncDir()) // or the file could return without its chunks
		}
		return err
	})
}

// discard calls drop, which deletes f's bytes from start on, and records that they
// no longer come from the snapshot.
func (v *Volume) discard(f *restoredFile, start int64, skipFetch bool, drop func() error) error {
	claimed, err := v.prepare(f, start, math.MaxInt64, skipFetch)
	if err != nil {
		return err
	}
	v.commit(f) // fetching a partly dropped chunk again would undo the drop
	err = drop()
	v.release(err == nil, claimed...)
	v.m.Mark("lazy.discarded")
	v.commit(f)
	return err
}

// recordSplitPages prepares a write whose pages lie in several chunks, by making those chunks durable (Z8).
// Otherwise a crash could keep one chunk and fetch the other again, which tears a page even on a disk with atomic writes.
func (v *Volume) recordSplitPages(f *restoredFile, start, end int64) error {
	size := v.cfg.ChunkSize
	wholePages := start%page.Size == 0 && end%page.Size == 0
	if f == nil || !wholePages || size%page.Size == 0 || start/size == (end-1)/size {
		return nil
	}

	if err := v.load(f, start, end); err != nil {
		return err
	}
	v.commit(f)
	return nil
}

// handle is an open file of a Volume.
type handle struct {
	host.File
	v        *Volume
	restored *restoredFile // nil if nothing of the file is remote
	accessed *[]bool
}

func (h *handle) ReadAt(b []byte, off int64) (int, error) {
	if err := h.v.load(h.restored, off, off+int64(len(b))); err != nil {
		return 0, err
	}
	n, err := h.File.ReadAt(b, off)
	h.recordAccess(off, n)
	return n, err
}

func (h *handle) WriteAt(b []byte, off int64) (int, error) {
	h.v.writes.RLock()
	defer h.v.writes.RUnlock()
	if err := h.v.recordSplitPages(h.restored, off, off+int64(len(b))); err != nil {
		return 0, err
	}

	claimed, err := h.v.prepare(h.restored, off, off+int64(len(b)), true)
	if err != nil {
		return 0, err
	}
	n, err := h.File.WriteAt(b, off)
	h.v.release(err == nil, claimed...)
	if len(claimed) > 0 {
		h.v.m.Mark("lazy.overwritten")
	}
	h.recordAccess(off, n)
	return n, err
}

func (h *handle) Sync() error {
	if h.restored != nil && h.v.commit(h.restored) {
		return nil
	}
	if _, err := h.File.Size(); err != nil {
		return err // the file is closed, which is no failure of the disk
	}
	h.v.must(h.File.Sync())
	return nil
}

func (h *handle) Truncate(size int64) error {
	h.v.writes.Lock()
	defer h.v.writes.Unlock()
	if f := h.restored; f != nil && f.unrecorded > 0 && size < f.Size {
		return h.v.discard(f, size, true, func() error { return h.File.Truncate(size) })
	}
	return h.File.Truncate(size)
}

// StartWriteback implements host.Flusher.
func (h *handle) StartWriteback(off int64, n int) { host.StartWriteback(h.File, off, n) }

// WillRead implements host.Adviser, so prefetching also overlaps fetches.
func (h *handle) WillRead(off int64, n int) {
	if f := h.restored; f != nil && off >= 0 && off < f.Size {
		if c := (chunk{f, int(off / h.v.cfg.ChunkSize)}); c.unclaimed() {
			h.v.request(c)
			return
		}
	}
	host.WillRead(h.File, off, n)
}

func (h *handle) Close() error {
	if h.restored != nil {
		h.restored.handles--
		h.restored = nil
	}
	return h.File.Close()
}
