package pglz

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// Limits of the format.
const (
	minMatch = 3
	maxMatch = 273
	maxBack  = 4094 // bytes that a match may lie back
	short    = 17   // the longest match of two bytes
)

// The default strategy.
const (
	minInput     = 32   // bytes; less is not compressed
	minSaved     = 25   // percent of the input
	firstSuccess = 1024 // bytes of output without any match, then it gives up
	goodMatch    = 128  // bytes of a match that ends the search
	goodDrop     = 10   // percent by which each candidate lowers that
)

// maxInput is what Compress takes at most, in bytes. PostgreSQL's limit is that
// of an int.
const maxInput = 1 << 30

const (
	history = 4096 // positions that are remembered, a power of two above maxBack
	lists   = 8192 // hash lists, at most
)

// Compressor is the memory of Compress. The zero value is ready.
//
// A list holds positions of one hash, the newest first: heads has the newest of
// each list, older what came before a position. Nobody takes positions out: what
// is more than maxBack away counts as the list's end, and so does all that earlier
// calls have left, since each counts its positions from further on. PostgreSQL
// unlinks them; the matches found are the same.
type Compressor struct {
	heads [lists]uint32
	older [history]uint32
	next  uint32 // the position of the next call's first byte, 0: never called
	mask  int32
}

// Compress appends src, compressed, to dst. ok is false if that saves too
// little; dst is then returned as it was.
func (c *Compressor) Compress(dst, src []byte) (out []byte, ok bool) {
	if len(src) < minInput || len(src) > maxInput {
		return dst, false
	}
	limit := mostOf(len(src))
	first := c.begin(len(src))
	w := writer{b: dst}
	matched := false
	for at := 0; at < len(src); {
		if n := len(w.b) - len(dst); n >= limit || !matched && n >= firstSuccess {
			return dst, false
		}
		newest := c.remember(c.hash(src, at), first+uint32(at))
		back, n := c.find(src, at, first, newest)
		if n == 0 {
			w.literal(src[at])
			at++
			continue
		}
		w.match(back, n)
		matched = true
		c.pass(src, at+1, at+n, first)
		at += n
	}
	if len(w.b)-len(dst) >= limit {
		return dst, false
	}
	return w.b, true
}

// mostOf is the length that is too much of so many bytes. Large inputs are
// divided first, as in PostgreSQL, where the product would not fit.
func mostOf(n int) int {
	if n > math.MaxInt32/100 {
		return n / 100 * (100 - minSaved)
	}
	return n * (100 - minSaved) / 100
}

// begin empties the memory for n bytes, and gives the position of the first.
// Shorter inputs have fewer lists.
func (c *Compressor) begin(n int) (first uint32) {
	if c.next == 0 || c.next > math.MaxUint32-maxInput-history {
		*c = Compressor{next: history}
	}
	first = c.next
	c.next += uint32(n) + history
	size := lists
	for _, step := range [...]int{128, 256, 512, 1024} {
		if n < step {
			size = 4 * step
			break
		}
	}
	c.mask = int32(size - 1)
	return first
}

// hash is that of the four bytes from at on; of the first alone near the end.
// The bytes count as signed ones.
func (c *Compressor) hash(src []byte, at int) int32 {
	if at+4 > len(src) {
		return int32(int8(src[at])) & c.mask
	}
	return hash(binary.LittleEndian.Uint32(src[at:])) & c.mask
}

func hash(x uint32) int32 {
	return int32(int8(x))<<6 ^ int32(int8(x>>8))<<4 ^ int32(int8(x>>16))<<2 ^ int32(int8(x>>24))
}

// remember puts a position at the head of its list, and gives the one that was
// there.
func (c *Compressor) remember(list int32, position uint32) (newest uint32) {
	head := &c.heads[list&(lists-1)]
	newest = *head
	*head = position
	c.older[position%history] = newest
	return newest
}

// pass remembers the positions from at to end, which a match covers.
func (c *Compressor) pass(src []byte, at, end int, first uint32) {
	mask := c.mask
	for whole := min(end, len(src)-3); at < whole; at++ {
		c.remember(hash(binary.LittleEndian.Uint32(src[at:]))&mask, first+uint32(at))
	}
	for ; at < end; at++ {
		c.remember(c.hash(src, at), first+uint32(at))
	}
}

// goods are the lengths that end the search after so many candidates before, until
// they drop no more.
var goods = func() (lengths [32]uint8) {
	good := goodMatch
	for i := range lengths {
		lengths[i] = uint8(good)
		good -= good * goodDrop / 100
	}
	return lengths
}()

// find gives the match at a position, of which newest is the last one of the same
// hash: how far back, and its length; 0: none.
func (c *Compressor) find(src []byte, at int, first, newest uint32) (back, length int) {
	here, seen := first+uint32(at), 0
	for p := newest; here-p <= maxBack; p = c.older[p%history] {
		from := int(p - first)
		// The best match so far has to be beaten: what differs at its end is not
		// measured.
		if at+length < len(src) && src[at+length] == src[from+length] {
			if n := same(src, at, from); n > length {
				back, length = at-from, n
			}
		}
		if length > 0 && length >= int(goods[min(seen, len(goods)-1)]) { // most searches find nothing
			break
		}
		seen++
	}
	if length < minMatch {
		return 0, 0
	}
	return back, length
}

// same is how many bytes from at and from the earlier place on are equal, as
// far as a match may be long.
func same(src []byte, at, from int) int {
	most := min(len(src)-at, maxMatch)
	a, b := src[at:at+most], src[from:from+most]
	n := 0
	for ; n+8 <= most; n += 8 {
		if d := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); d != 0 {
			return n + bits.TrailingZeros64(d)/8
		}
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}

// writer writes items.
type writer struct {
	b       []byte
	control int  // place of the control byte
	bit     byte // of the next item; 0: a control byte is needed first
}

func (w *writer) item(match bool) {
	if w.bit == 0 {
		w.control, w.bit = len(w.b), 1
		w.b = append(w.b, 0)
	}
	if match {
		w.b[w.control] |= w.bit
	}
	w.bit <<= 1
}

func (w *writer) literal(b byte) {
	w.item(false)
	w.b = append(w.b, b)
}

func (w *writer) match(back, n int) {
	w.item(true)
	high, low := byte(back>>8)<<4, byte(back)
	if n > short {
		w.b = append(w.b, high|0x0f, low, byte(n-short-1))
		return
	}
	w.b = append(w.b, high|byte(n-minMatch), low)
}
