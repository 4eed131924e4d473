package quorum_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// One group's backup stops for much longer than the retention window. The other
// group must keep what a restore to their last common point needs.
func TestLaggingGroupKeepsBackupRestorable(t *testing.T) {
	backup := node.Backup{Service: objects.Config{Server: "store"}, Prefix: "db", Every: 10 * time.Millisecond, Keep: 100 * time.Millisecond}
	l := newLab(t, 1, 12, quorum.Config{Extent: extent.Config{Extent: 1, Groups: 2}, Node: node.Config{Backup: backup}}, simdisk.Config{})
	l.w.BootAll()
	l.w.Kill("second")
	l.let(50 * time.Millisecond)
	writeFor := func(d time.Duration) {
		require.True(t, l.do("writer", 2*d, func(w *writer) {
			for i, end := uint32(0), w.m.Now()+d; w.m.Now() < end; i++ {
				var p page.Page
				var m wal.MTR
				p.Init(0)
				wal.Generic(&m, 0)
				wal.GenericInit(&m, 0, page.ID{Rel: table, Block: i % 4}, &p)
				m.Build(0)
				lsn, err := w.s.Append(&m, 0)
				require.NoError(t, err)
				require.NoError(t, w.s.WaitDurable(lsn))
				w.m.Sleep(5 * time.Millisecond)
			}
		}))
	}
	window := func() (found quorum.Window) {
		var err error
		require.True(t, l.do("writer", time.Second, func(w *writer) { found, err = quorum.Past(w.m, l.cfg, "db") }))
		require.NoError(t, err)
		return found
	}
	writeFor(500 * time.Millisecond)
	before := window()
	require.NotZero(t, before.From, "old backups have expired")

	group, _ := l.writers["writer"].s.Group(1)
	for _, m := range group.Members.Members() {
		l.w.SetLink(nodeName(int(m.Node)), "store", false, false, sim.LinkFaults{Cut: true})
	}
	staged := l.w.Marks()["backup.staged"]
	writeFor(2 * time.Second)
	require.Greater(t, l.w.Marks()["backup.staged"], staged+20, "group 0 goes on")
	require.GreaterOrEqual(t, window().To, before.To)
}
