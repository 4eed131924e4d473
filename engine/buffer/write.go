package buffer

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/engine/page"
)

// Dirty appends the pages that have changes which storage was not given, or
// is just being given (rule B5), in page order. A storage that makes checkpoints
// asks for them as it begins one.
func (p *Pool) Dirty(buf []page.ID) []page.ID {
	p.asked++
	from := len(buf)
	for i := range p.frames {
		if f := &p.frames[i]; f.isUnwritten() {
			buf = append(buf, f.id)
		}
	}
	slices.SortFunc(buf[from:], page.ID.Compare)
	return buf
}

// DirtyCount returns how many pages Dirty would list. It begins no checkpoint.
func (p *Pool) DirtyCount() (n int) {
	for i := range p.frames {
		if p.frames[i].isUnwritten() {
			n++
		}
	}
	return n
}

func (f *Frame) isUnwritten() bool {
	return f.mapped && (f.dirty || f.writing)
}

// Checkpoints counts those that storage has begun: the calls of Dirty.
func (p *Pool) Checkpoints() uint64 { return p.asked }

// WriteBack gives the page to storage if it is still dirty, and blocks until
// storage has it. Changes made after its copy was taken stay dirty.
func (p *Pool) WriteBack(id page.ID) error {
	i, ok := p.index.get(id)
	if !ok {
		return p.failed // evicted, and so written, or never dirty
	}
	f := &p.frames[i]
	f.pins++
	err := p.writeBack(f)
	p.Unpin(f)
	return err
}

// OnCopied has the pool call f with its copy of each page that it is about to write. Nobody can
// latch the page exclusively during the call. f may pay CPU time, but must not wait for a page.
func (p *Pool) OnCopied(f func(page.ID, *page.Page)) { p.onCopied = f }

// writeBack writes a pinned frame's page if it is dirty.
func (p *Pool) writeBack(f *Frame) error {
	for {
		for f.writing || f.reading {
			f.io.Wait()
		}
		f.latch.RLock()
		if !f.writing {
			break
		}
		f.latch.RUnlock()
	}
	if p.failed != nil || !f.dirty {
		f.latch.RUnlock()
		return p.failed
	}
	c := p.takeCopy()
	*c = *f.page
	p.m.Charge(host.WorkPageCopy, 1)
	f.dirty, f.writing = false, true
	if p.onCopied != nil {
		p.onCopied(f.id, c)
	}
	f.latch.RUnlock()

	err := p.writeCopy(f.id, c)
	f.writing = false
	if err != nil {
		f.dirty = true
		p.notWritten(f, err)
	} else if f.refused {
		p.spaceReturned()
	}
	f.io.Broadcast()
	p.copies = append(p.copies, c)
	return err
}

// writeCopy is the write-ahead rule (B4) followed by the write.
func (p *Pool) writeCopy(id page.ID, c *page.Page) error {
	lsn := page.LSNOf(id, c)
	if err := p.store.WaitDurable(lsn); err != nil {
		return err
	}
	if d := p.store.Durable(); lsn > d {
		invariant.Broken("B4", "%v with LSN %v is to be written, the log is durable to %v", id, lsn, d)
	}
	if err := p.store.Evict(id, c); err != nil {
		return err
	}
	p.stats.Written++
	return nil
}

func (p *Pool) takeCopy() *page.Page {
	if n := len(p.copies); n > 0 {
		c := p.copies[n-1]
		p.copies = p.copies[:n-1]
		return c
	}
	return (*page.Page)(p.m.Room(page.Size))
}
