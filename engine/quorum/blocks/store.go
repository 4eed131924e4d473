package blocks

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
)

// ErrDamaged says that what is on the disk is not what was written. Errors that
// wrap it name the file and the offset.
var ErrDamaged = errkind.New("damaged", errkind.ErrDamaged)

// Key names a page of a segment.
type Key struct {
	Group uint32 // the protection group that the segment belongs to
	Page  page.ID
}

// Compare orders keys by group, relation and block.
func (k Key) Compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Group, o.Group), cmp.Compare(k.Page.Rel, o.Page.Rel), cmp.Compare(k.Page.Block, o.Page.Block))
}

// Config sizes a store. Zero fields mean the defaults.
type Config struct {
	// Cache is how many pages memory holds; clean ones go first, and dirty ones
	// only by Flush (rule K6). Default 4,096, which is 32 MiB.
	Cache int
	// Slack is how many bytes of the directory may be dead, beyond as many as
	// are alive, before it is written anew. Default 1 MiB.
	Slack int64
}

func (c Config) withDefaults() Config {
	if c.Cache <= 0 {
		c.Cache = 4096
	}
	if c.Slack <= 0 {
		c.Slack = 1 << 20
	}
	return c
}

// Store is the pages of one storage node.
type Store struct {
	m    host.Machine
	disk host.Disk
	cfg  Config

	index index
	cache cache
	dirty []int32 // entries that changed since they were last taken for a Flush

	pages    host.File
	space    space
	flushing *host.Latch
	reading  map[Key]*host.Cond // pages that Get is reading from the disk
	flight   flight
	dir      directory
	flushed  uint64 // the number of the last batch that is durable

	waiting    int           // reads and flushes that are under way
	progressAt time.Duration // when the disk last answered one, or the first began

	scrub    []Key // what is left of the present pass, sorted
	scrubbed page.Page
}

// Stalled returns for how long the disk has left the present reads and flushes without an answer.
func (s *Store) Stalled() time.Duration {
	if s.waiting == 0 {
		return 0
	}
	return s.m.Now() - s.progressAt
}

func (s *Store) beginWait() {
	if s.waiting++; s.waiting == 1 {
		s.progressAt = s.m.Now()
	}
}

func (s *Store) endWait() { s.waiting, s.progressAt = s.waiting-1, s.m.Now() }

// Flushed is the number of the last Flush that changed what the disk has. It survives;
// if it is lower after Open, the pages have gone back.
func (s *Store) Flushed() uint64 { return s.flushed }

// Cached gives a page without blocking. If known is false it is on the disk only,
// and Get reads it. p may be read until the next call of the package.
func (s *Store) Cached(k Key) (p *page.Page, exists, known bool) {
	id := s.index.find(k)
	if id < 0 {
		return nil, false, true
	}
	e := &s.index.entries[id]
	if e.frame < 0 {
		return nil, e.exists, !e.exists
	}
	f := &s.cache.frames[e.frame]
	f.used = true
	return f.page, true, true
}

// Edit is Cached for a caller that changes the page at once, in place: it counts
// as changed from now on.
func (s *Store) Edit(k Key) (p *page.Page, exists, known bool) {
	id := s.index.find(k)
	if id < 0 {
		return nil, false, true
	}
	e := &s.index.entries[id]
	if e.frame < 0 {
		return nil, e.exists, !e.exists
	}
	s.changed(id)
	f := &s.cache.frames[e.frame]
	f.used = true
	return f.page, true, true
}

// Create makes the page anew, whatever it held, and gives it to be filled in
// place: zeros. Nothing is read.
func (s *Store) Create(k Key) *page.Page {
	p := s.room(k)
	*p = page.Page{}
	return p
}

// Put makes p the present version of the page. It copies p.
func (s *Store) Put(k Key, p *page.Page) {
	s.m.Charge(host.WorkPageCopy, 1)
	to := s.room(k)
	*to = *p
}

// room gives the frame of a page that is about to be overwritten.
func (s *Store) room(k Key) *page.Page {
	id := s.index.find(k)
	if id < 0 {
		id = s.index.add(k)
	}
	if s.index.entries[id].frame < 0 {
		s.hold(id)
	}
	s.index.entries[id].exists = true
	s.changed(id)
	f := &s.cache.frames[s.index.entries[id].frame]
	f.used = true
	return f.page
}

// Remove makes the page absent.
func (s *Store) Remove(k Key) {
	if id := s.index.find(k); id >= 0 {
		s.remove(id)
	}
}

func (s *Store) remove(id int32) {
	e := &s.index.entries[id]
	if !e.exists {
		return
	}
	e.exists = false
	if e.frame >= 0 {
		s.cache.release(e.frame)
		e.frame = none
	}
	s.changed(id)
}

// changed notes that an entry is not as the directory says.
func (s *Store) changed(id int32) {
	if e := &s.index.entries[id]; !e.dirty {
		e.dirty = true
		s.dirty = append(s.dirty, id)
	}
}

// Dirty counts the pages whose last change or removal would not survive a
// power-off yet, those of a Flush in progress included. 0: everything is durable.
func (s *Store) Dirty() int { return len(s.dirty) + s.flight.open }

// Keys lists the pages of a group, sorted.
func (s *Store) Keys(group uint32) []Key {
	return s.keys(func(e *entry) bool { return e.exists && e.key.Group == group })
}

func (s *Store) keys(want func(*entry) bool) []Key {
	var out []Key
	for i := range s.index.entries {
		if e := &s.index.entries[i]; want(e) {
			out = append(out, e.key)
		}
	}
	slices.SortFunc(out, Key.Compare)
	return out
}

// Clear removes all pages of all groups.
func (s *Store) Clear() {
	for i := range s.index.entries {
		s.remove(int32(i))
	}
}

// Drop removes all pages of a group.
func (s *Store) Drop(group uint32) {
	for i := range s.index.entries {
		if s.index.entries[i].key.Group == group {
			s.remove(int32(i))
		}
	}
}
