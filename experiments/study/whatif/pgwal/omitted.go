package pgwal

import (
	"strconv"
	"strings"
)

// Basis says how the length of omitted data was found.
type Basis uint8

// The bases, from the most to the least reliable.
const (
	Exact   Basis = iota
	Derived       // from item counts in the record or on the page
	Guessed       // records of the same type without an image are a better guide
)

// Omitted is the length of the data that a block would carry if it had no image.
type Omitted struct {
	Bytes, Low, High int
	Basis            Basis
}

func exactly(n int) Omitted { return Omitted{n, n, n, Exact} }

const (
	tupleHeader     = 23 // of a heap tuple, before the null bitmap
	loggedHeader    = 5  // what a record keeps of it
	multiHeader     = 7  // the same in MULTI_INSERT
	freezePlan      = 12
	maxHeapTuples   = 291
	maxBtreeTIDs    = 1358
	smallIndexTuple = 16
)

// Omitted returns what PostgreSQL left out of block b because it logged an image.
// The image shows the page after the change, so a new row can be measured there.
// im is b.Image, decompressed if the input has its bytes.
func (r *Record) Omitted(b *Block, im *Image) Omitted {
	if r.OmitsNothing(b) {
		return exactly(0)
	}
	unknown := Omitted{High: im.UncompressedCost(), Basis: Guessed}
	switch r.Type.Kind {
	case heapInsert, heapUpdate, heapInplace, heapMultiInsert:
		if n, ok := r.rowData(im); ok {
			return exactly(n)
		}
		unknown.Bytes = max(loggedHeader, im.meanItem()-tupleHeader+loggedHeader)
		if r.Type.Kind == heapUpdate && !r.MovesRow() {
			unknown.Bytes = min(unknown.Bytes, smallIndexTuple) // assume that one narrow column changed
		} else if r.Type.Kind == heapMultiInsert && im.meanItem() > 0 {
			unknown.Bytes *= max(r.field("ntuples", 2), r.field("", 2))
			unknown.Basis = Derived
		}
	case indexInsert:
		if item := im.item(r.field("off", 0)); item != nil && r.Type.Name == "INSERT_POST" {
			return exactly(2 + len(item))
		} else if item != nil {
			return exactly(len(item))
		}
		unknown.Bytes = max(smallIndexTuple, im.meanItem())
	case heapPrune, heapPruneFreeze, heapFreeze:
		return r.pruneData(im)
	case heapVacuum:
		return exactly(2 * r.field("nunused", 0))
	case btreeDedup:
		return exactly(4 * r.field("nintervals", 0))
	case btreeDelete:
		return r.btreeDeleteData()
	default:
		unknown.Bytes = smallIndexTuple
	}
	unknown.Bytes = min(unknown.Bytes, unknown.High)
	return unknown
}

// OmitsNothing reports whether b has the same data with and without an image.
func (r *Record) OmitsNothing(b *Block) bool {
	const insertHasRow, updateHasRow = 0x08, 0x10 // set under wal_level=logical
	text := r.version == 0
	switch kind := r.Type.Kind; {
	case kind == Hint, kind == Visible, kind == noBlockData, r.Type.Rmgr == "SPGist":
		return true
	case b.ID != 0 && (kind >= heapInsert || r.Type.Rmgr == "Btree"):
		return true
	case text && (kind == heapInsert || kind == heapMultiInsert):
		return r.field("flags", 0)&insertHasRow != 0
	case text && kind == heapUpdate:
		return r.field("flags", 0)&updateHasRow != 0
	}
	return !text && b.Payload > 0
}

// field returns a 16-bit field of the main data, by its name in pg_waldump's
// description or by its offset. A missing field is 0.
func (r *Record) field(name string, offset int) int {
	if offset+2 <= len(r.main) {
		return int(le.Uint16(r.main[offset:]))
	}
	_, rest, _ := strings.Cut(r.desc, name)
	n, _ := strconv.ParseUint((&tokens{rest: rest}).next(), 0, 16)
	return int(n)
}

