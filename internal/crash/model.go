package crash

import (
	"math"
	"slices"
)

// Model names the rules for what a crash can lose. Package crashtest documents them.
type Model string

const (
	Kill  Model = "kill"
	Ext4  Model = "ext4"
	POSIX Model = "posix"
)

// Models is ordered: each allows all images of those before it.
var Models = []Model{Kill, Ext4, POSIX}

// UpTo returns the models from the mildest one to m.
func (m Model) UpTo() []Model { return slices.Clip(Models[:slices.Index(Models, m)+1]) }

// EffectID identifies an effect within a recording and a model.
type EffectID struct {
	Op   int `json:"op"` // index in the recording
	Part int `json:"part"`
}

// effect is a part of an operation that persists atomically.
type effect struct {
	EffectID
	op          *Op
	start, end  int64     // of a write: the range of the file that it stores
	oldSize     int64     // of a growth, also one from device.resizeAlone
	sizeBefore  *effect   // of data: the last change of its file's size before it
	previous    *effect   // of a rename: the change of its new name before it
	touch       *effect   // of a write: the change of its file's time, with which it is lost; see device.touch
	skipped     *effect   // of a rename: see device.replaceRenamedFile
	shortcuts   []*effect // of a rename: see device.shortcutRenames
	zeroedUpTo  int64     // of a truncation: the end of the zeros that it writes in place
	needs       []*effect // it can persist only if these do
	position    int       // in device.pending
	format1Part int32     // Part as saved files of format 1 count it
	grows       bool      // of a write: it stores nothing, and sets the file's size to end
	onlyTime    bool      // of a write: it stores nothing, and sets the file's modification time
	journaled   bool      // ext4 orders it in its journal
	barrier     bool      // it changes nothing, and persists whenever all that it needs does; see device.writeback
	allocates   bool      // of data: its block is new, so the file's metadata has to say that it was written
	started     bool      // its writeback has been started
	onDisk      bool      // its writeback has finished
	pinned      bool      // durable, but it has to be applied after a change of size that is not
	abandoned   bool      // a failed sync marked it clean, so later syncs skip it
	settled     bool      // durable, or no longer visible in any image
}

// canBeLost reports whether a crash can lose the effect although all that it needs persists.
func (e *effect) canBeLost() bool { return !e.barrier && !e.pinned }

func (e *effect) storesData() bool { return e.end > e.start }

// isWithin reports whether a sync's range overlaps the effect's data.
func (e *effect) isWithin(sync *Op) bool {
	return e.storesData() && (sync.Length == 0 || e.start < sync.Offset+sync.Length && e.end > sync.Offset)
}

// after adds dependencies.
func (e *effect) after(others ...*effect) *effect {
	for _, other := range others {
		if other != nil && !other.settled && (len(e.needs) == 0 || e.needs[len(e.needs)-1] != other) {
			e.needs = append(e.needs, other)
		}
	}
	return e
}

// dirtyInode tracks the changes to a file or directory since its last complete sync.
type dirtyInode struct {
	effects                             []*effect // what a sync covers, in program order
	size, minSize, maxSize              int64
	lastResize, lastTruncate, lastChmod *effect
	partialSizes                        []*effect // see device.growPartly
	lastTouch, lastShrink               *effect
	bareSizes                           []*effect         // see device.resizeAlone
	lastWrite                           map[int64]*effect // by sector number
}

// device replays a recording under a model. At each point, a crash image is the
// durable state plus a subset of the pending effects that includes all they need.
type device struct {
	*Recording
	model   Model
	point   int // number of operations replayed
	parts   int // number of effects of the current operation so far
	durable *State
	pending []*effect // in program order
	settled int       // number of effects in pending that compact will remove
	acked   []string

	dirty       map[InodeID]*dirtyInode
	unnamed     map[InodeID]bool // created without a name, and not yet linked
	lastChange  map[Entry]*effect
	renames     map[InodeID][]*effect // under POSIX: those that take a name from the inode, and may be pending
	everSynced  map[InodeID]bool
	extents     map[InodeID]*extents
	lastJournal *effect       // ext4's last directory operation, truncation, chmod or barrier
	cached      []cachedWrite // in the order in which they reached the disk
	interrupted dirtyInode    // under Kill: the effects of the current write

	laggingTimes []*effect // see noteLaggingTime
}

// newDevice returns a device that has replayed the setup and the operations before point.
func newDevice(r *Recording, model Model, point int) *device {
	d := &device{Recording: r, model: model, point: r.SetupOps,
		dirty: map[InodeID]*dirtyInode{}, unnamed: map[InodeID]bool{}, lastChange: map[Entry]*effect{}}
	d.everSynced = map[InodeID]bool{}
	d.renames, d.extents = map[InodeID][]*effect{}, map[InodeID]*extents{}
	d.durable, d.acked = r.afterSetup()
	d.advance(point)
	return d
}

func (d *device) advance(point int) {
	for d.point < point {
		d.step()
	}
	d.compact()
}

