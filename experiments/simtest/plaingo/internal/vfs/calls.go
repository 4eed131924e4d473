//go:build linux && amd64

package vfs

import (
	"cmp"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Call carries out a system call, whose number is args[0]. It returns the result or a
// negative error number, and the data for the call's buffer. All calls but close may block.
func (fs *FS) Call(args [7]int64, data []byte) (result int64, out []byte) {
	var err error
	switch args[0] {
	case unix.SYS_OPENAT, unix.SYS_MKDIRAT, unix.SYS_UNLINKAT, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		fs.names.Lock()
		result, err = fs.changeNames(args, strings.Split(string(data), "\x00"))
		fs.names.Unlock()
	case unix.SYS_NEWFSTATAT, unix.SYS_FACCESSAT, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2, unix.SYS_FCHOWNAT, unix.SYS_UTIMENSAT,
		unix.SYS_READLINKAT, unix.SYS_CHDIR, unix.SYS_TRUNCATE, unix.SYS_STATFS:
		fs.names.Lock()
		out, err = fs.pathCall(args, strings.TrimSuffix(string(data), "\x00"))
		fs.names.Unlock()
	case unix.SYS_LINKAT, unix.SYS_SYMLINKAT:
		err = unix.EPERM // as on a file system without links
	case unix.SYS_GETCWD:
		if out = []byte(fs.pathOf(fs.cwd) + "\x00"); int64(len(out)) > args[2] {
			err = unix.ERANGE
		}
		result = int64(len(out))
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		err = fs.syncAll(fs.root)
	case unix.SYS_MSYNC:
		err = fs.sync(fs.regionOwner(args[1]))
	case unix.SYS_MMAP:
		result, err = fs.mapFile(fs.handles[args[5]], args[3], args[4], args[6])
	default:
		result, out, err = fs.handleCall(args, data)
	}
	if errno := fs.errno(err); errno != 0 {
		return -int64(errno), nil
	}
	return result, out
}

func (fs *FS) changeNames(args [7]int64, paths []string) (int64, error) {
	e, err := fs.resolve(args[1], paths[0])
	switch {
	case err != nil:
		return 0, err
	case args[0] == unix.SYS_OPENAT:
		return fs.open(e, args[3])
	case args[0] == unix.SYS_MKDIRAT:
		return 0, fs.create(e, &node{children: map[string]*node{}, id: fs.newID(e.name)})
	case e.node == nil:
		return 0, unix.ENOENT
	case args[0] == unix.SYS_UNLINKAT:
		return 0, fs.remove(e.node, args[3]&unix.AT_REMOVEDIR != 0)
	}
	to, err := fs.resolve(args[3], paths[1])
	switch flags := args[5]; {
	case err != nil:
		return 0, err
	case flags&^unix.RENAME_NOREPLACE != 0:
		return 0, unix.EINVAL
	case flags != 0 && to.node != nil:
		return 0, unix.EEXIST
	}
	return 0, fs.rename(e.node, to)
}

// pathCall handles the calls on an existing name. Owners, permissions and times cannot be changed.
func (fs *FS) pathCall(args [7]int64, name string) ([]byte, error) {
	n, err := fs.existing(args[1], name)
	if err != nil {
		return nil, err
	}
	switch args[0] {
	case unix.SYS_NEWFSTATAT:
		err = fs.openFile(n)
		return n.stat(), err
	case unix.SYS_STATFS:
		return statfs(), nil
	case unix.SYS_READLINKAT:
		return nil, unix.EINVAL
	case unix.SYS_CHDIR:
		return nil, fs.chdir(n)
	case unix.SYS_TRUNCATE:
		if err = fs.openFile(n); err == nil {
			err = fs.truncate(n, args[2])
		}
	}
	return nil, err
}

func (fs *FS) handleCall(args [7]int64, data []byte) (result int64, out []byte, err error) {
	h := fs.handles[args[1]]
	if h == nil {
		return 0, nil, unix.EBADF
	}
	switch args[0] {
	case unix.SYS_CLOSE:
		delete(fs.handles, args[1])
		fs.close(h)
	case unix.SYS_READ:
		out, err = fs.read(h, h.offset, args[3])
		h.offset += int64(len(out))
	case unix.SYS_PREAD64:
		out, err = fs.read(h, args[4], args[3])
	case unix.SYS_GETDENTS64:
		out, err = h.list(int(args[3]))
	case unix.SYS_WRITE, unix.SYS_WRITEV:
		return int64(len(data)), nil, fs.write(h, &h.offset, data)
	case unix.SYS_PWRITE64:
		return int64(len(data)), nil, fs.write(h, &args[4], data)
	case unix.SYS_LSEEK:
		result, err = h.seek(args[2], args[3])
		return result, nil, err
	case unix.SYS_FSTAT:
		return 0, h.stat(), nil
	case unix.SYS_FSTATFS:
		return 0, statfs(), nil
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		err = fs.sync(h.node)
	case unix.SYS_FTRUNCATE:
		if err = unix.EINVAL; h.writable() {
			err = fs.truncate(h.node, args[2])
		}
	case unix.SYS_FALLOCATE:
		err = fs.allocate(h, args[2], args[3], args[4])
	case unix.SYS_FCHDIR:
		err = fs.chdir(h.node)
	case unix.SYS_FLOCK:
		err = fs.flock(h, args[2])
	case unix.SYS_FCNTL:
		return 0, data, fs.lockRange(h, args[2], (*unix.Flock_t)(unsafe.Pointer(&data[0])))
	} // the rest are hints, or change what is not stored
	return int64(len(out)), out, err
}

func (fs *FS) chdir(n *node) error {
	if !n.isDir() {
		return unix.ENOTDIR
	}
	fs.cwd = n
	return nil
}

func (fs *FS) pathOf(n *node) (name string) {
	for ; n != nil && n != fs.root; n = n.parent {
		name = "/" + n.name + name
	}
	return cmp.Or(name, "/")
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

const (
	blockSize = 4096
	owner     = 1000
)

func (n *node) stat() []byte {
	at := unix.NsecToTimespec(n.modified.UnixNano())
	s := unix.Stat_t{Dev: 1, Ino: n.inode, Mode: unix.S_IFREG | 0o600, Uid: owner, Gid: owner, Size: n.size(), Blksize: blockSize, Atim: at, Mtim: at, Ctim: at}
	if s.Blocks = (s.Size + 511) / 512; n.parent != nil {
		s.Nlink = 1
	}
	if n.isDir() {
		s.Mode = unix.S_IFDIR | 0o700
	}
	return bytesOf(&s)
}

// statfs describes a disk of 100 GiB that is nearly empty, even during a "full" fault.
func statfs() []byte {
	const blocks = 100 << 30 / blockSize
	return bytesOf(&unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: blockSize, Frsize: blockSize, Blocks: blocks, Bfree: blocks * 9 / 10, Bavail: blocks * 9 / 10,
		Files: 1 << 20, Ffree: 1 << 19, Namelen: 255,
	})
}
