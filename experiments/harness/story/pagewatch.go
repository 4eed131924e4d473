package story

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

const sector = pagehistory.SectorSize

// pageWatch finds the page, or the block of a log, that a failure report draws.
type pageWatch struct {
	history pagehistory.History
	seen    uint64 // the event at which the failure showed
	bad     *badPage
	cuts    []powerCut                // for files without pages
	under   map[string]*simdisk.Image // of disks that lose power at this moment
}

// badPage is what storage gave for a page as of an LSN; nil: there is none.
type badPage struct {
	id  page.ID
	at  page.LSN
	got *page.Page
}

// powerCut is a disk just before a loss of power, and just after.
type powerCut struct {
	event         uint64
	disk          string
	before, after *simdisk.Image
}

func (w *pageWatch) wrong(id page.ID, at page.LSN, got *page.Page) {
	w.bad = &badPage{id: id, at: at}
	if got != nil {
		own := *got
		w.bad.got = &own
	}
}

// before is called when a machine loses power, and after once one of its disks
// has settled. Images share bytes with the disk and change nothing.
func (w *pageWatch) before(world *sim.World, machine string, e *trace.Event) {
	if e.N > w.seen {
		return
	}
	w.under = map[string]*simdisk.Image{}
	for _, name := range world.Disks(machine) {
		if d, err := world.Disk(machine, name); err == nil {
			w.under[name] = d.Image()
		}
	}
}

func (w *pageWatch) after(world *sim.World, machines []string, e *trace.Event) {
	if e.N > w.seen {
		return
	}
	machine := machines[e.A>>8]
	name := world.Disks(machine)[e.A&0xff]
	d, err := world.Disk(machine, name)
	if err != nil {
		return
	}
	const most = 16
	if len(w.cuts) == most {
		w.cuts = slices.Delete(w.cuts, 0, 1)
	}
	w.cuts = append(w.cuts, powerCut{e.N, machine + "/" + name, w.under[name], d.Image()})
}

// tell makes pages for a story: the one that storage gave wrong, or the one that
// a process names when it refuses, or what a loss of power took from the log.
func (w *pageWatch) tell(named *page.ID) []Page {
	if w.bad != nil {
		return []Page{w.returned()}
	}
	if named != nil {
		if p, ok := w.refused(*named); ok {
			return []Page{p}
		}
	}
	return w.lost()
}

func (w *pageWatch) name(id page.ID) string { return w.history.Name(id) }

// damage says how a page went wrong, for a title and for its object.
type damage struct {
	good, old *page.Page // old: where the rest of it comes from; nil: from nowhere
	what      string     // of the page: "came back torn: ..."
	want, got string
}

// judge compares what storage gave with what was appended.
func (w *pageWatch) judge(b *badPage) (d damage) {
	all := w.history.Records(b.id)
	n := len(all)
	for n > 0 && all[n-1].End > b.at {
		n--
	}
	if n == 0 {
		return damage{what: "was returned by storage but never written", want: "no page"}
	}
	d.good = all[n-1].Content.Page()
	d.want = fmt.Sprintf("the page as of LSN %v", all[n-1].End)
	if b.got == nil {
		d.what, d.got = "is missing from storage", "no page"
		return d
	}
	var from page.LSN
	d.old, from = olderMatch(b.id, all[:n-1], d.good, b.got)
	switch {
	case d.old == nil:
		d.what, d.want = "is corrupt: it matches no version that was written", ""
	case pagehistory.Masked(b.id, d.old, d.good) == pagehistory.Masked(b.id, b.got, d.good):
		d.what, d.got = "is stale: its latest change is missing", fmt.Sprintf("the older version at LSN %v", from)
	default:
		d.what, d.got = "is torn: part new, part old", fmt.Sprintf("some sectors from the older version at LSN %v", from)
	}
	return d
}

// returned is the page that storage gave wrong.
func (w *pageWatch) returned() Page {
	d := w.judge(w.bad)
	p := Page{Name: w.name(w.bad.id), Event: w.seen, What: "It " + d.what + "."}
	p.show(w.bad.id, d.good, d.old, w.bad.got)
	return p
}

// olderMatch is the newest version from which all sectors come that are not the
// good ones; nil: there is none.
func olderMatch(id page.ID, all []*pagehistory.Record, good, bad *page.Page) (*page.Page, page.LSN) {
	g, b := pagehistory.Masked(id, good, good), pagehistory.Masked(id, bad, good)
	for i := len(all) - 1; i >= 0; i-- {
		p := all[i].Content.Page()
		o := pagehistory.Masked(id, p, good)
		match := true
		for s := 0; s < page.Size && match; s += sector {
			is := *(*[sector]byte)(b[s:])
			match = is == *(*[sector]byte)(g[s:]) || is == *(*[sector]byte)(o[s:])
		}
		if match {
			return p, all[i].End
		}
	}
	return nil, 0
}

// refused returns a page as the last crash before the failure tore it.
func (w *pageWatch) refused(id page.ID) (Page, bool) {
	for _, tear := range slices.Backward(w.history.Tears) {
		if !tear.IsPage || tear.Page != id || tear.Event > w.seen {
			continue
		}

		p := Page{Name: w.name(id), Event: tear.Event, What: "The power failure tore this page: only some sectors of the last write reached the disk."}
		if tear.ByKill {
			p.What = "The kill tore this page: only the first part of the last write reached the file."
		}
		stored := w.history.Copy(tear.Machine, id)
		good, bad := stored.FileAt(tear.Event-1).Page(), stored.FileAt(tear.Event).Page()
		old, _ := olderMatch(id, w.history.Records(id), good, bad)
		p.show(id, good, old, bad)
		return p, true
	}
	return Page{}, false
}

// lost is what the last loss of power took from files that are no relations: the
// log, or whatever an engine has.
func (w *pageWatch) lost() []Page {
	for _, c := range slices.Backward(w.cuts) {
		if c.before == nil {
			continue
		}
		was, errBefore := c.before.Start(simdisk.Config{}, 0)
		now, errAfter := c.after.Start(simdisk.Config{}, 0)
		if errBefore != nil || errAfter != nil {
			continue
		}

		for _, name := range was.List() {
			if isRelation(name) {
				continue
			}
			for offset := 0; ; offset += page.Size {
				var good, bad page.Page
				if was.Peek(name, good[:], int64(offset)) == 0 {
					break
				}
				now.Peek(name, bad[:], int64(offset))
				if good != bad {
					p := Page{Name: fmt.Sprintf("%s/%s, bytes from %s", c.disk, name, format.Count(offset)), Event: c.event,
						What: "The power failure discarded unsynced writes."}
					p.showRaw(&good, &bad)
					return []Page{p}
				}
			}
		}
	}
	return nil
}

func isRelation(file string) bool {
	_, ok := pagehistory.RelationFiles(file, 0)
	return ok
}