// step replays one operation.
func (d *device) step() {
	if d.model == Kill {
		d.finishWrite()
	} else {
		for _, id := range d.addedSyncs[d.point] {
			d.sync(&Op{Kind: OpSync, Inode: id})
		}
	}
	o := &d.Ops[d.point]
	d.parts = 0
	if o.Kind == OpCreate {
		d.durable.allocate(o.Attributes)
	}
	if o.Kind == OpWrite && len(o.Data) > 0 || o.Kind == OpTruncate || o.Kind == OpSetTime {
		d.changeTime(o)
	}
	switch {
	case o.Kind == OpAck:
		d.acked = append(d.acked, string(o.Data))
	case d.model == Kill:
		d.replayUntilKill(o)
	case o.Durable:
		d.applyDurable(o)
	case o.Kind == OpSync:
		d.sync(o)
	case o.Kind == OpWriteback:
		d.writeback(o)
	case o.Kind == OpWrite && o.Atomic:
		d.writeAtomic(o)
	case o.Kind == OpWrite && d.model == Ext4:
		d.writeExt4(o)
		d.growToDirectWrite(o)
	case o.Kind == OpWrite:
		d.writePOSIX(o)
		d.growToDirectWrite(o)
	case o.Kind == OpTruncate:
		d.truncate(o)
	case o.changesAttributes():
		f := d.inode(o.Inode)
		f.lastChmod = d.journal(d.newEffect(f, 0, 0).after(f.lastChmod))
	case o.changesNames():
		d.changeNames(o)
	default:
		d.unnamed[o.Inode] = true
	}
	d.point++
	if d.settled > 1000+len(d.pending)/2 {
		d.compact()
	}
}

// applyDurable replays an operation with Op.Durable. Its file has no pending data.
func (d *device) applyDurable(o *Op) {
	d.durable.apply(o)
	d.everSynced[o.Inode] = true
	if f := d.dirty[o.Inode]; f != nil && (o.Kind == OpWrite || o.Kind == OpTruncate) {
		size := d.durable.Inode(o.Inode).Size
		f.size, f.minSize, f.maxSize = size, size, size
	}
}

// newEffect appends a pending effect of the current operation, which a sync of f covers.
func (d *device) newEffect(f *dirtyInode, start, end int64) *effect {
	e := d.optionalEffect(f, d.parts)
	e.start, e.end = start, end
	d.parts++
	return e
}

// optionalEffect is newEffect for an effect that an earlier sync would make unnecessary. Its
// part is negative, so that the others have the same numbers with and without that sync.
func (d *device) optionalEffect(f *dirtyInode, part int) *effect {
	e := &effect{EffectID: EffectID{d.point, part}, op: &d.Ops[d.point], position: len(d.pending), format1Part: int32(part)}
	if f.lastTouch != nil && f.lastTouch.Op == d.point {
		e.touch = f.lastTouch
	}
	d.pending, f.effects = append(d.pending, e), append(f.effects, e)
	return e
}

func (d *device) inode(id InodeID) *dirtyInode {
	if d.dirty[id] == nil {
		size := d.durable.Inode(id).Size
		d.dirty[id] = &dirtyInode{size: size, minSize: size, maxSize: size, lastWrite: map[int64]*effect{}}
	}
	return d.dirty[id]
}

func (f *dirtyInode) resize(e *effect, size int64) {
	f.lastResize = e.after(f.lastResize).after(f.bareSizes...)
	f.size, f.minSize, f.maxSize = size, min(f.minSize, size), max(f.maxSize, size)
}

// grow adds the effect that extends a file for a write.
func (d *device) grow(f *dirtyInode, size int64) *effect {
	e := d.newEffect(f, size, size)
	e.grows, e.oldSize = true, f.size
	f.resize(e, size)
	return e
}

// store adds an effect that writes data, after the earlier writes to its sectors.
func (d *device) store(f *dirtyInode, start, end int64) *effect {
	e, sector := d.newEffect(f, start, end), d.sectorSize()
	e.sizeBefore = f.lastResize
	for at := range split(start, end, sector) {
		f.lastWrite[at/sector] = e.after(f.lastWrite[at/sector])
	}
	return e
}

// blockSize is the unit in which file systems allocate space and write back data.
func (d *device) blockSize() int64 { return max(ext4BlockSize, d.sectorSize()) }

func roundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }

// growPartly handles a dirty block that lies before an unsynced extension of its file. If the
// block is written back first, the file grows only to the end of that block.
func (d *device) growPartly(f *dirtyInode, offset int64) {
	block := d.blockSize()
	start := offset - offset%block
	d.addPartialSize(f, -1-int(start/block), start, start+block)
}

// growToDirectWrite handles an O_DIRECT write that ends before an unsynced extension of its file.
// The write does not wait for that extension, so on ext4 the file can end where the write does.
func (d *device) growToDirectWrite(o *Op) {
	const part = math.MinInt32 + 2 // resizeAlone uses the numbers around it
	if f := d.inode(o.Inode); o.Direct && o.end() > f.minSize && !d.BeforeFormat4 {
		d.addPartialSize(f, part, o.Offset, o.end())
	}
}

