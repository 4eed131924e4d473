package scenario

import (
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
)

// WrapStorage returns a design whose writers use the storage that wrap returns. Rename the result. wrap is
// called at each start or promotion of a writer, before Open. Optional methods that it hides are still found.
//
// The checks of pages, LSNs and synced commits judge the wrapper's answers. Those of the design's protocol lie beneath it.
func WrapStorage(d Design, wrap func(*Env, host.Machine, engine.Storage) engine.Storage) Design {
	return derive(d, func(env *Env, _ *Topology) error {
		if d.Offers.Has(OwnEngine) {
			return fmt.Errorf("WrapStorage: %s has its own engine, and no engine.Storage; use WrapDisk, or another design", d.Name)
		}
		env.StorageWrappers = append(env.StorageWrappers, wrap)
		return nil
	})
}

// WrapDisk returns a design in which each server that has a disk of that name uses the one that wrap returns.
// Rename the result. wrap is called at each start of such a server, which exits if there is an error.
//
// The wrapper lies beneath all layers and checks of the design. The check "synced" and crashes judge what it passes on.
func WrapDisk(d Design, name string, wrap func(*Env, host.Machine, host.Disk) (host.Disk, error)) Design {
	return derive(d, func(env *Env, t *Topology) error {
		var names []string
		for i, n := range t.Nodes {
			for _, disk := range n.Disks {
				names = append(names, disk.Name)
				if disk.Name == name {
					env.WrapNodeDisk(&t.Nodes[i], name, wrap)
				}
			}
		}

		if !slices.Contains(names, name) {
			slices.Sort(names)
			return fmt.Errorf("WrapDisk: no server has a disk %q; available: %q", name, slices.Compact(names))
		}
		if t.WAL != nil && t.WAL.Disk == name {
			t.WAL.IfRecognized = true // the wrapper may encode the WAL
		}
		return nil
	})
}

// derive returns a design that changes each run which d has built.
func derive(d Design, change func(*Env, *Topology) error) Design {
	build := d.Build
	d.Wrap = nil // its designs would lack the change
	d.Build = func(env *Env) (Topology, error) {
		t, err := build(env)
		if err == nil {
			err = change(env, &t)
		}
		return t, err
	}
	return d
}

// WrapNodeDisk is WrapDisk for one server of a topology.
func (e *Env) WrapNodeDisk(n *Node, name string, wrap func(*Env, host.Machine, host.Disk) (host.Disk, error)) {
	boot := n.Boot
	n.Boot = func(m host.Machine) {
		disk, err := wrap(e, e.Server(m), m.Disk(name))
		if err != nil {
			e.Server(m).Exit(err)
		}
		boot(WithDisk(m, name, disk))
	}
}

// WithDisk returns a machine that has another disk under a name.
func WithDisk(m host.Machine, name string, disk host.Disk) host.Machine {
	return machineWithDisk{m, name, disk}
}

type machineWithDisk struct {
	host.Machine
	name string
	disk host.Disk
}

func (m machineWithDisk) Disk(name string) host.Disk {
	if name == m.name {
		return m.disk
	}
	return m.Machine.Disk(name)
}
