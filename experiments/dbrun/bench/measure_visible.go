package bench

import (
	"tornpage/engine/heap"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// visibleImages counts the images of heap pages that changed in a checkpoint cycle only because vacuum
// marked them all-visible. The engine always logs those, but PostgreSQL only if it also logs hint bits.
type visibleImages struct {
	bytes  int
	byPage map[page.ID]int // the part of bytes that the page's next change may still take back
}

// add takes note of one block of a record.
func (v *visibleImages) add(record *wal.MTR, block int) {
	id, p, _, image := record.Block(block)
	if p == nil || id.Rel.IsVM() {
		return
	}

	// If the page changes again before a checkpoint, PostgreSQL logs the image then.
	if !image {
		v.bytes -= v.byPage[id]
	}
	delete(v.byPage, id)

	if image && record.Rmgr() == wal.RmgrHeap2 && record.Info() == wal.InfoHeap2Visible {
		v.byPage[id] = record.ImageLen(block)
		v.bytes += record.ImageLen(block)
	}
}

// logsHints reports whether PostgreSQL would log those images too, so that they need no counting.
func (m *meter) logsHints() bool {
	return m.Settings.Local.Checksums || m.Settings.Compute.Tables.Hints == heap.LoggedHints
}

// checkVisibleImages notes that the WAL volume is not PostgreSQL's if such images are much of it.
func (m *meter) checkVisibleImages() {
	const tolerance = 0.15

	if float64(m.visible.bytes) > tolerance*float64(m.WALBytes) {
		m.walDiffers("vacuum logs page images here that PostgreSQL logs only with data_checksums or wal_log_hints")
	}
}
