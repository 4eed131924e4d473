package observed

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/session"
)

// Column numbers of all tables.
const (
	colID = iota
	colCount
	colPayload
)

// A page of a class holds one filler row, which sets its size, and then a few small rows.
// Sessions that change the same page rarely choose the same small row, so they rarely wait.
const (
	smallRows   = 4
	rowsPerPage = 1 + smallRows

	pageOverhead       = 24 + rowsPerPage*4 + smallRows*40 + 48 // headers, line pointers and small rows
	compressedOverhead = 185                                    // what those and the filler's zeros compress to
)

func defineTable(name string, fill int) *row.Table {
	return &row.Table{Name: name, Fill: fill, Indexes: []row.Index{session.PrimaryKey(name+"_pkey", colID)},
		Columns: []row.Column{
			{Name: "id", Type: row.Int4, NotNull: true}, {Name: "count", Type: row.Int4}, {Name: "payload", Type: row.Text},
		}}
}

// defineTables returns the tables, and remembers them in w.
func (w *workload) defineTables() (tables []scenario.Table) {
	const paddingFill = 25 // leaves room for the row versions that cannot be pruned yet
	fill := min(int(100*w.imageBytes/page.Size)+2, 100)
	for i, c := range w.classes {
		w.pages[i] = defineTable(classNames[i], fill)
		tables = append(tables, scenario.Table{Def: w.pages[i], Rows: loadRows(c.pages*rowsPerPage, w.classPayload)})
	}
	w.locks, w.padding, w.added = defineTable("locks", 0), defineTable("padding", paddingFill), defineTable("added", 0)
	return append(tables, scenario.Table{Def: w.locks, Rows: loadRows((w.lockRows+one-1)/one, func(int64) []byte { return nil })},
		scenario.Table{Def: w.padding}, scenario.Table{Def: w.added})
}

func loadRows(count int64, payload func(id int64) []byte) table.Rows {
	return func(add func([]row.Value) error) (err error) {
		for id := int64(0); id < count && err == nil; id++ {
			err = add([]row.Value{oltp.Int(id), oltp.Int(0), text(payload(id))})
		}
		return err
	}
}

func text(b []byte) row.Value { return row.Value{Kind: row.Text, B: b} }

// classPayload returns the payload of a row in a class. A filler has a run of one character, and
// then as many random bytes as its page should compress to.
func (w *workload) classPayload(id int64) []byte {
	if id%rowsPerPage != 0 {
		return nil
	}
	size := w.imageBytes - pageOverhead
	random := min(max(w.imageBytes*w.compressed/one-compressedOverhead, 0), size)
	filler := bytes.Repeat([]byte{' '}, int(size+8))[:size-random]
	r := host.NewRand(host.Mix(uint64(id)))
	for int64(len(filler)) < size {
		filler = binary.LittleEndian.AppendUint64(filler, r.Uint64())
	}
	return filler[:size]
}

// check verifies that the loaded rows are intact, and that acknowledged inserts are there.
func (w *workload) check(scan oltp.Scanner, final bool) (err error) {
	for i, t := range w.pages {
		var rows int64
		scan(t, nil, func(got []row.Value) {
			rows++
			if id := got[colID].N; !bytes.Equal(got[colPayload].B, w.classPayload(id)) {
				err = fmt.Errorf("row %d of table %s differs from what was loaded", id, t.Name)
			}
		})
		if want := w.classes[i].pages * rowsPerPage; rows != want {
			return fmt.Errorf("table %s has %d rows, want %d", t.Name, rows, want)
		}
	}
	if err != nil || !final {
		return err
	}
	var transactions int64
	scan(w.added, []int{colCount}, func(got []row.Value) { transactions += got[0].N })
	w.inserts.DiscardLost(w.env.Recorder.Rollbacks)
	return w.inserts.Check("inserting transactions", transactions)
}
