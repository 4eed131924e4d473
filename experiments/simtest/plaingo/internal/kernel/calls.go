//go:build linux && (amd64 || arm64)

package kernel

import "golang.org/x/sys/unix"

// Call is a sort of call at which a plan can disturb a server. TestEveryChangeIsAPoint keeps the list complete.
type Call struct {
	Name string
	// Begins, Midway and Ends are the marks that the call reaches: before it, after a part of
	// its data, and before the program learns its result. A call may lack any of them.
	Begins, Midway, Ends string
	// Faults are those that apply to the call.
	Faults Fault
}

// The sorts of call.
var (
	Open = &Call{Name: "open", Begins: "open.begins", Faults: Stall | ReadError | NoDescriptor}
	Read = &Call{Name: "read", Begins: "read.begins", Faults: Stall | ReadError} // also of a directory or of attributes

	Create     = newChange("create", NoDescriptor) // an open that may create or truncate a file
	Write      = &Call{Name: "write", Begins: "write.begins", Midway: "write.midway", Ends: "write.ends", Faults: Stall | WriteError}
	Truncate   = newChange("truncate", 0)
	Allocate   = newChange("allocate", 0)
	Link       = newChange("link", 0) // any other new name, such as a directory
	Rename     = newChange("rename", 0)
	Unlink     = newChange("unlink", 0)
	attributes = newChange("attributes", 0)
	Store      = &Call{Name: "store", Ends: "store.ends"} // to a mapping
	Sync       = &Call{Name: "sync", Begins: "sync.begins", Ends: "sync.ends", Faults: Stall}
	syncAll    = &Call{Name: "syncfs", Begins: "syncfs.begins", Ends: "syncfs.ends", Faults: Stall}

	Listen  = &Call{Name: "listen", Ends: "listen.ends"}
	Connect = &Call{Name: "connect", Begins: "connect.begins", Faults: Reset}
	Accept  = &Call{Name: "accept", Ends: "accept.ends", Faults: Reset | Delay | AcceptError}
	Send    = &Call{Name: "message", Begins: "send.begins", Midway: "send.midway", Ends: "message.sent", Faults: Reset | Delay}
	Receive = &Call{Name: "receive", Begins: "receive.begins", Midway: "receive.midway", Faults: Reset | Delay}
	Close   = &Call{Name: "close", Ends: "close.ends"}

	Lock        = &Call{Name: "lock", Begins: "lock.begins", Faults: Pause} // or a channel operation
	ProcessExit = &Call{Name: "exit", Ends: "exit.ends"}
)

// Calls lists all sorts of call.
var Calls = []*Call{
	Open, Read, Create, Write, Truncate, Allocate, Link, Rename, Unlink, attributes, Store, Sync, syncAll,
	Listen, Connect, Accept, Send, Receive, Close, Lock, ProcessExit,
}

// newChange returns a call that changes the file system at once.
func newChange(name string, further Fault) *Call {
	return &Call{Name: name, Begins: name + ".begins", Ends: name + ".ends", Faults: Stall | WriteError | further}
}

// FileCallOf returns the sort of a file system call, or nil if it neither changes nor reads the disk.
func FileCallOf(args [7]int64) *Call {
	switch args[0] {
	case unix.SYS_OPENAT:
		if args[3]&(unix.O_CREAT|unix.O_TRUNC) != 0 {
			return Create
		}
		return Open
	case unix.SYS_PREAD64, unix.SYS_GETDENTS64, unix.SYS_NEWFSTATAT, unix.SYS_READLINKAT:
		return Read
	case unix.SYS_PWRITE64:
		return Write
	case unix.SYS_TRUNCATE, unix.SYS_FTRUNCATE:
		return Truncate
	case unix.SYS_FALLOCATE:
		return Allocate
	case unix.SYS_MKDIRAT, unix.SYS_MKNODAT, unix.SYS_LINKAT, unix.SYS_SYMLINKAT, unix.SYS_BIND:
		return Link
	case unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return Rename
	case unix.SYS_UNLINKAT:
		return Unlink
	case unix.SYS_FCHMOD, unix.SYS_FCHMODAT, unix.SYS_FCHMODAT2, unix.SYS_FCHOWN, unix.SYS_FCHOWNAT, unix.SYS_UTIMENSAT:
		return attributes
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_MSYNC:
		return Sync
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		return syncAll
	}
	return nil
}
