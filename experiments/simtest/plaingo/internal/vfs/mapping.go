//go:build linux && (amd64 || arm64)

package vfs

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"

	"golang.org/x/sys/unix"

	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// Memory is the file that the simulator shares with the process. It has a region with a
// copy of each mapped file, and the process maps that.
type Memory interface {
	io.ReaderAt
	io.WriterAt
	Fd() uintptr
}

const chunkSize = 64 << 10

var zeros [chunkSize]byte

// mapFile returns the offset in Memory that the process must map.
func (fs *FS) mapFile(h *handle, protection, flags, offset int64, stack string) (int64, error) {
	switch {
	case h == nil || h.flags&unix.O_PATH != 0:
		return 0, unix.EBADF
	case h.flags&unix.O_ACCMODE == unix.O_WRONLY, protection&unix.PROT_WRITE != 0 && flags&unix.MAP_SHARED != 0 && !h.writable():
		return 0, unix.EACCES
	case !h.is(unix.S_IFREG):
		return 0, unix.ENODEV
	case offset < 0 || offset > largestFile:
		return 0, unix.EINVAL
	}
	defer fs.lockWrites(h.node)()
	if protection&unix.PROT_WRITE != 0 || h.mappedFrom == nil {
		h.mappedBy, h.mappedFrom = stack, h
	}
	if h.region != 0 {
		return h.region + offset, nil
	}
	fs.regions = append(fs.regions, h.node)
	region := int64(len(fs.regions)) * wire.RegionSize
	for at := int64(0); at < h.size(); at += chunkSize {
		b, err := h.readAt(at, chunkSize)
		if err == nil && !bytes.Equal(b, zeros[:len(b)]) {
			_, err = fs.Memory.WriteAt(b, region+at)
		}
		if err != nil {
			return 0, err
		}
	}
	h.region = region
	return region + offset, nil
}

func (fs *FS) regionOwner(offset int64) *node { return fs.regions[offset/wire.RegionSize-1] }

// updateRegion copies written data to the file's mappings.
func (fs *FS) updateRegion(n *node, offset int64, data []byte) (err error) {
	if n.region != 0 {
		_, err = fs.Memory.WriteAt(data, n.region+offset)
	}
	return err
}

// ResizedRegions yields the region and the size of each mapped file whose size has changed since the last call.
func (fs *FS) ResizedRegions(yield func(region, size int64) bool) {
	for _, n := range fs.regions {
		if size := n.size(); n.region != 0 && size != n.mappedSize {
			n.mappedSize = size
			if !yield(n.region, size) {
				return
			}
		}
	}
}

// clearRegion zeroes the copy of a mapped file from an offset on.
func (fs *FS) clearRegion(n *node, from int64) error {
	return unix.Fallocate(int(fs.Memory.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, n.region+from, wire.RegionSize-from)
}

// Store writes pages that the process has changed to their files, without a sync. It takes
// their offsets in Memory, and blocks. It stores nothing and returns an error if the disk is
// full and a page is not allocated, for which Linux sends SIGBUS.
func (fs *FS) Store(pages []int64) error {
	slices.Sort(pages)
	for _, page := range pages {
		if n := fs.regionOwner(page); fs.full() && page-n.region < n.size() && n.allocatedFrom(page-n.region) == 0 {
			return fmt.Errorf("store to a hole of the mapped file %s: %w", fs.pathOf(n), fs.errno(fs.disk.Device().RefuseSpace()))
		}
	}
	for pages = slices.Compact(pages); len(pages) > 0; {
		count := 1
		for count < len(pages) && pages[count] == pages[0]+int64(count)*wire.PageSize {
			count++
		}
		n := fs.regionOwner(pages[0])
		unlock := fs.lockWrites(n)
		if offset := pages[0] - n.region; offset < n.size() {
			b := make([]byte, min(int64(count)*wire.PageSize, n.size()-offset))
			fs.touchRange(n, offset, int64(len(b)))
			fs.recordData(n, mappedStore, n.mappedBy, offset, int64(len(b)))
			_, err := fs.Memory.ReadAt(b, pages[0])
			if err == nil {
				fs.observe(n, offset, offset+int64(len(b)), b)
				_, err = n.file.WriteAt(b, offset)
			}
			n.storeErr = cmp.Or(n.storeErr, err)
		}
		unlock()
		pages = pages[count:]
	}
	return nil
}
