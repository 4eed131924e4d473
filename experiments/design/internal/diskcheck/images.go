package diskcheck

import "tornpage/engine/wal"

// PageImages is the part of a page's WAL that decides whether redo can repair the page. Each LSN is the end of a record.
type PageImages struct {
	Last       wal.LSN // image, or record that builds the page from nothing
	lastChange wal.LSN // without an image

	// Redo that starts between these meets a change of the page before it meets an image.
	gapStart, gapEnd wal.LSN
}

// WithImage returns the state after a record that has the page's image.
func (p PageImages) WithImage(end wal.LSN) PageImages {
	if p.lastChange > p.Last {
		p.gapStart, p.gapEnd = p.Last, p.lastChange
	}
	p.Last = end
	return p
}

// WithChange returns the state after a record that changes the page and has no image.
func (p PageImages) WithChange(end wal.LSN) PageImages {
	p.lastChange = end
	return p
}

// CanRepair reports whether redo could rebuild the page if a write of it tore. skipsDamaged is local.ImagePolicy.SkipDamaged.
func (p PageImages) CanRepair(control *wal.Control, pageLSN wal.LSN, skipsDamaged bool) bool {
	stopsBeforeImage := p.gapStart <= control.Redo && control.Redo < p.gapEnd && control.Checksums && !skipsDamaged
	onlyHints := pageLSN <= control.Redo
	return p.Last > control.Redo && !stopsBeforeImage || pageLSN == 0 || onlyHints && !control.Checksums
}
