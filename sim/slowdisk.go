package sim

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/sim/simdisk"
)

// SetSlowDisk slows a disk's device by a factor; 0 and 1 are healthy. What the device has queued continues at the new speed.
func (w *World) SetSlowDisk(machine, name string, factor uint32) {
	disks := w.machine(machine).disks
	d := disks[slices.IndexFunc(disks, func(d *disk) bool { return d.name == name })]
	before := d.d.Slowness()
	d.d.SetSlow(w.now, factor)
	if d.d.Slowness() >= before { // waiting tasks notice the change when they wake
		return
	}

	for _, d := range disks { // they may share the device
		w.wakeLater(&fifo[parked]{items: d.slowed})
		d.slowed = nil
		w.scheduleWriteback(d)
	}
}

// awaitDevice parks the running task until a request completes, which at the device's present speed is at done.
func (m *incarnation) awaitDevice(d *disk, done int64, ev host.WaitEvent) {
	for {
		seen := len(d.d.SpeedChanges())
		if d.d.Slowness() == 1 {
			m.until(done, ev)
		} else {
			t := m.group.Running()
			waiter := parked{t, t.Gen()}
			d.slowed = append(d.slowed, waiter)
			m.until(done, ev)
			d.slowed = slices.DeleteFunc(d.slowed, func(p parked) bool { return p == waiter })
		}

		for _, change := range d.d.SpeedChanges()[seen:] {
			done = simdisk.Moved(done, change)
		}
		if done <= m.w.now {
			return
		}
		m.w.reportDiskWork(d, done, ev)
	}
}
