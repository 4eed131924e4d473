package volume

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"tornpage/engine/host"
)

// disk is a disk of the attached machine: the files whose names have its prefix.
type disk struct {
	c      *client
	prefix string
}

// file is an open file.
type file struct {
	i      *inode
	name   string
	class  host.FileClass
	closed bool
}

var (
	_ host.Disk = disk{}
	_ host.File = (*file)(nil)
)

// enter is what every call begins with: a switch point.
func (d disk) enter(op, name string) error {
	d.c.ready()
	d.c.m.Pay()
	if err := host.CheckFileName(name); err != nil {
		return fmt.Errorf("%s %s%.300s: %w", op, d.prefix, name, err)
	}
	return nil
}

// Open implements host.Disk.
func (d disk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	if err := d.enter("open", name); err != nil {
		return nil, err
	}
	c, full := d.c, d.prefix+name
	i := c.names[full]
	if i == nil {
		if !create {
			return nil, fmt.Errorf("open %s: %w", full, host.ErrNotExist)
		}
		c.created++
		i = &inode{c: c, id: c.created, named: true, blocks: map[int64]*block{}}
		c.names[full] = i
		c.inodes = append(c.inodes, i)
		c.changes = append(c.changes, entry{op: opName, file: i.id, name: full})
	}
	i.open++
	return &file{i: i, name: full, class: class}, nil
}

// unname takes a file's name away.
func (c *client) unname(full string) {
	if i := c.names[full]; i != nil {
		delete(c.names, full)
		i.named = false
		i.release()
	}
}

// Remove implements host.Disk.
func (d disk) Remove(name string) error {
	if err := d.enter("remove", name); err != nil {
		return err
	}
	full := d.prefix + name
	if d.c.names[full] == nil {
		return fmt.Errorf("remove %s: %w", full, host.ErrNotExist)
	}
	d.c.changes = append(d.c.changes, entry{op: opName, name: full})
	d.c.unname(full)
	return nil
}

// Rename implements host.Disk.
func (d disk) Rename(old, name string) error {
	if err := d.enter("rename", old); err != nil {
		return err
	}
	if err := host.CheckFileName(name); err != nil {
		return fmt.Errorf("rename %s%s: %w", d.prefix, old, err)
	}
	from, to := d.prefix+old, d.prefix+name
	i := d.c.names[from]
	switch {
	case i == nil:
		return fmt.Errorf("rename %s: %w", from, host.ErrNotExist)
	case from == to:
		return nil
	}
	d.c.changes = append(d.c.changes, entry{op: opName, file: i.id, name: to, old: from})
	d.c.unname(to)
	delete(d.c.names, from)
	d.c.names[to] = i
	return nil
}

// List implements host.Disk.
func (d disk) List() ([]string, error) {
	d.c.ready()
	d.c.m.Pay()
	var names []string
	for _, full := range slices.Sorted(maps.Keys(d.c.names)) {
		if name, ok := strings.CutPrefix(full, d.prefix); ok {
			names = append(names, name)
		}
	}
	return names, nil
}

// SyncDir implements host.Disk.
func (d disk) SyncDir() error {
	d.c.ready()
	d.c.m.Pay()
	d.c.flushNames()
	d.c.await(d.c.log.end().seq, host.WaitDirSync)
	return nil
}

func (f *file) enter(op string) error {
	f.i.c.m.Pay()
	if f.closed {
		return fmt.Errorf("%s %s: %w", op, f.name, host.ErrClosed)
	}
	return nil
}

// ReadAt implements host.File.
func (f *file) ReadAt(b []byte, off int64) (int, error) {
	if err := f.enter("read"); err != nil {
		return 0, err
	}
	if off < 0 {
		return 0, fmt.Errorf("read %s at %d: %w", f.name, off, host.ErrIO)
	}
	n := 0
	for n < len(b) {
		at := off + int64(n)
		if at >= f.i.size {
			return n, io.EOF
		}
		last := (min(off+int64(len(b)), f.i.size) - 1) / f.i.blockSize()
		k, err := f.i.block(at/f.i.blockSize(), last, false, f.class.ReadEvent())
		if err != nil {
			return n, fmt.Errorf("read %s at %d: %w", f.name, at, err)
		}
		if left := f.i.size - at; left > 0 { // it may have been cut meanwhile
			n += copy(b[n:min(int64(len(b)), int64(n)+left)], k.data[at%f.i.blockSize():])
		}
	}
	f.i.c.evict()
	return n, nil
}

// WriteAt implements host.File. It waits for the volume only if there is too
// much that the volume does not have.
func (f *file) WriteAt(b []byte, off int64) (int, error) {
	if err := f.enter("write"); err != nil {
		return 0, err
	}
	if off < 0 || off+int64(len(b)) > maxFile {
		return 0, fmt.Errorf("write %s, %d bytes at %d: %w", f.name, len(b), off, host.ErrNoSpace)
	}
	for n := 0; n < len(b); {
		at := off + int64(n)
		no, in := at/f.i.blockSize(), int(at%f.i.blockSize())
		k, err := f.i.block(no, no, in == 0 && len(b)-n >= f.i.c.cfg.BlockSize, f.class.WriteEvent())
		if err != nil {
			return n, fmt.Errorf("write %s at %d: %w", f.name, at, err)
		}
		n += copy(k.data[in:], b[n:])
		f.i.size = max(f.i.size, off+int64(n))
		f.i.touch(no, k)
	}
	c := f.i.c
	if c.dirty > c.cfg.Dirty {
		c.m.Mark("volume.too-dirty")
		c.flushAll()
		c.await(c.log.end().seq, f.class.WriteEvent())
	}
	c.evict()
	return len(b), nil
}

// Sync implements host.File.
func (f *file) Sync() error {
	if err := f.enter("sync"); err != nil {
		return err
	}
	f.i.flush()
	f.i.c.await(f.i.last.seq, f.class.SyncEvent())
	return nil
}

// Truncate implements host.File.
func (f *file) Truncate(size int64) error {
	if err := f.enter("truncate"); err != nil {
		return err
	}
	if size < 0 || size > maxFile {
		return fmt.Errorf("truncate %s to %d: %w", f.name, size, host.ErrNoSpace)
	}
	f.i.cut(size)
	return nil
}

// Size implements host.File.
func (f *file) Size() (int64, error) {
	if f.closed {
		return 0, fmt.Errorf("size of %s: %w", f.name, host.ErrClosed)
	}
	return f.i.size, nil
}

// Close implements host.File.
func (f *file) Close() error {
	if f.closed {
		return fmt.Errorf("close %s: %w", f.name, host.ErrClosed)
	}
	f.closed = true
	f.i.open--
	f.i.release()
	return nil
}
