package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// pageCache is a page cache of known size. A memory cgroup bounds what its processes bring
// into the cache. Version 1 of cgroups has no dirty limits of its own, so the device gets those
// of a machine with that much memory.
type pageCache struct {
	bytes     int64
	cgroup    string // directory
	limitFile string // in it
	device    string // directory of the device's writeback settings
}

// newPageCache creates the cgroup for the file system that holds dir. It limits nothing yet.
func newPageCache(dir string, bytes int64, undo *cleanup) (*pageCache, error) {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return nil, fmt.Errorf("stat %s: %w", dir, err)
	}
	c := &pageCache{bytes: bytes, device: fmt.Sprintf("/sys/class/bdi/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev))}
	if _, err := os.Stat(filepath.Join(c.device, "max_bytes")); err != nil {
		return nil, fmt.Errorf("replay=on needs ext4 on Linux 6.2 or later: %w", err)
	}

	parent, limitFile, err := findMemoryCgroup()
	if err != nil {
		return nil, err
	}
	c.limitFile = limitFile
	c.cgroup, err = os.MkdirTemp(parent, "tornpage-rig-")
	if err != nil {
		return nil, fmt.Errorf("replay=on needs a memory cgroup: %w", err)
	}

	undo.push(c.remove)
	return c, nil
}

var memoryCgroupV1 = regexp.MustCompile(`(?m)^\d+:memory:(.*)$`)

// findMemoryCgroup returns the directory in which to create a memory cgroup, and the name of its limit.
// Version 2 allows none below a cgroup that has processes, such as the rig's own.
func findMemoryCgroup() (parent, limitFile string, err error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if match := memoryCgroupV1.FindSubmatch(own); match != nil {
		return filepath.Join("/sys/fs/cgroup/memory", string(match[1])), "memory.limit_in_bytes", nil
	}
	return "/sys/fs/cgroup", "memory.max", err
}

// limit moves processes into the cgroup. The memory that they already have is not counted.
func (c *pageCache) limit(pids []string) error {
	dirtyLimit := c.bytes / 5 // vm.dirty_ratio; the flusher starts at half of it
	err := errors.Join(
		writeValue(c.cgroup, c.limitFile, c.bytes),
		writeValue(c.device, "max_bytes", dirtyLimit),
		writeValue(c.device, "min_bytes", dirtyLimit),
		writeValue(c.device, "strict_limit", 1),
	)

	for _, pid := range pids {
		err = errors.Join(err, writeValue(c.cgroup, "cgroup.procs", pid))
	}
	return err
}

// pinFiles keeps the clean files that match a pattern in memory, outside the limit of any pageCache,
// even if a virtual machine trims its page cache.
func pinFiles(pattern string, undo *cleanup) error {
	names, err := filepath.Glob(pattern)
	for _, name := range names {
		err = errors.Join(err, pinFile(name, undo))
	}
	return err
}

func pinFile(name string, undo *cleanup) error {
	if err := evictFile(name); err != nil {
		return err
	}
	mapped, err := mapFile(name)
	if mapped == nil {
		return err
	}
	undo.push(func() error { return unix.Munmap(mapped) })

	// Read-ahead would make large folios, all of which count as dirty after a write of a few bytes.
	const window = 128 << 10
	for part := range slices.Chunk(mapped, window) {
		err = errors.Join(err, unix.Madvise(part, unix.MADV_WILLNEED))
	}
	return errors.Join(err, unix.Mlock(mapped))
}

// remove also resets the loop device, which keeps its settings after it is detached.
func (c *pageCache) remove() error {
	return errors.Join(
		writeValue(c.device, "strict_limit", 0),
		writeValue(c.device, "min_ratio", 0),
		writeValue(c.device, "max_ratio", 100),
		os.Remove(c.cgroup),
	)
}

func writeValue(dir, name string, value any) error {
	return os.WriteFile(filepath.Join(dir, name), fmt.Append(nil, value), 0o600)
}

// mapFile maps a whole file for reading. It returns nil for an empty one.
func mapFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return nil, err
	}

	mapped, err := unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	return mapped, os.NewSyscallError("mmap "+name, err)
}

// residentBytes returns how much of a file is in the page cache.
func residentBytes(name string) (int64, error) {
	mapped, err := mapFile(name)
	if mapped == nil {
		return 0, err
	}
	defer unix.Munmap(mapped)

	pageSize := os.Getpagesize()
	pages := make([]byte, (len(mapped)+pageSize-1)/pageSize)
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(len(mapped)), uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		return 0, fmt.Errorf("mincore %s: %w", name, errno)
	}

	var resident int64
	for _, state := range pages {
		resident += int64(state&1) * int64(pageSize)
	}
	return resident, nil
}
