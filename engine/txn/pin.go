package txn

import "slices"

// PinSnapshot makes the innermost savepoint, which is new, keep the present snapshot until it is closed.
// That serves a SQL statement which both reads and writes, in place of PostgreSQL's command IDs.
func (x *Xact) PinSnapshot() {
	x.Statement()
	x.snap.refs++
	x.t.taken++
	x.frames[len(x.frames)-1].pinned = x.snap
	x.EndStatement()
}

// WithPinnedSnapshot calls f under the snapshot that was pinned last, and hides from it what the
// transaction has written since. It reports false, without calling f, if none is pinned.
func (x *Xact) WithPinnedSnapshot(f func()) bool {
	for _, frame := range slices.Backward(x.frames) {
		if frame.pinned == nil {
			continue
		}

		own := x.snap
		x.snap, x.hiddenFrom = frame.pinned, frame.xid
		x.view.Set(x.snap)
		f()
		x.snap, x.hiddenFrom = own, 0
		x.view.Set(own)
		return true
	}
	return false
}

// HidesWrites reports whether the transaction has written something that it does not see now.
func (x *Xact) HidesWrites() bool { return x.hiddenFrom != 0 }

// Hides reports whether xid is one of the transaction's own that it does not see now.
func (x *Xact) Hides(xid uint32) bool { return x.HidesWrites() && xid >= x.hiddenFrom && x.Own(xid) }

// closeFrames keeps the outermost n frames.
func (x *Xact) closeFrames(n int) {
	for _, f := range x.frames[n:] {
		if f.pinned != nil {
			x.t.Give(f.pinned)
		}
	}
	x.frames = x.frames[:n]
}
