package table

import (
	"bytes"
	"container/heap"
	"encoding/binary"
	"slices"
)

// loadBatchBytes is how many bytes of entries a loadSorter sorts at a time.
const loadBatchBytes = 1 << 20

// loadSorter sorts the index entries of a bulk load, which sees each row only once. It
// sorts them in batches and compresses each, so a serial key takes less than a byte per row.
type loadSorter struct {
	order entryOrder
	batch run
	runs  []*packedRun
}

func (s *loadSorter) add(entry []byte) {
	if s.batch.add(entry); s.batch.bytes >= loadBatchBytes {
		s.flush()
	}
}

// flush sorts the batch, and appends it to the last run or starts a new one.
func (s *loadSorter) flush() {
	first := true
	for entry := range s.batch.sorted(s.order) {
		if n := len(s.runs); first && (n == 0 || s.order(s.runs[n-1].entry, entry) > 0) {
			s.runs = append(s.runs, new(packedRun))
		}
		s.runs[len(s.runs)-1].append(entry)
		first = false
	}
	s.batch = run{refs: s.batch.refs[:0]}
}

// sorted yields the entries in order, once. Each is valid until the next.
func (s *loadSorter) sorted(yield func([]byte) bool) {
	s.flush()
	for _, r := range s.runs {
		r.rewind()
		r.next()
	}
	m := &runHeap{s.order, s.runs}
	for heap.Init(m); m.Len() > 0 && yield(m.runs[0].entry); {
		if m.runs[0].next() {
			heap.Fix(m, 0)
		} else {
			heap.Pop(m)
		}
	}
}

// packedRun stores each entry as its bytewise difference from the one before. A
// record is a count of entries that have the same difference, the length of the
// difference, and for each 8 bytes of it a bitmap and those that are not zero.
type packedRun struct {
	records []byte
	entry   []byte // the last one appended or read
	delta   []byte // of the current record
	count   uint64 // entries of the current record that were appended, or are still to be read
	scratch []byte
}

// resize changes the length of the current entry; added bytes are zero.
func (r *packedRun) resize(n int) {
	r.entry = append(r.entry, make([]byte, max(0, n-len(r.entry)))...)[:n]
}

func (r *packedRun) append(entry []byte) {
	r.resize(len(entry))
	r.scratch = append(r.scratch[:0], entry...)
	for i, b := range r.entry {
		r.scratch[i] -= b
	}
	if !bytes.Equal(r.scratch, r.delta) {
		r.endRecord()
		r.delta, r.scratch = r.scratch, r.delta
	}
	r.count++
	copy(r.entry, entry)
}

func (r *packedRun) endRecord() {
	if r.count == 0 {
		return
	}
	r.records = binary.AppendUvarint(binary.AppendUvarint(r.records, r.count), uint64(len(r.delta)))
	for group := range slices.Chunk(r.delta, 8) {
		bitmap := len(r.records)
		r.records = append(r.records, 0)
		for i, b := range group {
			if b != 0 {
				r.records[bitmap] |= 1 << i
				r.records = append(r.records, b)
			}
		}
	}
	r.count = 0
}

// rewind ends the appending and prepares for next.
func (r *packedRun) rewind() {
	r.endRecord()
	r.entry = r.entry[:0]
}

// next reads the next entry, and reports whether there was one.
func (r *packedRun) next() bool {
	if r.count == 0 {
		if len(r.records) == 0 {
			return false
		}
		r.readRecord()
	}
	r.count--
	for i, b := range r.delta {
		r.entry[i] += b
	}
	return true
}

func (r *packedRun) readRecord() {
	count, n := binary.Uvarint(r.records)
	length, m := binary.Uvarint(r.records[n:])
	rest := r.records[n+m:]
	r.count, r.delta = count, append(r.delta[:0], make([]byte, length)...)
	for group := range slices.Chunk(r.delta, 8) {
		bitmap := rest[0]
		rest = rest[1:]
		for i := range group {
			if bitmap&(1<<i) != 0 {
				group[i], rest = rest[0], rest[1:]
			}
		}
	}
	r.records = rest
	r.resize(len(r.delta))
}

// runHeap orders runs by their current entries.
type runHeap struct {
	order entryOrder
	runs  []*packedRun
}

func (h *runHeap) Len() int      { return len(h.runs) }
func (h *runHeap) Swap(i, j int) { h.runs[i], h.runs[j] = h.runs[j], h.runs[i] }
func (h *runHeap) Push(r any)    { h.runs = append(h.runs, r.(*packedRun)) }
func (h *runHeap) Less(i, j int) bool {
	return h.order(h.runs[i].entry, h.runs[j].entry) < 0
}

func (h *runHeap) Pop() any {
	last := h.runs[len(h.runs)-1]
	h.runs = h.runs[:len(h.runs)-1]
	return last
}
