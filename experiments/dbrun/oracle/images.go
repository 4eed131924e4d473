package oracle

import (
	"fmt"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// images holds one boot's log to storage local's rule L8: while full-page
// writes are on in the log, the first change of a page after a redo point has
// the page's image. A breach does harm only if that very page is torn later, so
// that runs alone would seldom show it. It decides by itself which page needs
// an image, and hears by marks what the log says of the setting.
type images struct {
	on   bool // in the log
	redo wal.LSN

	// Rule L14 requires images while a base backup reads, whatever the setting. A storage
	// that omits them reports no floor, so the checker finds the redo point by itself.
	backups    int
	appended   wal.LSN // end of the last record
	backupRedo wal.LSN // appended, when images were last forced
}

// bare are the pages that a record changes without an image, with the LSNs of
// their last changes before it; 0 for a page that needs none.
type bare [wal.MaxBlocks]struct {
	id  page.ID
	lsn wal.LSN
}

// mark is told of the storage's marks.
func (i *images) mark(name string) {
	switch name {
	case "fpw.off-logged":
		i.on = false
	case "fpw.on-logged":
		i.on = true
	case "basebackup.images-forced":
		i.backupRedo = i.appended
	case "basebackup.read-begun":
		i.backups++
	case "basebackup.read-ended":
		i.backups = max(0, i.backups-1) // it may have begun before the boot was open
	}
}

// floor is told of the storage's after each record.
func (i *images) floor(lsn wal.LSN) { i.redo = max(i.redo, lsn) }

// bareOf looks at a record that is about to be appended.
func bareOf(m *wal.MTR) (b bare) {
	for i := range m.Blocks() {
		id, p, flags, image := m.Block(i)
		if p != nil && !image && !id.Rel.HasParts() && flags&(wal.WillInit|wal.NoImage|wal.Implied) == 0 {
			b[i].id, b[i].lsn = id, page.LSNOf(id, p)
		}
	}
	return b
}

// judge is called once the record is in the log, up to end: only then is it
// known which redo point it lies behind.
func (i *images) judge(b *bare, end wal.LSN) checkers.Verdict {
	i.appended = end

	for _, p := range b {
		if i.on && p.lsn != 0 && p.lsn <= i.redo {
			return checkers.Verdict{Check: "pages", Result: checkers.Broken, What: fmt.Sprintf(
				"the record up to %v changes %v without its image: the page was last changed at %v, and redo begins at %v; a torn write of it could not be repaired",
				end, p.id, p.lsn, i.redo)}
		}
		if i.backups > 0 && p.lsn != 0 && p.lsn <= i.backupRedo {
			const format = "the record up to %v changes %v without its image while a base backup reads; a torn copy could not be repaired"
			return checkers.Verdict{Check: "pages", Result: checkers.Broken, What: fmt.Sprintf(format, end, p.id)}
		}
	}
	return checkers.Verdict{Check: "pages", Result: checkers.Holds}
}
