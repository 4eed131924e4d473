package crash

import (
	"cmp"
	"math"
	"slices"
)

// sync makes the effects that a sync covers durable, with all that they need.
func (d *device) sync(o *Op) {
	began := d.point - o.Overlap
	d.everSynced[o.Inode] = true
	switch {
	case o.Failed:
		// Linux marks the pages clean although it did not write them.
		for _, e := range d.inode(o.Inode).effects {
			e.abandoned = e.abandoned || e.isWithin(o)
		}
	case o.Inode == 0 && d.model == POSIX && !d.OldRules:
		d.settle(d.cacheOverwrites(d.covered(d.pending, o, began)))
	case o.Inode == 0:
		d.settle(d.covered(d.pending, o, began))
	case d.model == Ext4 && d.durable.IsDir(o.Inode):
		// The sync of any directory commits the whole journal.
		d.settle(d.journalBefore(began))
	default:
		d.spareZeroedTails(o)
		d.settle(d.covered(d.inode(o.Inode).effects, o, began))
		if o.Length == 0 && !d.durable.IsDir(o.Inode) { // a synchronous write may bypass the cache instead
			d.flushCache(began)
		}
	}
	if f := d.dirty[o.Inode]; f != nil {
		d.noteLaggingTime(f, began)
		if f.effects = slices.DeleteFunc(f.effects, func(e *effect) bool { return e.settled }); len(f.effects) == 0 {
			delete(d.dirty, o.Inode)
		}
	}
}

// spareZeroedTails prepares a ranged sync of a file that was truncated and has grown again. On XFS it
// persists the truncation, but not the zeros in the old last block if that is before its range.
func (d *device) spareZeroedTails(sync *Op) {
	f := d.inode(sync.Inode)
	if d.model != POSIX || sync.Length == 0 || sync.Overlap > 0 || sync.Offset >= f.size {
		return
	}
	for _, e := range f.effects {
		if !e.settled && e.op.Offset < e.zeroedUpTo && e.zeroedUpTo <= sync.Offset {
			e.op = &Op{Kind: OpTruncate, Inode: sync.Inode, Offset: e.zeroedUpTo}
		}
	}
}

// cachedWrite is data that an operation has left in the disk's cache.
type cachedWrite struct {
	*effect
	by int
}

// cacheOverwrites takes the overwrites out of what sync or syncfs covers. XFS writes them to
// the disk, but flushes its cache only if it also has metadata to log.
func (d *device) cacheOverwrites(effects []*effect) (durable []*effect) {
	for _, e := range slices.Backward(effects) { // in program order
		isAppend := e.sizeBefore != nil && e.sizeBefore.Op == e.Op
		f := d.dirty[e.op.Inode]
		switch {
		case !e.storesData() || e.allocates || isAppend || f.lastTruncate != nil && f.lastTruncate.Op >= e.Op:
			durable = append(durable, e)
		case !e.onDisk:
			e.onDisk = true
			d.cached = append(d.cached, cachedWrite{e, d.point})
		}
	}
	return durable
}

// flushCache persists the data that was in the disk's cache before an operation.
func (d *device) flushCache(op int) {
	for len(d.cached) > 0 && d.cached[0].by < op {
		e := d.cached[0].effect
		d.cached = d.cached[1:]
		if !e.settled && (d.model == POSIX || d.isInPlace(e)) {
			d.settle([]*effect{e})
		}
	}
}

