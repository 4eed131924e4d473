package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

func TestOnWorkReportsWhatReachesTheDevice(t *testing.T) {
	var syncTime time.Duration
	boot := func(m host.Machine) {
		f, err := m.Disk("d").Open("f", host.ClassWAL, true)
		require.NoError(t, err)
		_, err = f.WriteAt([]byte("cached"), 0)
		require.NoError(t, err)

		began := m.Now()
		require.NoError(t, f.Sync())
		syncTime = m.Now() - began
	}
	w, err := sim.New(sim.Config{
		Machines: []sim.Machine{{Name: "m", Disks: []sim.Disk{{Name: "d"}}}},
		Hosts:    []sim.Host{{Name: "node", Machine: "m", Boot: boot}},
	})
	require.NoError(t, err)
	defer w.Close()

	var reported []sim.Work
	w.OnWork(func(work sim.Work) { reported = append(reported, work) })
	w.BootAll()
	w.Run(time.Second)

	require.Equal(t, []sim.Work{{On: sim.Disks, Machine: "m", Event: host.WaitWALSync, Length: syncTime, Factor: 1}}, reported)
}
