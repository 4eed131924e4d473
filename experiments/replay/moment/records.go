package moment

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// Record is a mini-transaction that the writer has logged.
type Record struct {
	End   page.LSN `json:"end,string"`
	Event uint64   `json:"event"`          // at which it was logged
	Text  string   `json:"record"`         // what it does, to which pages
	Lost  uint64   `json:"lost,omitempty"` // the event at which a recovery had not found it
	// Operation, Bytes and Image repeat parts of Text.
	Operation string `json:"-"`
	Bytes     int    `json:"-"`
	Image     bool   `json:"-"` // it has a full-page image
}

func (w *watch) logged(m *wal.MTR, end wal.LSN) {
	r := Record{End: end, Event: w.event, Operation: wal.OpName(m.Rmgr(), m.Info()), Bytes: int(m.Len())}
	r.Text = fmt.Sprintf("%s xid %d len %d", r.Operation, m.XID(), r.Bytes)
	for i := range m.Blocks() {
		id, _, _, image := m.Block(i)
		r.Text += ", " + id.String()
		if image {
			r.Text, r.Image = r.Text+" with full-page image", true
		}
	}
	w.records = append(w.records, r)
}

// Records gives the records of the log around a position: n that end at or
// before it, and n after. Those that a crash has cut off stand among them, at
// the position that they had.
func (m *Moment) Records(around page.LSN, n int) []Record {
	all := slices.Clone(m.records)
	slices.SortStableFunc(all, func(a, b Record) int { return int(min(1, max(-1, int64(a.End)-int64(b.End)))) })
	i, _ := slices.BinarySearchFunc(all, around+1, func(r Record, lsn page.LSN) int { return int(min(1, max(-1, int64(r.End)-int64(lsn)))) })
	return all[max(0, i-n):min(len(all), i+n)]
}

// Durable says that the writer takes a record for durable.
func (m *Moment) Durable(r Record) bool { return r.Lost == 0 && r.End <= m.at("durable") }
