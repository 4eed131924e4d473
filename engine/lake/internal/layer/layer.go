// Package layer defines how a pageserver stores page versions: in-memory layers,
// immutable delta and image layers, and the rule for which layers GC must keep.
// It performs no I/O.
package layer

import (
	"maps"
	"math"
	"slices"
	"sort"

	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Key identifies a versioned value: a page, a relation's size, or the next XID.
type Key uint64

// NextXIDKey holds the next transaction ID.
const NextXIDKey Key = math.MaxUint64

// PageKey returns the key of a page.
func PageKey(id page.ID) Key { return Key(id.Rel)<<32 | Key(id.Block) }

// SizeKey returns the key of a relation's size. No page has its block number.
func SizeKey(rel page.Rel) Key { return PageKey(page.ID{Rel: rel, Block: math.MaxUint32}) }

// Page is the inverse of PageKey.
func (k Key) Page() page.ID { return page.ID{Rel: page.Rel(k >> 32), Block: uint32(k)} }

// VersionKind says what a version's data is. Every kind but Delta is a base: it
// does not depend on older versions.
type VersionKind uint8

// The kinds of version.
const (
	Delta     VersionKind = iota // a WAL record that changes the previous version, or a note (see PackNote)
	Init                         // a WAL record that creates the page or has its full-page image
	Image                        // a materialized page (see PackImage) or number
	Tombstone                    // the page was truncated away
	versionKinds
)

// Version is the value of a key from an LSN on.
type Version struct {
	LSN  wal.LSN // the end of the WAL record
	Kind VersionKind
	Data []byte
}

// Chain is the versions needed to reconstruct a value, newest first.
type Chain []Version

// Complete reports whether the chain has reached a base.
func (c Chain) Complete() bool { return len(c) > 0 && c[len(c)-1].Kind != Delta }

// Deltas returns the number of deltas above the base.
func (c Chain) Deltas() int {
	if c.Complete() {
		return len(c) - 1
	}
	return len(c)
}

// DeltaBytes returns the size of the deltas' WAL records.
func (c Chain) DeltaBytes() (bytes int) {
	for _, v := range c[:c.Deltas()] {
		bytes += len(v.Data)
	}
	return bytes
}

// Extend adds the versions at or below lsn, from a list in ascending LSN order,
// until the chain is complete.
func (c Chain) Extend(versions []Version, lsn wal.LSN) Chain {
	if c.Complete() {
		return c
	}
	to := sort.Search(len(versions), func(i int) bool { return versions[i].LSN > lsn })
	from := max(to-1, 0)
	for from > 0 && versions[from].Kind == Delta {
		from--
	}
	c = append(c, versions[from:to]...)
	slices.Reverse(c[len(c)-(to-from):])
	return c
}

// Memory is an in-memory layer: each key's versions in ascending LSN order.
type Memory map[Key][]Version

// Add appends a version that is newer than the key's others.
func (m Memory) Add(key Key, v Version) { m[key] = append(m[key], v) }

// Put stores a version in the place of its LSN, replacing any that is there. It returns the
// number of the key's newer versions.
func (m Memory) Put(key Key, v Version) (newer int) {
	i := sort.Search(len(m[key]), func(i int) bool { return m[key][i].LSN >= v.LSN })
	if i < len(m[key]) && m[key][i].LSN == v.LSN {
		m[key][i] = v
	} else {
		m[key] = slices.Insert(m[key], i, v)
	}
	return len(m[key]) - i - 1
}

// Keys returns the keys in order.
func (m Memory) Keys() []Key { return slices.Sorted(maps.Keys(m)) }

// Kind says how a layer was made.
type Kind uint8

// The kinds of layer.
const (
	L0         Kind = iota // a flushed in-memory layer
	L1                     // several L0 layers, merged by key
	ImageLayer             // the value at End of every key that the timeline has written
	kinds
)

// Layer holds the versions in (Start, End], in files partitioned by key. An image
// layer has Start equal to End, and no delta layer spans that LSN.
type Layer struct {
	Kind       Kind
	Start, End wal.LSN
	Files      []File // by ascending key
}

// Fields implements codec.Value.
func (l *Layer) Fields(c *codec.Codec) {
	codec.Enum(c, &l.Kind, kinds, "layer kind")
	c.LSN(&l.Start)
	c.LSN(&l.End)
	codec.List(c, &l.Files)
}

// visibleAt reports whether a read at lsn may use the layer.
func (l *Layer) visibleAt(lsn wal.LSN) bool { return l.Start < lsn || l.End <= lsn }

// FileFor returns the file whose key range includes key, or nil.
func (l *Layer) FileFor(key Key) *File {
	i := sort.Search(len(l.Files), func(i int) bool { return l.Files[i].LastKey >= key })
	if i == len(l.Files) || l.Files[i].FirstKey > key {
		return nil
	}
	return &l.Files[i]
}

// Stack is a timeline's layers, oldest first. It is never modified in place, so a
// read can keep using the stack that it started with.
type Stack []Layer

// Push returns s with l on top.
func (s Stack) Push(l Layer) Stack { return append(slices.Clip(s), l) }

// Replace returns s with l in place of s[from:to].
func (s Stack) Replace(from, to int, l Layer) Stack { return slices.Concat(s[:from], Stack{l}, s[to:]) }

// At returns the layers that a read at lsn needs: the newest image layer at or
// below lsn, if there is one, and the delta layers from there up to lsn.
func (s Stack) At(lsn wal.LSN) Stack {
	from, to := s.span(lsn)
	return s[from:to]
}

func (s Stack) span(lsn wal.LSN) (from, to int) {
	to = sort.Search(len(s), func(i int) bool { return !s[i].visibleAt(lsn) })
	from = max(to-1, 0)
	for from > 0 && s[from].Kind != ImageLayer {
		from--
	}
	return from, to
}

// Top returns the topmost consecutive layers of one kind.
func (s Stack) Top(kind Kind) Stack {
	i := len(s)
	for i > 0 && s[i-1].Kind == kind {
		i--
	}
	return s[i:]
}

// Files returns the files of all layers.
func (s Stack) Files() (files []File) {
	for i := range s {
		files = append(files, s[i].Files...)
	}
	return files
}

// Bytes returns the total size of the layers.
func (s Stack) Bytes() (n uint64) {
	for _, f := range s.Files() {
		n += uint64(f.Size())
	}
	return n
}

// Collect splits s into the layers needed by reads at or above cutoff or at a
// branch point, and the rest.
func (s Stack) Collect(cutoff wal.LSN, branchPoints []wal.LSN) (kept, garbage Stack) {
	oldest, _ := s.span(cutoff)
	for i := range s {
		neededAt := func(lsn wal.LSN) bool {
			from, to := s.span(lsn)
			return from <= i && i < to
		}
		if i >= oldest || slices.ContainsFunc(branchPoints, neededAt) {
			kept = append(kept, s[i])
		} else {
			garbage = append(garbage, s[i])
		}
	}
	return kept, garbage
}
