package doublewrite

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"tornpage/engine/page"
)

// location is where a page belongs.
type location struct {
	file  string
	block uint32
}

// batch is the pages that wait to be written. Its encoding is little-endian:
//
//	batch = CRC-32 of the entries (4) | their length in bytes (4) | entry...
//	entry = block (4) | length of the file name (1) | file name | page
type batch struct {
	locations []location
	pages     []page.Page // pages[i] belongs at locations[i]
	encoded   []byte      // reused by encode
}

const batchHeader, entryHeader = 8, 5

func (b *batch) find(at location) *page.Page {
	if i := slices.Index(b.locations, at); i >= 0 {
		return &b.pages[i]
	}
	return nil
}

func (b *batch) put(at location, p *page.Page) {
	if pending := b.find(at); pending != nil {
		*pending = *p
		return
	}
	b.locations, b.pages = append(b.locations, at), append(b.pages, *p)
}

func (b *batch) reset() { b.locations, b.pages = b.locations[:0], b.pages[:0] }

func (b *batch) encode() []byte {
	out := append(b.encoded[:0], make([]byte, batchHeader)...)
	for i, at := range b.locations {
		out = binary.LittleEndian.AppendUint32(out, at.block)
		out = append(out, byte(len(at.file)))
		out = append(out, at.file...)
		out = append(out, b.pages[i][:]...)
	}
	binary.LittleEndian.PutUint32(out, crc32.ChecksumIEEE(out[batchHeader:]))
	binary.LittleEndian.PutUint32(out[4:], uint32(len(out)-batchHeader))
	b.encoded = out
	return out
}

// decodeBatch reads the buffer file. A torn or missing batch decodes as empty.
func decodeBatch(data []byte) (b batch) {
	if len(data) < batchHeader {
		return batch{}
	}
	sum, length, rest := binary.LittleEndian.Uint32(data), binary.LittleEndian.Uint32(data[4:]), data[batchHeader:]
	if int64(length) > int64(len(rest)) || crc32.ChecksumIEEE(rest[:length]) != sum {
		return batch{}
	}
	for rest = rest[:length]; len(rest) >= entryHeader; {
		nameEnd := entryHeader + int(rest[4])
		if len(rest) < nameEnd+page.Size {
			return batch{}
		}
		b.put(location{string(rest[entryHeader:nameEnd]), binary.LittleEndian.Uint32(rest)}, (*page.Page)(rest[nameEnd:]))
		rest = rest[nameEnd+page.Size:]
	}
	return b
}