// rowData measures the rows that a heap record wrote to the page.
func (r *Record) rowData(im *Image) (n int, ok bool) {
	if im.Bytes == nil {
		return 0, false
	}
	ok = true
	row := func(fieldOffset int) (logged int, columns []byte) {
		t := im.item(r.field("", fieldOffset))
		if len(t) < tupleHeader || t[tupleHeader-1] < tupleHeader || int(t[tupleHeader-1]) > len(t) {
			ok = false
			return 0, nil
		}
		return len(t) - tupleHeader, t[t[tupleHeader-1]:]
	}
	switch r.Type.Kind {
	case heapInsert:
		logged, _ := row(0)
		n = loggedHeader + logged
	case heapInplace:
		_, columns := row(0)
		n = len(columns)
	case heapMultiInsert:
		for i := range min(r.field("", 2), maxHeapTuples) {
			logged, _ := row(4 + 2*i)
			n += n%2 + multiHeader + logged
		}
	default:
		logged, after := row(12)
		n = loggedHeader + logged
		if !r.MovesRow() {
			_, before := row(4)
			n -= sharedBytes(before, after)
		}
	}
	return n, ok
}

// sharedBytes returns what an update within a page saves: a common prefix or suffix
// of at least three bytes is logged as a two-byte length.
func sharedBytes(a, b []byte) int {
	limit, prefix, suffix := min(len(a), len(b)), 0, 0
	for prefix < limit && a[prefix] == b[prefix] {
		prefix++
	}
	if prefix < 3 {
		prefix = 0
	}
	for suffix < limit-prefix && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	return max(0, prefix-2) + max(0, suffix-2)
}

func (r *Record) btreeDeleteData() Omitted {
	at := 0
	if r.Type.Name == "DELETE" {
		at = 4 // after the conflict horizon
	}
	deleted, updated := r.field("ndeleted", at), r.field("nupdated", at+2)
	if updated == 0 {
		return exactly(2 * deleted)
	}
	low := 2*deleted + 6*updated // each updated posting list loses at least one TID
	return Omitted{low, low, low + 2*maxBtreeTIDs, Guessed}
}

// pruneData estimates the item lists of a prune or freeze record. The page shows
// which items are dead or unused, but not which of them were so before.
func (r *Record) pruneData(im *Image) Omitted {
	count, o := im.countItems(), Omitted{Basis: Derived}
	items := maxHeapTuples
	switch {
	case r.Type.Kind == heapPrune:
		o.Low = 4*r.field("nredirected", 4) + 2*r.field("ndead", 6)
		o.Bytes, o.High = o.Low+2*count[lpUnused], o.Low+2*items
	case r.Type.Kind == heapFreeze && r.version < 16 && !strings.Contains(r.desc, "nplans"):
		return exactly(freezePlan * r.field("ntuples", 4))
	case r.Type.Kind == heapFreeze:
		o.Low = freezePlan * r.field("nplans", 4)
		o.Bytes, o.High = o.Low+2*max(count[lpNormal], (im.HoleOffset-pageHeader)/4-count[lpUnused]), o.Low+2*items
	case len(r.main) < 2:
		return Omitted{Bytes: 8, Low: 4, High: (2 + freezePlan) * items, Basis: Guessed}
	default:
		// The upper four flag bits say which lists the record has.
		for bit, list := range [...]struct{ header, each, n, most int }{
			{4 + freezePlan, 2, count[lpNormal], (2 + freezePlan) * count[lpNormal]},
			{2, 4, count[lpRedirect], 4 * count[lpRedirect]},
			{2, 2, count[lpDead], 2 * count[lpDead]},
			{2, 2, count[lpUnused], 2 * items}, // trailing unused items are truncated
		} {
			if r.main[1]&(0x10<<bit) != 0 {
				o.Low += list.header + list.each
				o.Bytes += list.header + list.each*max(1, list.n)
				o.High += list.header + max(list.each, list.most)
			}
		}
	}
	o.Bytes = min(o.Bytes, o.High)
	return o
}
