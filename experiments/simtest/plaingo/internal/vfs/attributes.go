//go:build linux && (amd64 || arm64)

package vfs

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// owner is the user and the group of the process and of every file.
	owner = 1000

	permissionBits = 0o7777
)

func (n *node) is(kind uint32) bool { return n.Mode&unix.S_IFMT == kind }

// allows reports whether the owner has the permissions in access, such as R_OK|W_OK.
func (n *node) allows(access uint32) bool { return n.Mode>>6&access == access }

func (fs *FS) now() int64 { return fs.m.Wall().UnixNano() }

// touch records a change of a file's contents.
func (fs *FS) touch(n *node) {
	n.Modified = fs.now()
	n.Changed = n.Modified
	fs.journal(n)
}

// journal puts a change of an inode into ext4's journal, behind all changes of names so far.
func (fs *FS) journal(n *node) {
	if !n.builtIn {
		n.LastChange = fs.disk.Device().DirPoint()
	}
}

// touchRange is touch for a write, which allocates the blocks of its range.
//
// An overwrite changes only the file's times. Within one tick of the clock Linux leaves the inode clean,
// and no program controls the ticks, so no overwrite goes into the journal. Package crash has the same rule.
func (fs *FS) touchRange(n *node, offset, length int64) {
	lastChange := n.LastChange
	fs.touch(n)
	if offset+length > n.size() || n.allocatedFrom(offset) < length {
		n.LastResize = n.LastChange
	} else {
		n.LastChange = lastChange
	}
	n.reserve(offset, offset+length)
}

// changedInode records a change of a file's attributes. inotify reports a new link count only to watches of the file itself.
func (fs *FS) changedInode(n *node, reportToDirectory bool) {
	n.Changed = fs.now()
	fs.journal(n)
	if reportToDirectory {
		fs.reportFile(n, unix.IN_ATTRIB)
	} else {
		fs.report(n, "", unix.IN_ATTRIB, 0)
	}
}

func (fs *FS) chmod(n *node, mode int64) error {
	if n.is(unix.S_IFLNK) {
		return unix.EOPNOTSUPP
	}
	n.Mode = n.Mode&unix.S_IFMT | uint32(mode)&permissionBits
	fs.changedInode(n, true)
	return nil
}

// chown refuses to give a file away, as Linux does for any user but root.
func (fs *FS) chown(n *node, user, group int64) error {
	for _, id := range []int32{int32(user), int32(group)} {
		if id != -1 && id != owner {
			return unix.EPERM
		}
	}
	fs.changedInode(n, true)
	return nil
}

// setTimes is utimensat. encoded has the access and the modification time, or is empty for the current time.
func (fs *FS) setTimes(n *node, encoded string) error {
	times := [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	copy(bytesOf(&times), encoded)
	values := [2]int64{n.Accessed, n.Modified}
	for i, t := range times {
		switch {
		case t.Nsec == unix.UTIME_OMIT:
		case t.Nsec == unix.UTIME_NOW:
			values[i] = fs.now()
		case t.Nsec < 0 || t.Nsec >= 1e9:
			return unix.EINVAL
		default:
			values[i] = t.Nano()
		}
	}
	n.Accessed, n.Modified = values[0], values[1]
	fs.changedInode(n, true)
	return nil
}

func bytesOf[T any](value *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(value)), unsafe.Sizeof(*value))
}

// setCount assigns to a field whose type depends on the architecture.
func setCount[T uint32 | uint64](field *T, n int) { *field = T(n) }

func (n *node) stat() []byte {
	s := unix.Stat_t{
		Dev: 1, Ino: n.Number, Mode: n.Mode, Uid: owner, Gid: owner, Size: n.size(), Blksize: blockSize, Blocks: n.allocatedBytes() / 512,
		Atim: unix.NsecToTimespec(n.Accessed), Mtim: unix.NsecToTimespec(n.Modified), Ctim: unix.NsecToTimespec(n.Changed),
	}
	links := n.links
	switch {
	case n.is(unix.S_IFLNK):
		s.Size = int64(len(n.Target))
	case n.isDir() && links > 0: // its name, "." and the ".." of each subdirectory
		s.Size, links = blockSize, 2
		for _, child := range n.children {
			if child.isDir() {
				links++
			}
		}
	}
	setCount(&s.Nlink, links)
	return bytesOf(&s)
}
