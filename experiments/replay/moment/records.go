package moment

import (
	"fmt"
	"slices"

	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// WALRecord is a mini-transaction that the writer has logged.
type WALRecord struct {
	End   page.LSN `json:"end,string"`
	Event uint64   `json:"event"`          // at which it was logged
	Text  string   `json:"record"`         // what it does, to which pages
	Lost  uint64   `json:"lost,omitempty"` // the event at which a recovery had not found it
	// Operation, Bytes and Image repeat parts of Text.
	Operation string `json:"-"`
	Bytes     int    `json:"-"`
	Image     bool   `json:"-"` // it has a full-page image
}

func (p *Replay) logged(m *wal.MTR, end wal.LSN, event uint64) {
	r := WALRecord{End: end, Event: event, Operation: wal.OpName(m.Rmgr(), m.Info()), Bytes: int(m.Len())}
	r.Text = fmt.Sprintf("%s xid %d len %d", r.Operation, m.XID(), r.Bytes)
	for i := range m.Blocks() {
		id, _, _, image := m.Block(i)
		r.Text += ", " + id.String()
		if image {
			r.Text, r.Image = r.Text+" with full-page image", true
		}
		if n := m.RepairLen(i); n > 0 {
			r.Text += fmt.Sprintf(" with %d bytes of the policy", n)
		}
	}
	p.records = append(p.records, r)
}

// recovered marks the records above the end of the WAL that a starting writer has found.
func (p *Replay) recovered(end page.LSN, event uint64) {
	for i := range p.records {
		if r := &p.records[i]; r.Lost == 0 && r.End > end {
			r.Lost = event
		}
	}
}

// Records gives the records of the log around a position: n that end at or
// before it, and n after. Those that a crash has cut off stand among them, at
// the position that they had.
func (m *Moment) Records(around page.LSN, n int) []WALRecord {
	all := slices.DeleteFunc(slices.Clone(m.records), func(r WALRecord) bool { return r.Event > m.Through })
	for i := range all {
		if all[i].Lost > m.Through {
			all[i].Lost = 0
		}
	}

	slices.SortStableFunc(all, func(a, b WALRecord) int { return int(min(1, max(-1, int64(a.End)-int64(b.End)))) })
	i, _ := slices.BinarySearchFunc(all, around+1, func(r WALRecord, lsn page.LSN) int { return int(min(1, max(-1, int64(r.End)-int64(lsn)))) })
	return all[max(0, i-n):min(len(all), i+n)]
}

// Durable says that the writer takes a record for durable.
func (m *Moment) Durable(r WALRecord) bool { return r.Lost == 0 && r.End <= m.PositionOf("durable") }
