package faults

// Snapshot takes a crash-consistent snapshot of one disk of a machine, or of all its disks at the
// same instant if Disk is empty. It is not a fault, so every budget allows it.
type Snapshot struct{ Machine, Disk string }

// Restore powers a machine off, takes each of its disks back to its latest snapshot, and boots it.
// A disk without a snapshot stays as the power cut left it.
type Restore struct{ Machine string }

var snapshotDescriptor = &descriptor[Snapshot]{
	verb:   "snapshot",
	target: func(s *Snapshot) target { return diskTarget{name: (*DiskName)(s), orMachine: true} },
	start:  func(in *Injector, s Snapshot) { in.world.Apply(s, true) },
	sentence: func(s Snapshot) string {
		if s.Disk != "" {
			return "A snapshot is taken of " + DiskName(s).String() + "."
		}
		return "A snapshot is taken of all disks of " + s.Machine + "."
	},
}

// Kinds implements Action.
func (s Snapshot) Kinds() []Kind { return kindsOf(s) }

// String implements Action.
func (s Snapshot) String() string { return formatAction(s) }

func (Snapshot) descriptor() actionType { return snapshotDescriptor }

var restoreDescriptor = &descriptor[Restore]{
	borrows: []Kind{KindPowerOff, KindLostWrite}, // the writes since the snapshots are lost
	verb:    "restore",
	target:  func(r *Restore) target { return nameTarget{machineName, &r.Machine} },
	start: func(in *Injector, r Restore) {
		in.drop(func(x effect) bool { return x.action == PowerOff(r) })
		in.world.Apply(r, true)
	},
	sentence: func(r Restore) string { return "The disks of " + r.Machine + " go back to their snapshots." },
}

// Kinds implements Action.
func (r Restore) Kinds() []Kind { return kindsOf(r) }

// String implements Action.
func (r Restore) String() string { return formatAction(r) }

func (Restore) descriptor() actionType { return restoreDescriptor }
