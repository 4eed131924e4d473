package layer

import (
	"hash/crc32"
	"math"
	"sort"

	"tornpage/engine/internal/codec"
	"tornpage/engine/wal"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Extent is a checksummed range of a file. The checksum is stored with the
// reference, so it also detects data read from the wrong place.
type Extent struct{ Offset, Length, CRC uint32 }

// Fields implements codec.Value.
func (e *Extent) Fields(c *codec.Codec) {
	c.U32(&e.Offset)
	c.U32(&e.Length)
	c.U32(&e.CRC)
}

// Matches reports whether b is the extent's content.
func (e Extent) Matches(b []byte) bool { return crc32.Checksum(b, castagnoli) == e.CRC }

// In returns the extent's part of a file's content, or nil if it is out of range.
func (e Extent) In(content []byte) []byte {
	if uint64(e.Offset)+uint64(e.Length) > uint64(len(content)) {
		return nil
	}
	return content[e.Offset:][:e.Length]
}

func extentFrom(content []byte, offset int) Extent {
	return Extent{uint32(offset), uint32(len(content) - offset), crc32.Checksum(content[offset:], castagnoli)}
}

// FileID is unique within a shard: no two attachments share a generation.
type FileID struct{ Generation, Sequence uint64 }

// File describes a layer file, which holds runs followed by their directory.
type File struct {
	ID                FileID
	FirstKey, LastKey Key
	Whole, Directory  Extent
}

// Fields implements codec.Value.
func (f *File) Fields(c *codec.Codec) {
	c.U64(&f.ID.Generation)
	c.U64(&f.ID.Sequence)
	c.U64((*uint64)(&f.FirstKey))
	c.U64((*uint64)(&f.LastKey))
	f.Whole.Fields(c)
	f.Directory.Fields(c)
}

// Size returns the file's length in bytes.
func (f *File) Size() int { return int(f.Whole.Length) }

// Run is consecutive versions of one key, of which only the first can be a base.
// A read therefore fetches at most one run from each layer.
type Run []Version

// Fields implements codec.Value. Decoded versions alias the input.
func (r *Run) Fields(c *codec.Codec) {
	for i := range codec.Slice(c, r, versionOverhead) {
		v := &(*r)[i]
		c.LSN(&v.LSN)
		codec.Enum(c, &v.Kind, versionKinds, "version kind")
		c.Bytes(&v.Data, math.MaxInt32)
	}
}

// Encoded sizes, without a version's data.
const (
	versionOverhead = 13
	runRefSize      = 28
)

// RunRef locates a run.
type RunRef struct {
	Key      Key
	FirstLSN wal.LSN
	Extent   Extent
}

// Directory lists a file's runs by key and LSN.
type Directory []RunRef

// Fields implements codec.Value.
func (d *Directory) Fields(c *codec.Codec) {
	for i := range codec.Slice(c, d, runRefSize) {
		ref := &(*d)[i]
		c.U64((*uint64)(&ref.Key))
		c.LSN(&ref.FirstLSN)
		ref.Extent.Fields(c)
	}
}

// Find returns the run with the newest version of key at or below lsn.
func (d Directory) Find(key Key, lsn wal.LSN) (Extent, bool) {
	i := sort.Search(len(d), func(i int) bool { return d[i].Key > key || d[i].Key == key && d[i].FirstLSN > lsn })
	if i == 0 || d[i-1].Key != key {
		return Extent{}, false
	}
	return d[i-1].Extent, true
}

// Encode builds one file from the leading keys, until it has about targetBytes,
// and returns the keys that remain. The caller assigns the file's ID.
func (m Memory) Encode(keys []Key, targetBytes int) (f File, content []byte, rest []Key) {
	n, size := 0, 4
	for ; n < len(keys) && (n == 0 || size < targetBytes); n++ {
		for i, v := range m[keys[n]] {
			size += versionOverhead + len(v.Data)
			if i == 0 || v.Kind != Delta {
				size += 4 + runRefSize
			}
		}
	}
	c := codec.Encoder(make([]byte, 0, size))
	var directory Directory
	for _, key := range keys[:n] {
		for versions := m[key]; len(versions) > 0; {
			length := 1
			for length < len(versions) && versions[length].Kind == Delta {
				length++
			}
			run, offset := Run(versions[:length]), len(c.Encoded())
			run.Fields(&c)
			directory = append(directory, RunRef{key, run[0].LSN, extentFrom(c.Encoded(), offset)})
			versions = versions[length:]
		}
	}
	offset := len(c.Encoded())
	directory.Fields(&c)
	content = c.Encoded()
	return File{FirstKey: keys[0], LastKey: keys[n-1], Whole: extentFrom(content, 0), Directory: extentFrom(content, offset)}, content, keys[n:]
}

// Merge adds the versions of a file, which must be newer than those in m.
func (m Memory) Merge(f *File, content []byte) error {
	var directory Directory
	if err := codec.Decode(f.Directory.In(content), &directory); err != nil {
		return err
	}
	var run Run
	for _, ref := range directory {
		if err := codec.Decode(ref.Extent.In(content), &run); err != nil {
			return err
		}
		m[ref.Key] = append(m[ref.Key], run...)
	}
	return nil
}
