package pagehistory

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
)

// SectorSize is the unit in which pages are compared and drawn, whatever a disk writes atomically.
const SectorSize = 512

// Sectors is the number of sectors in a page.
const Sectors = page.Size / SectorSize

// Version is one content of a page. It shares its unchanged sectors with an earlier one.
type Version [Sectors]*[SectorSize]byte

// newVersion copies a page. It returns previous, which may be nil, if nothing has changed.
func newVersion(p *page.Page, previous *Version) *Version {
	var v Version
	for i := range v {
		if previous != nil && *previous[i] == sector(p, i) {
			v[i] = previous[i]
		} else {
			own := sector(p, i)
			v[i] = &own
		}
	}
	if previous != nil && v == *previous {
		return previous
	}
	return &v
}

// sealedVersion copies a page of a buffer pool. A status or map page gets the checksums that it would have on disk.
func sealedVersion(id page.ID, p *page.Page, previous *Version) *Version {
	sealed := *p
	page.Seal(id, &sealed, false)
	return newVersion(&sealed, previous)
}

// Page returns the bytes, which are zeros for a nil Version.
func (v *Version) Page() *page.Page {
	p := &page.Page{}
	for i := 0; v != nil && i < Sectors; i++ {
		copy(p[i*SectorSize:], v[i][:])
	}
	return p
}

func sector(p *page.Page, i int) [SectorSize]byte { return [SectorSize]byte(p[i*SectorSize:]) }

// Differing reports for each sector whether a page differs from the wanted one, apart from what Masked removes.
func Differing(id page.ID, want, got *page.Page) (differs [Sectors]bool) {
	a, b := Masked(id, want, want), Masked(id, got, want)
	for i := range differs {
		differs[i] = sector(&a, i) != sector(&b, i)
	}
	return differs
}

// Classify labels each sector of got: stale if it differs from want, and otherwise by whether it has changed since base.
func Classify[Label ~string](id page.ID, base, want, got *page.Page, unchanged, changed, stale Label) []Label {
	isChanged, isStale := Differing(id, want, base), Differing(id, want, got)
	labels := slices.Repeat([]Label{unchanged}, Sectors)
	for i := range labels {
		if isStale[i] {
			labels[i] = stale
		} else if isChanged[i] {
			labels[i] = changed
		}
	}
	return labels
}

// Masked returns a page without what changes without a WAL record: its checksum, hints and free space.
// Their places are taken from the intact page like, since those of a torn page cannot be trusted.
func Masked(id page.ID, p, like *page.Page) page.Page {
	const checksumOffset, hintBitsOffset = 8, 21

	m := *p
	if id.Rel.HasParts() || page.Verify(id, like, false) != nil {
		return m
	}
	clear(m[checksumOffset : checksumOffset+2])
	m.SetPruneXID(0)
	m.SetFlag(page.HasFreeLines|page.PageFull, false)
	if off, n := like.Hole(); n > 0 {
		clear(m[off : off+n])
	}

	for off := uint16(1); off <= like.MaxOffset() && like.Special() == page.Size; off++ {
		item := like.ItemID(off)
		if at := item.Offset() + hintBitsOffset; item.Flags() == page.Normal && item.Len() >= page.TupleHeader && at < page.Size {
			m[at] &^= byte(page.HintBits >> 8)
		}
	}
	return m
}

// Name returns a page's name in words. A relation whose pages have a special area is an index.
func (h *History) Name(id page.ID) string {
	switch all := h.records[id]; {
	case id.Rel == page.StatusRel:
		return fmt.Sprintf("transaction status page %d", id.Block)
	case id.Rel.IsVM():
		return fmt.Sprintf("page %d of the visibility map of table %v", id.Block, id.Rel.Main())
	case len(all) > 0 && all[len(all)-1].Content.Page().Special() < page.Size:
		return fmt.Sprintf("page %d of index %v", id.Block, id.Rel)
	}
	return fmt.Sprintf("page %d of table %v", id.Block, id.Rel)
}
