package simdisk

import (
	"fmt"
	"io"
)

// StoredFile describes one file of an image that Store has written.
type StoredFile struct {
	Name   string
	Size   int64
	Chunks []uint32 // which 64 KiB parts of the file were written, ascending; the others are holes
}

// StoredSize returns how many bytes Store writes.
func (m *Image) StoredSize() (n int64) {
	for _, f := range m.files {
		for i := range f.chunks {
			if !f.chunks[i].isHole() {
				n += chunkSize
			}
		}
	}
	return n
}

// Store writes the image's bytes to w and returns their layout, for OpenImage. Unlike
// Encode it needs no memory, and keeps written zeros apart from holes, which take
// no time to read.
func (m *Image) Store(w io.Writer) ([]StoredFile, error) {
	var layout []StoredFile
	var reads Spill // collects their errors
	buffer := make([]byte, chunkSize)
	for _, f := range m.files {
		stored := StoredFile{Name: f.name, Size: f.size}
		for i := range f.chunks {
			if f.chunks[i].isHole() {
				continue
			}
			if f.chunks[i].readAt(buffer, 0, &reads); reads.err != nil {
				return nil, reads.err
			}
			if _, err := w.Write(buffer); err != nil {
				return nil, err
			}
			stored.Chunks = append(stored.Chunks, uint32(i))
		}
		layout = append(layout, stored)
	}
	return layout, nil
}

// OpenImage returns the image that Store wrote at an offset of r. Its bytes stay in r,
// which must not change, and must allow concurrent reads if concurrent worlds use it.
func OpenImage(layout []StoredFile, r io.ReaderAt, offset int64) (*Image, error) {
	m, table := &Image{}, 0
	for i, stored := range layout {
		if stored.Size < 0 || stored.Size > MaxFile || i > 0 && stored.Name <= layout[i-1].Name {
			return nil, fmt.Errorf("stored disk image: file %q is out of order or has the invalid size %d", stored.Name, stored.Size)
		}
		f := imageFile{name: stored.Name, size: stored.Size}
		for _, index := range stored.Chunks {
			if int64(index)<<chunkShift >= f.size || int(index) < len(f.chunks) {
				return nil, fmt.Errorf("stored disk image: chunk %d of %q is out of order or beyond the file", index, f.name)
			}
			holes := int(index) - len(f.chunks)
			if table += holes; table > maxTable {
				return nil, fmt.Errorf("stored disk image: more than %d holes", maxTable)
			}
			f.chunks = append(append(f.chunks, make([]content, holes)...), content{file: r, offset: offset})
			offset += chunkSize
		}
		m.files = append(m.files, f)
	}
	return m, nil
}
