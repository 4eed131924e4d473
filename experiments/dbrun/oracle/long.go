package oracle

import (
	"bytes"
	"errors"
	"fmt"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// lean watches the writer's storage in a long run: the watermarks, and the
// newest version of each page, against which every read is held. It keeps
// nothing of what has been. It counts what vacuum does and how large each
// relation is from the records that pass by.
type lean struct {
	engine.Storage
	m       host.Machine
	o       *Observer
	s       *Sight
	durable wal.LSN // the last one noted
	visible wal.LSN // the same
}

// Sight is what is remembered from boot to boot.
type Sight struct {
	newest    map[page.ID]*page.Page
	blocks    map[page.Rel]uint32
	crashed   bool
	Removed   uint64 // row versions removed by pruning
	Reclaimed uint64 // line pointers that vacuum gave up
	Journal   uint64 // of those, in the journal
}

// journalRel is the heap of the first table that is made.
const journalRel = compute.DefaultRel + 1

// NewSight returns the memory of a long run that has seen no page.
func NewSight() *Sight {
	return &Sight{newest: map[page.ID]*page.Page{}, blocks: map[page.Rel]uint32{}}
}

func (w *lean) note(name string, lsn wal.LSN) {
	w.o.Marks.Observe(checkers.Observation{Event: w.o.rec.Stamp(), Host: w.m.Name(), Boot: w.m.Boot(), Name: name, LSN: lsn})
}

// Open records the boot, and forgets what it did not find. What the last boot
// appended and never made durable is gone, or not: its pages are not known.
func (w *lean) Open() (engine.State, error) {
	st, err := w.Storage.Open()
	if err != nil {
		return st, err
	}
	for id, p := range w.s.newest { // each page on its own: order is not seen
		if page.LSNOf(id, p) > st.Survived {
			delete(w.s.newest, id)
			w.s.crashed = true
		}
	}
	w.o.rec.Boot(checkers.Boot{Host: w.m.Name(), Boot: w.m.Boot(), End: st.Survived})
	w.note("epoch", wal.LSN(st.Epoch))
	w.note("durable", st.End)
	return st, nil
}

// Append keeps each page as its change left it.
func (w *lean) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := w.Storage.Append(m, builtFor)
	if err != nil {
		return lsn, err
	}
	w.note("append", lsn)
	cleans := m.Rmgr() == wal.RmgrHeap2
	for i := range m.Blocks() {
		id, p, _, _ := m.Block(i)
		if p == nil {
			continue
		}
		old := w.s.newest[id]
		if old == nil {
			old = &page.Page{}
			w.s.newest[id] = old
			w.s.blocks[id.Rel] = max(w.s.blocks[id.Rel], id.Block+1)
		}
		if cleans {
			w.s.cleaned(m.Info()&wal.HeapOpMask, id.Rel, old, p)
		}
		*old = *p
	}
	if rel, blocks, ok := m.Truncation(); ok {
		w.s.blocks[rel] = blocks
		for id := range w.s.newest { // each page on its own: order is not seen
			if id.Rel == rel && id.Block >= blocks {
				delete(w.s.newest, id)
			}
		}
	}
	return lsn, nil
}

// cleaned counts what a record of pruning or vacuum took from a page.
func (s *Sight) cleaned(info uint8, rel page.Rel, before, after *page.Page) {
	count := func(p *page.Page, f page.ItemFlags) (n uint64) {
		for off, last := uint16(1), p.MaxOffset(); off <= last; off++ {
			if p.ItemID(off).Flags() == f {
				n++
			}
		}
		return n
	}
	switch info {
	case wal.InfoHeap2Prune:
		s.Removed += count(before, page.Normal) - count(after, page.Normal)
	case wal.InfoHeap2Vacuum:
		n := count(before, page.Dead) - count(after, page.Dead)
		s.Reclaimed += n
		if rel == journalRel {
			s.Journal += n
		}
	}
}

func (w *lean) Durable() wal.LSN {
	lsn := w.Storage.Durable()
	w.point(lsn)
	return lsn
}

func (w *lean) WaitDurable(lsn wal.LSN) error {
	if err := w.Storage.WaitDurable(lsn); err != nil {
		return err
	}
	w.point(w.Storage.Durable())
	return nil
}

func (w *lean) point(lsn wal.LSN) {
	if lsn != w.durable {
		w.durable = lsn
		w.note("durable", lsn)
	}
}

// ReadPage holds what storage gives against the newest version. A record that
// changes the page meanwhile, which only a cut can do, leaves it undecided.
func (w *lean) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	want := w.s.newest[id]
	err := w.Storage.ReadPage(id, changedBy, at, p)
	if err != nil && !errors.Is(err, engine.ErrNoPage) || at != 0 || w.s.newest[id] != want || w.o.pages.Result != checkers.Holds {
		return err
	}
	got := p
	if err != nil {
		got = nil
	}
	switch {
	case want == nil && w.s.crashed: // it may be one of those that were forgotten
		return err
	case want != nil && got != nil && !id.Rel.HasParts() && sameBytes(want, got):
	default:
		w.compare(id, want, got)
	}
	w.o.countRead()
	return err
}

// sameBytes is the quick answer for a standard page, whose checksum (bytes 8 and
// 9) is only right on what was sealed.
func sameBytes(a, b *page.Page) bool {
	return bytes.Equal(a[:8], b[:8]) && bytes.Equal(a[10:], b[10:])
}

// compare holds a page against the newest version by the rules of the page
// oracle: what is not logged may differ.
func (w *lean) compare(id page.ID, want, got *page.Page) {
	o := checkers.NewOracle(checkers.Masking{Hints: true, Sums: true})
	at := wal.LSN(1)
	if want != nil {
		at = page.LSNOf(id, want)
		o.Appended(id, at, want)
	}
	v := o.Check(id, at, got)
	if v.Result != checkers.Holds {
		v.Evidence.Event = w.o.rec.Stamp()
		v.What = fmt.Sprintf("at event %d, %s", v.Evidence.Event, v.What)
		w.o.pages = v
	}
}

func (w *lean) Evict(id page.ID, p *page.Page) error {
	w.point(w.Storage.Durable())
	w.note("evict", page.LSNOf(id, p))
	return w.Storage.Evict(id, p)
}

// Published is told by the engine of each commit that readers can see.
func (w *lean) Published(_ uint32, lsn wal.LSN) {
	w.point(w.Storage.Durable())
	w.visible = w.o.visibleMark(w.visible, lsn)
	w.note("visible", w.visible)
}

// Sizes are the pages of the load's relations, which are made one after the
// other in a new data set, and then of the status of transactions.
func (s *Sight) Sizes(n int) (pages []uint32) {
	for i := range n {
		pages = append(pages, s.blocks[journalRel+page.Rel(i)])
	}
	return append(pages, s.blocks[page.StatusRel])
}

// WatchLong puts a boot's storage under the observation of a long run.
func (o *Observer) WatchLong(m host.Machine, st engine.Storage, s *Sight) Writer {
	return &lean{Storage: st, m: m, o: o, s: s}
}
