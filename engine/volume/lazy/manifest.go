package lazy

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"tornpage/engine/errkind"
	"tornpage/engine/objects"
)

// ChunkID is the first half of the SHA-256 of a chunk. Snapshots share equal chunks,
// and a repeated or late upload can never change one.
type ChunkID [idSize]byte

const idSize = 16

func idOf(chunk []byte) ChunkID {
	sum := sha256.Sum256(chunk)
	return ChunkID(sum[:idSize])
}

// Manifest lists the contents of a snapshot.
type Manifest struct {
	ChunkSize int64
	Files     []FileInfo // sorted by name
}

// FileInfo is one file of a snapshot. Its last chunk may be short.
type FileInfo struct {
	Name   string
	Size   int64
	Chunks []ChunkID
}

const manifestMagic = "tornsnp1"

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

func appendChecksum(b []byte) []byte { return le.AppendUint32(b, crc32.Checksum(b, castagnoli)) }

func checksumOK(b []byte) bool {
	n := len(b) - crc32.Size
	return n >= 0 && crc32.Checksum(b[:n], castagnoli) == le.Uint32(b[n:])
}

func ceilDiv(a, b int64) int64 { return a/b + min(1, a%b) }

func (m *Manifest) chunks() (n int) {
	for _, f := range m.Files {
		n += len(f.Chunks)
	}
	return n
}

func (m *Manifest) validate() error {
	if m.ChunkSize < 1 || m.ChunkSize > objects.MaxObject {
		return fmt.Errorf("chunk size %d is not between 1 and %d", m.ChunkSize, objects.MaxObject)
	}
	for i, f := range m.Files {
		if err := checkName(f.Name); err != nil {
			return err
		}
		if i > 0 && f.Name <= m.Files[i-1].Name {
			return fmt.Errorf("file %q is out of order", f.Name)
		}
		if f.Size < 0 || int64(len(f.Chunks)) != ceilDiv(f.Size, m.ChunkSize) {
			return fmt.Errorf("file %q has %d chunks for %d bytes", f.Name, len(f.Chunks), f.Size)
		}
	}
	return nil
}

// encode writes the magic and the chunk size (4 bytes); for each file its size (8),
// chunk count (4), name length (1), name and chunk IDs; and a CRC-32C.
func (m *Manifest) encode() []byte {
	b := make([]byte, 0, m.chunks()*idSize+64*len(m.Files))
	b = le.AppendUint32(append(b, manifestMagic...), uint32(m.ChunkSize))
	for _, f := range m.Files {
		b = le.AppendUint32(le.AppendUint64(b, uint64(f.Size)), uint32(len(f.Chunks)))
		b = append(append(b, byte(len(f.Name))), f.Name...)
		for _, id := range f.Chunks {
			b = append(b, id[:]...)
		}
	}
	return appendChecksum(b)
}

func decodeManifest(b []byte) (*Manifest, error) {
	const header, fileHeader = len(manifestMagic) + 4, 13
	if len(b) < header+crc32.Size || string(b[:len(manifestMagic)]) != manifestMagic || !checksumOK(b) {
		return nil, errkind.Damagedf("the manifest has a wrong magic number or checksum")
	}
	m := &Manifest{ChunkSize: int64(le.Uint32(b[len(manifestMagic):]))}
	for b = b[header : len(b)-crc32.Size]; len(b) > 0; {
		if len(b) < fileHeader || int64(len(b)-fileHeader) < int64(b[12])+int64(le.Uint32(b[8:]))*idSize {
			return nil, fmt.Errorf("the manifest is truncated in file %d", len(m.Files))
		}
		f := FileInfo{Name: string(b[fileHeader:][:b[12]]), Size: int64(le.Uint64(b)), Chunks: make([]ChunkID, le.Uint32(b[8:]))}
		b = b[fileHeader+len(f.Name):]
		for i := range f.Chunks {
			f.Chunks[i], b = ChunkID(b), b[idSize:]
		}
		m.Files = append(m.Files, f)
	}
	return m, m.validate()
}
