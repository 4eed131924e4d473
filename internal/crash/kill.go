package crash

import (
	"iter"
	"strings"
)

// replayUntilKill replays an operation under Kill. Every completed call persists, so only the
// current one can have pending effects.
//
// Linux copies a write into the page cache in order, and stops at a page boundary if the process
// has been killed.
func (d *device) replayUntilKill(o *Op) {
	var previous *effect
	if len(d.interrupted.effects) > 0 {
		previous = d.interrupted.effects[0] // from setTimeSeparately
	}

	unit := int64(MaxFileSize)
	if d.canBeCutShort(o) {
		unit = d.killUnit()
	} else if previous == nil {
		d.durable.apply(o)
		return
	}

	for start, end := range split(o.Offset, o.end(), unit) {
		previous = d.newEffect(&d.interrupted, start, end).after(previous)
		previous.grows = true // if it ends beyond the file
	}
}

// killUnit returns the distance between the offsets at which a kill can end a write. The page cache
// decides it, so the disk's sectors do not matter.
func (d *device) killUnit() int64 {
	const kernelPageSize = 4096
	if d.BeforeFormat7 {
		return d.blockSize()
	}
	return kernelPageSize
}

// canBeCutShort reports whether an operation is a buffered write that crosses a page boundary.
func (d *device) canBeCutShort(o *Op) bool {
	crossesPage := o.end() > roundUp(o.Offset+1, d.killUnit())
	return isWriteCall(o) && crossesPage && !o.Direct && !o.Atomic && !d.BeforeFormat5
}

// isWriteCall reports whether an operation is one call of write, or of a relative such as pwritev.
func isWriteCall(o *Op) bool {
	// The recorder has found these changes by comparing the file, so they were not made by one write.
	isCompared := o.Joined || o.Call == "mmap" || o.Call == "fallocate" || strings.HasPrefix(o.Call, "ioctl")
	return o.Kind == OpWrite && !isCompared
}

// finishWrite completes the write that a kill could have cut short, before the next operation.
func (d *device) finishWrite() {
	if len(d.interrupted.effects) > 0 {
		d.settle(d.interrupted.effects)
		d.interrupted.effects = nil
	}
}

// cutWrites yields a few new images in which a kill stops a write at its first page boundary. Few
// small writes cross one, so a sample could miss them all, and then blame a power failure for a torn record.
func (r *Recording) cutWrites(_ Model, limit int, seed uint64, seen imageSet) iter.Seq[Image] {
	return r.representatives(Crash{Model: Kill}, limit, seed, seen, func(d *device) func(*effect) bool {
		if len(d.interrupted.effects) == 0 {
			return nil
		}
		return func(e *effect) bool { return e.Part > 0 }
	})
}
