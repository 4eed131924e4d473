package simdisk

import "math/bits"

// Mostly empty pages leave most of a chunk zero. chunk.blank records which blocks
// have never held anything else, so that reading, comparing and recycling a chunk
// need not fetch them from main memory.
const blankBlock = chunkSize / 128

var zeros [chunkSize]byte

// blankRun returns how many bytes from offset at on, at most n, are alike in being
// blank or not.
func (c *chunk) blankRun(at, n int) (length int, blank bool) {
	block := at / blankBlock
	word := c.blank[block>>6] >> (block & 63)
	if blank = word&1 == 1; blank {
		word = ^word
	}
	end := block + min(bits.TrailingZeros64(word), 64-block&63)
	return min(n, end*blankBlock-at), blank
}

// view returns n bytes at an offset, for reading only.
func (c *chunk) view(at, n uint32) []byte {
	if length, blank := c.blankRun(int(at), int(n)); blank && length == int(n) {
		return zeros[:n]
	}
	return c.data[at : at+n]
}

// load copies the bytes at an offset to b.
func (c *chunk) load(b []byte, at int) {
	for len(b) > 0 {
		n, blank := c.blankRun(at, len(b))
		if blank {
			clear(b[:n])
		} else {
			copy(b[:n], c.data[at:])
		}
		b, at = b[n:], at+n
	}
}

// store copies b to an offset.
func (c *chunk) store(b []byte, at uint32) {
	for len(b) > 0 {
		block, n := at/blankBlock, min(uint32(len(b)), blankBlock-at%blankBlock)
		if !c.blank.has(block) || string(b[:n]) != string(zeros[:n]) {
			c.blank.unset(block)
			copy(c.data[at:], b[:n])
		}
		b, at = b[n:], at+n
	}
}

// wipe zeroes the chunk's bytes.
func (c *chunk) wipe() {
	for at := 0; at < chunkSize; {
		n, blank := c.blankRun(at, chunkSize-at)
		if !blank {
			clear(c.data[at : at+n])
		}
		at += n
	}
}