// addPartialSize lets a file end with a range that lies before its unsynced extension, if it has one.
func (d *device) addPartialSize(f *dirtyInode, part int, start, end int64) {
	if last := f.lastResize; last == nil || last.settled || !last.grows || end >= f.size {
		return
	}
	e := d.optionalEffect(f, part).after(f.lastTruncate, d.lastJournal)
	e.grows, e.oldSize, e.start, e.end = true, start, end, end
	f.partialSizes = append(f.partialSizes, e)
}

// resizeAlone precedes the growth of a file whose truncation is pending. On XFS and btrfs the new size
// can persist while the data that the truncation removed is still there: all of it, or that of its
// last block. The caller makes the result f.bareSizes, after the growth.
func (d *device) resizeAlone(f *dirtyInode, id InodeID, size int64) []*effect {
	const part = math.MinInt32 // growPartly uses the numbers from -1 down
	shrink := f.lastShrink
	if d.model != POSIX || d.OldRules || size <= f.size || shrink == nil || shrink.settled {
		return nil
	}

	var effects []*effect
	add := func(part int, size, keptUpTo int64) {
		e := d.optionalEffect(f, part)
		e.op = &Op{Kind: OpTruncate, Inode: id, Offset: size, firstTruncatesTo: keptUpTo}
		e.oldSize = f.size
		effects = append(effects, e)
	}

	if f.lastResize == shrink && shrink.op.Offset < shrink.zeroedUpTo {
		// The first block of a write can be written back alone, and the file then ends with it.
		if end := roundUp(d.Ops[d.point].Offset+1, d.blockSize()); shrink.zeroedUpTo < end && end < size && !d.BeforeFormat4 {
			add(part+3, end, shrink.zeroedUpTo)
		}
		add(part+1, size, shrink.zeroedUpTo)
	}
	add(part, size, 0)
	return effects
}

func (d *device) writePOSIX(o *Op) {
	f, sector := d.inode(o.Inode), d.sectorSize()
	extents, oldSize := d.extentsOf(o.Inode, f.size), f.size
	bareSizes := d.resizeAlone(f, o.Inode, o.end())
	for blockStart, blockEnd := range split(o.Offset, o.end(), d.blockSize()) {
		fillsHole := extents.fill(blockStart, blockEnd, d.point) && !d.OldRules
		if fillsHole {
			d.growPartly(f, blockStart)
		}
		for start, end := range split(blockStart, blockEnd, sector) {
			beyondEnd := start-start%sector >= f.maxSize || d.OldRules && start >= f.maxSize
			if end > f.size {
				d.grow(f, end)
			}
			e := d.store(f, start, end)
			e.allocates = fillsHole
			if beyondEnd && bareSizes == nil {
				e.after(f.lastResize) // without it the data is invisible
			}
		}
	}
	if oldSize%d.blockSize() != 0 && o.Offset >= roundUp(oldSize, d.blockSize()) && !d.OldRules {
		d.growPartly(f, oldSize) // XFS zeroes the rest of the old last block, and writes it back
	}
	if bareSizes != nil {
		f.bareSizes = bareSizes
	}
}

func (d *device) truncate(o *Op) {
	f, sector := d.inode(o.Inode), d.sectorSize()
	keptBlocksEnd := roundUp(o.Offset, d.blockSize())
	if d.OldRules {
		keptBlocksEnd = 0
	}
	// The rest of the last block is zeroed in place, which can persist before the new size does.
	if end := min(keptBlocksEnd, f.size); o.Offset < end {
		zeros := &Op{Kind: OpWrite, Inode: o.Inode, Offset: o.Offset, Data: make([]byte, end-o.Offset)}
		for start, end := range split(o.Offset, end, sector) {
			d.store(f, start, end).op = zeros
		}
	}
	bareSizes := d.resizeAlone(f, o.Inode, o.Offset)
	e := d.journal(d.newEffect(f, 0, 0)).after(f.partialSizes...)
	e.zeroedUpTo = min(keptBlocksEnd, f.size)
	if d.model == Ext4 && o.Offset < f.size {
		// The truncation waits for the zeros in its last block only if that block is on the disk.
		waitsFrom := o.Offset
		if !d.OldRules && !d.isAllocated(o.Inode, o.Offset) {
			waitsFrom = keptBlocksEnd
		}
		for number, write := range f.lastWrite {
			if (number+1)*sector <= waitsFrom {
				continue
			}
			e.after(write) // so that truncated data cannot come back
			if number*sector >= keptBlocksEnd || d.OldRules {
				delete(f.lastWrite, number)
			}
		}
	}
	d.extentsOf(o.Inode, f.size).truncate(f.size, o.Offset)
	shrinks := o.Offset < f.size
	f.resize(e, o.Offset)
	f.lastTruncate, f.partialSizes = e, nil
	if shrinks {
		f.lastShrink = e
	} else if bareSizes != nil {
		f.bareSizes = bareSizes
	}
}
