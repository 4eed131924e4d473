package crash

import (
	"iter"
	"math"
	"slices"
)

// timeAhead is Inode.chosenTime of a file whose modification time has persisted without the write that set it.
const timeAhead = -1

// separateTimePart is the Part of the effects of setTimeSeparately.
const separateTimePart = math.MinInt32 + 5

// changeTime precedes the other effects of an operation that changes its file's modification time.
func (d *device) changeTime(o *Op) {
	if d.durable.separateTimes {
		d.setTimeSeparately(o)
	} else if d.model != Kill && !o.Durable {
		d.touch(o)
	}
}

// setTimeSeparately treats the time of a write or truncation like one that the program has set. It
// persists independently of the data, and fdatasync need not save it.
//
// That multiplies the number of images, although few checks look at times. So the search replays a
// recording in this way only for wrongTimes, and otherwise uses touch.
func (d *device) setTimeSeparately(o *Op) {
	if o.Kind == OpSetTime || o.ModTime == 0 {
		return
	}

	setTime := &Op{Kind: OpSetTime, Inode: o.Inode, Attributes: Attributes{ModTime: o.ModTime}}
	switch {
	case d.model == Kill && isWriteCall(o): // a kill can come between the time and the first page
		d.optionalEffect(&d.interrupted, separateTimePart).op = setTime
	case d.model == Kill || o.Durable:
		d.durable.apply(setTime)
	default:
		f := d.inode(o.Inode)
		f.lastChmod = d.journal(d.optionalEffect(f, separateTimePart).after(f.lastChmod))
		f.lastChmod.op = setTime
	}
}

func (e *effect) isSeparateTime() bool { return e.Part == separateTimePart }

// wrongTimes yields a few new images in which a file's modification time does not fit its data.
func (r *Recording) wrongTimes(model Model, limit int, seed uint64, seen imageSet) iter.Seq[Image] {
	hasTime := func(o Op) bool { return o.Kind == OpWrite && o.ModTime != 0 }
	if !slices.ContainsFunc(r.Ops[r.SetupOps:], hasTime) {
		return func(func(Image) bool) {}
	}

	rule := (*device).loseTimes
	if model == Kill {
		rule = (*device).killAfterTime
	}
	return r.representatives(Crash{Model: model, SeparateTimes: true}, limit, seed, seen, rule)
}

// killAfterTime is the lossRule of wrongTimes for a kill. A write sets the time, but stores nothing.
func (d *device) killAfterTime() func(*effect) bool {
	if len(d.interrupted.effects) == 0 {
		return nil
	}
	return func(e *effect) bool { return !e.isSeparateTime() }
}

// loseTimes is the lossRule of wrongTimes for a power failure. An overwrite loses only its time, so that neither
// size nor time shows the change. An acknowledgement loses all that is unsynced, if a time lags behind synced data.
func (d *device) loseTimes() func(*effect) bool {
	last := &d.Ops[d.point-1]
	if last.Kind == OpAck && d.hasLaggingTime() {
		return func(*effect) bool { return true }
	}
	if last.Kind != OpWrite || len(last.Data) == 0 {
		return nil
	}

	first := d.point - 1
	for first > d.SetupOps && d.Ops[first-1].Joined {
		first--
	}
	if resize := d.inode(last.Inode).lastResize; resize != nil && resize.Op >= first {
		return nil
	}
	return func(e *effect) bool { return e.Op >= first && e.isSeparateTime() }
}

// hasLaggingTime reports whether a sync has left the time of a file unsynced.
func (d *device) hasLaggingTime() bool {
	for n := len(d.laggingTimes); n > 0 && d.laggingTimes[n-1].settled; n-- {
		d.laggingTimes = d.laggingTimes[:n-1]
	}
	return len(d.laggingTimes) > 0
}

// noteLaggingTime follows a sync of a file that began before an operation.
func (d *device) noteLaggingTime(f *dirtyInode, began int) {
	last := f.lastChmod
	if last == nil || last.settled || !last.isSeparateTime() || last.Op >= began {
		return
	}
	d.laggingTimes = append(d.laggingTimes, last)

	// The last time needs the earlier ones, so later syncs can skip those. A log that only gets fdatasync has many.
	f.effects = slices.DeleteFunc(f.effects, func(e *effect) bool { return e.isSeparateTime() && e != last })
}

// lostOnlyTime reports whether all of an operation has persisted but its modification time.
func (img candidate) lostOnlyTime(index int) (isLost bool) {
	for i, e := range img.pending {
		if e.Op == index && img.lost[i] && !e.barrier {
			if !e.isSeparateTime() {
				return false
			}
			isLost = true
		}
	}
	return isLost
}

// tryWithoutSeparateTimes lets all times persist, so that a failure which needs no old time is reduced like any other.
func (r *reducer) tryWithoutSeparateTimes() {
	if c := r.crash(); c.SeparateTimes {
		c.SeparateTimes = false
		next := c.at(r.device)
		r.try(next.device, next.lost)
	}
}

// tryKillAfterTime adopts the kill that leaves only the time of the last write, if the failure has such a write.
func (r *reducer) tryKillAfterTime() {
	if r.model == Kill || !r.keptOnlyTime(r.point-1) || len(r.lostOps(r.lost)) != 1 {
		return
	}

	d := Crash{Model: Kill, SeparateTimes: true}.replay(r.Recording)
	d.advance(r.point)
	if chosen := d.killAfterTime(); chosen != nil {
		r.try(d, d.lose(chosen))
	}
}

// touch adds the effect that gives a file the modification time of the current write. File systems
// set that time before they copy the data, so it can persist alone.
//
// A file keeps only the effect of its latest write. The images with an earlier time are those of
// earlier crash points, and keeping them all would multiply the number of images.
func (d *device) touch(o *Op) {
	const part = math.MinInt32 + 4 // resizeAlone uses the numbers below it
	f := d.inode(o.Inode)
	d.retire(f.lastTouch)

	if o.Kind == OpWrite && o.ModTime != 0 && !d.BeforeFormat5 {
		f.lastTouch = d.optionalEffect(f, part)
		f.lastTouch.onlyTime = true
	}
}

// retire removes an effect of touch, which may be nil, once something else sets the file's time.
func (d *device) retire(touch *effect) {
	if touch != nil && !touch.settled {
		touch.settled = true
		d.settled++
	}
}

// noteTimeAhead makes a state distinct from the one with the same content and the old time.
func (s *State) noteTimeAhead(id InodeID) {
	n := s.Inode(id)
	n.chosenTime = timeAhead
	s.setInode(id, n)
}

// keptOnlyTime reports whether nothing of a write has persisted but its modification time.
func (img candidate) keptOnlyTime(index int) (isKept bool) {
	for i, e := range img.pending {
		if e.Op == index && !img.lost[i] && !e.barrier {
			if !e.onlyTime && !e.isSeparateTime() {
				return false
			}
			isKept = true
		}
	}
	return isKept
}
