package simdisk

import "tornpage/sim/sched"

// maxSlow keeps times far from 2^63.
const maxSlow = 1 << 20

// SetSlow multiplies the device's service times from now on; 0 and 1 are healthy. That also
// applies to queued requests, so whoever waits for one must follow SpeedChanges.
func (d *Disk) SetSlow(now int64, factor uint32) {
	d.dev.ownSlow = int64(min(max(factor, 1), maxSlow))

	q := d.dev.queue
	change := sched.SpeedChange{At: now, From: q.slow}
	for _, disk := range d.disksOnDevice() {
		change.To = max(change.To, disk.dev.ownSlow)
	}
	if change.To == change.From {
		return
	}

	if change.To > change.From && q.idleAt > now {
		d.dev.struckSlow++
	}

	q.slow, q.changes = change.To, append(q.changes, change)
	q.opsAt, q.busAt, q.idleAt = change.Move(q.opsAt), change.Move(q.busAt), change.Move(q.idleAt)
	for _, times := range [][]int64{q.slots[:], q.sent} {
		for i := range times {
			times[i] = change.Move(times[i])
		}
	}
	for _, disk := range d.disksOnDevice() {
		disk.moveCompletions(change)
	}
}

// moveCompletions applies a new speed of the device to the reads and writes that the page cache waits for.
func (d *Disk) moveCompletions(change sched.SpeedChange) {
	for page, at := range d.dev.flights { //tornvet:ordered each page is moved on its own
		d.dev.flights[page] = Moved(at, change)
	}
	for _, f := range d.files {
		f.unwritten.doneAt = Moved(f.unwritten.doneAt, change)
	}

	if d.writebackAt == d.writebackRoom {
		d.writebackAt = Moved(d.writebackAt, change)
	}
	d.writebackRoom = Moved(d.writebackRoom, change)
}

// Moved returns a completion time after a change of speed. Forever stays Forever.
func Moved(done int64, change sched.SpeedChange) int64 {
	if done >= Forever {
		return done
	}
	return change.Move(done)
}

// Slowness returns the factor by which a fault slows the device now.
func (d *Disk) Slowness() int64 { return d.dev.slow }

// SpeedChanges returns all changes of Slowness so far, oldest first.
func (d *Disk) SpeedChanges() []sched.SpeedChange { return d.dev.changes }
