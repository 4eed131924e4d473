package sim

import (
	"time"

	"tornpage/engine/host"
)

// SetSyncDelay makes each sync that begins on a disk wait so long before it reaches the
// device. Other calls go ahead meanwhile. 0 ends the fault.
func (w *World) SetSyncDelay(machine, name string, delay time.Duration) {
	for _, d := range w.machine(machine).disks {
		if d.name == name {
			d.syncDelay = int64(delay)
		}
	}
}

// SyncsDelayedUntil returns when the last delayed sync so far reaches its device.
func (w *World) SyncsDelayedUntil() time.Duration { return time.Duration(w.syncsDelayedUntil) }

func (m *incarnation) delaySync(d *disk, ev host.WaitEvent) {
	if d.syncDelay > 0 {
		m.w.struck("disk.slow")
		until := m.w.now + d.syncDelay
		m.w.syncsDelayedUntil = max(m.w.syncsDelayedUntil, until)
		m.until(until, ev)
	}
}
