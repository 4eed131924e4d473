//go:build linux && (amd64 || arm64)

package vfs

import "golang.org/x/sys/unix"

// IsOnDisk reports whether a handle is that of a file or directory on the simulated disk.
func (fs *FS) IsOnDisk(handle int64) bool {
	h := fs.handles[handle]
	return h != nil && h.sink == nil && !h.builtIn
}

// FirstPage returns how many bytes a call writes to the first of several pages. Linux copies a buffered
// write page by page, and a signal or an error can end it there. For any other call the result is 0.
func (fs *FS) FirstPage(args [7]int64) int64 {
	x := transfer{offset: args[2], length: args[3], flags: args[4]}
	if args[0] != unix.SYS_PWRITE64 || !fs.IsOnDisk(args[1]) || x.flags&unix.O_DIRECT != 0 {
		return 0
	}

	h := fs.handles[args[1]]
	offset := x.position(h)
	if x.flags&unix.O_APPEND != 0 {
		offset = h.size()
	}
	if length := blockSize - offset%blockSize; length < x.length {
		return length
	}
	return 0
}
