package replica

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// errReadOnly says that nothing can be written. To access methods it is a disk
// that is full: they do without pruning, and go on.
var errReadOnly = fmt.Errorf("a replica changes nothing: %w", engine.ErrFull)

// volume is the storage of the replica's engine: pages as of the LSN that the
// replica has come to, and no way to change them.
type volume struct {
	m       host.Machine
	f       engine.Follower
	redo    wal.Redo
	stats   *Stats
	at      wal.LSN // cached pages are as of here
	xmin    uint32  // of the last hold
	fetches []*fetch
	sizings []*sizing
	sizes   map[page.Rel]uint32 // that somebody has asked for
}

var _ engine.Storage = (*volume)(nil)

// fetch is a page on its way.
type fetch struct {
	id   page.ID
	at   wal.LSN
	kept []change // since then
}

// change is what a record does to a page; a cut makes it no page.
type change struct {
	rec   *wal.Record
	block int
	cut   bool
}

// sizing is a question for a relation's size that is under way.
type sizing struct {
	rel  page.Rel
	at   wal.LSN
	cut  bool   // since then: blocks is exact
	size uint32 // at least, or exactly
}

func newVolume(m host.Machine, f engine.Follower, stats *Stats, at wal.LSN) *volume {
	return &volume{m: m, f: f, redo: wal.StandardRedo(), stats: stats, at: at, sizes: map[page.Rel]uint32{}}
}

// ReadPage blocks for the page as of now: as it was when the call began, with
// the changes that have come since (rule L3).
func (v *volume) ReadPage(id page.ID, _, _ wal.LSN, p *page.Page) error {
	k := &fetch{id: id, at: v.at}
	v.fetches = append(v.fetches, k)
	v.stats.Fetched++
	err := v.f.ReadPage(id, k.at, p)
	v.fetches = slices.DeleteFunc(v.fetches, func(o *fetch) bool { return o == k })
	v.release(k.at)
	if len(k.kept) == 0 || err != nil && !errors.Is(err, engine.ErrNoPage) {
		return err
	}
	exists := err == nil
	if !exists {
		*p = page.Page{}
	}
	for _, c := range k.kept {
		if c.cut {
			*p, exists = page.Page{}, false
			continue
		}
		if _, err := v.redo.Apply(c.rec, c.block, p); err != nil {
			return fmt.Errorf("replica: %v was fetched as of %v: %w", id, k.at, err)
		}
		exists = true
	}
	v.m.Charge(host.WorkRedo, len(k.kept))
	v.m.Mark("replica.kept-for-fetch")
	if !exists {
		return fmt.Errorf("%w: %v", engine.ErrNoPage, id)
	}
	return nil
}

// keep keeps a change for a page on its way; false: it is not. rec is valid for
// now only.
func (v *volume) keep(id page.ID, rec *wal.Record, block int) bool {
	for _, k := range v.fetches {
		if k.id == id {
			k.kept = append(k.kept, change{rec: rec.Clone(), block: block})
			v.stats.Kept++
			return true
		}
	}
	return false
}

// Size blocks for a relation's number of blocks as of now.
func (v *volume) Size(rel page.Rel, _ wal.LSN) (uint32, error) {
	k := &sizing{rel: rel, at: v.at}
	v.sizings = append(v.sizings, k)
	n, err := v.f.Size(rel, k.at)
	v.sizings = slices.DeleteFunc(v.sizings, func(o *sizing) bool { return o == k })
	v.release(k.at)
	if err != nil {
		return 0, err
	}
	if k.cut {
		n = k.size
	}
	n = max(n, k.size)
	v.sizes[rel] = n
	return n, nil
}

// grown notes that a record has made a block, and gives the relation's new size
// if that is known and has changed.
func (v *volume) grown(id page.ID) (n uint32, changed bool) {
	n = id.Block + 1
	for _, k := range v.sizings {
		if k.rel == id.Rel {
			k.size = max(k.size, n)
		}
	}
	if size, known := v.sizes[id.Rel]; !known || size >= n {
		return 0, false
	}
	v.sizes[id.Rel] = n
	return n, true
}

// cut notes that a relation has been cut.
func (v *volume) cut(rel page.Rel, blocks uint32) {
	for _, k := range v.sizings {
		if k.rel == rel {
			k.size, k.cut = blocks, true
		}
	}
	for _, k := range v.fetches {
		if k.id.Rel == rel && k.id.Block >= blocks {
			k.kept = append(k.kept, change{cut: true})
		}
	}
	v.sizes[rel] = blocks
}

// hold tells the follower what the replica still reads.
func (v *volume) hold(xmin uint32) {
	v.xmin = xmin
	v.f.Hold(v.oldest(), xmin)
}

// release advances the hold after a request that may have held it back. A follower
// may deliver no more WAL until the hold moves, so the next batch is too late.
func (v *volume) release(requestedAt wal.LSN) {
	if requestedAt < v.at {
		v.hold(v.xmin)
	}
}

// oldest is the oldest LSN as of which something is being asked for.
func (v *volume) oldest() wal.LSN {
	at := v.at
	for _, k := range v.fetches {
		at = min(at, k.at)
	}
	for _, k := range v.sizings {
		at = min(at, k.at)
	}
	return at
}

// Open is not called: an engine that follows is opened by compute.Engine.Follow.
func (v *volume) Open() (engine.State, error) { return engine.State{}, errReadOnly }

// Admit refuses every change.
func (v *volume) Admit(int) error { return errReadOnly }

// Floor is 0: there are no images to decide on.
func (v *volume) Floor() wal.LSN { return 0 }

// Append cannot be: nothing was admitted.
func (v *volume) Append(m *wal.MTR, _ wal.LSN) (wal.LSN, error) {
	invariant.Broken("L1", "%s is to be written on a replica", wal.OpName(m.Rmgr(), m.Info()))
	return 0, errReadOnly
}

// Durable is what cached pages are as of.
func (v *volume) Durable() wal.LSN { return v.at }

// WaitDurable has nothing to wait for.
func (v *volume) WaitDurable(wal.LSN) error { return nil }

// Evict forgets the page, whose only changes are hints.
func (v *volume) Evict(page.ID, *page.Page) error { return nil }
