//go:build linux && (amd64 || arm64)

package trace

import (
	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// Linux reports a failed writeback once to each open file description that its file had at the time.
// A recording has at most one injected error, so one mark on each description says who still has to get it.
//
// The mark is the signal that F_SETSIG selects. The kernel keeps it with the description, so it follows dup,
// fork and SCM_RIGHTS, and ends with the last close. SIGIO is also the default, so the program works as before.
const syncErrorMark = int(unix.SIGIO)

// spreadSyncError follows the injected failure of a sync, and marks the other descriptions of its file.
func (r *recorder) spreadSyncError(c *call, fd uint64) {
	key, s, err := identify(c.descriptor(fd), 0)
	if err != nil || s.Mode&unix.S_IFMT != unix.S_IFREG {
		return
	}
	r.failedFile = key

	for tid := range r.threads {
		if readStatus(tid).pid != tid {
			continue
		}
		process := &call{tid: tid}
		for _, other := range process.descriptors() {
			if otherKey, _, _ := identify(process.descriptor(other), 0); otherKey == key {
				swapSignal(tid, other, 0, syncErrorMark)
			}
		}
	}
	swapSignal(r.processOf(c.tid).pid, fd, syncErrorMark, 0)
}

// reportSyncError makes a sync that has just succeeded fail, if its description is marked. It reports whether it did.
// The data that such a call has written is not durable, and the program cannot tell it from the data that was dropped.
func (r *recorder) reportSyncError(c *call, fd uint64, o crash.Op) bool {
	isFailedFile := r.failedFile != crash.FileKey{} && r.Files[r.failedFile] == o.Inode
	if !isFailedFile || !swapSignal(r.processOf(c.tid).pid, fd, syncErrorMark, 0) {
		return false
	}

	_ = setResult(c.tid, r.Injector.Errno) // fails only if the thread was killed
	o.Kind, o.Failed, o.Starts, o.Waits = crash.OpSync, true, false, false
	r.Add(o)
	return true
}

// swapSignal replaces the signal of a process's open file description if it is from, and reports whether it did.
func swapSignal(pid int, fd uint64, from, to int) bool {
	ours, err := copyDescriptor(pid, int(int32(fd)))
	if err != nil {
		return false
	}
	defer unix.Close(ours)

	if signal, err := unix.FcntlInt(uintptr(ours), unix.F_GETSIG, 0); err != nil || signal != from {
		return false
	}
	_, err = unix.FcntlInt(uintptr(ours), unix.F_SETSIG, to)
	return err == nil
}
