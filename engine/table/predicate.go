package table

import (
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// NoteRead records the range of a search in a serializable transaction. Without an index, that is the whole table.
func (t *Table) NoteRead(x *txn.Xact, s Scan) {
	ix, err := t.index(x, s.Index) // the search itself reports an error
	if s.Heap || err != nil {
		x.NoteRead(t.rel, nil)
		return
	}

	from, to := Bound{row.Clone(s.From.Key), s.From.Inclusive}, Bound{row.Clone(s.To.Key), s.To.Inclusive}
	var values []row.Value
	x.NoteRead(t.rel, func(version page.Tuple) bool {
		values, err = t.schema.Decode(version, values[:0])
		return err != nil || !ix.omits(values) && ix.between(from, to, values)
	})
}

func (t *Table) noteNewVersion(x *txn.Xact, values []row.Value) {
	if x.Level() == txn.Serializable {
		x.NoteWrite(t.rel, t.schema.AppendTuple(nil, 0, values))
	}
}

// between reports whether a row's key lies within two bounds.
func (ix *Index) between(from, to Bound, values []row.Value) bool {
	within := func(b Bound, side int) bool {
		for i, c := range ix.def.Columns[:min(len(b.Key), len(ix.def.Columns))] {
			if d := side * row.Compare(b.Key[i], values[c.Column]); d != 0 {
				return d > 0 != c.Desc
			}
		}
		return b.Inclusive || len(b.Key) == 0
	}
	return within(from, -1) && within(to, 1)
}
