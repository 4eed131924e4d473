package pilot

import (
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// TableGrowth describes the pages that a table gained in a survey's window.
// They logged no images there, but they will if they change after a checkpoint.
type TableGrowth struct {
	Pages      float64 // per writing transaction
	Changes    float64 // of those pages once they are old, per writing transaction
	ImageBytes float64 // of one of them, on average
	Counted    float64 // pages that the table gained before the window, and that Survey.Changed includes
}

// mostAddedPages bounds the memory for one table's added pages. The first ones stand for the rest.
const mostAddedPages = 4096

// addedPage is a page that a table gained in the window.
type addedPage struct {
	contents  page.Page
	changedIn []uint64 // transactions, the first of which created it
}

// noteAddedPage records a change of a page that was created in the window. It leaves out indexes,
// whose growth after a bulk load is a burst of splits that soon ends.
func (rel *relationChanges) noteAddedPage(record *wal.MTR, id page.ID, p *page.Page, txn uint64) {
	if record.Rmgr() != wal.RmgrHeap {
		return
	}
	if rel.added[id] == nil {
		if len(rel.added) == mostAddedPages {
			return
		}
		rel.added[id] = &addedPage{}
	}

	added := rel.added[id]
	added.contents = *p
	added.changedIn = append(added.changedIn, txn)
}

// growth summarizes the added pages of a table that has some. loaded is its size after the bulk load.
func (rel *relationChanges) growth(loaded uint32, images *imageSizer, s Survey) TableGrowth {
	// The pages of a log or a queue change only while they are young, so a change counts only if its page is
	// half a window old. Pages that are added evenly are that old for an eighth of the window, on average.
	const oldShare = 1.0 / 8

	var imageBytes, lateChanges int
	for id, added := range rel.added {
		imageBytes += images.size(id, &added.contents, wal.Standard)
		for _, txn := range added.changedIn {
			if age := txn - added.changedIn[0]; float64(age) > s.Transactions/2 {
				lateChanges++
			}
		}
	}

	sampled, pages := float64(len(rel.added)), float64(rel.addedPages)
	gainedBefore := float64(max(rel.oldSize, loaded) - loaded)
	return TableGrowth{
		Pages:      pages / s.Writes,
		Changes:    float64(lateChanges) * pages / sampled / (oldShare * s.Writes),
		ImageBytes: float64(imageBytes) / sampled,
		Counted:    min(gainedBefore, rel.images),
	}
}
