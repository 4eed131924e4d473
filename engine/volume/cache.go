package volume

import (
	"slices"

	"tornpage/engine/host"
)

// inode is a file as the machine sees it.
type inode struct {
	c      *client
	id     uint64
	size   int64
	kept   int64 // the volume has the file's bytes up to there; behind are zeros, or blocks
	sent   int64 // its size there, once all that is in the log was applied
	last   point // of the newest entry
	named  bool
	open   int
	blocks map[int64]*block
	dirty  []int64 // blocks that are, and some that were
}

// block is a page of the cache.
type block struct {
	data    []byte
	dirty   bool
	loading bool
}

// held is a block in the order in which they came.
type held struct {
	i  *inode
	no int64
	b  *block
}

func (i *inode) blockSize() int64 { return int64(i.c.cfg.BlockSize) }

// block gives a block of the file for reading or changing it. For whole, what it
// held does not matter. Up to and with last the caller wants others too. It may
// switch, and then the file may have changed.
func (i *inode) block(no, last int64, whole bool, ev host.WaitEvent) (*block, error) {
	for {
		b := i.blocks[no]
		switch {
		case b != nil && !b.loading:
			return b, nil
		case b != nil:
			i.c.wait(ev)
		case whole || no*i.blockSize() >= i.kept:
			return i.add(no), nil
		default:
			if err := i.load(no, last, ev); err != nil {
				return nil, err
			}
		}
	}
}

func (i *inode) add(no int64) *block {
	b := &block{data: make([]byte, i.blockSize())}
	i.blocks[no] = b
	i.c.cached += i.c.cfg.BlockSize
	i.c.queue = append(i.c.queue, held{i, no, b})
	return b
}

// load reads blocks that are missing, from no on, in one request.
func (i *inode) load(no, last int64, ev host.WaitEvent) error {
	end := no
	for end <= last && end-no < maxBatch/i.blockSize() && i.blocks[end] == nil && end*i.blockSize() < i.kept {
		i.add(end).loading = true
		end++
	}
	mine := make([]*block, end-no)
	for k := range mine {
		mine[k] = i.blocks[no+int64(k)]
	}
	kept := i.kept
	b, err := i.c.fetch(i, no*i.blockSize(), int(end-no)*i.c.cfg.BlockSize, ev)
	b = b[:min(int64(len(b)), max(0, kept-no*i.blockSize()))]
	for k, to := range mine {
		to.loading = false
		if at := k * i.c.cfg.BlockSize; at < len(b) {
			copy(to.data, b[at:])
		}
		if err != nil && i.blocks[no+int64(k)] == to {
			i.forget(no + int64(k))
		}
	}
	i.c.wake()
	return err // no eviction here: the caller has not had its block yet
}

func (i *inode) forget(no int64) {
	if b := i.blocks[no]; b != nil {
		delete(i.blocks, no)
		i.c.cached -= i.c.cfg.BlockSize
		if b.dirty {
			i.c.dirty -= i.c.cfg.BlockSize
		}
	}
}

// touch says that a block was changed.
func (i *inode) touch(no int64, b *block) {
	if !b.dirty {
		b.dirty = true
		i.c.dirty += i.c.cfg.BlockSize
		i.dirty = append(i.dirty, no)
	}
}

// evict drops the oldest blocks that the volume has, down to the limit.
func (c *client) evict() {
	for n := len(c.queue); n > 0 && c.cached-c.dirty > c.cfg.Cache; n-- {
		h := c.queue[0]
		c.queue = c.queue[1:]
		switch {
		case h.i.blocks[h.no] != h.b: // gone
		case h.b.dirty || h.b.loading:
			c.queue = append(c.queue, h)
		default:
			h.i.forget(h.no)
		}
	}
}

// cut sets the size. What is behind it is gone, also when the file grows again.
func (i *inode) cut(size int64) {
	if size < i.size {
		first := (size + i.blockSize() - 1) / i.blockSize()
		for no := first; no*i.blockSize() < i.size; no++ {
			i.forget(no)
		}
		if b := i.blocks[size/i.blockSize()]; b != nil && size%i.blockSize() > 0 {
			if b.loading { // its reader looks again
				i.forget(size / i.blockSize())
			} else {
				clear(b.data[size%i.blockSize():])
			}
		}
		i.kept = min(i.kept, size)
	}
	i.size = size
}

// flush puts what the volume lacks of the file into the log. It never switches.
func (i *inode) flush() {
	if i.kept < i.sent {
		i.resize(i.kept)
	}
	slices.Sort(i.dirty)
	for _, no := range i.dirty {
		b := i.blocks[no]
		if b == nil || !b.dirty {
			continue
		}
		b.dirty = false
		i.c.dirty -= i.c.cfg.BlockSize
		at := no * i.blockSize()
		data := b.data[:min(i.blockSize(), i.size-at)]
		i.c.append(&entry{op: opWrite, file: i.id, at: at, data: data})
		i.last = i.c.log.end()
		i.sent = max(i.sent, at+int64(len(data)))
	}
	i.dirty = i.dirty[:0]
	if i.sent < i.size {
		i.resize(i.size)
	}
	i.kept = i.size
}

func (i *inode) resize(size int64) {
	i.c.append(&entry{op: opSize, file: i.id, at: size})
	i.last, i.sent = i.c.log.end(), size
}

// release drops a file that has neither a name nor a handle.
func (i *inode) release() {
	if i.named || i.open > 0 {
		return
	}
	for no := int64(0); no*i.blockSize() < i.size; no++ {
		i.forget(no)
	}
	i.dirty = nil
	c := i.c
	c.changes = append(c.changes, entry{op: opDrop, file: i.id})
	if k := slices.Index(c.inodes, i); k >= 0 {
		c.inodes = slices.Delete(c.inodes, k, k+1)
	}
}
