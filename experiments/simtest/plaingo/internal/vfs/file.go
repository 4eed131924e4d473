//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// handle is an open file description of a file or directory. Descriptors from dup share one.
type handle struct {
	*node
	flags    int64
	offset   int64
	listing  []string // the names that getdents has yet to return
	writeErr error    // cut the last write short; the next write reports it

	seenSyncErrors int // how many of node.syncErrors it need not report
}

func (h *handle) writable() bool { return h.flags&unix.O_ACCMODE != unix.O_RDONLY }

// largestFile keeps a mistaken offset from exhausting the simulator's memory.
const largestFile = 64 << 30

func (fs *FS) open(from int64, name string, flags int64, mode uint32) (int64, error) {
	if flags&unix.O_PATH != 0 {
		flags &= unix.O_PATH | unix.O_DIRECTORY | unix.O_NOFOLLOW
	}
	n, err := fs.findOrCreate(from, name, flags, mode)
	if err != nil {
		return 0, err
	}
	n.opens++
	fs.lastHandle++
	fs.handles[fs.lastHandle] = &handle{node: n, flags: flags, seenSyncErrors: n.syncErrors.reported}
	return fs.lastHandle, nil
}

func (fs *FS) findOrCreate(from int64, name string, flags int64, mode uint32) (*node, error) {
	create, exclusive := flags&unix.O_CREAT != 0, flags&(unix.O_CREAT|unix.O_EXCL) == unix.O_CREAT|unix.O_EXCL
	follow := followAlways
	switch {
	case exclusive, flags&unix.O_NOFOLLOW != 0 && (create || !strings.HasSuffix(name, "/")):
		follow = followNever
	case create:
		follow = followUnlessSlash
	}
	e, err := fs.resolve(from, name, follow)
	switch {
	case flags&unix.O_TMPFILE == unix.O_TMPFILE:
		return nil, unix.EOPNOTSUPP
	case err != nil:
		return nil, err
	case create && e.slash && !e.isDot():
		return nil, unix.EISDIR
	case create && (e.node == nil || exclusive):
		n, err := fs.create(e, unix.S_IFREG|mode&permissionBits, "")
		if err == nil {
			fs.reportFile(n, unix.IN_OPEN)
			fs.beginOverwrite(entry{dir: e.dir, name: e.name, node: n}, flags)
		}
		return n, err
	}
	if err := openable(e, flags); err != nil {
		return nil, err
	}
	if err := fs.openFile(e); err != nil {
		return nil, err
	}
	fs.reportFile(e.node, unix.IN_OPEN)
	if flags&unix.O_TRUNC != 0 && !e.builtIn {
		fs.beginOverwrite(e, flags)
		if e.size() > 0 {
			return e.node, fs.truncate(e.node, 0, fs.namesCaller)
		}
		e.Allocated = nil
		fs.modified(e.node)
	}
	return e.node, nil
}

// openable checks that a name exists and can be opened with the given flags.
func openable(e entry, flags int64) error {
	access := [...]uint32{unix.R_OK, unix.W_OK, unix.R_OK | unix.W_OK, unix.R_OK | unix.W_OK}[flags&unix.O_ACCMODE]
	if flags&unix.O_TRUNC != 0 {
		access |= unix.W_OK
	}
	switch {
	case e.node == nil:
		return unix.ENOENT
	case !e.isDir() && (e.slash || flags&unix.O_DIRECTORY != 0):
		return unix.ENOTDIR
	case flags&unix.O_PATH != 0:
		return nil
	case e.is(unix.S_IFLNK):
		return unix.ELOOP
	case e.isDir() && (access&unix.W_OK != 0 || flags&unix.O_CREAT != 0):
		return unix.EISDIR
	case !e.allows(access), access&unix.W_OK != 0 && e.builtIn && !e.is(unix.S_IFCHR) && e.sink == nil:
		return unix.EACCES
	case e.is(unix.S_IFSOCK):
		return unix.ENXIO
	}
	return nil
}

