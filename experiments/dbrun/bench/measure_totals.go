package bench

import (
	"slices"

	"tornpage/engine/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// worldTotals is a snapshot of the world's running counters.
type worldTotals struct {
	checkpoints uint64
	traffic     map[[2]string]sim.Traffic // by sender and receiver
	disks       map[faults.DiskName]simdisk.Stats
}

func (m *meter) totals() worldTotals {
	w := m.World
	now := worldTotals{w.Marks()["checkpoint.done"], map[[2]string]sim.Traffic{}, map[faults.DiskName]simdisk.Stats{}}
	for _, t := range w.Traffic() {
		now.traffic[[2]string{t.From, t.To}] = t
	}
	for _, machine := range w.Machines() {
		for _, name := range w.Disks(machine) {
			if d, err := w.Disk(machine, name); err == nil {
				now.disks[faults.DiskName{Machine: machine, Disk: name}] = d.Stats()
			}
		}
	}
	return now
}

// countSince fills the measurement's network, disk and checkpoint counters.
func (m *meter) countSince(before worldTotals) {
	now, servers, zones := m.totals(), map[string]bool{}, map[string]string{}
	m.Checkpoints, m.DiskWrites = now.checkpoints-before.checkpoints, map[string]uint64{}
	for _, n := range m.Topology.Nodes {
		servers[n.Name], zones[n.Name] = true, n.Zone
		for _, d := range n.Disks {
			name := faults.DiskName{Machine: scenario.MachineOf(n.Name), Disk: d.Name}
			s, old := now.disks[name], before.disks[name]
			m.DiskReadBytes += s.ReadBytes - old.ReadBytes
			m.DiskWrites[n.Name] += s.WrittenBytes - old.WrittenBytes
			m.DeviceWriteBytes += s.DeviceWrittenBytes - old.DeviceWrittenBytes
			m.DiskSyncs += s.Syncs - old.Syncs
			if disk, err := m.World.Disk(name.Machine, name.Disk); err == nil {
				m.DiskSpace += uint64(disk.Used())
			}
		}
		m.DiskWriteBytes += m.DiskWrites[n.Name]
	}
	for _, t := range m.World.Traffic() {
		old := before.traffic[[2]string{t.From, t.To}]
		t.Bytes, t.Messages, t.Trip = t.Bytes-old.Bytes, t.Messages-old.Messages, t.Trip-old.Trip
		if !servers[t.From] || !servers[t.To] {
			m.ClientBytes += t.Bytes
			continue
		}
		m.Traffic = append(m.Traffic, t)
		m.NetworkBytes += t.Bytes
		m.Messages += t.Messages
		if from, to := zones[t.From], zones[t.To]; from != to && from != "store" && to != "store" { // an object store is regional
			m.CrossZone, m.CrossZoneBytes = append(m.CrossZone, t), m.CrossZoneBytes+t.Bytes
		}
		if t.From == scenario.WriterName {
			m.WriterBytes += t.Bytes
		}
	}
}

// findLostHints compares the hints that engine/local gave with those that the writer's disks got.
// A wrapper of a file, at any depth, may have dropped them.
func (m *meter) findLostHints(marks map[string]uint64, stats local.Stats) {
	machine := scenario.MachineOf(scenario.WriterName)
	if !slices.Contains(m.World.Machines(), machine) || !slices.Contains(m.World.Disks(machine), "data") {
		return
	}

	writebacks, prefetches := m.World.Hints(machine)
	m.LostWriteback = writebacks == 0 && marks["local.writeback-started"] > 0
	m.LostPrefetch = prefetches == 0 && marks["recovery.read-ahead"]+stats.PrefetchesLost > 0
}
