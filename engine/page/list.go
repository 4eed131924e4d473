package page

import (
	"bytes"
	"cmp"
	"iter"
	"sort"
)

// Posting lists: entries of equal keys share one tuple, which ends with the TIDs
// of their rows. PostgreSQL calls this deduplication (nbtree.h, nbtdedup.c).
//
//	header  a TID whose block says where the rows begin, and whose offset has
//	        listFlag and their number; t_info has INDEX_ALT_TID_MASK, as pivots do
//	key     as of any entry, its length a multiple of 8
//	rows    at least two TIDs that rise, 6 bytes each, padded to a multiple of 8

const (
	listFlag = 0x2000 // BT_IS_POSTING
	listRows = 0x0FFF // BT_OFFSET_MASK: the number of rows
)

// TIDs are rows as they lie in an index tuple.
type TIDs []byte

// Len is their number.
func (r TIDs) Len() int { return len(r) / tidSize }

// At is row i, from 0.
func (r TIDs) At(i int) TID { return getTID(r[i*tidSize:]) }

// Set makes id row i.
func (r TIDs) Set(i int, id TID) { putTID(r[i*tidSize:], id) }

// All are the rows with their places.
func (r TIDs) All() iter.Seq2[int, TID] {
	return func(yield func(int, TID) bool) {
		for i := range r.Len() {
			if !yield(i, r.At(i)) {
				return
			}
		}
	}
}

// Find gives the place of a row: where it is, or where it belongs.
func (r TIDs) Find(id TID) (at int, found bool) {
	return sort.Find(r.Len(), func(i int) int { return id.Compare(r.At(i)) })
}

// Rise reports whether the rows are in order, each once, and can be rows.
func (r TIDs) Rise() bool {
	var last TID
	for i := range r.Len() {
		id := r.At(i)
		if id.Offset == 0 || i > 0 && last.Compare(id) >= 0 {
			return false
		}
		last = id
	}
	return true
}

// Compare orders rows as they lie in a table.
func (id TID) Compare(other TID) int {
	if id.Block != other.Block {
		return cmp.Compare(id.Block, other.Block)
	}
	return cmp.Compare(id.Offset, other.Offset)
}

// List reports a tuple of several rows.
func (t IndexTuple) List() bool {
	return le.Uint16(t[6:])&tupleAlt != 0 && le.Uint16(t[4:])&listFlag != 0
}

// Rows are the rows that a leaf's tuple is of; none: it is damaged. They lie in
// the tuple.
func (t IndexTuple) Rows() TIDs {
	if !t.List() {
		return TIDs(t[:tidSize])
	}
	head := getTID(t)
	n := int(head.Offset&listRows) * tidSize
	if head.Block < IndexHeader || head.Block%Align != 0 || int64(head.Block)+int64(n) > int64(len(t)) || n < 2*tidSize {
		return nil
	}
	return TIDs(t[head.Block:][:n:n])
}

// KeySize is the length of header and key: of all but a list's rows.
func (t IndexTuple) KeySize() int {
	if t.List() && t.Rows() != nil {
		return int(getTID(t).Block)
	}
	return len(t)
}

// SameKey reports entries whose keys have the same bytes, and nulls in the same
// places: a null has no bytes, and its place may look like a key of zeros.
func (t IndexTuple) SameKey(other IndexTuple) bool {
	return (le.Uint16(t[6:])^le.Uint16(other[6:]))&^(tupleSizeMask|tupleAlt) == 0 &&
		bytes.Equal(t[IndexHeader:t.KeySize()], other[IndexHeader:other.KeySize()])
}

// LastTID is the last row that the tuple is of; TID is the first.
func (t IndexTuple) LastTID() TID {
	if rows := t.Rows(); rows != nil {
		return rows.At(rows.Len() - 1)
	}
	return TID{}
}

// ListSize is the length of the tuple with a key of keySize bytes, header
// included, and n rows.
func ListSize(keySize, n int) int {
	if n == 1 {
		return keySize
	}
	return RoundUp(keySize + n*tidSize)
}

// setRows writes into the header that n rows follow a key of keySize bytes. A
// single row does not follow: SetTID has to say which it is.
func (t IndexTuple) setRows(keySize, n int) {
	info := le.Uint16(t[6:])&^(tupleSizeMask|tupleAlt) | uint16(ListSize(keySize, n))
	if n > 1 {
		info |= tupleAlt
		putTID(t, TID{Block: uint32(keySize), Offset: listFlag | uint16(n)})
	}
	le.PutUint16(t[6:], info)
}

// AppendEntry appends the tuple of of's key for these rows.
func AppendEntry(dst []byte, of IndexTuple, rows TIDs) []byte {
	from, key := len(dst), of.KeySize()
	dst = append(dst, of[:key]...)
	if rows.Len() > 1 {
		dst = append(dst, rows...)
		dst = append(dst, make([]byte, RoundUp(len(dst)-from)-(len(dst)-from))...)
	}
	t := IndexTuple(dst[from:])
	t.setRows(key, rows.Len())
	if rows.Len() == 1 {
		t.SetTID(rows.At(0))
	}
	return dst
}

// Swap puts a row at place at of a list, where it belongs, and gives back the
// last one, which it drives out: the list keeps its length (_bt_swap_posting).
func (r TIDs) Swap(at int, id TID) (last TID) {
	last = r.At(r.Len() - 1)
	copy(r[(at+1)*tidSize:], r[at*tidSize:])
	r.Set(at, id)
	return last
}

// ListUpdate says which rows leave a list that keeps others: Gone are their
// numbers, from 0, in order (xl_btree_update).
type ListUpdate struct {
	Off  uint16
	Gone []uint16
}

// RemoveRows removes rows from a list that keeps others. The room that becomes
// free stays a gap until DeleteIndexItems closes it. False: there is no such
// list, or no such row, and nothing changed.
func (p *Page) RemoveRows(u ListUpdate) bool {
	t := p.IndexTuple(u.Off)
	if t == nil || !t.List() || len(u.Gone) >= t.Rows().Len() {
		return false
	}
	for i, n := range u.Gone {
		if int(n) >= t.Rows().Len() || i > 0 && n <= u.Gone[i-1] {
			return false
		}
	}
	rows, key, gone := t.Rows(), t.KeySize(), u.Gone
	left := 0
	for i := range rows.Len() {
		if len(gone) > 0 && int(gone[0]) == i {
			gone = gone[1:]
			continue
		}
		rows.Set(left, rows.At(i))
		left++
	}
	first := rows.At(0)
	t.setRows(key, left)
	if left == 1 {
		t.SetTID(first)
	}
	size := ListSize(key, left)
	if left > 1 {
		clear(t[key+left*tidSize : size])
	}
	id := p.ItemID(u.Off)
	return p.SetItemID(u.Off, MakeItemID(id.Offset(), id.Flags(), size))
}

// SetList puts a list in the place of one that is as long, whose mark goes: it has
// a row that lives.
func (p *Page) SetList(off uint16, list IndexTuple) {
	copy(p.IndexTuple(off), list)
	id := p.ItemID(off)
	p.SetItemID(off, MakeItemID(id.Offset(), Normal, id.Len()))
}
