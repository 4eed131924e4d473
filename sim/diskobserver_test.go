package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

func TestOnSyncReportsFilesAndDirectories(t *testing.T) {
	boot := func(m host.Machine) {
		f, err := m.Disk("d").Open("f", host.ClassWAL, true)
		require.NoError(t, err)
		require.NoError(t, f.Sync())
		require.NoError(t, m.Disk("d").SyncDir())
	}
	w, err := sim.New(sim.Config{
		Machines: []sim.Machine{{Name: "m", Disks: []sim.Disk{{Name: "d"}}}},
		Hosts:    []sim.Host{{Name: "node", Machine: "m", Boot: boot}},
	})
	require.NoError(t, err)
	defer w.Close()
	var synced []sim.FileID
	w.OnSync(func(file sim.FileID, _ time.Duration) { synced = append(synced, file) })
	w.BootAll()
	w.Run(time.Second)
	require.Len(t, synced, 2)
	require.NotZero(t, synced[0].Number)
	require.Equal(t, sim.FileID{Machine: "m", Disk: "d"}, synced[1])
}
