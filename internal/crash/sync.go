package crash

import (
	"cmp"
	"math"
	"slices"
)

// sync makes the effects that a sync covers durable, with all that they need.
func (d *device) sync(o *Op) {
	began := d.point - o.Overlap
	switch {
	case o.Failed:
		// Linux marks the pages clean although it did not write them.
		for _, e := range d.inode(o.Inode).effects {
			e.abandoned = e.abandoned || e.isWithin(o)
		}
	case o.Inode == 0:
		d.settle(d.covered(d.pending, o, began))
	case d.model == Ext4 && d.durable.IsDir(o.Inode):
		// The sync of any directory commits the whole journal.
		d.settle(d.journalBefore(began))
	default:
		d.settle(d.covered(d.inode(o.Inode).effects, o, began))
	}
	if f := d.dirty[o.Inode]; f != nil {
		if f.effects = slices.DeleteFunc(f.effects, func(e *effect) bool { return e.settled }); len(f.effects) == 0 {
			delete(d.dirty, o.Inode)
		}
	}
}

// journalBefore returns ext4's last pending metadata change before an operation, if any.
func (d *device) journalBefore(op int) []*effect {
	if d.lastJournal == nil || d.lastJournal.settled {
		return nil
	} else if d.lastJournal.Op < op {
		return []*effect{d.lastJournal}
	}
	for _, e := range slices.Backward(d.pending) {
		if e.Op < op && e.op.Kind != OpWrite && !e.settled {
			return []*effect{e}
		}
	}
	return nil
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
		case e.storesData():
			persists = e.isWithin(sync) && !e.abandoned || e.end > limit // truncated data must not come back
		case e.op.Kind == OpTruncate:
			persists, truncatedTo[e.op.Inode] = true, min(limit, e.op.Offset)
		case e.grows:
			persists = sync.Length == 0 || e.oldSize-e.oldSize%d.sectorSize() < sync.Offset+sync.Length
		default:
			persists = sync.Length == 0
		}
		if persists {
			selected = append(selected, e)
		}
	}
	return selected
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
	slices.SortFunc(effects, func(a, b *effect) int { return cmp.Compare(a.position, b.position) })
	applyAll(d.durable, effects)
	d.settled += len(effects)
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
		if o := e.op; !e.settled && o.Kind == OpWrite {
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
