package simdisk

import (
	"cmp"

	"tornpage/engine/host"
)

// maxDepth is the deepest queue, a power of two.
const maxDepth = 64

// device is the performance of the disk. A command takes the next of Depth
// slots in turn, waits for it, for the operation budget and for the channel,
// and then takes a drawn latency; its slot is free when it completes.
type device struct {
	*queue
	depth  uint32
	serial bool

	reading, writing direction
	near, barrier    latency
	hasNear          bool
	syncing          *direction // writes of a sync if Profile.Sync is set: barrier has all the latency
	maxIO            int64
	callNS           int64
	bytePS           int64

	flights map[flight]int64 // pages that are being fetched, and until when
	met     uint64           // reads that waited for one

	writtenBytes uint64

	key     uint64
	draws   uint64
	stall   int64
	ownSlow int64 // the factor of this disk's fault; see queue.slow

	struckStall, struckSlow uint64
}

// direction is what differs between reads and writes.
type direction struct {
	opNS   int64 // ns an operation takes of the budget
	bytePS int64 // ps a byte takes of the channel
	lat    latency
}

func (v *device) init(p Profile, key uint64) {
	v.depth, v.ownSlow, v.key = uint32(p.Depth), 1, key
	v.queue, v.serial = &queue{slow: 1}, p.Serial
	v.maxIO, v.callNS, v.bytePS = p.MaxIO, p.CacheCall, p.CacheByte
	v.reading.init(p.ReadIOPS, p.ReadBytes, p.Read)
	v.writing.init(p.WriteIOPS, p.WriteBytes, p.Write)
	v.hasNear = p.Near != Quantiles{}
	v.near.init(p.Near)
	v.barrier.init(cmp.Or(p.Sync, p.Barrier))
	if p.Sync != (Quantiles{}) {
		v.syncing = &direction{opNS: v.writing.opNS, bytePS: v.writing.bytePS}
	}
}

// syncDirection returns the costs of the writes of a sync.
func (v *device) syncDirection() *direction { return cmp.Or(v.syncing, &v.writing) }

// syncWrites is command for the writes of a sync.
func (v *device) syncWrites(now int64, runs int32, n int64, near bool) int64 {
	return v.command(now, v.syncDirection(), runs, n, near && v.syncing == nil)
}

func (w *direction) init(iops, bytes int64, q Quantiles) {
	if iops > 0 {
		w.opNS = 1_000_000_000 / iops
	}
	if bytes > 0 {
		w.bytePS = 1_000_000_000_000 / bytes
	}
	w.lat.init(q)
}

// begin is when the device starts to look at a command.
func (v *device) begin(now int64) int64 {
	if now < v.stall {
		v.struckStall++
		return v.stall
	}
	return now
}

// command gives runs commands of together n bytes to the device, and returns
// when the last completes. near says that the first continues the last one.
func (v *device) command(now int64, w *direction, runs int32, n int64, near bool) int64 {
	at := v.begin(now)
	if at >= Forever {
		return Forever
	}
	if w != &v.reading {
		v.writtenBytes += uint64(n)
	}
	ops := int64(runs)
	if v.maxIO > 0 && n > v.maxIO*ops {
		ops = (n + v.maxIO - 1) / v.maxIO
	}
	at = max(at, v.opsAt, v.slots[v.next])
	v.opsAt = at + ops*w.opNS*v.slow
	at = max(at, v.busAt)
	occupied := n * w.bytePS / 1000
	if v.serial {
		occupied = max(occupied, ops*w.opNS)
		v.busyTime += occupied
	}
	v.busAt = at + occupied*v.slow
	lat := &w.lat
	if near && v.hasNear {
		lat = &v.near
	}
	v.requestTime += ops * max(w.opNS, lat.median()/int64(v.depth))
	v.transferTime += n * w.bytePS / 1000
	v.draws++
	wait := lat.draw(host.Mix(v.key + v.draws*k1))
	if ops > 1 {
		wait += (ops - 1) * lat.median() / int64(v.depth)
	}
	done := v.slowed(max(v.busAt, v.opsAt-w.opNS*v.slow) + wait*v.slow)
	v.slots[v.next] = done
	v.next++
	if v.next >= v.depth {
		v.next = 0
	}
	return done
}

// flush is a barrier after everything until at.
func (v *device) flush(at int64) int64 {
	at = v.begin(at)
	if at >= Forever {
		return Forever
	}
	v.draws++
	return v.slowed(at + v.barrier.draw(host.Mix(v.key+v.draws*k1))*v.slow)
}

// slowed notes a command that completes at done, and counts it if the device is slow.
func (v *device) slowed(done int64) int64 {
	v.idleAt = max(v.idleAt, done)
	if v.slow > 1 {
		v.struckSlow++
	}
	return done
}

// Asked counts what the device was asked to do, flushes included: a call that
// leaves it as it was was served by the page cache.
func (d *Disk) Asked() uint64 { return d.dev.draws + d.dev.met }

// cached is a call that only copies n bytes of memory.
func (v *device) cached(now int64, n int) int64 {
	return now + v.callNS + int64(n)*v.bytePS/1000
}

// Met counts reads that waited for a page on its way (FetchPage).
func (d *Disk) Met() uint64 { return d.dev.met }

