package pilot

import (
	"math"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Growth is what one image of each page that was added in a survey's window would take, in bytes per
// writing transaction. New pages log no images at first, but they do if they change after a checkpoint.
type Growth struct {
	Updated  float64 // of tables whose rows are updated or deleted
	Indexes  float64 // apart from those whose group in Survey.Changed grows
	Appended float64 // of tables that only get inserts
}

// leafBytes is how much random inserts leave in a B-tree leaf in the long run.
const leafBytes = math.Ln2 * page.Size

// mostSampledPages bounds the memory for one relation's added pages. The first ones stand for the rest.
const mostSampledPages = 256

// sampleAddedPage keeps the latest contents of a page that was created in the window.
func (rel *relationChanges) sampleAddedPage(id page.ID, p *page.Page) {
	if rel.sample[id] == nil && len(rel.sample) < mostSampledPages {
		rel.sample[id] = new(page.Page)
	}
	if contents := rel.sample[id]; contents != nil {
		*contents = *p
	}
}

// meanAddedImage returns the bytes of an added page's image, or 0 if no page was added.
func (rel *relationChanges) meanAddedImage(images *imageSizer) float64 {
	var bytes, used int
	for id, contents := range rel.sample {
		bytes += images.size(id, contents, wal.Standard)
		used += page.Size - int(contents.Upper()-contents.Lower())
	}

	// The leaves of a young index split at about the same time, so a survey may find all of them half empty.
	if rel.isScattered() {
		return leafBytes * float64(bytes) / float64(max(used, 1))
	}
	return float64(bytes) / float64(max(len(rel.sample), 1))
}

// meanImage returns the bytes of an image in the relation's groups of pages. The group of a
// growing index includes the added pages, without which a new index would seem nearly empty.
func (rel *relationChanges) meanImage(addedImageBytes float64) float64 {
	var added float64
	if rel.isScattered() {
		added = float64(rel.addedPages)
	}
	return (rel.imageBytes + added*addedImageBytes) / max(rel.images+added, 1)
}

// add counts the bytes of a relation's added pages.
func (g *Growth) add(rel *relationChanges, bytes float64) {
	switch {
	case rel.updated:
		g.Updated += bytes
	case rel.inserts > 0:
		g.Appended += bytes
	case !rel.isScattered():
		g.Indexes += bytes
	}
}

// keyOrder finds out whether an index gets new rows at random keys, or at a few insertion points. It looks at
// the neighbours of each new entry, because a small index has too few leaves to show the difference.
type keyOrder struct {
	addedBy  map[page.TID]int // the XID of each entry of the window
	firstXID int

	runs   float64 // of adjacent entries, each from one transaction
	random float64 // those of them that continue no earlier run
}

// add notes the entry that a leaf has just got. It returns the XIDs of its neighbours, or 0 for one that is older than the window.
func (o *keyOrder) add(leaf *page.Page, xid uint32) (left, right int) {
	if o.addedBy == nil {
		o.addedBy, o.firstXID = map[page.TID]int{}, int(xid)
	}

	// The newest item is the one next to the page's free space.
	off := leaf.MaxOffset()
	for off > 1 && leaf.ItemID(off).Offset() != int(leaf.Upper()) {
		off--
	}
	o.addedBy[leaf.IndexTuple(off).TID()] = int(xid)

	if t := leaf.IndexTuple(off - 1); t != nil && !t.Pivot() {
		left = o.addedBy[t.LastTID()]
	}
	if t := leaf.IndexTuple(off + 1); t != nil {
		right = o.addedBy[t.TID()]
	}
	return left, right
}

// addNewRow is add for the entry of an inserted row, which counts towards isRandom.
func (o *keyOrder) addNewRow(leaf *page.Page, xid uint32) {
	left, right := o.add(leaf, xid)
	own := int(xid)
	if left == own || right == own {
		return
	}
	o.runs++

	// An entry continues a run if it is appended to one, or if a neighbour is from the last fifth of the transactions so far.
	appends := left > 0 && right == 0
	hasRecentNeighbour := max(left, right) >= own-(own-o.firstXID)/5
	if !appends && !hasRecentNeighbour {
		o.random++
	}
}

// isRandom reports whether most runs begin at a new place, by more than two standard deviations.
// About a third of random keys continue an earlier run by chance.
func (o *keyOrder) isRandom() bool { return o.random > o.runs/2+math.Sqrt(o.runs) }
