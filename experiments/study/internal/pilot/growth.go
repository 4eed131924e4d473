package pilot

import (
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
	var bytes int
	for id, contents := range rel.sample {
		bytes += images.size(id, contents, wal.Standard)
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
