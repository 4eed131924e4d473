//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"

	"golang.org/x/sys/unix"

	"tornpage/sim/simdisk"
)

// Space is allocated in blocks, as on ext4: by writes and by fallocate, but not by growing a file
// with ftruncate. While the disk is full, only blocks that are allocated already can be written.
const (
	blockSize = 4096
	capacity  = 100 << 30
)

func roundDown(offset int64) int64 { return offset &^ (blockSize - 1) }

func roundUp(offset int64) int64 { return roundDown(offset + blockSize - 1) }

// extentAfter returns the index of the first allocated extent that ends after an offset.
func (n *node) extentAfter(offset int64) int {
	i, _ := slices.BinarySearchFunc(n.Allocated, offset, func(e simdisk.Extent, offset int64) int {
		if e.End <= offset {
			return -1
		}
		return 1
	})
	return i
}

// allocatedFrom returns how many bytes from an offset on are allocated without a gap.
func (n *node) allocatedFrom(offset int64) int64 {
	if i := n.extentAfter(offset); i < len(n.Allocated) && n.Allocated[i].Start <= offset {
		return n.Allocated[i].End - offset
	}
	return 0
}

// reserve allocates the blocks that overlap a range.
func (n *node) reserve(start, end int64) {
	merged := simdisk.Extent{Start: roundDown(start), End: roundUp(end)}
	first := n.extentAfter(merged.Start - 1)
	last := first
	for ; last < len(n.Allocated) && n.Allocated[last].Start <= merged.End; last++ {
		merged = simdisk.Extent{Start: min(merged.Start, n.Allocated[last].Start), End: max(merged.End, n.Allocated[last].End)}
	}
	n.Allocated = slices.Replace(n.Allocated, first, last, merged)
}

// free releases the blocks that lie wholly within a range.
func (n *node) free(start, end int64) {
	start, end = roundUp(start), roundDown(end)
	if start >= end {
		return
	}
	var kept []simdisk.Extent
	for _, e := range n.Allocated {
		kept = append(kept, simdisk.Extent{Start: e.Start, End: min(e.End, start)}, simdisk.Extent{Start: max(e.Start, end), End: e.End})
	}
	n.Allocated = slices.DeleteFunc(kept, func(e simdisk.Extent) bool { return e.Start >= e.End })
}

func (n *node) allocatedBytes() (total int64) {
	for _, e := range n.Allocated {
		total += e.End - e.Start
	}
	return total
}

// usedBytes adds up the space of a file or of a directory tree. The names of a file share its space.
func (n *node) usedBytes() int64 {
	total := n.allocatedBytes() / int64(n.links)
	for _, child := range n.children {
		total += child.usedBytes()
	}
	return total
}

func (fs *FS) full() bool { return fs.disk != nil && fs.disk.Device().Full() }

func (fs *FS) freeBytes() int64 {
	if fs.full() {
		return 0
	}
	return max(0, capacity-fs.root.usedBytes())
}

// StoredBytes returns how much of the simulator's memory the files on the disk take.
func (fs *FS) StoredBytes() int64 {
	if fs.disk == nil {
		return 0
	}
	return fs.disk.Device().StoredBytes()
}

func (fs *FS) statfs() []byte {
	free := uint64(fs.freeBytes() / blockSize)
	return bytesOf(&unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: blockSize, Frsize: blockSize, Blocks: capacity / blockSize, Bfree: free, Bavail: free,
		Files: 1 << 20, Ffree: 1 << 19, Namelen: longestName,
	})
}

// allocate is fallocate.
func (fs *FS) allocate(h *handle, mode, offset, length int64, stack string) error {
	const zeroing = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE
	punch, grow := mode&unix.FALLOC_FL_PUNCH_HOLE != 0, mode&unix.FALLOC_FL_KEEP_SIZE == 0
	switch {
	case offset < 0 || length <= 0:
		return unix.EINVAL
	case mode&^(zeroing|unix.FALLOC_FL_KEEP_SIZE) != 0, mode&zeroing == zeroing, punch && grow:
		return unix.EOPNOTSUPP
	case !h.writable() || h.builtIn:
		return unix.EBADF
	case offset > largestFile-length:
		return unix.EFBIG
	}
	defer fs.lockWrites(h.node)()
	if missing := length - h.allocatedFrom(offset); !punch && missing > 0 && missing > fs.freeBytes() {
		return fs.disk.Device().RefuseSpace()
	}
	fs.modified(h.node)
	h.LastResize = h.LastChange
	fs.recordData(h.node, "fallocate of", stack, 0, 0)
	if mode&zeroing != 0 {
		fs.observe(h.node, offset, offset+length, nil)
	}
	for at, end := offset, min(offset+length, h.size()); mode&zeroing != 0 && at < end; at += chunkSize {
		if err := fs.store(h.node, at, zeros[:min(chunkSize, end-at)]); err != nil {
			return err
		}
	}
	if punch {
		h.free(offset, offset+length)
		return nil
	}
	h.reserve(offset, offset+length)
	if grow && offset+length > h.size() {
		return h.file.Truncate(offset + length)
	}
	return nil
}