// Copying is what a call takes that copies n bytes of the page cache.
func (d *Disk) Copying(n int) int64 { return d.dev.cached(0, n) }

// ReadDone is when a read of n bytes that is issued at now completes, both in
// ns: at once from the cache, or after the device. It brings the pages into the
// cache, which may push others out: read when the time has come.
func (f *File) ReadDone(now, off int64, n int) int64 {
	d := f.d
	if f.gone || off < 0 || off >= f.size || n <= 0 {
		return d.dev.cached(now, 0)
	}
	n = int(min(int64(n), f.size-off))
	if d.cfg.Direct {
		return f.readDirect(now, off, n)
	}
	if d.cfg.ReadAheadPages > 0 {
		f.readAhead(now, off, off+int64(n))
	}
	if d.hasLargeRecords() {
		if done, missed := f.fetchRecords(now, off, off+int64(n)); missed {
			return done
		}
	}
	var missed, runs int32
	for at, end := off, off+int64(n); at < end; {
		in := uint32(at & (chunkSize - 1))
		m := int(min(int64(chunkSize-in), end-at))
		if c := f.peek(uint32(at >> chunkShift)); c != nil {
			a, b := f.bringIn(c, in, m)
			missed += a
			runs += b
		}
		at += int64(m)
	}
	if missed == 0 {
		d.stats.CacheHits++
		done := d.dev.cached(now, n)
		if len(d.dev.flights) > 0 {
			done = f.meet(now, off, n, done)
		}
		return done
	}
	near := d.dev.last == f.id && d.dev.lastAt == off
	d.dev.last, d.dev.lastAt = f.id, off+int64(n)
	d.stats.DeviceReads += uint64(missed)
	return d.dev.command(now, &d.dev.reading, runs, int64(missed)*PageSize, near)
}

// flight is a page on its way into the cache.
type flight struct{ file, page uint64 }

// FetchPage begins to read the page at off into the cache, for whoever reads it
// later and then waits for it. It reports whether the device was asked.
func (f *File) FetchPage(now, off int64) bool {
	d := f.d
	if f.gone || off < 0 || off >= f.size || d.cfg.Direct {
		return false
	}
	if d.hasLargeRecords() {
		done, missed := f.fetchRecords(now, off, off+1)
		if missed {
			d.dev.expect(flight{f.id, uint64(off / PageSize)}, done)
		}
		return missed
	}
	index := uint32(off >> chunkShift)
	c := f.peek(index)
	if c == nil {
		return false
	}
	n := min(f.size-off, PageSize-off&(PageSize-1))
	missed, runs := f.bringIn(c, uint32(off&(chunkSize-1)), int(n))
	if missed == 0 {
		return false
	}
	d.stats.DeviceReads += uint64(missed)
	d.dev.expect(flight{f.id, uint64(off / PageSize)}, d.dev.command(now, &d.dev.reading, runs, int64(missed)*PageSize, false))
	return true
}

// expect records when a page that is being fetched arrives.
func (v *device) expect(page flight, at int64) {
	if v.flights == nil {
		v.flights = map[flight]int64{}
	}
	v.flights[page] = at
}

// meet is when a read from the cache completes that may meet pages on their way.
func (f *File) meet(now, off int64, n int, done int64) int64 {
	v := &f.d.dev
	for page := off / PageSize; page <= (off+int64(n)-1)/PageSize; page++ {
		k := flight{f.id, uint64(page)}
		at, ok := v.flights[k]
		if !ok {
			continue
		}
		delete(v.flights, k)
		if at > now {
			v.met++
			done = max(done, at)
		}
	}
	return done
}

// WriteDone is when a write of n bytes that WriteAt has just done completes,
// issued at now. It went to memory, but a writer is paused while too much of a
// limited page cache is dirty.
func (f *File) WriteDone(now int64, n int) int64 {
	if f.d.cfg.Direct {
		return f.writeDirect(now, n)
	}
	read := now
	if f.d.hasLargeRecords() {
		read = f.finishRecordWrite(now)
	}
	f.scheduleWriteback(now)
	return max(read, f.d.pauseWriter(now), f.d.dev.cached(now, n))
}

// SyncDone is when a sync completes that begins at now: ask before SyncTo. The
// file's dirty sectors are written, a command for each run of dirty pages, and
// then the device's own cache is flushed. A sync of a clean file costs a call.
func (f *File) SyncDone(now int64) int64 {
	_, done := f.syncSteps(now)
	return done
}

// syncSteps is SyncDone, with when the writes have completed: the operating
// system looks at that, and asks for the flush then. It reserves the device for
// all writes at once; use SyncWrites and SyncFlush to let other requests in between.
func (f *File) syncSteps(now int64) (written, done int64) {
	for progress := (Progress{More: true}); progress.More; {
		progress = f.SyncWrites(now, progress.Next)
	}
	return f.SyncFlush(now)
}

// NameDone is when a name operation (open, create, remove, rename, list,
// truncate) completes: the directory is in memory.
func (d *Disk) NameDone(now int64) int64 { return d.dev.cached(now, 0) }

// SyncDirDone is when a directory sync that begins at now completes: a block of
// the file system's journal is written and flushed.
func (d *Disk) SyncDirDone(now int64) int64 {
	return d.dev.flush(d.dev.syncWrites(now, 1, 4096, false))
}
