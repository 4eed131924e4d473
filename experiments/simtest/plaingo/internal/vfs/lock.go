//go:build linux && (amd64 || arm64)

package vfs

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// lock is an advisory lock on the bytes from start up to end. Locks taken with flock cover
// only byte -1, because Linux keeps them apart from those taken with fcntl.
type lock struct {
	owner      *handle
	start, end int64
	exclusive  bool
}

// conflict returns a lock of another open file that excludes want.
func (n *node) conflict(want lock) (lock, bool) {
	for _, l := range n.locks {
		if l.owner != want.owner && l.start < want.end && want.start < l.end && (l.exclusive || want.exclusive) {
			return l, true
		}
	}
	return lock{}, false
}

// setLock replaces the owner's locks in a range by want, or by nothing.
func (fs *FS) setLock(want lock, unlock, wait bool) error {
	n := want.owner.node
	for !unlock {
		if _, found := n.conflict(want); !found {
			break
		} else if !wait {
			return unix.EAGAIN
		}
		fs.unlocked.Wait()
	}
	var kept []lock
	for _, l := range n.locks {
		if l.owner != want.owner {
			kept = append(kept, l)
			continue
		}
		before, after := l, l
		before.end, after.start = min(l.end, want.start), max(l.start, want.end)
		kept = append(kept, before, after)
	}
	if !unlock {
		kept = append(kept, want)
	}
	n.locks = slices.DeleteFunc(kept, func(l lock) bool { return l.start >= l.end })
	fs.unlocked.Broadcast()
	return nil
}

func (fs *FS) flock(h *handle, how int64) error {
	want := lock{h, -1, 0, how&unix.LOCK_EX != 0}

	// Linux releases a shared lock before it upgrades it, so a failed upgrade leaves no lock.
	if i := slices.Index(h.locks, lock{h, -1, 0, false}); i >= 0 && want.exclusive {
		h.locks = slices.Delete(h.locks, i, i+1)
		fs.unlocked.Broadcast()
	}

	return fs.setLock(want, how&unix.LOCK_UN != 0, how&unix.LOCK_NB == 0)
}

// lockRange handles the lock commands of fcntl. POSIX locks belong to a process, and a
// machine runs only one, so they are always granted. Open file description locks can conflict.
func (fs *FS) lockRange(h *handle, command int64, request *unix.Flock_t) error {
	start := request.Start
	switch request.Whence {
	case unix.SEEK_CUR:
		start += h.offset
	case unix.SEEK_END:
		start += h.size()
	}
	want := lock{h, min(start, start+request.Len), max(start, start+request.Len), request.Type == unix.F_WRLCK}
	if request.Len == 0 {
		want.end = math.MaxInt64
	}
	if want.start < 0 {
		return unix.EINVAL
	}
	switch command {
	case unix.F_OFD_SETLK, unix.F_OFD_SETLKW:
		return fs.setLock(want, request.Type == unix.F_UNLCK, command == unix.F_OFD_SETLKW)
	case unix.F_GETLK, unix.F_OFD_GETLK:
		request.Type = unix.F_UNLCK
		if l, found := h.conflict(want); found {
			*request = unix.Flock_t{Type: unix.F_RDLCK, Start: l.start, Len: l.end%math.MaxInt64 - l.start, Pid: -1}
			if request.Len = max(request.Len, 0); l.exclusive {
				request.Type = unix.F_WRLCK
			}
		}
	}
	return nil
}
