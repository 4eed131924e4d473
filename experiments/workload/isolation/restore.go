package isolation

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/wal"
	"tornpage/experiments/workload/session"
)

// Writes reports committed writes, which alone end with an LSN, and failed transactions, which may have been about to write.
func (l *driver) Writes(op *checkers.Op) bool {
	return op.Token != 0 || op.Outcome != checkers.Committed && l.Env.Settings.Writes > 0
}

// AuditAsOf compares every row of a restored table with the commits up to at.
func (l *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) error {
	s := session.NewAudit(l.Env)
	s.Pin(server)
	rows := map[int64][]uint64{}
	s.Retry(m, r, func(conn *db.Conn) error {
		_, err := conn.Scan(&db.Stmt{Kind: db.Scan, Table: cellTable}, func(v []row.Value) error {
			id, list := l.elements(v)
			rows[id] = list
			return nil
		})
		return cmp.Or(err, l.CheckTable(conn, cellTable))
	})
	return l.compareAsOf(rows, at)
}

// compareAsOf replays the commits up to at in LSN order. Values from transactions
// with unknown outcomes may be present or absent.
func (l *driver) compareAsOf(rows map[int64][]uint64, at wal.LSN) error {
	lsn := map[int64]wal.LSN{}
	for _, op := range l.Env.Recorder.History.Ops {
		lsn[op.ID] = op.Token
	}
	type write struct {
		key   int64
		value uint64
	}
	want, unknown := map[int64][]uint64{}, map[write]bool{}
	for _, t := range slices.SortedFunc(slices.Values(l.hist.Txns), func(a, b isolation.Txn) int { return cmp.Compare(lsn[a.ID], lsn[b.ID]) }) {
		for _, op := range t.Ops {
			switch {
			case op.Kind != isolation.Write && op.Kind != isolation.Append, t.Outcome == checkers.Aborted, lsn[t.ID] > at:
			case t.Outcome != checkers.Committed:
				unknown[write{op.Key, op.Value}] = true
			case op.Kind == isolation.Append:
				want[op.Key] = append(want[op.Key], op.Value)
			default:
				want[op.Key] = []uint64{op.Value}
			}
		}
	}
	for id := range l.Env.Settings.Keys {
		got, found := rows[id]
		if !found {
			return fmt.Errorf("row %d is missing", id)
		}
		known := slices.DeleteFunc(slices.Clone(got), func(v uint64) bool { return unknown[write{id, v}] })
		overwritten := !isList(id) && len(known) < len(got)
		if !overwritten && !slices.Equal(known, want[id]) {
			return fmt.Errorf("row %d holds %v, want %v", id, got, want[id])
		}
	}
	return nil
}
