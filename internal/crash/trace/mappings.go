//go:build linux && (amd64 || arm64)

package trace

import (
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// mappedFile is a file with a shared mapping that a process may write to. Stores make
// no system call, so the file is compared with the recording before every other
// operation.
type mappedFile struct {
	file      *os.File
	op        crash.Op // for its stores
	inode     uint64
	within    crash.Range
	idleScans int
}

func (r *recorder) mmap(c *call) *action {
	if c.args[3]&unix.MAP_ANONYMOUS != 0 {
		return nil
	}
	t := r.byDescriptor(c, c.args[4])
	if c.args[2]&unix.PROT_WRITE == 0 {
		r.readOnly = r.readOnly || t.id != 0
		return nil
	} else if r.toChange(c, t) == nil {
		return nil
	}
	r.watch(c, t, c.args[5])
	return &action{finish: func(int64) {}} // no scan may find the file unmapped before the call returns
}

func (r *recorder) mprotect(c *call) *action {
	if !r.readOnly {
		return nil
	}
	for _, m := range sharedMappings(c.tid, c.args[0], c.args[1]) {
		if t := r.mappedTarget(m); t.id != 0 && r.mapped[t.id] != nil || t.handle != "" && r.toChange(c, t) != nil {
			r.watch(c, t, m.offset)
		} else if _, inside := crash.Inside(r.Dir, m.path); inside && t.id == 0 {
			return r.refuse(c, "makes its mapping of the deleted file %v writable (mprotect), which cannot be recorded", crash.Name(r.label(m.path)))
		}
	}
	return nil
}

// mappedTarget finds the file of a mapping. Its device number is of no use: for some
// file systems it differs from that of stat.
func (r *recorder) mappedTarget(m mapping) target {
	if _, inside := crash.Inside(r.Dir, m.path); inside {
		for id, known := range r.mapped {
			if known.inode == m.inode {
				return target{id: id, path: m.path}
			}
		}
	}
	path := strings.ReplaceAll(m.path, `\012`, "\n")
	return r.find(path, path, 0)
}

// watch starts to compare a file from an offset to its end, since mremap can extend a mapping.
func (r *recorder) watch(c *call, t target, offset uint64) {
	start := int64(min(offset, crash.MaxFileSize))
	if m := r.mapped[t.id]; m != nil {
		m.within.Start, m.idleScans = min(m.within.Start, start), 0
		return
	}
	f, err := openForReading(fmt.Sprint("/proc/self/fd/", r.readers[t.id].Fd()))
	if err != nil {
		r.fail(fmt.Errorf("cannot read the mapped file %v: %w", crash.Name(r.label(t.path)), err))
		return
	}
	o := c.op(crash.OpWrite, r.label(t.path), t.id)
	o.Call = "mmap"
	r.mapped[t.id] = &mappedFile{file: f, op: o, inode: t.key.Inode, within: crash.Range{Start: start, End: crash.MaxFileSize}}
}

// scanMappings records the stores since the last scan. Their order is unknown, so they
// form one step.
func (r *recorder) scanMappings() {
	if len(r.mapped) == 0 {
		return
	}
	const scansBeforeExpiry = 100
	first := len(r.Ops)
	var stillMapped map[uint64]bool
	for _, id := range slices.Sorted(maps.Keys(r.mapped)) {
		m, before := r.mapped[id], len(r.Ops)
		mayExpire := m.idleScans >= scansBeforeExpiry
		if mayExpire && stillMapped == nil {
			stillMapped = r.mappedInodes()
		}
		if r.reconcile(m.file, m.op, m.within); len(r.Ops) > before || mayExpire && stillMapped[m.inode] {
			m.idleScans = 0
		} else if m.idleScans++; mayExpire {
			m.file.Close()
			delete(r.mapped, id)
		}
	}
	r.Join(first)
}

// mappedInodes returns the inode numbers of all shared mappings of the workload.
func (r *recorder) mappedInodes() map[uint64]bool {
	inodes := map[uint64]bool{}
	for tid := range r.threads {
		for _, m := range sharedMappings(tid, 0, math.MaxUint64) {
			inodes[m.inode] = true
		}
	}
	return inodes
}

// msync persists only the pages in its range.
func (r *recorder) msync(c *call) *action {
	page := uint64(os.Getpagesize())
	start, length := c.args[0], (c.args[1]+page-1)/page*page
	var syncs []crash.Op
	for _, m := range sharedMappings(c.tid, start, length) {
		t, from, to := r.mappedTarget(m), max(start, m.start), min(start+length, m.end)
		if offset := m.offset + from - m.start; t.id != 0 && to > from && offset < crash.MaxFileSize {
			o := c.op(crash.OpSync, r.label(t.path), t.id)
			o.Offset, o.Length = int64(offset), int64(min(to-from, crash.MaxFileSize))
			syncs = append(syncs, o)
		} else if t.id == 0 {
			delete(r.unsynced, t.key)
		}
	}
	if len(syncs) == 0 {
		return nil
	}
	return r.sync(c, syncs...)
}
