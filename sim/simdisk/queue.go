package simdisk

import "tornpage/sim/sched"

// queue is what the disks on one device compete for.
type queue struct {
	slots  [maxDepth]int64 // when each is free, ns
	next   uint32
	opsAt  int64 // when the operation budget has room
	busAt  int64 // when the channel is free
	idleAt int64 // when the last command completes
	last   uint64
	lastAt int64 // file and offset where the last command ended

	// sent is a ring of the completion times of the last Config.Queue write requests.
	sent   []int64
	oldest int

	slow    int64 // the highest factor by which a fault slows one of the disks
	changes []sched.SpeedChange
	shared  []*Disk // nil: the device has one disk

	requestTime, transferTime, busyTime int64 // see Stats
}

// enqueue records a write request that completes at done, and returns when its sender
// may continue. A sender that has filled the queue sleeps until a quarter of it is free.
func (q *queue) enqueue(now, done int64) int64 {
	if len(q.sent) == 0 || done >= Forever {
		return now
	}
	q.sent[q.oldest] = done
	q.oldest = (q.oldest + 1) % len(q.sent)
	if q.sent[q.oldest] <= now {
		return now
	}
	return max(q.sent[q.oldest], q.sent[(q.oldest+len(q.sent)/4)%len(q.sent)])
}

// ShareDevice makes d a second file system on the device of other: their requests wait
// in one queue and use one budget. Files, page caches and all faults but Slow remain separate. Call
// it before either disk is used, on disks with the same Config.Profile and Config.Queue.
func (d *Disk) ShareDevice(other *Disk) {
	d.dev.queue = other.dev.queue
	d.dev.shared = append(other.disksOnDevice(), d)
}

func (d *Disk) disksOnDevice() []*Disk {
	if d.dev.shared == nil {
		return []*Disk{d}
	}
	return d.dev.shared
}
