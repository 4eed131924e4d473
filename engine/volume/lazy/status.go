package lazy

import (
	"maps"
	"slices"
)

// Status is what an operator sees. It changes only every Config.PublishInterval.
type Status struct {
	Initializing bool
	Percent      int // rounded down
}

// Stats is the exact state of loading. The counters start at Open.
type Stats struct {
	Chunks, Local   int   // of the snapshot; Local includes overwritten and discarded ones
	Fetched, Filled int   // on demand, and in the background
	LastError       error // of a fetch
}

// Status returns the last published status.
func (v *Volume) Status() Status { return v.status }

// Stats returns the current state.
func (v *Volume) Stats() Stats { return v.stats }

func (v *Volume) publish() {
	v.status = Status{Percent: 100}
	if v.loading() {
		v.status = Status{true, int(100 * int64(v.stats.Local) / int64(v.stats.Chunks))}
	}
}

// Extent is a range of a file.
type Extent struct {
	File       string
	Start, End int64
}

// Remote returns how many chunks of an extent have not been loaded yet.
func (v *Volume) Remote(e Extent) (n int) {
	f := v.byName[e.File]
	for i := max(0, e.Start) / v.cfg.ChunkSize; f != nil && i*v.cfg.ChunkSize < min(e.End, f.Size); i++ {
		if !f.local[i] {
			n++
		}
	}
	return n
}

// Load blocks until an extent is local.
func (v *Volume) Load(e Extent) error { return v.load(v.byName[e.File], e.Start, e.End) }

// WorkingSet returns the chunks that were read or written since Open. Passing them
// to Load warms up a volume restored from this one.
func (v *Volume) WorkingSet() (set []Extent) {
	for _, name := range slices.Sorted(maps.Keys(v.accessed)) {
		for i, accessed := range *v.accessed[name] {
			if start := int64(i) * v.cfg.ChunkSize; accessed {
				set = append(set, Extent{name, start, start + v.cfg.ChunkSize})
			}
		}
	}
	return set
}

func (h *handle) recordAccess(off int64, n int) {
	size := h.v.cfg.ChunkSize
	for i := off / size; n > 0 && i*size < off+int64(n); i++ {
		if grow := int(i) + 1 - len(*h.accessed); grow > 0 {
			*h.accessed = append(*h.accessed, make([]bool, grow)...)
		}
		(*h.accessed)[i] = true
	}
}
