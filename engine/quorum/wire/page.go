package wire

import (
	"math/bits"

	"tornpage/engine/page"
)

// pageBlock is the unit in which a GotPage message omits zeros: Count has one bit
// for each block of the page, set if Body lacks it.
const pageBlock = page.Size / 32

var zeroBlock [pageBlock]byte

// PackPage makes p the content of a GotPage message, without its blocks of zeros.
// Body points into scratch, which may be p itself.
func (m *Message) PackPage(p, scratch *page.Page) {
	m.Count, m.Body = 0, scratch[:0]
	for i := range 32 {
		if block := (*[pageBlock]byte)(p[i*pageBlock:]); *block == zeroBlock {
			m.Count |= 1 << i
		} else {
			m.Body = append(m.Body, block[:]...)
		}
	}
}

// UnpackPage copies the content of a GotPage message to p. It returns false, and
// leaves p alone, if Body has the wrong length.
func (m *Message) UnpackPage(p *page.Page) bool {
	if len(m.Body) != page.Size-bits.OnesCount32(m.Count)*pageBlock {
		return false
	}
	body, rest := m.Body, p[:]
	for omitted := m.Count; omitted != 0; {
		sent := bits.TrailingZeros32(omitted)
		zeros := bits.TrailingZeros32(^(omitted >> sent))
		body = body[copy(rest[:sent*pageBlock], body):]
		clear(rest[sent*pageBlock:][:zeros*pageBlock])
		rest = rest[(sent+zeros)*pageBlock:]
		omitted >>= sent + zeros
	}
	copy(rest, body)
	return true
}
