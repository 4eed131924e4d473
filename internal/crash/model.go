package crash

import "slices"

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

const ext4BlockSize = 4096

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
	oldSize     int64     // of a growth
	needs       []*effect // it can persist only if these do
	position    int       // in device.pending
	format1Part int32     // Part as saved files of format 1 count it
	grows       bool      // of a write: it stores nothing, and sets the file's size to end
	abandoned   bool      // a failed sync marked it clean, so later syncs skip it
	settled     bool      // durable, or no longer visible in any image
}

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
	lastWrite                           map[int64]*effect // by sector number
}

// device replays a recording under a model. At each point, a crash image is the
// durable state plus a subset of the pending effects that includes all they need.
type device struct {
	*Recording
	model   Model
	point   int // number of operations replayed
	durable *State
	pending []*effect // in program order
	settled int       // number of effects in pending that compact will remove
	acked   []string

	dirty       map[InodeID]*dirtyInode
	unnamed     map[InodeID]bool // created without a name, and not yet linked
	lastChange  map[Entry]*effect
	lastJournal *effect // ext4's last directory operation, truncation or chmod
}

// newDevice returns a device that has replayed the setup and the operations before point.
func newDevice(r *Recording, model Model, point int) *device {
	d := &device{Recording: r, model: model, point: r.SetupOps,
		dirty: map[InodeID]*dirtyInode{}, unnamed: map[InodeID]bool{}, lastChange: map[Entry]*effect{}}
	d.durable, d.acked = r.afterSetup()
	d.advance(point)
	return d
}

func (d *device) advance(point int) {
	for ; d.point < point; d.point++ {
		o := &d.Ops[d.point]
		if o.Kind == OpCreate {
			d.durable.allocate(o.Attributes)
		}
		switch {
		case o.Kind == OpAck:
			d.acked = append(d.acked, string(o.Data))
		case d.model == Kill:
			d.durable.apply(o)
		case o.Kind == OpSync:
			d.sync(o)
		case o.Kind == OpWrite && d.model == Ext4:
			d.writeExt4(o)
		case o.Kind == OpWrite:
			d.writePOSIX(o)
		case o.Kind == OpTruncate:
			d.truncate(o)
		case o.Kind == OpChmod:
			f := d.inode(o.Inode)
			f.lastChmod = d.journal(d.newEffect(f, 0, 0).after(f.lastChmod))
		case o.changesNames():
			d.changeNames(o)
		default:
			d.unnamed[o.Inode] = true
		}
		if d.settled > 1000+len(d.pending)/2 {
			d.compact()
		}
	}
	d.compact()
}

