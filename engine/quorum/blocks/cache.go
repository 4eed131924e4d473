package blocks

import "tornpage/engine/page"

// frame is room for one page in memory.
type frame struct {
	page   *page.Page // nil: the memory was given back
	entry  int32      // whose page it holds; none: free
	used   bool       // since the queue last came by
	queued bool
}

// cache is the frames. What could be evicted stands in a queue and has a second
// chance; dirty pages leave it when their turn comes and return once clean, so
// that no search ever passes the same dirty page twice.
type cache struct {
	frames []frame
	free   []int32 // frames without an entry, with memory
	bare   []int32 // frames without an entry, without memory
	queue  []int32
	head   int // of queue
	held   int // frames with memory

	spare []*page.Page // given up by trim, for the next burst of dirty pages
}

// maxSpare bounds cache.spare: 32 MiB.
const maxSpare = 4096

// enqueue offers a frame for eviction.
func (c *cache) enqueue(f int32) {
	if c.frames[f].queued {
		return
	}
	c.frames[f].queued = true
	if c.head > len(c.queue)/2 && len(c.queue) == cap(c.queue) {
		n := copy(c.queue, c.queue[c.head:])
		c.queue, c.head = c.queue[:n], 0
	}
	c.queue = append(c.queue, f)
}

// release frees a frame.
func (c *cache) release(f int32) {
	c.frames[f].entry, c.frames[f].used = none, false
	c.free = append(c.free, f)
}

// hold gives an entry a frame, whose content is whatever was there before.
func (s *Store) hold(id int32) {
	c := &s.cache
	if len(c.free) == 0 && (c.held < s.cfg.Cache || !s.evict()) {
		c.extend()
	}
	n := len(c.free) - 1
	f := c.free[n]
	c.free = c.free[:n]
	c.frames[f].entry = id
	s.index.entries[id].frame = f
}

// extend adds a free frame with memory.
func (c *cache) extend() {
	f := int32(len(c.frames))
	if n := len(c.bare); n > 0 {
		f, c.bare = c.bare[n-1], c.bare[:n-1]
	} else {
		c.frames = append(c.frames, frame{entry: none})
	}
	if n := len(c.spare); n > 0 {
		c.frames[f].page, c.spare = c.spare[n-1], c.spare[:n-1]
	} else {
		c.frames[f].page = new(page.Page)
	}
	c.held++
	c.free = append(c.free, f)
}

// evict frees the frame of a clean page, if there is one.
func (s *Store) evict() bool {
	c := &s.cache
	for c.head < len(c.queue) {
		id := c.queue[c.head]
		c.head++
		f := &c.frames[id]
		f.queued = false
		if f.entry < 0 {
			continue
		}
		e := &s.index.entries[f.entry]
		if e.dirty || e.writing {
			continue
		}
		if f.used {
			f.used = false
			c.enqueue(id)
			continue
		}
		e.frame = none
		c.release(id)
		return true
	}
	return false
}

// trim gives memory back that only dirty pages needed.
func (s *Store) trim() {
	c := &s.cache
	for c.held > s.cfg.Cache && (len(c.free) > 0 || s.evict()) {
		n := len(c.free) - 1
		f := c.free[n]
		c.free = c.free[:n]
		if len(c.spare) < maxSpare {
			c.spare = append(c.spare, c.frames[f].page)
		}
		c.frames[f].page = nil
		c.bare = append(c.bare, f)
		c.held--
	}
}
