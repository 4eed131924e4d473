package crash

import (
	"math"
	"slices"
)

// changeNames replays a creation, link, removal or rename.
func (d *device) changeNames(o *Op) {
	delete(d.unnamed, o.Inode)
	if d.model == POSIX && o.Kind == OpRename && o.Exchanged == 0 && !d.OldRules && !d.durable.IsDir(o.Inode) {
		d.renamePOSIX(o)
		return
	}
	if d.model == POSIX && o.Kind == OpRemove && !d.BeforeFormat4 {
		d.removeRenamedFile(o)
	}
	replaces := o.Kind != OpCreate && o.Exchanged == 0 && d.lookup(o.To) != 0
	e := d.journal(d.changeEntries(o))
	if d.model != Ext4 {
		return
	}
	f := d.inode(o.Inode)
	f.effects = append(f.effects, e)

	// auto_da_alloc starts the writeback, but does not wait for it. It skips a file that needs no new block.
	if replaces && !d.mayEndPreallocated(o.Inode, f.size) {
		e.after(f.lastResize)
	}
}

// changeEntries adds an effect that applies o, which may stand for a part of the current
// operation. A sync of either directory covers it.
func (d *device) changeEntries(o *Op) *effect {
	e := d.newEffect(d.inode(max(o.From.Dir, o.To.Dir)), 0, 0)
	e.op = o
	if other := min(o.From.Dir, o.To.Dir); other != 0 && o.From.Dir != o.To.Dir {
		d.inode(other).effects = append(d.inode(other).effects, e)
	}
	for _, name := range []Entry{o.From, o.To} {
		if name.Dir != 0 {
			d.lastChange[name] = e.after(d.lastChange[name])
		}
	}
	return e
}

// renamePOSIX divides the rename of a file as the log tree of btrfs does. Between directories, the
// new name can persist while the old one stays, and even without the change that made the old one.
//
// The old name never goes without the new one, because a rename is atomic. A sync of the old directory
// has to persist that removal, so it persists the new name too. realfs/known.txt has such a run on btrfs.
func (d *device) renamePOSIX(o *Op) {
	skipped := d.replaceRenamedFile(o)
	previous := d.lastChange[o.To]
	shortcut := d.shortcutRenames(o)
	var first, last *effect
	if o.From.Dir == o.To.Dir {
		first = d.changeEntries(o)
		last = first
	} else {
		first = d.changeEntries(&Op{Kind: OpLink, Inode: o.Inode, To: o.To, ToTime: o.ToTime})
		if d.BeforeFormat4 {
			first.after(d.lastChange[o.From])
		}
		last = d.changeEntries(&Op{Kind: OpRemove, Inode: o.Inode, From: o.From, FromTime: o.FromTime}).after(first)
	}
	if previous != nil && !previous.settled {
		first.previous = previous
	}
	first.skipped = skipped
	if shortcut != nil {
		first.shortcuts = append(first.shortcuts, shortcut)
	}
	d.renames[o.Inode] = append(slices.DeleteFunc(d.renames[o.Inode], isSettled), last)
}

// shortcutRenames handles the rename of a file whose previous rename is pending. On btrfs the file can
// go straight from its earlier name to its last one, so that the name between them keeps its old file.
func (d *device) shortcutRenames(o *Op) *effect {
	renames := d.renames[o.Inode]
	if len(renames) == 0 || d.BeforeFormat4 {
		return nil
	}
	earlier := renames[len(renames)-1]
	if earlier.settled || d.Ops[earlier.Op].To != o.From || earlier.op.From == o.To {
		return nil
	}

	// No sync of a directory forces the shortcut, because the two renames can persist instead.
	e := d.optionalEffect(&dirtyInode{}, math.MinInt32).after(d.lastChange[o.To])
	e.op = &Op{Kind: OpRename, Inode: o.Inode, From: earlier.op.From, To: o.To, ToTime: o.ToTime, ifStillThere: true, unlessNamed: o.From}
	earlier.shortcuts = append(earlier.shortcuts, e)
	return e
}

// retireShortcuts is called when a rename has become durable or was skipped. Its shortcuts
// could otherwise undo later changes of its names.
func (e *effect) retireShortcuts() {
	for _, shortcut := range e.shortcuts {
		shortcut.settled = true
	}
	e.shortcuts = nil
}

func isSettled(e *effect) bool { return e.settled }

// replaceRenamedFile handles a rename that replaces a file whose own renames are pending. btrfs logs
// the names of each file separately, so that file can lose or keep its earlier names whatever becomes
// of the renames. The result is the rename that o no longer needs, if any.
func (d *device) replaceRenamedFile(o *Op) (skipped *effect) {
	replaced := d.lookup(o.To)
	earlier := slices.DeleteFunc(d.renames[replaced], isSettled)
	delete(d.renames, replaced)
	for _, rename := range earlier {
		if rename.op.From == o.From { // o has to wait for it anyway
			continue
		}
		d.dropName(replaced, rename.op.From, -2-rename.Op)
		if rename == d.lastChange[o.To] && rename.op.Kind == OpRename {
			skipped, d.lastChange[o.To] = rename, rename.previous
		}
	}
	// While the file's old directory is unsynced, even its synced new name can vanish, unless the
	// file that replaces it has been synced.
	if n := len(earlier); n > 0 && earlier[n-1].op.Kind == OpRemove && !d.everSynced[o.Inode] {
		d.lastChange[o.To] = d.dropName(replaced, o.To, -1).after(d.lastChange[o.To])
	}
	return skipped
}

// removeRenamedFile handles the removal of a file whose renames are pending. As in replaceRenamedFile,
// it can lose its earlier names although the renames do not persist.
func (d *device) removeRenamedFile(o *Op) {
	for _, rename := range d.renames[o.Inode] {
		if !rename.settled && d.lookup(rename.op.From) != o.Inode { // otherwise the file has that name again
			d.dropName(o.Inode, rename.op.From, -2-rename.Op)
		}
	}
}

// dropName adds an effect that removes a name if it still belongs to a file.
func (d *device) dropName(file InodeID, name Entry, part int) *effect {
	e := d.optionalEffect(d.inode(name.Dir), part)
	e.op = &Op{Kind: OpRemove, Inode: file, From: name, ifStillThere: true}
	return e
}

// retireSkipped is called when a rename becomes durable. The renames that it skipped must no longer
// change its new name.
func (e *effect) retireSkipped() {
	for old := e.skipped; old != nil && !old.settled; old = old.skipped {
		old.op = &Op{Kind: OpRemove, Inode: old.op.Inode, From: old.op.From}
		old.retireShortcuts()
	}
	e.skipped, e.previous = nil, nil
}

// lookup returns the inode that the running workload sees under a name, or 0.
func (d *device) lookup(name Entry) InodeID {
	last := d.lastChange[name]
	switch {
	case name.Dir == 0:
		return 0
	case last == nil:
		return d.durable.Lookup(name)
	case last.op.To == name:
		return last.op.Inode
	}
	return last.op.Exchanged
}
