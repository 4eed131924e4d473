package blocks

import (
	"fmt"
	"hash/crc32"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
)

// runPages is how many pages one write holds at most: 64 KiB, which stay in the
// processor's cache while they are copied, summed and written.
const runPages = 8

// flight is the Flush in progress. Its memory is kept for the next.
type flight struct {
	open  int      // entries taken, whose state is not durable yet
	work  []int32  // these entries, in the order of their keys
	slots []int32  // where each goes; none: the page is absent
	sums  []uint32 // CRC-32C of what went there
	run   []byte   // what one write holds
	batch []byte
}

// Flush makes durable what was changed before the call (rules K1, K2). Calls may
// overlap; the second waits for the first.
//
// After an error nothing is lost and Flush may be called again (rule K7). A disk
// that failed to sync may do so again: a node that has peers can as well exit.
func (s *Store) Flush() error {
	s.flushing.Lock()
	defer s.flushing.Unlock()
	s.beginWait()
	defer s.endWait()

	if s.dir.unknown {
		// What an earlier Flush has placed is in the index, so this covers it. And
		// no slot may be taken before: the directory on the disk may name it.
		if err := s.rewrite(s.dir.number + 1); err != nil {
			return err
		}
		s.settled()
	}
	if len(s.dirty) == 0 {
		return nil
	}
	s.begin()
	if err := s.writePages(); err != nil {
		s.giveUp()
		return fmt.Errorf("blocks: write %s: %w", pagesName, err)
	}
	if b := s.place(); len(b) > batchHeader {
		if err := s.commit(b); err != nil {
			return err
		}
	}
	s.settled()
	s.m.Mark("blocks.flushed")
	return nil
}

// settled notes that all that was taken is durable.
func (s *Store) settled() {
	s.flight.open = 0
	s.trim()
}

// begin takes all changed entries. Those that change again from here on are for
// the next Flush, too.
func (s *Store) begin() {
	f := &s.flight
	f.work, s.dirty = s.dirty, f.work[:0]
	f.open = len(f.work)
	entries := s.index.entries
	slices.SortFunc(f.work, func(a, b int32) int { return entries[a].key.Compare(entries[b].key) })
	f.slots, f.sums = f.slots[:0], f.sums[:0]
	for _, id := range f.work {
		e := &entries[id]
		e.dirty, e.writing = false, true
		slot := int32(none)
		if e.exists {
			slot = s.space.take()
		}
		f.slots, f.sums = append(f.slots, slot), append(f.sums, 0)
	}
}

// writePages writes the pages into their slots and syncs.
func (s *Store) writePages() error {
	f, wrote := &s.flight, false
	for i := 0; i < len(f.work); {
		s.progressAt = s.m.Now()
		first, next := s.fill(i)
		i = next
		if len(f.run) == 0 {
			continue
		}
		wrote = true
		if _, err := s.pages.WriteAt(f.run, slotOffset(first)); err != nil {
			return err
		}
	}
	if !wrote {
		return nil
	}
	return s.pages.Sync()
}

// fill copies pages from the i-th on into the run, as long as their slots follow
// each other. It does not block, so that every copy is whole, and nobody changes
// the run while it is written.
func (s *Store) fill(i int) (first int32, next int) {
	f := &s.flight
	f.run = slices.Grow(f.run[:0], min(len(f.work)-i, runPages)*page.Size)
	for next = i; next < len(f.work); next++ {
		slot := f.slots[next]
		if slot < 0 {
			continue
		}
		e := &s.index.entries[f.work[next]]
		if !e.exists { // removed meanwhile: then that is what becomes durable
			f.slots[next] = none
			s.space.give(slot)
			continue
		}
		n := int32(len(f.run) / page.Size)
		if n == 0 {
			first = slot
		}
		if slot != first+n || n == runPages {
			break
		}
		p := s.cache.frames[e.frame].page
		f.run = append(f.run, p[:]...)
		f.sums[next] = crc32.Checksum(f.run[n*page.Size:], castagnoli)
	}
	n := len(f.run) / page.Size
	s.m.Charge(host.WorkPageCopy, n)
	s.m.Charge(host.WorkPageChecksum, n)
	return first, next
}

// giveUp makes everything dirty again. No directory names the new slots.
func (s *Store) giveUp() {
	f := &s.flight
	for i, id := range f.work {
		s.index.entries[id].writing = false
		s.changed(id)
		if f.slots[i] >= 0 {
			s.space.give(f.slots[i])
		}
	}
	f.open = 0
}

// place makes the index name the new slots, and gives the batch that says so. The
// old ones are free at once: slots are taken by begin alone, which comes after the
// directory is durable.
func (s *Store) place() []byte {
	f := &s.flight
	f.batch = append(f.batch[:0], make([]byte, batchHeader)...)
	for i, id := range f.work {
		e := &s.index.entries[id]
		e.writing = false
		if e.slot >= 0 || f.slots[i] >= 0 {
			f.batch = record{key: e.key, slot: f.slots[i], sum: f.sums[i]}.appendTo(f.batch)
		}
		if e.slot >= 0 {
			s.space.give(e.slot)
		}
		e.slot, e.sum = f.slots[i], f.sums[i]
		switch {
		case e.dirty:
		case e.exists:
			s.cache.enqueue(e.frame)
		default:
			s.index.remove(id)
		}
	}
	return f.batch
}