// covered selects the effects that a sync persists, among those from before it began.
// A ranged sync persists its range, and as much of the file's size as that needs.
func (d *device) covered(effects []*effect, sync *Op, began int) (selected []*effect) {
	truncatedTo := map[InodeID]int64{}
	for _, e := range slices.Backward(effects) {
		if e.settled || e.Op >= began {
			continue
		}
		limit, truncated := truncatedTo[e.op.Inode]
		if !truncated {
			limit = math.MaxInt64
		}
		var persists bool
		switch {
		case e.onlyTime:
			persists = sync.Length == 0 && !sync.DataOnly
		case e.storesData():
			persists = e.isWithin(sync) && !e.abandoned || e.end > limit // truncated data must not come back
		case e.op.Kind == OpTruncate && d.isGrowthBeyond(e, sync):
		case e.op.Kind == OpTruncate:
			persists, truncatedTo[e.op.Inode] = true, min(limit, e.op.Offset)
		case e.grows && d.OldRules:
			persists = sync.Length == 0 || e.oldSize-e.oldSize%d.sectorSize() < sync.Offset+sync.Length
		case e.grows:
			// ext4 does not persist a size that comes from an unsynced write to a later block, even if
			// the range is beyond the old end of the file.
			end := sync.Offset + sync.Length
			persists = sync.Length == 0 || e.oldSize < end && e.op.Offset < roundUp(end, d.blockSize())
		case d.OldRules:
			persists = sync.Length == 0
		default:
			// ext4's fdatasync commits the creation of the file, but no later change of its names.
			persists = !sync.DataOnly || e.op.Kind == OpCreate || e.op.changesNames() && d.durable.IsDir(sync.Inode)
		}
		if persists {
			selected = append(selected, e)
		}
	}
	return selected
}

// isGrowthBeyond reports whether an effect is a growth from resizeAlone that a ranged sync does not need.
func (d *device) isGrowthBeyond(e *effect, sync *Op) bool {
	if sync.Length == 0 || d.BeforeFormat4 {
		return false
	}

	end, cause := sync.Offset+sync.Length, &d.Ops[e.Op]
	blocksEnd := roundUp(end, d.blockSize())
	if end <= e.oldSize || cause.Kind == OpWrite && cause.Offset >= blocksEnd {
		return true
	}

	// If the write goes on beyond the synced blocks, the file can end with those.
	return cause.Kind == OpWrite && e.op.Offset > blocksEnd && e.op.firstTruncatesTo == 0 && !d.BeforeFormat6
}

// settle applies effects, and all that they need, to the durable state.
func (d *device) settle(effects []*effect) {
	for _, e := range effects {
		e.settled = true
	}
	for i := 0; i < len(effects); i++ {
		for _, needed := range effects[i].needs {
			if !needed.settled {
				needed.settled, effects = true, append(effects, needed)
			}
		}
		effects[i].needs = nil
	}
	for _, e := range effects {
		d.retire(e.touch)
		e.retireSkipped()
		e.retireShortcuts()
	}
	slices.SortFunc(effects, func(a, b *effect) int { return cmp.Compare(a.position, b.position) })
	if !d.OldRules {
		effects = d.pinEarlyData(effects)
	}
	applyAll(d.durable, effects)
	d.settled += len(effects)
}

// pinEarlyData takes those writes out of the newly settled effects that a pending change of
// size could affect. Applied now, they would be dropped beyond the durable end of the file.
func (d *device) pinEarlyData(effects []*effect) []*effect {
	return slices.DeleteFunc(effects, func(e *effect) bool {
		f := d.dirty[e.op.Inode]
		if f == nil || e.sizeBefore == nil || e.sizeBefore.settled || roundUp(e.end, d.sectorSize()) <= f.minSize {
			return false
		}
		e.settled, e.pinned = false, true
		return true
	})
}

// compact removes settled effects from d.pending, and writes to files that no image
// contains any more.
func (d *device) compact() {
	if d.settled == 0 {
		return
	}
	mayGetName := map[InodeID]bool{}
	for _, e := range d.pending {
		if !e.settled && e.op.To.Dir != 0 {
			mayGetName[e.op.Inode], mayGetName[e.op.Exchanged] = true, true
		}
	}
	var last *Op
	var isGone bool
	d.pending = slices.DeleteFunc(d.pending, func(e *effect) bool {
		if o := e.op; !e.settled && o.Kind == OpWrite && !e.barrier {
			if o != last {
				last, isGone = o, !mayGetName[o.Inode] && !d.unnamed[o.Inode] && d.durable.Inode(o.Inode).Links == 0
			}
			e.settled = isGone
		}
		return e.settled
	})
	for i, e := range d.pending {
		e.position = i
	}
	d.settled = 0
}
