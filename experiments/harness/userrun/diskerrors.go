package userrun

import (
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// errorFaults are the faults that make a disk call return an error.
var errorFaults = [...]simdisk.Fault{simdisk.EIORead, simdisk.EIOWrite, simdisk.Full, simdisk.FailSync}

// diskErrors counts the failed calls of one disk, for each of errorFaults.
type diskErrors struct {
	disk   faults.DiskName
	counts [len(errorFaults)]uint64
}

// watchDiskErrors selects the disks whose calls the plan can make fail.
func (m *evidence) watchDiskErrors(p faults.Plan) {
	watched := map[faults.DiskName]bool{}
	for _, step := range p.Steps {
		info := faults.Describe(step.Action)
		disk := faults.DiskName{Machine: info.On.Name, Disk: info.Disk}
		if info.FailsDiskCalls && !watched[disk] {
			watched[disk] = true
			m.diskErrors = append(m.diskErrors, &diskErrors{disk: disk})
		}
	}
}

// noteDiskErrors notes the disk calls that have failed since the previous event.
func (m *evidence) noteDiskErrors(w *sim.World, e *trace.Event) {
	for _, seen := range m.diskErrors {
		disk, err := w.Disk(seen.disk.Machine, seen.disk.Disk)
		if err != nil {
			continue
		}

		struck := disk.Stats().Struck
		for i, fault := range errorFaults {
			if struck[fault] <= seen.counts[i] {
				continue
			}
			seen.counts[i] = struck[fault]

			note := run.Note{Event: int64(e.N), At: time.Duration(e.At), Disk: seen.disk.String(), Fault: fault}
			if fault == simdisk.FailSync {
				note.FailedSync = note.Disk
			}
			m.addNote(note, 0)
		}
	}
}
