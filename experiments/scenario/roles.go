package scenario

import (
	"cmp"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/sim"
)

// RoleSettings returns the disk and CPU settings of the named roles, for a design
// that has them: "storage" for a storage service with hardware of its own, or a disk role such as "hotlog".
func RoleSettings(roles ...string) []Setting {
	return slices.DeleteFunc(slices.Clone(commonSettings()), func(s Setting) bool {
		parts := strings.Split(s.Key, ".")
		return len(parts) != 3 || parts[0] != "disk" && parts[0] != "cpu" || !slices.Contains(roles, parts[1])
	})
}

// ComputeNode returns a writer or replica with the plan's cores and disks.
func (e *Env) ComputeNode(name, zone string, boot func(host.Machine), disks ...string) Node {
	n := Node{Name: name, Zone: zone, Cores: e.Settings.Cores, Boot: boot,
		Speed: setting.Speed(e.Hardware, "compute"), Reserved: setting.Reserved(e.Hardware), Contention: setting.Contention(e.Hardware)}
	for _, d := range disks {
		n.Disks = append(n.Disks, sim.Disk{Name: d, Config: setting.DiskAmong(e.Hardware, d, disks, e.Settings.Disk)})
	}
	return n
}

// StorageNode returns a storage server with the plan's cores and disks.
func (e *Env) StorageNode(name, zone string, boot func(host.Machine), disks ...string) Node {
	n := e.ComputeNode(name, zone, boot, disks...)
	n.Cores, n.Speed = cmp.Or(e.Hardware.StorageCores, n.Cores), setting.Speed(e.Hardware, "storage")
	n.Contention = sim.Contention{} // it was measured for PostgreSQL's processes
	if e.Hardware.StorageCores > 0 {
		n.Reserved = 0
	}
	return n
}

// WithRole gives a node the CPU speed and the disks of a role such as "safekeeper".
func (e *Env) WithRole(role string, n Node) Node {
	n.Speed = cmp.Or(setting.Speed(e.Hardware, role), n.Speed)
	for i := range n.Disks {
		n.Disks[i].Config = setting.DiskOf(e.Hardware, role, e.Settings.Disk)
	}
	return n
}

// WithDiskLimits applies the settings of a role to a node's disks, which keep their other limits.
func (e *Env) WithDiskLimits(role string, n Node) Node {
	for i, d := range n.Disks {
		n.Disks[i].Config = setting.DiskOf(e.Hardware, role, d.Config)
	}
	return n
}
