package crash

import (
	"maps"
	"slices"
)

const ext4BlockSize = 4096

// extents tracks which blocks of a file are certainly holes or only preallocated. Nothing is
// known about the blocks that the file had before the workload.
type extents struct {
	unknownUpTo int64         // a file offset
	extendedTo  int64         // the size that the last truncation has grown the file to, which may have been a fallocate
	filledBy    map[int64]int // by block number: the operation that wrote into the hole
}

func (d *device) extentsOf(id InodeID, size int64) *extents {
	if d.extents[id] == nil {
		d.extents[id] = &extents{unknownUpTo: size, filledBy: map[int64]int{}}
	}
	return d.extents[id]
}

// fill notes a write, and reports whether all of its blocks were holes.
func (x *extents) fill(start, end int64, op int) bool {
	wasHole := true
	for block := start / ext4BlockSize; block*ext4BlockSize < end; block++ {
		_, isFilled := x.filledBy[block]
		if isFilled || block*ext4BlockSize < x.unknownUpTo {
			wasHole = false
		} else {
			x.filledBy[block] = op
		}
	}
	return wasHole
}

func (x *extents) truncate(oldSize, size int64) {
	x.extendedTo = min(x.extendedTo, size)
	if size > oldSize {
		x.extendedTo = size
	}

	x.unknownUpTo = min(x.unknownUpTo, size)
	maps.DeleteFunc(x.filledBy, func(block int64, _ int) bool { return block*ext4BlockSize >= size })
}

// mayEndPreallocated reports whether the last block of a file can be preallocated.
func (d *device) mayEndPreallocated(id InodeID, size int64) bool {
	return size <= roundUp(d.extentsOf(id, size).extendedTo, d.blockSize()) && !d.BeforeFormat4
}

// journal orders e after ext4's earlier metadata changes.
func (d *device) journal(e *effect) *effect {
	if d.model == Ext4 {
		e.journaled = true
		d.lastJournal = e.after(d.lastJournal)
	}
	return e
}

// writeExt4 lets the size persist without the data. The size of an append within an
// allocated block is journaled at once. A new block is allocated as an unwritten
// extent (dioread_nolock), which reads as zeros until all of its data is on disk.
func (d *device) writeExt4(o *Op) {
	f, sector := d.inode(o.Inode), d.sectorSize()
	oldSize, maxSize, block := f.size, f.maxSize, d.blockSize()
	extents := d.extentsOf(o.Inode, oldSize)
	var overwritten, appended int32 // format 1 counted overwritten sectors, then appended blocks
	for range split(o.Offset, min(o.end(), oldSize), sector) {
		appended++
	}
	for blockStart, blockEnd := range split(o.Offset, o.end(), block) {
		unit := sector
		if blockStart-blockStart%block >= oldSize {
			unit = block
		}
		if blockEnd > oldSize && !o.Direct {
			grow := d.grow(f, blockEnd).after(d.lastJournal)
			grow.format1Part = appended
			if !d.OldRules && f.minSize > blockStart-blockStart%ext4BlockSize && d.isAllocated(o.Inode, blockStart) {
				d.journal(grow)
			}
		}
		fillsHole := extents.fill(blockStart, blockEnd, d.point) && !d.OldRules
		if fillsHole {
			d.growPartly(f, blockStart)
		}
		// The disk can overwrite all of a block that the file had before its last truncation and kept.
		inPlace := !d.OldRules && (f.lastTruncate == nil || extents.filledBy[blockStart/ext4BlockSize] <= f.lastTruncate.Op)
		for start, end := range split(blockStart, blockEnd, unit) {
			e := d.store(f, start, end)
			e.allocates = fillsHole
			if fillsHole {
				e.after(d.lastJournal)
			}
			if start < oldSize {
				e.format1Part, overwritten = overwritten, overwritten+1
			} else {
				e.format1Part = appended
			}
			if start >= oldSize && !(inPlace && start-start%sector < maxSize) {
				e.after(f.lastResize) // without it the data is invisible
			}
			if end > f.minSize && !inPlace {
				e.after(f.lastTruncate) // the block was freed or did not exist before it
			}
		}
		if blockEnd > oldSize {
			appended++
		}
	}
	if o.Direct {
		d.finishDirectWrite(f, o)
	}
}

// finishDirectWrite follows the data of a write with O_DIRECT. The write waits for the disk, and
// only then extends the file.
func (d *device) finishDirectWrite(f *dirtyInode, o *Op) {
	if o.end() > f.size {
		first := len(d.pending)
		for first > 0 && d.pending[first-1].Op == d.point {
			first--
		}
		data := slices.DeleteFunc(slices.Clone(d.pending[first:]), func(e *effect) bool { return !e.storesData() })
		grow := d.grow(f, o.end()).after(d.lastJournal).after(data...)
		for _, e := range data {
			e.sizeBefore, e.allocates = grow, true
		}
	}
	d.writeback(&Op{Inode: o.Inode, Offset: o.Offset, Length: int64(len(o.Data)), Starts: true, Waits: true})
}

// writeback replays sync_file_range, which promises nothing under POSIX. On ext4, data for
// which it has waited is in the disk's cache. Every commit of the journal flushes that cache
// first, so the data goes into the journal's order as a barrier.
func (d *device) writeback(o *Op) {
	f := d.dirty[o.Inode]
	if d.model != Ext4 || f == nil {
		return
	}
	var done []*effect
	for _, e := range f.effects {
		coversSize := e.grows && e.end > o.Offset && (o.Length == 0 || e.end <= o.Offset+o.Length)
		if e.settled || e.abandoned || e.onDisk || !e.isWithin(o) && !coversSize {
			continue
		}
		e.started = e.started || o.Starts
		if e.started && o.Waits {
			done = append(done, e)
		}
	}
	if len(done) == 0 {
		return
	}
	barrier := d.journal(d.newEffect(&dirtyInode{}, 0, 0)).after(done...)
	barrier.barrier = true
	for _, e := range done {
		e.onDisk = true
		barrier.allocates = barrier.allocates || e.allocates
		d.cached = append(d.cached, cachedWrite{e, d.point})
	}
}

// journalBefore returns what a commit of the journal persists: the last pending metadata
// change before an operation, if any. Written-back overwrites alone give it nothing to commit.
func (d *device) journalBefore(op int) []*effect {
	if d.lastJournal == nil || d.lastJournal.settled {
		return nil
	}
	for _, e := range slices.Backward(d.pending[:d.lastJournal.position+1]) {
		if e.Op < op && e.journaled && !e.settled && (!e.barrier || e.allocates) {
			return []*effect{e}
		}
	}
	return nil
}

// isInPlace reports whether written-back data is visible without a commit of the journal.
func (d *device) isInPlace(e *effect) bool {
	if !e.storesData() || e.allocates || slices.ContainsFunc(e.needs, func(needed *effect) bool { return !needed.settled }) {
		return false
	}
	return d.isAllocated(e.op.Inode, e.start)
}

// isAllocated reports whether the block at an offset has durable data. A block of zeros may be a hole.
func (d *device) isAllocated(id InodeID, offset int64) bool {
	for start := range split(offset-offset%ext4BlockSize, roundUp(offset+1, ext4BlockSize), cellSize) {
		if d.durable.chunkAt(id, start).cellAt(start) != &zeroCell {
			return true
		}
	}
	return false
}
