package blocks

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

const (
	// readTries is how often a page is read before it counts as damaged: a read
	// may have gone elsewhere.
	readTries = 2
	// scrubPages is how many pages one call of Scrub reads.
	scrubPages = 16
)

// Get copies the present version of a page to p, reads it if need be, and keeps
// it in the cache. If exists is false or there is an error, p means nothing. After
// ErrDamaged the page must come from a peer, by Put.
func (s *Store) Get(k Key, p *page.Page) (exists bool, err error) {
	for {
		id := s.index.find(k)
		if id < 0 || !s.index.entries[id].exists {
			return false, nil
		}
		if f := s.index.entries[id].frame; f >= 0 {
			s.cache.frames[f].used = true
			s.m.Charge(host.WorkPageCopy, 1)
			*p = *s.cache.frames[f].page
			return true, nil
		}

		// Requests that time out are repeated. If each read the page again, a slow disk would never catch up.
		if finished := s.reading[k]; finished != nil {
			finished.Wait()
			continue
		}
		same, err := s.readShared(k, id, p)
		if !same {
			continue // changed while it was read: look again
		}
		if err != nil {
			return true, err
		}
		s.hold(id)
		f := s.index.entries[id].frame
		*s.cache.frames[f].page = *p
		s.cache.frames[f].used = true
		s.cache.enqueue(f)
		return true, nil
	}
}

// readShared is read, during which other calls of Get for the page wait.
func (s *Store) readShared(k Key, id int32, p *page.Page) (same bool, err error) {
	finished := s.m.NewCond(host.WaitBufferIO)
	s.reading[k] = finished
	same, err = s.read(k, id, p)
	delete(s.reading, k)
	finished.Broadcast()
	return same, err
}

// read reads the version in the slot of an entry. If the entry does not name the
// slot any more, or the page is in memory, same is false and p means nothing.
func (s *Store) read(k Key, id int32, p *page.Page) (same bool, err error) {
	s.beginWait()
	defer s.endWait()

	was := s.index.entries[id]
	for range readTries {
		s.m.Charge(host.WorkPageChecksum, 1)
		_, err = s.pages.ReadAt(p[:], slotOffset(was.slot))
		if s.index.find(k) != id || s.index.entries[id] != was {
			return false, nil
		}
		if err != nil && !errors.Is(err, host.ErrIO) && !errors.Is(err, io.EOF) {
			return true, fmt.Errorf("blocks: read %s: %w", pagesName, err)
		}
		if err == nil {
			sum := crc32.Checksum(p[:], castagnoli)
			if sum == was.sum {
				s.m.Mark("blocks.read")
				return true, nil
			}
			err = fmt.Errorf("checksum %08x, want %08x", sum, was.sum)
		}
	}
	s.m.Mark("blocks.damaged")
	return true, fmt.Errorf("blocks: %s offset %d, %v of group %d: %w: %w; put a copy from a peer",
		pagesName, slotOffset(was.slot), k.Page, k.Group, ErrDamaged, err)
}

// Scrub reads what the disk has of the pages that follow after, a few of them,
// and lists those that are damaged and must come from a peer. A damaged page that
// memory still holds is mended by the next Flush instead. next is for the next
// call; the zero Key begins a pass and ends it. Pages that are new since the pass
// began may be left out.
func (s *Store) Scrub(after Key) (next Key, bad []Key, err error) {
	if after == (Key{}) || s.scrub == nil {
		s.scrub = s.keys(func(e *entry) bool { return e.slot >= 0 })
	}
	from, found := slices.BinarySearchFunc(s.scrub, after, Key.Compare)
	if found && after != (Key{}) {
		from++
	}
	todo := s.scrub[from:min(from+scrubPages, len(s.scrub))]
	last := from+scrubPages >= len(s.scrub)
	for _, k := range todo {
		damaged, err := s.verify(k, &s.scrubbed)
		if err != nil {
			return after, bad, err
		}
		if damaged {
			bad = append(bad, k)
		}
		next = k
	}
	if last {
		s.scrub, next = nil, Key{}
	}
	return next, bad, nil
}

// verify reports a page whose only copy is damaged.
func (s *Store) verify(k Key, p *page.Page) (damaged bool, err error) {
	id := s.index.find(k)
	if id < 0 || !s.index.entries[id].exists || s.index.entries[id].slot < 0 {
		return false, nil
	}
	same, err := s.read(k, id, p)
	if !same || err == nil {
		return false, nil // changed meanwhile: the next pass sees it
	}
	if !errors.Is(err, ErrDamaged) {
		return false, err
	}
	if s.index.entries[id].frame >= 0 {
		s.changed(id)
		return false, nil
	}
	return true, nil
}
