package crash

import (
	"encoding/binary"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// KeyOf returns the identity of a real file and its number of hard links.
func KeyOf(info fs.FileInfo) (key FileKey, links int) {
	s := info.Sys().(*syscall.Stat_t)
	return FileKey{uint64(s.Dev), s.Ino}, int(s.Nlink)
}

func ownerOf(info fs.FileInfo) (uid, gid uint32) {
	s := info.Sys().(*syscall.Stat_t)
	return s.Uid, s.Gid
}

func stampOf(info fs.FileInfo) stamp {
	key, _ := KeyOf(info)
	return stamp{key, info.ModTime().UnixNano(), info.Sys().(*syscall.Stat_t).Ctim.Nano()}
}

// nextData returns the first offset from at on that is not in a hole, or end.
func nextData(f *os.File, at, end int64) int64 {
	next, err := unix.Seek(int(f.Fd()), at, unix.SEEK_DATA)
	if err == unix.ENXIO {
		return end
	} else if err != nil {
		return at
	}
	return next
}

func makeSpecial(path string, kind fs.FileMode) error {
	mode := uint32(unix.S_IFIFO)
	if kind == fs.ModeSocket {
		mode = unix.S_IFSOCK
	}
	if err := unix.Mknod(path, mode|0o600, 0); err != nil {
		return &fs.PathError{Op: "mknod", Path: path, Err: err}
	}
	return nil
}

// watcher reports through inotify which files a check has touched. It watches each
// inode, so it also sees writes through another hard link.
type watcher struct {
	fd         int
	incomplete bool // a watch could not be added
	// timesAreExact is set on file systems that update the modification time for every
	// store through a mapping. tmpfs, for one, does not.
	timesAreExact bool
	buffer        [64 << 10]byte
}

// newWatcher returns a watcher for files on the file system of dir.
func newWatcher(dir string) *watcher {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	w := &watcher{fd: fd, incomplete: err != nil}
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) == nil {
		kind := uint32(s.Type)
		w.timesAreExact = kind == unix.EXT4_SUPER_MAGIC || kind == unix.XFS_SUPER_MAGIC || kind == unix.BTRFS_SUPER_MAGIC
	}
	return w
}

func (w *watcher) trustsTimes() bool { return w != nil && w.timesAreExact }

func (w *watcher) close() {
	if w.fd >= 0 {
		unix.Close(w.fd)
	}
}

// add watches a file, and returns the number under which drain lists it.
func (w *watcher) add(path string, isDir bool) int32 {
	if w == nil || w.incomplete {
		return 0
	}
	events := uint32(unix.IN_MODIFY | unix.IN_CLOSE_WRITE)
	if isDir {
		events = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVE
	}
	watch, err := unix.InotifyAddWatch(w.fd, path, events|unix.IN_ATTRIB|unix.IN_DELETE_SELF|unix.IN_DONT_FOLLOW)
	w.incomplete = err != nil
	return int32(watch)
}

// drain returns the changes since the last call.
func (w *watcher) drain() changes {
	c := changes{all: w.incomplete, touched: map[int32]map[Name]bool{}}
	for {
		n, err := unix.Read(w.fd, w.buffer[:])
		if err != nil {
			c.all = c.all || err != unix.EAGAIN
			return c
		}
		for b := w.buffer[:n]; len(b) > 0; {
			watch, mask := int32(binary.NativeEndian.Uint32(b)), binary.NativeEndian.Uint32(b[4:])
			end := unix.SizeofInotifyEvent + binary.NativeEndian.Uint32(b[12:])
			name := Name(strings.TrimRight(string(b[unix.SizeofInotifyEvent:end]), "\x00"))
			if b = b[end:]; mask&unix.IN_Q_OVERFLOW != 0 {
				c.all = true
			} else if mask&unix.IN_DELETE_SELF != 0 {
				name = deleted
			}
			if c.touched[watch] == nil {
				c.touched[watch] = map[Name]bool{}
			}
			c.touched[watch][name] = true
		}
	}
}
