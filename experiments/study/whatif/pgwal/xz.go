package pgwal

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/bits"

	"github.com/ulikunitz/xz/lzma"
)

// xzGuard passes an xz file on, but fails before any block whose dictionary exceeds
// maxDictionary. Package xz would allocate it unchecked.
type xzGuard struct {
	in      *bufio.Reader
	checked int // unread bytes in which no such block starts
}

func (g *xzGuard) Read(b []byte) (int, error) {
	const window, maxHeader, alignment = 4096, 1024, 4

	if g.checked == 0 {
		ahead, err := g.in.Peek(window + maxHeader)
		if len(ahead) == 0 {
			return 0, err
		}

		// A block need not state its length, so every aligned offset is tried as a header.
		size := min(window, len(ahead))
		for at := 0; at < size; at += alignment {
			if xzDictionarySize(ahead[at:]) > maxDictionary {
				const format = "the xz dictionary is larger than %d MiB, which is the limit; decompress the file first"
				return 0, fmt.Errorf(format, maxDictionary>>20)
			}
		}
		g.checked = size
	}

	n, err := g.in.Read(b[:min(len(b), g.checked)])
	g.checked -= n
	return n, err
}

// xzDictionarySize returns the dictionary size of the block header at the start of b, or 0 if there is none.
func xzDictionarySize(b []byte) int64 {
	const lzma2Filter = "\x21\x01"

	length := 4 * int(b[0])
	if length == 0 || length+crc32.Size > len(b) {
		return 0
	}

	flags, filters := b[1], b[2:length]
	for range bits.OnesCount8(flags >> 6) { // the block's two optional sizes
		_, n := binary.Uvarint(filters)
		filters = filters[max(0, n):]
	}

	property, ok := bytes.CutPrefix(filters, []byte(lzma2Filter))
	if !ok || len(property) == 0 || crc32.ChecksumIEEE(b[:length]) != binary.LittleEndian.Uint32(b[length:]) {
		return 0
	}
	size, _ := lzma.DecodeDictCap(property[0]) // package xz reports an invalid one
	return size
}
