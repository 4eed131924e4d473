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

// Builder encodes a file. Call Add for each key in ascending order, then Finish, after
// which it can build the next file. The zero value is ready to use.
type Builder struct {
	runs      []byte
	directory Directory
}

// Add copies all versions of a key, which are in ascending LSN order.
func (b *Builder) Add(key Key, versions []Version) {
	size := 0
	for _, v := range versions {
		size += versionOverhead + len(v.Data)
	}

	c := codec.Encoder(codec.Reserve(b.runs, size))
	for len(versions) > 0 {
		length := 1
		for length < len(versions) && versions[length].Kind == Delta {
			length++
		}
		run, offset := Run(versions[:length]), len(c.Encoded())
		run.Fields(&c)
		b.directory = append(b.directory, RunRef{key, run[0].LSN, extentFrom(c.Encoded(), offset)})
		versions = versions[length:]
	}
	b.runs = c.Encoded()
}

// Size returns the length that the file would have now, or 0 if it has no versions.
func (b *Builder) Size() int {
	if len(b.directory) == 0 {
		return 0
	}
	return len(b.runs) + 4 + runRefSize*len(b.directory)
}

// Finish returns the file, which must not be empty. The caller assigns its ID.
func (b *Builder) Finish() (File, []byte) {
	content := codec.Append(append(make([]byte, 0, b.Size()), b.runs...), &b.directory)
	f := File{
		FirstKey: b.directory[0].Key, LastKey: b.directory[len(b.directory)-1].Key,
		Whole: extentFrom(content, 0), Directory: extentFrom(content, len(b.runs)),
	}
	b.runs, b.directory = b.runs[:0], b.directory[:0]
	return f, content
}

// Cursor reads a file key by key, in ascending order. The zero value is at the end.
type Cursor struct {
	content []byte
	unread  Directory
	run     Run
}

// NewCursor returns a cursor at the first key of a file.
func NewCursor(f *File, content []byte) (Cursor, error) {
	c := Cursor{content: content}
	err := codec.Decode(f.Directory.In(content), &c.unread)
	return c, err
}

// Key returns the next key, or false at the end of the file.
func (c *Cursor) Key() (Key, bool) {
	if len(c.unread) == 0 {
		return 0, false
	}
	return c.unread[0].Key, true
}

// Take appends the versions of key, if that is the next key, and moves past them.
// They alias the file's content.
func (c *Cursor) Take(key Key, versions []Version) ([]Version, error) {
	for ; len(c.unread) > 0 && c.unread[0].Key == key; c.unread = c.unread[1:] {
		if err := codec.Decode(c.unread[0].Extent.In(c.content), &c.run); err != nil {
			return nil, err
		}
		versions = append(versions, c.run...)
	}
	return versions, nil
}
