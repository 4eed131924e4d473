package story

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

const sector = pagehistory.SectorSize

// pageWatch finds the page that a failure report draws.
type pageWatch struct {
	history pagehistory.History
	seen    uint64 // the event at which the failure showed
	bad     *badPage
}

// badPage is what storage gave for a page as of an LSN; nil: there is none.
type badPage struct {
	id  page.ID
	at  page.LSN
	got *page.Page
}

func (w *pageWatch) wrong(id page.ID, at page.LSN, got *page.Page) {
	w.bad = &badPage{id: id, at: at}
	if got != nil {
		own := *got
		w.bad.got = &own
	}
}

// tell returns the page that storage gave wrong, or the torn one at which a server stopped.
func (w *pageWatch) tell(named *page.ID) []Page {
	if w.bad != nil {
		return []Page{w.returned()}
	}
	if named != nil {
		if p, ok := w.refused(*named); ok {
			return []Page{p}
		}
	}
	return nil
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
