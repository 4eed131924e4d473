package moment

import (
	"bytes"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// version is a page as a logged change left it.
type version struct {
	lsn   page.LSN
	event uint64
	page  *page.Page
}

// pages has the versions of each page that a crash may bring back: the newest
// durable one and all after it.
type pages map[page.ID][]version

func (w *watch) appended(id page.ID, lsn page.LSN, p *page.Page) {
	if w.pages == nil {
		w.pages = pages{}
	}
	all := w.pages[id]
	durable := w.at("durable")
	for len(all) > 1 && all[1].lsn <= durable {
		all = all[1:]
	}
	whole := *p
	if n := len(all); n > 0 && all[n-1].lsn == lsn {
		all = all[:n-1]
	}
	w.pages[id] = append(all, version{lsn, w.event, &whole})
}

// recovered discards what lies above the end of the WAL that a starting writer has found.
func (w *watch) recovered(end page.LSN) {
	for id, all := range w.pages { // each page on its own: order is not seen
		w.pages[id] = slices.DeleteFunc(all, func(v version) bool { return v.lsn > end })
	}
	for i := range w.records {
		if r := &w.records[i]; r.Lost == 0 && r.End > end {
			r.Lost = w.event
		}
	}
}

// Written gives a page as the writer's last logged change left it, and the event
// of that; nil if it never changed it, or only so that a crash undid it.
func (m *Moment) Written(id page.ID) (p *page.Page, event uint64) {
	all := m.pages[id]
	if len(all) == 0 {
		return nil, 0
	}
	v := all[len(all)-1]
	return v.page, v.event
}

// Sectors has a letter for each 512 bytes of a page: "x" if the copy on disk differs from the
// written one, and otherwise "=". Checksums, hint bits and free space do not count.
func Sectors(id page.ID, written, onDisk *page.Page) string {
	letters := bytes.Repeat([]byte("="), pagehistory.Sectors)
	for i, differs := range pagehistory.Differing(id, written, onDisk) {
		if differs {
			letters[i] = 'x'
		}
	}
	return string(letters)
}
