// This file is provided. The grader replaces it with the original.

package lab

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
)

const poolFrames = 6

// Frame holds one page in memory.
type Frame struct {
	ID     PageID
	Page   Page
	Dirty  bool    // changed since it was read or written
	RecLSN kit.LSN // yours to maintain in the checkpoints lab; unused otherwise
}

// Pool is a buffer pool with first-in, first-out eviction. Callers hold the store's
// latch. There are no pins: a *Frame is valid until the next Fetch or Install.
type Pool struct {
	m       host.Machine
	file    *PageFile
	checker kit.PageChecker
	Frames  []*Frame // oldest first; do not reorder
}

// Fetch returns a page's frame, reading the page if it is not in the pool.
func (p *Pool) Fetch(id PageID) (*Frame, error) {
	if f := p.find(id); f != nil {
		return f, nil
	}
	f := &Frame{ID: id}
	if err := p.file.Read(id, &f.Page); err != nil {
		return nil, fmt.Errorf("reading page %d: %w", id, err)
	}
	p.m.Logf("read page %d with LSN %d", id, f.Page.LSN())
	return f, p.add(f)
}

// Install puts a copy of an image into the pool without reading the page from disk.
func (p *Pool) Install(id PageID, image *Page) (*Frame, error) {
	if f := p.find(id); f != nil {
		f.Page = *image
		return f, nil
	}
	f := &Frame{ID: id, Page: *image}
	return f, p.add(f)
}

// WriteBack writes a frame if it is dirty, and marks it clean. It does not sync.
func (p *Pool) WriteBack(f *Frame) error {
	if !f.Dirty {
		return nil
	}
	p.m.Logf("writing page %d with LSN %d", f.ID, f.Page.LSN())
	p.checker.Stamp(int(f.ID), f.Page.otherRows())
	if err := p.file.Write(f.ID, &f.Page); err != nil {
		return fmt.Errorf("writing page %d: %w", f.ID, err)
	}
	f.Dirty = false
	return nil
}

func (p *Pool) find(id PageID) *Frame {
	for _, f := range p.Frames {
		if f.ID == id {
			return f
		}
	}
	return nil
}

func (p *Pool) add(f *Frame) error {
	p.checker.Verify(int(f.ID), f.Page.otherRows())
	if len(p.Frames) == poolFrames {
		if err := p.WriteBack(p.Frames[0]); err != nil {
			return err
		}
		p.Frames = p.Frames[1:]
	}
	p.Frames = append(p.Frames, f)
	return nil
}
