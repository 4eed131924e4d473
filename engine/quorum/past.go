package quorum

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/node"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// past is a volume's backup, as a restore looks for a point in it.
type past struct {
	cfg    *Config
	v      *backup.Volume
	holder uint64 // of the pins
	groups []groupPast
}

// groupPast is what the backup has of a group.
type groupPast struct {
	pin       *backup.Pin // nothing of it goes while a restore looks
	from      wal.LSN     // where its window begins
	snapshots []backup.Snapshot
	logs      []backup.Log // that lead beyond since
	since     wal.LSN
}

func newPast(m host.Machine, cfg *Config, from string) *past {
	draw := m.Rand("quorum.restore", uint64(m.Now()))
	return &past{cfg: cfg, v: backup.New(m, cfg.Node.Backup.Service, from), holder: draw.N(1 << 44)}
}

// reach tells from which snapshot (0: from the group's beginning) the log leads
// towards at, by which stretches, and how far.
func (p *past) reach(group uint32, at wal.LSN) (base wal.LSN, chain []backup.Log, reached wal.LSN, err error) {
	g := &p.groups[group]
	for _, s := range g.snapshots {
		if s.At <= at && s.At >= g.from {
			base = s.At
		}
	}
	if base < g.from {
		return 0, nil, 0, nil // what was before has been thinned out
	}
	if base < g.since {
		if g.logs, err = p.v.Logs(group, base); err != nil {
			return 0, nil, 0, err
		}
		g.since = base
	}
	chain, reached = backup.Cover(g.logs, base, at)
	return base, chain, min(reached, at), nil
}

// ErrReach says that there is no such point: Past tells which there are.
var ErrReach = errors.New("the backup does not reach back that far, or has nothing yet")

// locate finds the newest point at or before the target for which the backup has
// everything, and the number of groups that the volume had then.
func (p *past) locate(to Target) (at wal.LSN, groups uint32, err error) {
	if at = ^wal.LSN(0); to.LSN != 0 {
		at = to.LSN
	}
	if !to.Time.IsZero() && len(p.groups) > 0 {
		limit, err := p.before(to.Time)
		if err != nil {
			return 0, 0, err
		}
		at = min(at, limit)
	}
	if err := p.refuseGap(at); err != nil {
		return 0, 0, err
	}
	if !to.Time.IsZero() && len(p.groups) > 0 {
		// A snapshot that was taken later may have commits that no log tells of.
		g := &p.groups[0]
		last := slices.Index(g.snapshots, backup.Base(g.snapshots, to.Time))
		g.snapshots = g.snapshots[:last+1]
	}
	for {
		if at, err = p.common(at); err != nil {
			return 0, 0, err
		}
		if at == 0 {
			return 0, 0, ErrReach
		}
		var grown wal.LSN
		if groups, grown, err = p.volume(at); err != nil || int(groups) <= len(p.groups) {
			return at, groups, err
		}

		// The volume had grown by a group of which nothing is staged yet, so the point lies before that.
		// If a snapshot already has the growth, only the log behind an older one shows where it was.
		if grown != 0 || !p.groups[0].discardBase(at) {
			at = grown
		}
	}
}

// discardBase forgets the snapshot that a restore to at would build on, and all later ones.
// It reports whether there was one.
func (g *groupPast) discardBase(at wal.LSN) bool {
	for i, s := range slices.Backward(g.snapshots) {
		if s.At <= at {
			g.snapshots = g.snapshots[:i]
			return true
		}
	}
	return false
}

// refuseGap returns ErrReach if a group's backup breaks off before at and resumes after it.
// Restoring to the start of the gap would silently drop commits before the target.
func (p *past) refuseGap(at wal.LSN) error {
	for i, g := range p.groups {
		if !slices.ContainsFunc(g.snapshots, func(s backup.Snapshot) bool { return s.At > at }) {
			continue
		}
		if _, _, reached, err := p.reach(uint32(i), at); err != nil || reached < at {
			return cmp.Or(err, ErrReach)
		}
	}
	return nil
}

// find lists the groups of which there is anything, and holds it until release.
func (p *past) find() error {
	for number := uint32(0); ; number++ {
		g, err := p.hold(number)
		if err != nil {
			return err
		}
		p.groups = append(p.groups, g)
		if g.snapshots, err = p.v.Snapshots(number); err != nil {
			return err
		}
		if len(g.snapshots) == 0 {
			if logs, err := p.v.Logs(number, 0); err != nil || len(logs) == 0 {
				g.pin.Release()
				p.groups = p.groups[:number]
				return err
			}
		}
		p.groups[number] = g
	}
}

// hold pins a group's window where it begins, which may move meanwhile.
func (p *past) hold(group uint32) (g groupPast, err error) {
	g.since = ^wal.LSN(0)
	for {
		if g.from, err = p.v.From(group); err != nil {
			return g, err
		}
		if g.pin, err = p.v.Pin(group, g.from, p.holder); !errors.Is(err, backup.ErrGone) {
			return g, err
		}
	}
}

