package run

import "tornpage/faults"

// Snapshot implements faults.Snapshotter.
func (w switchingWorld) Snapshot(s faults.Snapshot) {
	if witness, ok := w.World.(faults.Snapshotter); ok {
		witness.Snapshot(s)
	}
	w.x.World.NoteFault(s.String())
	w.x.World.Snapshot(s.Machine, s.Disk)
}

// Restore implements faults.Snapshotter.
func (w switchingWorld) Restore(r faults.Restore) {
	w.At(w.Now(), func() { // outside the task that reached a mark, which the power cut would unwind
		w.PowerOff(r.Machine)
		if witness, ok := w.World.(faults.Snapshotter); ok {
			witness.Restore(r)
		}
		w.x.World.NoteFault(r.String())
		w.x.World.RestoreSnapshots(r.Machine)
		w.Boot(r.Machine)
	})
}
