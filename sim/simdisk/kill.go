package simdisk

// PendingWrite is a write whose caller has not returned yet. Get it from File.LastWrite directly
// after WriteAt, and call Tear if the caller is killed before it returns.
type PendingWrite struct {
	file     *File
	oldSize  int64
	activity activity
}

// activity counts the events after which a write can no longer be taken back, because they may
// have observed or stored its bytes.
type activity struct {
	version               Version
	reads, syncs, crashes uint64
	syncPoints            int
}

func (f *File) activity() activity {
	return activity{f.version, f.reads, f.syncs, f.d.crashes, len(f.points)}
}

// killUnit returns the size of the pieces in which a write is copied, between which a kill can end
// it. It is 0 if a write is always completed.
//
// Linux looks for a fatal signal before it copies each 4 KiB page into the page cache, whatever the
// device does later. A direct write bypasses that loop. ZFS has a cache of its own, and copies whole records.
func (c Config) killUnit() int64 {
	switch {
	case !c.KillTearsWrites || c.Direct:
		return 0
	case c.CopyOnWrite.IntentLog:
		return c.CopyOnWrite.Record
	}
	return kernelPageSize
}

// KillTearsPages reports whether a kill can leave a page half written.
func (c Config) KillTearsPages() bool { return 0 < c.killUnit() && c.killUnit() < PageSize }

// LastWrite returns the write that has just succeeded. ok is false if a kill cannot tear it.
func (f *File) LastWrite() (w PendingWrite, ok bool) {
	unit := f.d.cfg.killUnit()
	if unit == 0 || f.writeStart/unit >= (f.writeEnd-1)/unit {
		return w, false
	}

	// The disk keeps no earlier visible bytes for a ghost sector, so they could not be restored.
	if f.hadGhosts {
		return w, false
	}
	return PendingWrite{f, f.sizeBeforeWrite, f.activity()}, true
}

// Tear makes the write end at a drawn boundary, as if the rest had never been copied (rule D14).
// It returns that offset. ok is false if the write stays whole.
func (w PendingWrite) Tear() (end int64, ok bool) {
	f := w.file
	if f.gone || f.activity() != w.activity {
		return 0, false
	}

	// A sector that was evicted, or lost by a fault, has left the cache with its new bytes.
	sectors := f.sectorsOfLastWrite()
	if len(sectors) != f.changedSectors {
		return 0, false
	}

	unit := f.d.cfg.killUnit()
	first, last := f.writeStart/unit+1, (f.writeEnd-1)/unit
	r := f.d.stream(siteKill, f.id, uint64(f.version), 0)
	end = (first + int64(r.N(uint64(last-first+1)))) * unit

	changed := f.restoreFrom(end, sectors)
	if f.writeEnd <= w.oldSize {
		return end, changed
	}

	// The write has extended the file. Its entry is the last in f.sizes, which setSize replaces.
	f.sizes = f.sizes[:len(f.sizes)-1]
	f.setSize(max(end, w.oldSize))
	return end, true
}

// sectorsOfLastWrite returns the dirty sectors that the last write has changed.
func (f *File) sectorsOfLastWrite() (sectors []pending) {
	p := &f.d.pool
	for i := f.dirty.head; i != 0; i = p.pendings[i].next {
		if p.pendings[i].cur == f.version {
			sectors = append(sectors, p.pendings[i])
		}
	}
	return sectors
}

// restoreFrom puts back the bytes that the last write replaced from an offset on, and reports whether
// it had changed any of their sectors. It adds no version, so no power failure can bring the new bytes back.
func (f *File) restoreFrom(offset int64, sectors []pending) (changed bool) {
	p, g := &f.d.pool, &f.d.geo
	for _, q := range sectors {
		start := int64(q.sector) << g.shift
		if start+int64(g.sector) <= offset {
			continue
		}

		written := max(offset-start, 0) // of a sector that is larger than a kernel page
		c := f.chunks[q.sector>>g.chunkShift]
		rest := f.d.writable(&c.block)[(q.sector&g.chunkMask)<<g.shift:][written:g.sector]
		if p.versions[q.newest].zero {
			clear(rest)
		} else {
			copy(rest, f.d.versionBytes(q.newest)[written:])
		}
		changed = true
	}
	return changed
}
