package table

import (
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/txn"
)

// Rows hands rows to add, one by one, until there are no more or add fails,
// whose error it gives.
type Rows func(add func([]row.Value) error) error

// InsertFrozen inserts rows with Load if the table has no pages and no indexes, and else
// with Insert. The caller sees to rule R7: nobody reads the table before x has committed.
func (t *Table) InsertFrozen(x *txn.Xact, rows Rows) error {
	// This lock keeps vacuum from the page that is being filled.
	if err := t.Lock(x, txn.Share); err != nil {
		return err
	}
	blocks, err := t.env.Pager.Blocks(t.rel)
	switch {
	case err != nil:
		return err
	case blocks == 0 && len(t.indexes) == 0:
		return t.Load(x, rows)
	}
	return rows(func(values []row.Value) error { return t.Insert(x, values) })
}

// Load fills a table without pages (rule R7), as COPY FREEZE and then CREATE INDEX do:
// pages are filled one after the other, and indexes are built from the sorted
// entries. What it loads counts as committed as soon as anybody can find the
// table: so that must not be before x has committed.
func (t *Table) Load(x *txn.Xact, rows Rows) error {
	xid, err := x.XID()
	if err != nil {
		return err
	}
	w := t.take()
	defer t.give(w)
	l := t.heap.Load(xid)
	sorters := make([]loadSorter, len(t.indexes))
	for i, ix := range t.indexes {
		sorters[i].order = ix.compareEntries
	}
	err = rows(func(values []row.Value) error {
		if err := t.check(values); err != nil {
			return err
		}
		w.fresh = t.schema.AppendTuple(w.fresh[:0], xid, values)
		tid, err := l.Add(w.fresh)
		if err != nil {
			return err
		}
		for i, ix := range t.indexes {
			w.search = ix.key.AppendRow(w.search[:0], values)
			page.IndexTuple(w.search).SetTID(tid)
			sorters[i].add(w.search)
		}
		return nil
	})
	if err == nil {
		err = l.Close()
	}
	for i, ix := range t.indexes {
		if err == nil {
			err = (&indexBuilder{t: t, ix: ix}).write(sorters[i].sorted, true)
		}
		sorters[i] = loadSorter{}
	}
	return err
}
