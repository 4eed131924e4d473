package bench

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// DeviceUse is the share of a window for which a device was busy, from 0 to 1.
type DeviceUse struct {
	Device
	Utilization float64
	Shared      bool // a disk that is one device with the other disks of its server
}

// deviceTimes is busyTimes, and the time for which disks that serve one request at a time were occupied.
func (m *meter) deviceTimes() map[Device]time.Duration {
	busy, disks := m.busyTimes(), m.totals().disks
	for _, n := range m.Topology.Nodes {
		for _, d := range n.Disks {
			stats := disks[faults.DiskName{Machine: scenario.MachineOf(n.Name), Disk: d.Name}]
			busy[Device{n.Name, DiskOccupied, d.Name}] = time.Duration(stats.BusyTime)
		}
	}
	return busy
}

// sampleRootWaits lets the present state of the writer's sessions stand for an interval.
func (m *meter) sampleRootWaits(interval time.Duration) {
	backend := m.Sessions[m.waits.Process()]
	if backend == nil {
		return
	}
	for event, blocked := range backend.RootWaits {
		m.RootWaits[host.EventName(event)] += interval
		if blocked {
			m.LockWaits += interval
		}
	}
}

// utilizationSince returns the use of each device during the window, busiest first.
// before is the result of deviceTimes at its start.
func (m *meter) utilizationSince(before map[Device]time.Duration) (uses []DeviceUse) {
	cores := map[string]float64{}
	for _, n := range m.Topology.Nodes {
		cores[n.Name] = float64(cmp.Or(n.Cores, 2)) - float64(n.Reserved)/sim.WholeCore
	}
	for device, busy := range m.deviceTimes() {
		serverCores, isServer := cores[device.Server]
		// The CPU time of a process starts again at each boot, so the difference can be negative.
		busy -= before[device]
		if !isServer || busy <= 0 {
			continue
		}
		share := float64(busy) / float64(m.Duration)
		if device.Kind == Cores {
			share /= serverCores
		}
		uses = append(uses, DeviceUse{device, min(share, 1), device.Disk != "" && m.Settings.Disk.SharesDevice})
	}
	slices.SortFunc(uses, func(a, b DeviceUse) int {
		return cmp.Or(cmp.Compare(b.Utilization, a.Utilization),
			cmp.Compare(a.Server, b.Server), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Disk, b.Disk))
	})
	return uses
}