// openFile opens a stored file on the disk, unless that has happened. The caller holds fs.names.
func (fs *FS) openFile(e entry) (err error) {
	if e.file == nil && !e.builtIn && e.is(unix.S_IFREG) {
		e.file, err = fs.Disk.Open(e.flatName(), host.ClassData, false)
	}
	return err
}

func (fs *FS) close(h *handle) {
	h.locks = slices.DeleteFunc(h.locks, func(l lock) bool { return l.owner == h })
	fs.unlocked.Broadcast()
	h.opens--
	if h.writable() {
		fs.reportFile(h.node, unix.IN_CLOSE_WRITE)
		fs.History.endOverwrite(h.node)
	} else {
		fs.reportFile(h.node, unix.IN_CLOSE_NOWRITE)
	}
	fs.releaseIfUnused(h.node)
}

func (n *node) size() int64 {
	if n.file == nil {
		return int64(len(n.content))
	}
	size, _ := n.file.Size()
	return size
}

// transfer has the arguments of a read or a write, as package wire describes them.
type transfer struct {
	offset, length, flags int64
	misaligned            bool
	stack                 string // of the caller
}

// position returns the offset at which a transfer starts, unless it appends.
func (x transfer) position(h *handle) int64 {
	if x.offset == wire.CurrentOffset {
		return h.offset
	}
	return x.offset
}

// breaksAlignment reports whether O_DIRECT forbids the transfer at an offset.
func (x transfer) breaksAlignment(offset int64) bool {
	return x.flags&unix.O_DIRECT != 0 && (x.misaligned || offset%wire.DirectAlignment != 0)
}

func (fs *FS) read(h *handle, x transfer) ([]byte, error) {
	offset := x.position(h)
	switch {
	case h.flags&unix.O_ACCMODE == unix.O_WRONLY:
		return nil, unix.EBADF
	case h.isDir():
		return nil, unix.EISDIR
	case h.is(unix.S_IFCHR) && h.name == "urandom":
		b := make([]byte, x.length)
		for i := range b {
			b[i] = byte(fs.entropy.Uint64())
		}
		return b, nil
	case x.length > 0 && offset < h.size() && x.breaksAlignment(offset):
		return nil, unix.EINVAL
	}
	b, err := h.readAt(offset, x.length)
	if x.offset == wire.CurrentOffset {
		h.offset += int64(len(b))
	}
	if len(b) > 0 {
		fs.reportFile(h.node, unix.IN_ACCESS)
	}
	return b, err
}

func (n *node) readAt(offset, length int64) ([]byte, error) {
	length = min(length, n.size()-offset)
	if length <= 0 {
		return nil, nil
	} else if n.builtIn {
		return n.content[offset : offset+length], nil
	}
	b := make([]byte, length)
	read, err := n.file.ReadAt(b, offset)
	return b[:read], err
}

// lockWrites keeps other writes out of a file until the returned function is called.
func (fs *FS) lockWrites(n *node) (unlock func()) {
	if n.writing == nil {
		n.writing = host.NewLatch(fs.m, host.WaitDataWrite)
	}
	n.writing.Lock()
	return n.writing.Unlock
}

// modified records a change of a file's contents by a system call.
func (fs *FS) modified(n *node) {
	fs.touch(n)
	fs.reportFile(n, unix.IN_MODIFY)
}

// write returns the number of bytes that it has stored. As on Linux, it fails only if that is none.
func (fs *FS) write(h *handle, x transfer, data []byte) (int64, error) {
	switch {
	case !h.writable():
		return 0, unix.EBADF
	case h.sink != nil:
		h.sink(data)
		return x.length, nil
	case h.builtIn || len(data) == 0:
		return x.length, nil
	}
	unlock := fs.lockWrites(h.node)
	offset := x.position(h)
	if x.flags&unix.O_APPEND != 0 {
		offset = h.size()
	}
	if x.breaksAlignment(offset) {
		unlock()
		return 0, unix.EINVAL
	}
	fs.recordData(h.node, "write to", x.stack, offset, x.length)
	fs.observe(h.node, offset, offset+x.length, data)
	written, err := fs.writeWhatFits(h, offset, data)
	if written > 0 && x.offset == wire.CurrentOffset {
		h.offset = offset + written
	}
	unlock()
	if err == nil && x.flags&unix.O_DSYNC != 0 {
		err = fs.syncHandle(h, x.flags&unix.O_SYNC != unix.O_SYNC)
	}
	return written, err
}

