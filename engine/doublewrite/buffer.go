package doublewrite

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// Config is the size of the ring. It may differ from one start to the next.
type Config struct {
	BatchPages int // pages per batch
	Batches    int // slots in the ring

	Bypasses func(*page.Page) bool // optionally chooses pages that are written in place at once, unprotected
}

// The marks that writeBufferFile reaches between a write and its sync.
const (
	markBuffered      = "doublewrite.buffered"
	markHeaderWritten = "doublewrite.header-written"
)

// OpenRing repairs torn pages on a disk of m, and returns the disk with its relation
// files protected. They must be read and written in whole pages.
func OpenRing(m host.Machine, disk host.Disk, cfg Config) (host.Disk, error) {
	if min(cfg.BatchPages, cfg.Batches) < 1 || max(cfg.BatchPages, cfg.Batches) > maxCount {
		const message = "double-write buffer: %d batches of %d pages; both must be from 1 to %d"
		return nil, fmt.Errorf(message, cfg.Batches, cfg.BatchPages, maxCount)
	}
	b := &buffer{
		Disk: disk, m: m, bypasses: cfg.Bypasses,
		files:      map[string]*fileState{},
		fileLatch:  host.NewLatch(m, host.WaitDataSync),
		syncLatch:  host.NewLatch(m, host.WaitDataSync),
		flushWork:  m.NewCond(host.WaitWork),
		retireWork: m.NewCond(host.WaitWork),
		progress:   m.NewCond(host.WaitDataWrite),
	}
	if err := b.restore(cfg); err != nil {
		return nil, fmt.Errorf("double-write buffer: %w", err)
	}
	m.Go("double-write flusher", b.runFlusher)
	m.Go("double-write syncer", b.runSyncer)
	return b, nil
}

// Protects reports whether OpenRing has returned a disk, and a write of p goes through its buffer.
func Protects(disk host.Disk, p *page.Page) bool {
	b, isBuffer := disk.(*buffer)
	return isBuffer && (b.bypasses == nil || !b.bypasses(p))
}

// buffer is a host.Disk whose data files are written through the buffer file.
//
// Batches have sequence numbers. Those below ring.tail are retired, those below written
// are in the data files, and open is number next. If flushing is not empty, it is number
// written.
type buffer struct {
	host.Disk
	m    host.Machine
	file host.File
	ring ring // as it is on disk

	first, written, next uint64 // first is the first batch since OpenRing
	open, flushing       batch
	flushOpen            bool // a sync waits for the open batch

	files    map[string]*fileState
	bypasses func(*page.Page) bool // may be nil

	fileLatch  *host.Latch // held to write and sync the buffer file
	syncLatch  *host.Latch // held to sync data files and to retire batches
	flushWork  *host.Cond  // wakes the flusher
	retireWork *host.Cond  // wakes the syncer
	progress   *host.Cond  // the flusher took or finished a batch
}

// fileState is what the buffer knows about one data file.
type fileState struct {
	handle   host.File // for writes in place; nil before the first
	batchEnd uint64    // one more than the last batch with a page of the file
	unsynced bool      // written in place since its last sync began
}

func (b *buffer) state(name string) *fileState {
	if b.files[name] == nil {
		b.files[name] = &fileState{}
	}
	return b.files[name]
}

func (b *buffer) openIsFull() bool { return len(b.open.locations) >= int(b.ring.batchPages) }

// add puts a page into the open batch.
func (b *buffer) add(at location, p *page.Page) {
	for b.openIsFull() {
		b.m.Mark("doublewrite.stalled")
		b.progress.Wait()
	}
	b.m.Charge(host.WorkPageCopy, 1)
	b.open.put(at, p)
	b.state(at.file).batchEnd = b.next + 1
	if b.openIsFull() {
		b.flushWork.Signal()
	}
}

// find returns the newest copy of a page that may not be in its data file yet, or nil.
func (b *buffer) find(at location) *page.Page {
	if p := b.open.find(at); p != nil {
		return p
	}
	return b.flushing.find(at)
}

