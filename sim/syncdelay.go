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

// SetCallDelay is SetSyncDelay for reads, writes, and the calls that reach MarkIOName.
func (w *World) SetCallDelay(machine, name string, delay time.Duration) {
	for _, d := range w.machine(machine).disks {
		if d.name == name {
			d.callDelay = int64(delay)
		}
	}
}

// SyncsDelayedUntil returns when the last delayed sync or call so far goes on.
func (w *World) SyncsDelayedUntil() time.Duration { return time.Duration(w.syncsDelayedUntil) }

// delayCall holds the running task back for one of a disk's delays.
func (m *incarnation) delayCall(delay int64, ev host.WaitEvent) {
	if delay > 0 {
		m.w.struck("disk.slow")
		until := m.w.now + delay
		m.w.syncsDelayedUntil = max(m.w.syncsDelayedUntil, until)
		m.until(until, ev)
	}
}