// writeWhatFits stops at the first block that a full disk cannot allocate. An I/O error may
// also come after some blocks have been written.
func (fs *FS) writeWhatFits(h *handle, offset int64, data []byte) (int64, error) {
	length := int64(len(data))
	if err := h.writeErr; err != nil {
		h.writeErr = nil
		return 0, err
	} else if offset > largestFile-length {
		return 0, unix.EFBIG
	}
	if fs.full() {
		length = min(length, h.allocatedFrom(offset))
	}
	if length == 0 {
		return 0, fs.disk.Device().RefuseSpace()
	}
	// The write takes effect before it blocks, and the process may be killed while it does.
	fs.touchRange(h.node, offset, length)
	err := fs.store(h.node, offset, data[:length])
	if boundaries := (offset+length-1)/blockSize - offset/blockSize; errors.Is(err, host.ErrIO) && boundaries > 0 && fs.shortWrites.N(2) == 0 {
		length = roundDown(offset) + (1+int64(fs.shortWrites.N(uint64(boundaries))))*blockSize - offset
		h.writeErr = err
		err = cmp.Or(fs.disk.WritePrefix(h.file, data[:length], offset), fs.updateRegion(h.node, offset, data[:length]))
	}
	if err != nil {
		return 0, err
	}
	fs.reportFile(h.node, unix.IN_MODIFY)
	return length, nil
}

// store writes to the disk and to the file's mappings.
func (fs *FS) store(n *node, offset int64, data []byte) error {
	if _, err := n.file.WriteAt(data, offset); err != nil {
		return err
	}
	return fs.updateRegion(n, offset, data)
}

// truncateName is truncate for a path.
func (fs *FS) truncateName(e entry, size int64) error {
	switch {
	case e.isDir():
		return unix.EISDIR
	case !e.is(unix.S_IFREG):
		return unix.EINVAL
	case !e.allows(unix.W_OK):
		return unix.EACCES
	}
	if err := fs.openFile(e); err != nil {
		return err
	}
	return fs.truncate(e.node, size, fs.namesCaller)
}

// truncate sets a file's size. A part that it adds is a hole, which takes no space.
func (fs *FS) truncate(n *node, size int64, stack string) error {
	switch {
	case n.sink != nil:
		return nil
	case size < 0 || n.builtIn:
		return unix.EINVAL
	case size > largestFile:
		return unix.EFBIG
	}
	defer fs.lockWrites(n)()
	kept := min(size, n.size())
	if size == kept {
		n.free(size, largestFile)
	}
	fs.modified(n)
	if size != n.size() {
		n.LastResize = n.LastChange
	}
	fs.recordData(n, "truncation of", stack, 0, 0)
	fs.observe(n, size, largestFile, nil)
	err := n.file.Truncate(size)
	if err == nil && n.region != 0 {
		err = fs.clearRegion(n, kept)
	}
	return err
}

func (h *handle) seek(offset, whence int64) (int64, error) {
	switch whence {
	case unix.SEEK_SET:
	case unix.SEEK_CUR:
		offset += h.offset
	case unix.SEEK_END:
		offset += h.size()
	case unix.SEEK_DATA, unix.SEEK_HOLE: // files appear to have no holes
		if offset >= h.size() {
			return 0, unix.ENXIO
		} else if whence == unix.SEEK_HOLE {
			offset = h.size()
		}
	default:
		return 0, unix.EINVAL
	}
	if offset < 0 {
		return 0, unix.EINVAL
	}
	h.offset = offset
	return offset, nil
}