func (p *past) release() {
	for i := range p.groups {
		p.groups[i].pin.Release()
	}
}

// common lowers at to what all groups reach.
func (p *past) common(at wal.LSN) (wal.LSN, error) {
	if len(p.groups) == 0 {
		return 0, nil
	}
	for {
		lowest := at
		for i := range p.groups {
			_, _, reached, err := p.reach(uint32(i), at)
			if err != nil {
				return 0, err
			}
			lowest = min(lowest, reached)
		}
		if lowest == at {
			return at, nil
		}
		at = lowest
	}
}

// volume reads the map of extents as of at: how many groups there were, and where
// the record begins that changed it last (0: before the snapshot).
func (p *past) volume(at wal.LSN) (groups uint32, changed wal.LSN, err error) {
	base, chain, _, err := p.reach(0, at)
	if err != nil {
		return 0, 0, err
	}
	var x backup.Index
	if base != 0 {
		if x, err = p.v.Index(0, base); err != nil {
			return 0, 0, err
		}
	}
	var changes []wire.Entry
	for _, l := range chain {
		entries, err := p.v.Entries(0, l)
		if err != nil {
			return 0, 0, err
		}
		for _, e := range entries {
			if e.End() > base && e.End() <= at && e.Refs() == 1 && e.Ref(0).Page.Rel == mapRel {
				changes = append(changes, e)
				changed = max(changed, e.LSN())
			}
		}
	}
	m := extent.New(p.cfg.Extent)
	err = m.Load(func(block uint32, to *page.Page) (bool, error) {
		return p.page(&x, changes, page.ID{Rel: mapRel, Block: block}, to)
	})
	return m.Groups(), changed, err
}

// page makes a page of group 0 from a snapshot and the entries since.
func (p *past) page(x *backup.Index, changes []wire.Entry, id page.ID, to *page.Page) (exists bool, err error) {
	*to = page.Page{}
	if part, slot, ok := x.Find(id); ok {
		b, err := p.v.Pages(0, backup.Run{First: id, Count: 1, Slot: slot, Part: part})
		if err != nil {
			return false, err
		}
		copy(to[:], b)
		exists = true
	}
	var rec wal.Record
	var few [wal.MaxBlocks]wal.PageRef
	for _, e := range changes {
		if e.Ref(0).Page != id {
			continue
		}
		if err := e.Decode(&rec); err != nil {
			return false, err
		}
		for _, ref := range rec.Pages(few[:0]) {
			if ref.ID == id {
				if _, err := p.cfg.Node.Redo.Apply(&rec, ref.Block, to); err != nil {
					return false, err
				}
				exists = true
			}
		}
	}
	return exists, nil
}

// before finds where the first commit after t begins. All commits are in group
// 0's log. If the clock of a later writer went back, there are several such
// points, and this is one.
func (p *past) before(t time.Time) (at wal.LSN, err error) {
	from := p.groups[0].from
	logs, err := p.v.Logs(0, from)
	logs = slices.DeleteFunc(logs, func(l backup.Log) bool { return l.From == l.To || l.To <= from }) // others may go any time
	at = ^wal.LSN(0)
	sort.Search(len(logs), func(i int) bool { // sorted by their ends
		for ; i < len(logs) && err == nil; i++ {
			first, any, failed := p.commitAfter(logs[i], t)
			if err = failed; any {
				at = min(at, first)
				return first != ^wal.LSN(0)
			}
		}
		return true // no commit follows
	})
	return at, err
}

// commitAfter finds where the first commit after t begins in a stretch of group
// 0's log, the highest LSN if none does. any: there are commits in it.
func (p *past) commitAfter(l backup.Log, t time.Time) (at wal.LSN, any bool, err error) {
	limit := t.Sub(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)).Microseconds()
	entries, err := p.v.Entries(0, l)
	var rec wal.Record
	for _, e := range entries {
		if e.Decode(&rec) != nil || !rec.IsXactEnd() {
			continue
		}
		x, err := rec.Xact()
		if err != nil || x.Status != page.Committed {
			continue
		}
		if x.Time > limit {
			return e.LSN(), true, nil
		}
		any = true
	}
	return ^wal.LSN(0), any, err
}

// history is that of the volume as of at.
func (p *past) history(at wal.LSN) ([]wire.Span, error) {
	spans, err := p.v.History()
	if err != nil {
		return nil, err
	}
	epoch := node.Epoch(at)
	spans = slices.DeleteFunc(spans, func(s wire.Span) bool { return s.Epoch > epoch })
	if n := len(spans); n == 0 || spans[n-1].Epoch != epoch {
		return nil, fmt.Errorf("the backup has no history of epoch %d, but log of it: restore to an earlier LSN", epoch)
	}
	spans[len(spans)-1].End = at
	return spans, nil
}
