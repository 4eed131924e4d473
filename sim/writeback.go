package sim

import (
	"tornpage/engine/host"
	"tornpage/sim/simdisk"
)

var _ host.Flusher = (*file)(nil)

// StartWriteback implements host.Flusher.
func (f *file) StartWriteback(off int64, n int) {
	f.disk.m.writebackHints++
	if f.usable("write back") != nil {
		return
	}
	for progress := (simdisk.Progress{Next: off, More: true}); progress.More; {
		f.ready(f.disk, f.class.WriteEvent())
		progress = f.f.WriteOut(f.w.now, progress.Next, off+int64(n))
		if progress.Room > f.w.now {
			f.awaitDevice(f.disk, progress.Room, f.class.WriteEvent())
		}
	}
}

// syncWrites sends a file's pages to the device for a sync. It waits whenever the
// device's queue is full, so that the requests of other tasks get in between.
func (f *file) syncWrites() {
	progress := f.f.SyncWrites(f.w.now, 0)
	for progress.More {
		f.awaitDevice(f.disk, progress.Room, f.class.SyncEvent())
		f.ready(f.disk, f.class.SyncEvent())
		progress = f.f.SyncWrites(f.w.now, progress.Next)
	}
}

// scheduleWriteback runs the kernel's flusher of a disk when it next has work. The
// flusher belongs to the machine, so it continues after the writing process has ended.
func (w *World) scheduleWriteback(d *disk) {
	at := d.d.NextWriteback()
	if at >= d.writebackAt {
		return
	}
	d.writebackAt = at
	w.call(nil, max(at, w.now), func() {
		if d.writebackAt != at { // replaced by an earlier call
			return
		}
		d.writebackAt = simdisk.Forever
		d.d.Writeback(w.now)
		w.scheduleWriteback(d)
	})
}