// newEffect appends a pending effect of the current operation, which a sync of f covers.
func (d *device) newEffect(f *dirtyInode, start, end int64) *effect {
	e := &effect{EffectID: EffectID{Op: d.point}, op: &d.Ops[d.point], start: start, end: end, position: len(d.pending)}
	if n := len(d.pending); n > 0 && d.pending[n-1].Op == e.Op {
		e.Part = d.pending[n-1].Part + 1
	}
	e.format1Part = int32(e.Part)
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

// journal orders e after ext4's earlier metadata changes.
func (d *device) journal(e *effect) *effect {
	if d.model == Ext4 {
		d.lastJournal = e.after(d.lastJournal)
	}
	return e
}

func (f *dirtyInode) resize(e *effect, size int64) {
	f.lastResize, f.size, f.minSize, f.maxSize = e.after(f.lastResize), size, min(f.minSize, size), max(f.maxSize, size)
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
	for at := range split(start, end, sector) {
		f.lastWrite[at/sector] = e.after(f.lastWrite[at/sector])
	}
	return e
}

func (d *device) writePOSIX(o *Op) {
	f := d.inode(o.Inode)
	for start, end := range split(o.Offset, o.end(), d.sectorSize()) {
		beyondEnd := start >= f.maxSize
		if end > f.size {
			d.grow(f, end)
		}
		if e := d.store(f, start, end); beyondEnd {
			e.after(f.lastResize) // without it the data is invisible
		}
	}
}

// writeExt4 lets the size persist without the data. The size of an append within an
// allocated block is journaled at once. A new block is allocated as an unwritten
// extent (dioread_nolock), which reads as zeros until all of its data is on disk.
func (d *device) writeExt4(o *Op) {
	f, sector := d.inode(o.Inode), d.sectorSize()
	oldSize, block := f.size, max(ext4BlockSize, sector)
	var overwritten, appended int32 // format 1 counted overwritten sectors, then appended blocks
	for range split(o.Offset, min(o.end(), oldSize), sector) {
		appended++
	}
	for blockStart, blockEnd := range split(o.Offset, o.end(), block) {
		unit := sector
		if blockStart-blockStart%block >= oldSize {
			unit = block
		}
		if blockEnd > oldSize {
			d.grow(f, blockEnd).after(d.lastJournal).format1Part = appended
		}
		for start, end := range split(blockStart, blockEnd, unit) {
			e := d.store(f, start, end)
			if start < oldSize {
				e.format1Part, overwritten = overwritten, overwritten+1
			} else {
				e.after(f.lastResize).format1Part = appended
			}
			if end > f.minSize {
				e.after(f.lastTruncate) // the block was freed or did not exist before it
			}
		}
		if blockEnd > oldSize {
			appended++
		}
	}
}

func (d *device) truncate(o *Op) {
	f := d.inode(o.Inode)
	e := d.journal(d.newEffect(f, 0, 0))
	if d.model == Ext4 && o.Offset < f.size {
		for sector, write := range f.lastWrite {
			if (sector+1)*d.sectorSize() > o.Offset { // so that truncated data cannot come back
				e.after(write)
				delete(f.lastWrite, sector)
			}
		}
	}
	f.resize(e, o.Offset)
	f.lastTruncate = e
}

func (d *device) changeNames(o *Op) {
	e := d.journal(d.newEffect(d.inode(max(o.From.Dir, o.To.Dir)), 0, 0))
	if other := min(o.From.Dir, o.To.Dir); other != 0 && o.From.Dir != o.To.Dir {
		d.inode(other).effects = append(d.inode(other).effects, e)
	}
	if d.model == Ext4 {
		f := d.inode(o.Inode)
		f.effects = append(f.effects, e)
		if o.Kind != OpCreate && o.Exchanged == 0 && d.exists(o.To) {
			e.after(f.lastResize) // auto_da_alloc starts the writeback, but does not wait for it
		}
	}
	for _, name := range []Entry{o.From, o.To} {
		if name.Dir != 0 {
			d.lastChange[name] = e.after(d.lastChange[name])
		}
	}
	delete(d.unnamed, o.Inode)
}

// exists reports whether the running workload sees an entry.
func (d *device) exists(name Entry) bool {
	if last := d.lastChange[name]; last != nil {
		return last.op.To == name || last.op.Exchanged != 0
	}
	return name.Dir != 0 && d.durable.Lookup(name) != 0
}

// loss says for each pending effect whether a crash lost it.
type loss []bool

// blocks reports whether an effect needs one that is lost.
func (l loss) blocks(e *effect) bool {
	return slices.ContainsFunc(e.needs, func(needed *effect) bool { return !needed.settled && l[needed.position] })
}

// lose returns the loss of the chosen effects and of all that need them.
func (d *device) lose(chosen func(*effect) bool) loss {
	lost := make(loss, len(d.pending))
	for i, e := range d.pending {
		lost[i] = lost.blocks(e) || chosen(e)
	}
	return lost
}

// losses yields every possible loss, starting with none.
func (d *device) losses(yield func(loss) bool) {
	for lost := make(loss, len(d.pending)); yield(lost); {
		last := len(lost) - 1
		for last >= 0 && lost[last] {
			last--
		}
		if last < 0 {
			return
		}
		lost = d.lose(func(e *effect) bool { return e.position == last || e.position < last && lost[e.position] })
	}
}

// build returns the state after a crash. Names come first, so that writes to files
// without a name can be skipped.
func (d *device) build(lost loss) *State {
	s := d.durable.Clone()
	var content []*effect
	for i, e := range d.pending {
		if !lost[i] && e.op.changesNames() {
			s.apply(e.op)
		}
	}
	for i, e := range d.pending {
		if !lost[i] && !e.op.changesNames() && s.Inode(e.op.Inode).Links > 0 {
			content = append(content, e)
		}
	}
	applyAll(s, content)
	return s
}

// applyAll applies effects in order. For each write it sets the size once, and merges
// adjacent sectors.
func applyAll(s *State, effects []*effect) {
	for len(effects) > 0 {
		o, n, size := effects[0].op, 0, int64(0)
		for ; n < len(effects) && effects[n].op == o; n++ {
			if effects[n].grows {
				size = effects[n].end
			}
		}
		if o.Kind != OpWrite {
			s.apply(o)
		} else if size > 0 {
			s.resize(o.Inode, size)
		}
		var run Range
		for _, e := range effects[:n] {
			if e.storesData() && e.start == run.End {
				run.End = e.end
			} else if e.storesData() {
				s.writePart(o, run)
				run = Range{e.start, e.end}
			}
		}
		s.writePart(o, run)
		effects = effects[n:]
	}
}

func (s *State) writePart(o *Op, part Range) {
	if part.End > part.Start {
		s.write(o.Inode, part.Start, o.Data[part.Start-o.Offset:part.End-o.Offset])
	}
}
