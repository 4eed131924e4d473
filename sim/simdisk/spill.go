package simdisk

import (
	"io"

	"tornpage/engine/invariant"
)

// SpillFile is a real file that holds what does not fit in memory.
type SpillFile interface {
	io.ReaderAt
	io.WriterAt
}

// Spill limits the memory that the contents of some disks use together. Beyond the
// limit, the oldest 64 KiB blocks move to a file, and come back when they are next
// written. Spilling changes no byte, digest or completion time of a disk.
//
// Call SpillTo on each disk of one world, and Err when the world has ended.
type Spill struct {
	file     SpillFile
	limit    int      // blocks in memory
	resident []*block // a ring, whose oldest block is at hand
	hand     int
	free     []int64 // offsets in the file that can be reused
	size     int64   // of the file
	buffers  chunks
	imaged   bool
	err      error
}

// NewSpill returns a Spill that keeps about so many bytes in memory. It does not
// touch the file until they are exceeded.
func NewSpill(file SpillFile, memory int64) *Spill {
	return &Spill{file: file, limit: int(min(max(memory>>chunkShift, 0), 1<<30))}
}

// SpillTo makes the disk's later writes count against s.
func (d *Disk) SpillTo(s *Spill) { d.spill, d.pool.chunks = s, &s.buffers }

// Err returns the first error of the file, or of an image's file. After an error
// the disks may have returned wrong bytes, so the run must be discarded.
func (s *Spill) Err() error { return s.err }

// Size returns the length of the file in bytes.
func (s *Spill) Size() int64 { return s.size }

// Imaged reports whether an Image was taken of one of the disks. The file must stay
// open as long as that image is in use.
func (s *Spill) Imaged() bool { return s.imaged }

// Flush moves every block to the file, so that images taken next hold no memory.
func (s *Spill) Flush() {
	s.shrink(0)
	s.buffers.free = nil
}

// shrink moves the oldest blocks to the file until at most limit are in memory.
func (s *Spill) shrink(limit int) {
	for len(s.resident) > limit && s.err == nil {
		if s.hand >= len(s.resident) {
			s.hand = 0
		}
		b, offset := s.resident[s.hand], s.size
		if n := len(s.free); n > 0 {
			offset, s.free = s.free[n-1], s.free[:n-1]
		} else {
			s.size += chunkSize
		}
		if _, s.err = s.file.WriteAt(b.data[:], offset); s.err != nil {
			return
		}
		s.untrack(b) // puts the newest block here
		s.hand++
		s.buffers.give(b.data)
		b.content = content{file: s.file, offset: offset}
	}
}

// untrack takes a block off the ring, if it is on it.
func (s *Spill) untrack(b *block) {
	if b.slot == 0 {
		return
	}
	n := len(s.resident) - 1
	last := s.resident[n]
	s.resident[b.slot-1], last.slot = last, b.slot
	s.resident[n], b.slot = nil, 0
	s.resident = s.resident[:n]
}

// content locates 64 KiB: in memory, or else in a file. The zero value is a hole.
type content struct {
	data   *[chunkSize]byte
	file   io.ReaderAt
	offset int64
}

func (c *content) isHole() bool { return c.data == nil && c.file == nil }

// readAt copies bytes from offset at. A file's error goes to s, which may be nil.
func (c *content) readAt(b []byte, at int, s *Spill) {
	if c.data != nil {
		copy(b, c.data[at:])
	} else if n, err := c.file.ReadAt(b, c.offset+int64(at)); n < len(b) {
		if s == nil {
			invariant.Broken("D-spill", "reading a disk image: %v", err)
		} else if s.err == nil {
			s.err = err
		}
	}
}

// block is 64 KiB that a disk may change: part of a file, or old versions of sectors.
type block struct {
	content
	slot   int32 // 1 + its index in Spill.resident; 0: not there
	shared bool  // an image has the same content: copy before writing
}

// writable returns a block's bytes in memory. They stay there until the next limitMemory.
func (d *Disk) writable(b *block) *[chunkSize]byte {
	if b.data == nil || b.shared {
		d.fetch(b)
	}
	return b.data
}

// fetch gives a block a buffer of its own.
func (d *Disk) fetch(b *block) {
	data := d.pool.chunks.take(b.isHole())
	if !b.isHole() {
		b.readAt(data[:], 0, d.spill)
	}
	d.free(b)
	b.data = data
	if s := d.spill; s != nil {
		s.resident = append(s.resident, b)
		b.slot = int32(len(s.resident))
	}
}

// free makes a block a hole, and releases its buffer or its place in the spill file.
func (d *Disk) free(b *block) {
	switch {
	case b.shared:
	case b.data != nil:
		d.spill.untrack(b)
		d.pool.chunks.give(b.data)
	case b.file != nil:
		d.spill.free = append(d.spill.free, b.offset)
	}
	*b = block{}
}

// share returns a block's content for an image, which keeps it from now on.
func (d *Disk) share(b *block) content {
	if d.spill != nil {
		d.spill.untrack(b)
		d.spill.imaged = true
	}
	b.shared = true
	return b.content
}

// limitMemory spills what exceeds the limit. The caller must hold no block's bytes.
func (d *Disk) limitMemory() {
	if d.spill != nil {
		d.spill.shrink(d.spill.limit)
	}
}
