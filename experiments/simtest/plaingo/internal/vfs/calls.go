//go:build linux && (amd64 || arm64)

package vfs

import (
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Call carries out a system call, whose number is args[0]. It returns the result or a negative
// error number, and the data for the call's buffer. All calls but close and inotify_rm_watch may block.
func (fs *FS) Call(args [7]int64, data []byte) (result int64, out []byte) {
	return fs.CallFrom("", args, data)
}

// CallFrom is Call with the caller's stack, which Config.History records.
func (fs *FS) CallFrom(stack string, args [7]int64, data []byte) (result int64, out []byte) {
	var err error
	switch args[0] {
	case unix.SYS_OPENAT, unix.SYS_MKDIRAT, unix.SYS_MKNODAT, unix.SYS_UNLINKAT, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2,
		unix.SYS_LINKAT, unix.SYS_SYMLINKAT, unix.SYS_BIND:
		fs.names.Lock()
		fs.namesCaller = stack
		result, err = fs.changeNames(args, string(data))
		fs.names.Unlock()
	case unix.SYS_NEWFSTATAT, unix.SYS_FACCESSAT, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2, unix.SYS_FCHOWNAT, unix.SYS_UTIMENSAT,
		unix.SYS_READLINKAT, unix.SYS_CHDIR, unix.SYS_TRUNCATE, unix.SYS_STATFS, unix.SYS_CONNECT, unix.SYS_INOTIFY_ADD_WATCH:
		fs.names.Lock()
		fs.namesCaller = stack
		result, out, err = fs.pathCall(args, string(data))
		fs.names.Unlock()
	case unix.SYS_INOTIFY_RM_WATCH:
		err = fs.removeWatch(args[1], args[2])
	case unix.SYS_GETCWD:
		out, err = fs.workingDirectory(args[2])
		result = int64(len(out))
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		err = fs.syncAll(entry{node: fs.root})
	case unix.SYS_MSYNC:
		err = fs.syncHandle(fs.regionOwner(args[1]).mappedFrom, true)
	case unix.SYS_MMAP:
		result, err = fs.mapFile(fs.handles[args[5]], args[3], args[4], args[6], stack)
	default:
		result, out, err = fs.handleCall(args, data, stack)
	}
	if errno := fs.errno(err); errno != 0 {
		return -int64(errno), nil
	}
	return result, out
}

// SyncedPath returns the path of the file that a call syncs, or "" if it is no fsync or fdatasync.
func (fs *FS) SyncedPath(args [7]int64) string {
	h := fs.handles[args[1]]
	if h == nil || args[0] != unix.SYS_FSYNC && args[0] != unix.SYS_FDATASYNC {
		return ""
	}
	return fs.pathOf(h.node)
}

// lookupFlags returns the flags that say how a call looks its path up.
func lookupFlags(args [7]int64) int64 {
	switch args[0] {
	case unix.SYS_NEWFSTATAT, unix.SYS_FCHMODAT2, unix.SYS_UTIMENSAT:
		return args[4]
	case unix.SYS_FCHOWNAT:
		return args[5]
	case unix.SYS_READLINKAT:
		return unix.AT_SYMLINK_NOFOLLOW
	}
	return 0
}

// pathCall handles the calls on an existing name. data has the path, and may have more after its zero byte.
func (fs *FS) pathCall(args [7]int64, data string) (result int64, out []byte, err error) {
	name, rest, _ := strings.Cut(data, "\x00")
	switch {
	case args[0] == unix.SYS_READLINKAT && name == "/proc/self/exe": // for os.Executable, although there is no /proc
		return readLink(fs.Executable, args[4])
	case args[0] == unix.SYS_INOTIFY_ADD_WATCH:
		result, err = fs.addWatch(args[1], name, uint32(args[3]))
		return result, nil, err
	}
	e, err := fs.existing(args[1], name, lookupFlags(args))
	if err != nil {
		return 0, nil, err
	}
	switch args[0] {
	case unix.SYS_NEWFSTATAT:
		err = fs.openFile(e)
		out = e.stat()
	case unix.SYS_STATFS:
		out = fs.statfs()
	case unix.SYS_READLINKAT:
		if !e.is(unix.S_IFLNK) {
			return 0, nil, unix.EINVAL
		}
		return readLink(e.Target, args[4])
	case unix.SYS_FACCESSAT:
		if !e.allows(uint32(args[3])) {
			err = unix.EACCES
		}
	case unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2:
		err = fs.chmod(e.node, args[3])
	case unix.SYS_FCHOWNAT:
		err = fs.chown(e.node, args[3], args[4])
	case unix.SYS_UTIMENSAT:
		err = fs.setTimes(e.node, rest)
	case unix.SYS_CHDIR:
		err = fs.chdir(e.node)
	case unix.SYS_TRUNCATE:
		err = fs.truncateName(e, args[2])
	case unix.SYS_CONNECT: // to a Unix socket, which the program knows by its inode number
		result = int64(e.Number)
		if !e.allows(unix.W_OK) {
			err = unix.EACCES
		} else if !e.is(unix.S_IFSOCK) {
			err = unix.ECONNREFUSED
		}
	}
	return result, out, err
}

func readLink(target string, room int64) (int64, []byte, error) {
	if room <= 0 {
		return 0, nil, unix.EINVAL
	}
	n := min(room, int64(len(target)))
	return n, []byte(target[:n]), nil
}

func (fs *FS) handleCall(args [7]int64, data []byte, stack string) (result int64, out []byte, err error) {
	h := fs.handles[args[1]]
	if h == nil {
		return 0, nil, unix.EBADF
	}
	switch args[0] {
	case unix.SYS_CLOSE:
		delete(fs.handles, args[1])
		fs.close(h)
	case unix.SYS_FSTAT:
		return 0, h.stat(), nil
	case unix.SYS_FSTATFS:
		return 0, fs.statfs(), nil
	case unix.SYS_FCHDIR:
		err = fs.chdir(h.node)
	default:
		if h.flags&unix.O_PATH != 0 {
			return 0, nil, unix.EBADF
		}
		return fs.openFileCall(h, args, data, stack)
	}
	return 0, nil, err
}

// openFileCall handles the calls that a descriptor with O_PATH does not allow.
func (fs *FS) openFileCall(h *handle, args [7]int64, data []byte, stack string) (result int64, out []byte, err error) {
	x := transfer{offset: args[2], length: args[3], flags: args[4], misaligned: args[5] != 0, stack: stack}
	switch args[0] {
	case unix.SYS_PREAD64:
		out, err = fs.read(h, x)
		result = int64(len(out))
	case unix.SYS_PWRITE64:
		result, err = fs.write(h, x, data)
	case unix.SYS_GETDENTS64:
		out, err = fs.list(h, int(args[3]))
		result = int64(len(out))
	case unix.SYS_LSEEK:
		result, err = h.seek(args[2], args[3])
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		err = fs.syncHandle(h, args[0] == unix.SYS_FDATASYNC)
	case unix.SYS_FTRUNCATE:
		if !h.writable() {
			return 0, nil, unix.EINVAL
		}
		err = fs.truncate(h.node, args[2], stack)
	case unix.SYS_FALLOCATE:
		err = fs.allocate(h, args[2], args[3], args[4], stack)
	case unix.SYS_FCHMOD:
		err = fs.chmod(h.node, args[2])
	case unix.SYS_FCHOWN:
		err = fs.chown(h.node, args[2], args[3])
	case unix.SYS_FLOCK:
		err = fs.flock(h, args[2])
	case unix.SYS_FCNTL:
		return 0, data, fs.lockRange(h, args[2], (*unix.Flock_t)(unsafe.Pointer(&data[0])))
	} // the rest are hints
	return result, out, err
}
