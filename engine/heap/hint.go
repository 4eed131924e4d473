package heap

import (
	"errors"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// HintRule says what becomes of hint bits, which keep in a tuple how the
// transactions in its header ended, so that nobody has to look it up again
// (rule E10).
type HintRule uint8

const (
	// NoHints: none are set.
	NoHints HintRule = iota
	// PlainHints: they are set without a log record.
	PlainHints
	// LoggedHints: the first one on a clean page since the redo point logs an image of
	// it (XLOG/FPI_FOR_HINT), for storage that verifies checksums: a write of
	// nothing but a hint can tear the page.
	LoggedHints
)

// hinter sets hint bits on a page that is latched, shared or exclusively: a
// task that reads is not disturbed by a bit that says what it would find out.
type hinter struct {
	fates   Fates  // nil: no hints are set
	limit   uint32 // see pager.Pager.HintLimit
	inPlace bool   // needs no record
	set     bool   // something was set: the page is dirty
	later   bool   // something is to be set with a record first
}

// hints begins to set hints on f's page.
func (h *Heap) hints(f *buffer.Frame, fates Fates) hinter {
	if h.hint == NoHints {
		return hinter{}
	}
	return hinter{fates: fates, limit: h.pg.HintLimit, inPlace: h.hint == PlainHints || !h.pg.HintNeedsRecord(f)}
}

// missing are the hints that t could have and does not: those of both ends.
func missing(t page.Tuple) bool {
	m := t.Infomask()
	return m&(page.XminCommitted|page.XminInvalid) == 0 ||
		m&(page.XmaxCommitted|page.XmaxInvalid) == 0 && t.Xmax() != 0
}

// see sets the hints of a tuple that was looked at (SetHintBits). A published commit
// below the limit is durable: no crash takes it back.
func (n *hinter) see(t page.Tuple) {
	if n.fates == nil || !missing(t) {
		return
	}
	bits := hintBits(t, n.fates)
	if t.Xmin() >= n.limit {
		bits &^= page.XminCommitted
	}
	if t.Xmax() >= n.limit {
		bits &^= page.XmaxCommitted
	}
	switch {
	case bits == 0:
	case n.inPlace:
		t.SetInfomask(t.Infomask() | bits)
		n.set = true
	default:
		n.later = true
	}
}

// hintBits are the hints that can be given to t now.
func hintBits(t page.Tuple, fates Fates) (bits uint16) {
	m := t.Infomask()
	if m&(page.XminCommitted|page.XminInvalid) == 0 {
		switch fates.Fate(t.Xmin()) {
		case Gone, Recent:
			bits = page.XminCommitted
		case Aborted:
			return page.XminInvalid
		default:
			return 0
		}
	}
	if m&(page.XmaxCommitted|page.XmaxInvalid) != 0 || t.Xmax() == 0 {
		return bits
	}
	switch fate := fates.Fate(t.Xmax()); {
	case fate == Aborted, m&page.XmaxLockOnly != 0 && (fate == Gone || fate == Recent):
		bits |= page.XmaxInvalid
	case fate == Gone, fate == Recent:
		bits |= page.XmaxCommitted
	}
	return bits
}

// SetHintsBelow sets all hints on p, which is latched, whose fates are at hand, and
// tells whether there were any. The caller has the frame know (MarkHint), and by
// LoggedHints logs the image. It records no commit of an XID from limit on.
func SetHintsBelow(p *page.Page, fates Fates, limit uint32) bool {
	n := hinter{fates: fates, limit: limit, inPlace: true}
	for off, last := uint16(1), p.MaxOffset(); off <= last; off++ {
		if t := p.Tuple(off); t != nil {
			n.see(t)
		}
	}
	return n.set
}

// done tells the frame what was set.
func (n *hinter) done(f *buffer.Frame) {
	if n.set {
		f.MarkHint()
	}
}

// logHints sets the hints of a page that needs an image of it in the log first.
// A disk that is full does without.
func (o *op) logHints(x Xact, block uint32) error {
	if !o.hint {
		return nil
	}
	o.hint = false
	switch err := o.h.pg.Admit(1, 0); {
	case errors.Is(err, engine.ErrFull):
		return nil
	case err != nil:
		return err
	}
	o.want(block, false)
	if err := o.hold(); err != nil {
		return err
	}
	defer o.drop()
	return o.hintHeld(x)
}

// hintHeld sets all hints on the held page whose fates are at hand, and logs an
// image if it is due.
func (o *op) hintHeld(x Xact) error {
	h, f := o.h, o.frames[0]
	p := f.Page()
	if h.hint == NoHints || isNew(p) {
		return nil
	}
	due := h.hint == LoggedHints && h.pg.HintNeedsRecord(f)
	if !SetHintsBelow(p, x, h.pg.HintLimit) {
		return nil
	}
	f.MarkHint()
	if !due {
		return nil
	}
	h.m.Mark("heap.hint-logged")
	m := h.pg.MTR()
	defer h.pg.Done(m)
	wal.FPIForHint(m, f.ID(), p)
	return o.append(m)
}
