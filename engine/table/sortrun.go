package table

import (
	"fmt"
	"iter"
	"slices"

	"tornpage/engine/btree"
	"tornpage/engine/page"
	"tornpage/engine/row"
)

// defaultBuildBytes is the default of Config.BuildBytes: 11 million entries of one integer.
const defaultBuildBytes = 256 << 20

// run holds the entries of an index that is being built.
type run struct {
	chunks [][]byte // growing one slice would copy all entries again and again
	refs   []entryRef
	bytes  int // of entries and refs
}

// entryRef locates an entry in the chunks of a run.
type entryRef struct {
	chunk      uint32
	start, end uint16
}

const (
	chunkBytes = 1<<16 - 1
	refBytes   = 8
)

func (r *run) add(entry []byte) {
	last := len(r.chunks) - 1
	if last < 0 || len(r.chunks[last])+len(entry) > chunkBytes {
		// The first chunk grows as needed, since most simulated tables are tiny.
		r.chunks = append(r.chunks, make([]byte, 0, min(len(r.chunks), 1)*chunkBytes))
		last++
	}
	start := len(r.chunks[last])
	r.chunks[last] = append(r.chunks[last], entry...)
	if len(r.refs) == cap(r.refs) {
		r.refs = slices.Grow(r.refs, len(r.refs))
	}
	r.refs = append(r.refs, entryRef{uint32(last), uint16(start), uint16(start + len(entry))})
	r.bytes += len(entry) + refBytes
}

func (r *run) entry(ref entryRef) []byte { return r.chunks[ref.chunk][ref.start:ref.end:ref.end] }

// compareEntries orders entries by key and then by row.
func (ix *Index) compareEntries(a, b page.IndexTuple) int {
	if ix.onCompare != nil {
		(*ix.onCompare)()
	}
	if c := ix.key.Compare(a, b); c != 0 {
		return c
	}
	return a.TID().Compare(b.TID())
}

// entryOrder is Index.compareEntries.
type entryOrder func(a, b page.IndexTuple) int

// sorted yields the entries in order.
func (r *run) sorted(order entryOrder) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		r.sort(order)
		for _, ref := range r.refs {
			if !yield(r.entry(ref)) {
				return
			}
		}
	}
}

func (r *run) sort(order entryOrder) {
	compare := func(a, b entryRef) int { return order(r.entry(a), r.entry(b)) }
	if !slices.IsSortedFunc(r.refs, compare) {
		slices.SortFunc(r.refs, compare)
	}
}

// dropLargest drops the largest quarter of the entries and returns the largest one left.
func (r *run) dropLargest(ix *Index) []byte {
	r.sort(ix.compareEntries)
	var kept run
	for _, ref := range r.refs[:max(1, len(r.refs)/4*3)] {
		kept.add(r.entry(ref))
	}
	*r = kept
	return r.entry(r.refs[len(r.refs)-1])
}

// indexBuilder makes an index, on a relation without pages, from runs of ascending key ranges.
type indexBuilder struct {
	t    *Table
	ix   *Index
	tree *btree.Builder // nil before the first run
	last []byte         // the largest entry so far
}

// write adds sorted entries to the index, and completes the index after the final ones. Equal keys
// are a Violation if the index is unique.
func (b *indexBuilder) write(entries iter.Seq[[]byte], final bool) (err error) {
	ix := b.ix
	if b.tree == nil {
		b.tree, err = ix.tree.Build()
	}
	for entry := range entries {
		if err != nil {
			break
		}
		if b.last != nil && ix.def.Unique && !row.HasNull(entry) && ix.key.Compare(b.last, entry) == 0 {
			return b.t.violation(ix, entry)
		}
		b.last, err = append(b.last[:0], entry...), b.tree.Add(entry)
	}
	if err == nil && final {
		err = b.tree.Close()
	}
	if err != nil {
		return fmt.Errorf("index %q: %w", ix.def.Name, err)
	}
	return nil
}
