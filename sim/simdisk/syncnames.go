package simdisk

import "slices"

// SyncNamesTo is SyncDirTo for only the operations on names that match, such as those of
// one directory of a tree that is stored under flat names. Earlier operations that these
// depend on persist too: a renamed file must have been created, and its new name vacated.
func (d *Disk) SyncNamesTo(cut uint64, match func(name string) bool) error {
	d.checkDirCut(cut)
	if d.orderedNames {
		return d.SyncDirTo(cut)
	}
	lost := d.stats.Struck[LostSync]
	if err := d.SyncDirTo(0); err != nil || d.stats.Struck[LostSync] != lost { // counts the sync and draws its faults
		return err
	}
	covered, needed := map[uint64]bool{}, map[string]bool{}
	for _, op := range slices.Backward(d.ops) {
		names := []string{op.name}
		if op.kind == opRename {
			names = append(names, op.to)
		}
		if op.number <= cut && slices.ContainsFunc(names, func(name string) bool { return needed[name] || match(name) }) {
			covered[op.number] = true
			for _, name := range names {
				needed[name] = true
			}
		}
	}
	for i := range d.ops {
		if op := &d.ops[i]; covered[op.number] {
			d.applyOp(op)
			d.unref(op.file)
		}
	}
	d.ops = slices.DeleteFunc(d.ops, func(op nameOp) bool { return covered[op.number] })
	return nil
}