// runFlusher is the task that writes each batch to the ring and then in place.
func (b *buffer) runFlusher() {
	for {
		for !b.openIsFull() && !b.flushOpen {
			b.flushWork.Wait()
		}
		b.open, b.flushing = b.flushing, b.open
		b.flushOpen = false
		b.next++
		b.progress.Broadcast()

		b.awaitFreeSlot()
		b.writeBufferFile(b.flushing.encode(b.written), b.ring.offset(b.written), markBuffered)
		b.writeInPlace(&b.flushing)
		b.startWriteback(inFileOrder(b.flushing.hurried))
		b.flushing.reset()
		b.written++
		b.progress.Broadcast()
		if b.halfFull() {
			b.retireWork.Signal()
		}
	}
}

// awaitFreeSlot waits until the slot of the flushing batch may be overwritten (rule B3).
func (b *buffer) awaitFreeSlot() {
	slots := uint64(b.ring.slots)
	if b.written-b.ring.tail >= slots {
		b.m.Mark("doublewrite.ring-full")
		b.retireBelow(b.written - slots + 1)
	}
	if b.written-b.first >= slots {
		b.m.Mark("doublewrite.wrapped")
	}
}

// writeBufferFile makes a batch or the header durable. It reaches mark before the sync.
func (b *buffer) writeBufferFile(data []byte, offset int64, mark string) {
	b.fileLatch.Lock()
	defer b.fileLatch.Unlock()
	b.m.Charge(host.WorkPageChecksum, len(data)/page.Size)
	_, err := b.file.WriteAt(data, offset)
	b.check(err)
	b.m.Mark(mark)
	b.check(b.file.Sync())
}

// writeInPlace writes the pages of a durable batch to their data files.
func (b *buffer) writeInPlace(pages *batch) {
	for _, at := range inFileOrder(pages.locations) {
		f := b.state(at.file)
		if f.handle == nil {
			handle, err := b.Disk.Open(at.file, host.ClassData, true)
			b.check(err)
			f.handle = handle
		}
		_, err := f.handle.WriteAt(pages.find(at)[:], int64(at.block)*page.Size)
		b.check(err)
		f.unsynced = true // after the write, since a sync that began earlier may miss it
	}
	b.m.Mark("doublewrite.written")
}

// startWriteback passes on the requests for pages that were still in a batch, with one
// call for each run of adjacent blocks. The locations are in file order.
func (b *buffer) startWriteback(pages []location) {
	for rest := slices.Compact(pages); len(rest) > 0; {
		first, blocks := rest[0], 1
		for blocks < len(rest) && rest[blocks] == (location{first.file, first.block + uint32(blocks)}) {
			blocks++
		}
		host.StartWriteback(b.files[first.file].handle, int64(first.block)*page.Size, blocks*page.Size)
		rest = rest[blocks:]
	}
}

func (b *buffer) halfFull() bool { return 2*(b.written-b.ring.tail) >= uint64(b.ring.slots) }

// runSyncer is the task that frees slots before the flusher needs them.
func (b *buffer) runSyncer() {
	for {
		for !b.halfFull() {
			b.retireWork.Wait()
		}
		b.retireBelow(b.ring.tail + 1)
	}
}

// retireBelow retires at least the batches below end, which must be written in place.
func (b *buffer) retireBelow(end uint64) {
	b.syncLatch.Lock()
	defer b.syncLatch.Unlock()
	if b.ring.tail >= end {
		return
	}
	retired := b.ring
	retired.tail = b.written // before the syncs, which may miss later batches (rule B2)
	b.syncDataFiles()
	b.writeHeader(retired)
}

func (b *buffer) syncDataFiles() {
	for _, name := range slices.Sorted(maps.Keys(b.files)) {
		if f := b.files[name]; f.unsynced {
			f.unsynced = false
			b.check(f.handle.Sync())
		}
	}
}

// writeHeader makes r the ring, once its header is durable.
func (b *buffer) writeHeader(r ring) {
	b.writeBufferFile(r.encode(), 0, markHeaderWritten)
	b.ring = r
}

// retireFile retires every batch that has a page of the file now, and reports whether
// there was one. The file was then synced.
func (b *buffer) retireFile(name string) bool {
	end := b.state(name).batchEnd
	if end <= b.ring.tail {
		return false
	}
	if end > b.next {
		b.flushOpen = true
		b.flushWork.Signal()
	}
	for b.written < end {
		b.progress.Wait()
	}
	b.retireBelow(end)
	return true
}

// check ends the process on an error. Carrying on could retire a batch whose pages
// are half written (rule B6).
func (b *buffer) check(err error) {
	if err != nil {
		b.m.Exit(fmt.Errorf("double-write buffer: %w", err))
	}
}
