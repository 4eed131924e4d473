package cover

import (
	"encoding/binary"
	"errors"
	"slices"
)

// Offsets in Go's meta-data file. After its header come the offset of each package, and then their lengths.
const (
	fileLengthOffset   = 8
	packageCountOffset = 16
	hashOffset         = 24
	fileHeaderSize     = 56
)

// Offsets in one package of that file, which begins with its length. After its header
// come the offset of each function, a table of strings, and the functions.
const (
	pathIndexOffset     = 8
	functionCountOffset = 40
	packageHeaderSize   = 44
)

var errDamagedMeta = errors.New("the coverage meta-data is damaged")

// withPackagePath returns a meta-data file in which every package has the given import path. The names of its files stay.
func withPackagePath(meta []byte, path string) ([]byte, error) {
	if len(meta) < fileHeaderSize || le.Uint64(meta[packageCountOffset:]) > uint64(len(meta)-fileHeaderSize)/16 {
		return nil, errDamagedMeta
	}

	// The old packages stay in the file, where nothing refers to them any more.
	changed, count := slices.Clone(meta), int(le.Uint64(meta[packageCountOffset:]))
	for i := range count {
		offsetAt, lengthAt := fileHeaderSize+8*i, fileHeaderSize+8*(count+i)
		offset, length := le.Uint64(meta[offsetAt:]), le.Uint64(meta[lengthAt:])
		if offset > uint64(len(meta)) || length > uint64(len(meta))-offset {
			return nil, errDamagedMeta
		}
		renamed, err := renamePackage(meta[offset:][:length], path)
		if err != nil {
			return nil, err
		}

		le.PutUint64(changed[offsetAt:], uint64(len(changed)))
		le.PutUint64(changed[lengthAt:], uint64(len(renamed)))
		changed = append(changed, renamed...)
	}

	le.PutUint64(changed[fileLengthOffset:], uint64(len(changed)))
	return changed, nil
}

// renamePackage replaces the import path in the string table of a package.
func renamePackage(pkg []byte, path string) ([]byte, error) {
	if len(pkg) < packageHeaderSize || uint64(le.Uint32(pkg[functionCountOffset:])) > uint64(len(pkg)-packageHeaderSize)/4 {
		return nil, errDamagedMeta
	}
	table := packageHeaderSize + 4*int(le.Uint32(pkg[functionCountOffset:]))

	// The table has the number of its strings, and then each with its length in front.
	_, countSize := binary.Uvarint(pkg[table:])
	start, end := 0, table+max(countSize, 0)
	for range uint64(le.Uint32(pkg[pathIndexOffset:])) + 1 {
		length, lengthSize := binary.Uvarint(pkg[end:])
		if lengthSize <= 0 || length > uint64(len(pkg)-end-lengthSize) {
			return nil, errDamagedMeta
		}
		start, end = end, end+lengthSize+int(length)
	}

	renamed := slices.Concat(pkg[:start], binary.AppendUvarint(nil, uint64(len(path))), []byte(path), pkg[end:])
	le.PutUint32(renamed, uint32(len(renamed)))
	for at := packageHeaderSize; at < table; at += 4 {
		le.PutUint32(renamed[at:], le.Uint32(pkg[at:])+uint32(len(renamed)-len(pkg)))
	}
	return renamed, nil
}
