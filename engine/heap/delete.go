package heap

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Delete deletes the version at tid, whose row lock the caller holds.
func (h *Heap) Delete(x Xact, tid page.TID) (Result, error) { return h.mark(x, tid, deletion) }

// Strength is the kind of a row lock, from the weakest to the strongest.
type Strength uint8

// The strengths, as SELECT names them.
const (
	ForKeyShare Strength = iota
	ForShare
	ForNoKeyUpdate
	ForUpdate
	deletion // no lock: mark deletes the version
)

// lockBits say in a tuple's header how it is locked.
var lockBits = [...]page.Xmax{
	ForKeyShare:    {Infomask: page.XmaxLockOnly | page.XmaxKeyShare},
	ForShare:       {Infomask: page.XmaxLockOnly | page.XmaxKeyShare | page.XmaxExclusive},
	ForNoKeyUpdate: {Infomask: page.XmaxLockOnly | page.XmaxExclusive},
	ForUpdate:      {Infomask: page.XmaxLockOnly | page.XmaxExclusive, Infomask2: page.KeysUpdated},
}

// Lock puts a mark on the version at tid, whose row lock the caller holds,
// that says so on the page: what SELECT FOR UPDATE writes. It protects nothing
// by itself.
func (h *Heap) Lock(x Xact, tid page.TID, s Strength) (Result, error) { return h.mark(x, tid, s) }

// mark deletes or locks.
func (h *Heap) mark(x Xact, tid page.TID, s Strength) (Result, error) {
	xid, err := x.XID()
	if err != nil {
		return Invisible, err
	}
	o := h.take()
	defer h.give(o)
	mapped := false
	for {
		if err := h.pg.Admit(1, 0); err != nil {
			return Invisible, err
		}
		o.want(tid.Block, mapped)
		if err := o.hold(); err != nil {
			return Invisible, err
		}
		// ForKeyShare lets others update the row, and must not overwrite their Xmax.
		if t := o.frames[0].Page().Tuple(tid.Offset); s == ForKeyShare && t != nil && x.Fate(t.Xmax()) == Running {
			o.drop()
			return Done, nil
		}
		res, ask, err := h.judge(x, o.frames[0].Page(), tid)
		again := ask != 0
		switch {
		case s == ForKeyShare && res == Updated:
			res = Done
		case err != nil || res != Done && !again:
		case again:
			o.ask = append(o.ask, ask)
		case s != deletion:
			err = h.lockOnce(o, x, xid, tid, s)
		default:
			if mapped, err = o.needsMap(0); mapped || err != nil {
				again = true
				break
			}
			err = h.deleteHere(o, xid, tid)
		}
		o.drop()
		if err != nil {
			return Invisible, err
		}
		if !again {
			return res, nil
		}
		if err := o.resolve(x); err != nil {
			return Invisible, err
		}
	}
}

func (h *Heap) deleteHere(o *op, xid uint32, tid page.TID) error {
	f := o.frames[0]
	f.MarkDirty()
	flags := o.clearVisible(0, wal.AllVisibleCleared)
	if !f.Page().DeleteTuple(tid.Block, tid.Offset, page.Xmax{XID: xid, Infomask2: page.KeysUpdated}) {
		invariant.Broken("E2", "rel %d %v: no version to delete", h.rel, tid)
	}
	h.Stats.Deleted++
	m := h.pg.MTR()
	defer h.pg.Done(m)
	wal.HeapDelete(m, xid, f.ID(), f.Page(), tid.Offset, flags)
	return o.append(m)
}

// lockOnce locks unless the transaction has done so already, at least as strongly.
func (h *Heap) lockOnce(o *op, x Xact, xid uint32, tid page.TID, s Strength) error {
	t := o.frames[0].Page().Tuple(tid.Offset)
	present := page.Xmax{Infomask: t.Infomask() & lockBits[ForShare].Infomask, Infomask2: t.Infomask2() & page.KeysUpdated}
	if x.Own(t.Xmax()) && slices.Contains(lockBits[s:], present) {
		return nil
	}

	bits := lockBits[s]
	bits.XID = xid
	return h.lock(o, tid, bits)
}

// lock puts a locking Xmax on the version at tid of the held page. All that
// is visible stays so: the map keeps its bit.
func (h *Heap) lock(o *op, tid page.TID, bits page.Xmax) error {
	f := o.frames[0]
	f.MarkDirty()
	h.m.Charge(host.WorkTuple, 1)
	if !f.Page().LockTuple(tid.Block, tid.Offset, bits) {
		invariant.Broken("E2", "rel %d %v: no version to lock", h.rel, tid)
	}
	h.Stats.Locked++
	m := h.pg.MTR()
	defer h.pg.Done(m)
	wal.HeapLock(m, bits.XID, f.ID(), f.Page(), tid.Offset)
	return o.append(m)
}
