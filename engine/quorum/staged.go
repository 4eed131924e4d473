package quorum

import (
	"time"

	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// backupProgress is the last announcement of how far the backup of every group has come.
type backupProgress struct {
	lsn         wal.LSN
	announcedAt time.Duration
}

// staged is a handler: a segment reports how far its group's backup has come.
func (w *Writer) staged(m *wire.Message) {
	if m.Group < uint32(len(w.groups)) {
		g := w.groups[m.Group]
		g.backedUp = max(g.backedUp, m.At)
	}
}

// announceBackup tells all nodes the newest point that can be restored, so that none deletes
// what it needs while another group's backup lags. It repeats that for nodes that have restarted.
func (w *Writer) announceBackup() {
	if len(w.groups) == 0 {
		return
	}
	lsn := w.groups[0].backedUp
	for _, g := range w.groups[1:] {
		lsn = min(lsn, g.backedUp)
	}
	if last := &w.backup; lsn > last.lsn || last.lsn != 0 && w.m.Now()-last.announcedAt >= w.cfg.Idle {
		last.lsn, last.announcedAt = max(last.lsn, lsn), w.m.Now()
		w.port.SendAll(w.nodes, w.cfg.Node.Port, &wire.Message{Kind: wire.Staged, Group: wire.AllGroups, At: last.lsn})
	}
}
