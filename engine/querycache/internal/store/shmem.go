package store

import (
	"slices"
	"time"

	"tornpage/engine/host"
)

// itemOverhead is the space that an item takes besides its value, in bytes.
const itemOverhead = 64

// Limits bounds a Shmem. TotalSize must be at least BlockSize.
type Limits struct {
	TotalSize int64 // memqcache_total_size, in bytes
	BlockSize int   // memqcache_cache_block_size, in bytes
	MaxItems  int   // memqcache_max_num_cache
}

// Shmem is the store that the sessions of one process share. It allocates as
// pgpool-II does: an item goes into the first block with room, a block's space is
// reclaimed only when all its items are gone, and blocks are evicted whole and in
// turn, however recently they were read. Its methods never block.
type Shmem struct {
	m      host.Machine
	limits Limits
	items  map[Key]item
	blocks []block
	victim int // the next block to evict
}

type item struct {
	value   []byte
	block   int
	expires time.Duration // 0: never
}

type block struct {
	keys []Key // including deleted items
	used int   // bytes, including deleted items
	live int   // items
}

// NewShmem returns an empty store.
func NewShmem(m host.Machine, limits Limits) *Shmem {
	return &Shmem{m: m, limits: limits, items: map[Key]item{}}
}

// Get implements Store.
func (s *Shmem) Get(key Key) ([]byte, bool) {
	it, ok := s.items[key]
	if it.expires != 0 && s.m.Now() >= it.expires {
		s.m.Mark("cache.expired")
		s.Delete(key)
		return nil, false
	}
	return it.value, ok
}

// Set implements Store. A value that does not fit into a block is dropped.
func (s *Shmem) Set(key Key, value []byte, ttl time.Duration) {
	s.Delete(key)
	size := len(value) + itemOverhead
	if size > s.limits.BlockSize {
		return
	}
	for len(s.items) >= s.limits.MaxItems {
		s.evict()
	}
	it := item{value: value, block: s.allocate(size)}
	if ttl > 0 {
		it.expires = s.m.Now() + ttl
	}
	b := &s.blocks[it.block]
	b.keys = append(b.keys, key)
	b.used += size
	b.live++
	s.items[key] = it
}

// allocate returns a block with size free bytes.
func (s *Shmem) allocate(size int) int {
	if i := slices.IndexFunc(s.blocks, func(b block) bool { return size <= s.limits.BlockSize-b.used }); i >= 0 {
		return i
	}
	if int64(len(s.blocks)) == s.limits.TotalSize/int64(s.limits.BlockSize) {
		return s.evict()
	}
	s.blocks = append(s.blocks, block{})
	return len(s.blocks) - 1
}

// evict empties the next block in turn and returns it.
func (s *Shmem) evict() int {
	s.m.Mark("cache.evicted")
	victim := s.victim
	s.victim = (victim + 1) % len(s.blocks)
	for _, key := range s.blocks[victim].keys {
		if s.items[key].block == victim {
			s.Delete(key)
		}
	}
	return victim
}

// Delete implements Store.
func (s *Shmem) Delete(key Key) {
	it, ok := s.items[key]
	if !ok {
		return
	}
	delete(s.items, key)
	b := &s.blocks[it.block]
	if b.live--; b.live == 0 {
		*b = block{}
	}
}

// Clear implements Store.
func (s *Shmem) Clear() { *s = *NewShmem(s.m, s.limits) }
