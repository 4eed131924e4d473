package store

import (
	"container/list"
	"fmt"
	"hash/crc32"
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
)

const (
	ioThreads = 16
	// minSlot is the least space for a page in the file. A row that exceeds the page
	// size gets a page of its own.
	minSlot = 12 << 10
)

// pageBuffer keeps the most recently used pages of the tablespace in memory.
//
// A write to a page that is on disk takes effect at once; the page is then read,
// and written back when it is evicted. The tablespace is rebuilt at every start.
type pageBuffer struct {
	m        host.Machine
	pageSize int
	capacity int // pages
	file     host.File
	end      int64
	free     []*page

	resident         list.List // of *page, least recently used first
	reads            []*page   // not yet begun
	reading, writing int       // pages under I/O, which occupy the buffer too
	work             *host.Cond
	throttled        []func()
}

type page struct {
	offset  int64
	rows    []*Row
	used    int
	stored  []extent      // the layout of the copy on disk
	element *list.Element // in resident; nil while on disk or under I/O
	busy    bool          // a read or a write is queued or in progress
	dirty   bool
	waiters []func()
}

type extent struct {
	row  *Row
	size int32
}

func newPageBuffer(m host.Machine, cfg *proto.Config) *pageBuffer {
	b := &pageBuffer{m: m, pageSize: cfg.PageSize, capacity: int(max(1, cfg.PageBuffer/int64(cfg.PageSize))), work: m.NewCond(host.WaitWork)}
	m.Go("tablespace", func() {
		var err error
		b.file, err = m.Disk(cfg.TablespaceDisk).Open("tablespace", host.ClassData, true)
		b.check(err)
		for range ioThreads {
			m.Go("page I/O", b.serve)
		}
	})
	return b
}

func (b *pageBuffer) check(err error) {
	if err != nil {
		b.m.Exit(fmt.Errorf("tablespace: %w", err))
	}
}

func (b *pageBuffer) fetch(r *Row, retry func()) bool {
	b.touch(r.page)
	if r.onDisk() {
		r.page.waiters = append(r.page.waiters, retry)
	}
	return !r.onDisk()
}

// touch marks a page as recently used, or begins to read it.
func (b *pageBuffer) touch(p *page) {
	b.m.Charge(host.WorkPageLookup, 1)
	if p.element != nil {
		b.resident.MoveToBack(p.element)
	} else if !p.busy {
		p.busy, b.reads = true, append(b.reads, p)
		b.work.Signal()
	}
}

func (b *pageBuffer) backlogged(retry func()) bool {
	if b.resident.Len()+len(b.reads) <= b.capacity+ioThreads {
		return false
	}
	b.throttled = append(b.throttled, retry)
	return true
}

// place finds room for the next value of a row. Size 0 frees the row's space.
func (b *pageBuffer) place(t *Table, r *Row, size int) {
	if p := r.page; p != nil {
		b.touch(p)
		p.dirty, p.used = true, p.used-int(r.size)
		if size > 0 && p.used+size <= b.pageSize {
			p.used += size
			return
		}
		r.page, p.rows = nil, slices.DeleteFunc(p.rows, func(other *Row) bool { return other == r })
		if p.used == 0 {
			if b.free = append(b.free, p); t.tail == p {
				t.tail = nil
			}
		}
	}
	if size == 0 {
		return
	}
	if t.tail == nil || t.tail.used+size > b.pageSize {
		t.tail = b.allocate()
	}
	p := t.tail
	b.touch(p)
	r.page, p.rows, p.used, p.dirty = p, append(p.rows, r), p.used+size, true
}

func (b *pageBuffer) allocate() (p *page) {
	if n := len(b.free); n > 0 {
		p, b.free = b.free[n-1], b.free[:n-1]
		return p
	}
	p = &page{offset: b.end}
	b.end += int64(max(b.pageSize, minSlot))
	p.element = b.resident.PushBack(p)
	b.work.Signal()
	return p
}

func (b *pageBuffer) serve() {
	for {
		wanted := b.reading + min(len(b.reads), ioThreads, 1+b.capacity/8)
		switch {
		case b.resident.Len() > max(0, b.capacity-wanted):
			b.evict(b.resident.Remove(b.resident.Front()).(*page))
		case len(b.reads) > 0 && b.resident.Len()+b.reading+b.writing < b.capacity:
			p := b.reads[0]
			b.reads = b.reads[1:]
			b.during(&b.reading, b.read, p)
		default:
			b.work.Wait()
		}
		runAll(&b.throttled)
	}
}

// during counts an I/O while it lasts, and leaves other work to the next thread.
func (b *pageBuffer) during(count *int, io func(*page), p *page) {
	if len(b.reads) > 0 {
		b.work.Signal()
	}
	*count++
	io(p)
	*count--
}

func (b *pageBuffer) evict(p *page) {
	if p.element = nil; p.dirty {
		b.during(&b.writing, b.write, p)
	}
	if p.dirty { // changed again during the write
		p.element = b.resident.PushBack(p)
		return
	}
	for _, r := range p.rows {
		r.value = nil
	}
}

func (b *pageBuffer) write(p *page) {
	image := make([]byte, 0, max(b.pageSize, p.used))
	p.busy, p.dirty, p.stored = true, false, p.stored[:0]
	for _, r := range p.rows {
		image, p.stored = append(image, r.value...), append(p.stored, extent{r, r.size})
		r.checksum = crc32.ChecksumIEEE(r.value)
	}
	b.m.Charge(host.WorkPageChecksum, 1)
	_, err := b.file.WriteAt(image[:cap(image)], p.offset)
	b.check(err)
	b.check(b.file.Sync())
	p.busy = false
	b.m.Mark("ndb.page-written")
}

func (b *pageBuffer) read(p *page) {
	size := 0
	for _, e := range p.stored {
		size += int(e.size)
	}
	image := make([]byte, max(b.pageSize, size))
	_, err := b.file.ReadAt(image, p.offset)
	b.check(err)
	b.m.Charge(host.WorkPageChecksum, 1)
	for _, e := range p.stored {
		if r := e.row; r.page == p && r.onDisk() {
			if r.value = image[:e.size]; crc32.ChecksumIEEE(r.value) != r.checksum {
				b.check(errkind.Damagedf("the page at byte %d has a wrong checksum", p.offset))
			}
		}
		image = image[e.size:]
	}
	p.busy, p.element = false, b.resident.PushBack(p)
	b.m.Mark("ndb.page-read")
	runAll(&p.waiters)
}
