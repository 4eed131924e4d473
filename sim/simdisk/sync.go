package simdisk

import (
	"tornpage/engine/host"
	"tornpage/engine/invariant"
)

// SyncPoint is the cut of a sync that begins now: writes up to here are covered
// by it, later ones are not. What the file holds now is kept until a sync has
// ended, however often it is written meanwhile.
func (f *File) SyncPoint() Version {
	if n := len(f.points); n == 0 || f.points[n-1] < f.version {
		f.points = append(f.points, f.version)
	}
	return f.version
}

// wanted reports that a sync under way may persist what was current from one
// version until another.
func (f *File) wanted(from, until Version) bool {
	for _, p := range f.points {
		if from <= p && p < until {
			return true
		}
	}
	return false
}

// passed forgets the syncs that a cut covers.
func (f *File) passed(cut Version) {
	k := 0
	for k < len(f.points) && f.points[k] <= cut {
		k++
	}
	f.points = f.points[:copy(f.points, f.points[k:])]
}

// Sync is a sync that takes no time: SyncTo the present SyncPoint.
func (f *File) Sync() error { return f.SyncTo(f.version) }

// SyncTo ends a sync that began at a cut: what was written up to it, and the
// size as of then, survive power-off from now on. Until this call all of it is
// at risk, and later writes stay so. Take the cut (SyncPoint) and the time
// (SyncDone) when the sync begins, and call SyncTo when it ends.
//
// Error: host.ErrIO from the failed-sync fault, after which the sectors count as
// clean although they were never stored (rule D4).
func (f *File) SyncTo(cut Version) error {
	f.syncs++
	f.passed(cut)
	if f.gone {
		return f.fail("sync", -1, host.ErrIO)
	}
	f.checkHandle("sync")
	if cut < f.crashedAt || cut > f.version {
		invariant.Broken("D10", "sync of %q to version %d, but its versions since the last power-off are %d to %d", f.name, cut, f.crashedAt, f.version)
	}
	d := f.d
	d.stats.Syncs++
	if cut == f.version && !d.cfg.CopyOnWrite.IntentLog {
		f.forgetUnwritten()
	}
	if d.faults.active {
		if d.strikes(FailSync, f.id, f.syncs) {
			f.loseAll(cut)
			return f.fail("sync", -1, host.ErrIO)
		}
		if d.strikes(LostSync, f.id, f.syncs) {
			return nil
		}
	}
	f.settleSize(cut)
	if f.dirty.n > 0 {
		f.settleTo(cut)
	}
	if f.cut {
		f.cut = len(f.sizes) > 0
		f.trim()
	}
	if cut == f.version && f.synced != f.size {
		invariant.Broken("D3", "%q has %d bytes, but a sync of all its writes has persisted %d", f.name, f.size, f.synced)
	}
	return nil
}

// settleTo brings the dirty sectors down to a cut.
func (f *File) settleTo(cut Version) {
	p, g := &f.d.pool, &f.d.geo
	if cut < f.version {
		f.settlePart(cut)
		return
	}
	for i := f.dirty.head; i != 0; {
		q := &p.pendings[i]
		next := q.next
		c := f.chunks[q.sector>>g.chunkShift]
		s := q.sector & g.chunkMask
		c.dirty.unset(s)
		f.d.clearPending(c, s)
		p.freePending(i)
		i = next
	}
	f.dirty = list{}
}

// settlePart does so where some sectors were written after the cut.
func (f *File) settlePart(cut Version) {
	p, g := &f.d.pool, &f.d.geo
	for i := f.dirty.head; i != 0; {
		q := &p.pendings[i]
		next := q.next
		if q.cur <= cut {
			f.settle(f.chunks[q.sector>>g.chunkShift], q.sector&g.chunkMask)
		} else {
			q.narrow(p, cut)
		}
		i = next
	}
}

// narrow makes the newest old version up to a cut the persisted one.
func (q *pending) narrow(p *pool, cut Version) {
	v, n := q.newest, int32(1)
	for v != q.base && p.versions[v].from > cut {
		v = p.versions[v].older
		n++
	}
	if v != q.base {
		p.freeChain(p.versions[v].older, q.base)
		q.base, q.count = v, n
	}
}

// loseAll is a failed sync: dirty pages are marked clean without being stored.
func (f *File) loseAll(cut Version) {
	p, g := &f.d.pool, &f.d.geo
	for i := f.dirty.head; i != 0; {
		q := &p.pendings[i]
		next := q.next
		if q.cur <= cut {
			f.lose(f.chunks[q.sector>>g.chunkShift], q.sector&g.chunkMask)
		}
		i = next
	}
}
