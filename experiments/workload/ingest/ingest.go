// Package ingest is a bulk-ingest workload: each transaction appends a batch of
// rows to one table, which starts with ingest.preload rows. Rows are pipelined inserts, each with its
// own WAL record, as with INSERT rather than COPY in PostgreSQL.
//
// This package is not supported API and may change in any release.
package ingest

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/session"
)

// Workload returns the workload "ingest".
func Workload() scenario.Workload {
	own := scenario.Declare(readConfig)
	return oltp.Define(scenario.Workload{
		Name:       "ingest",
		About:      "bulk ingest: batches of inserts with sequential or random keys",
		Settings:   slices.Concat(own, scenario.Common("rate")),
		Params:     oltp.Params("50", own),
		DivideData: divideData,
		// Rows are never updated or deleted, so dead index entries and truncation are rare.
		UnreachedMarks: []string{
			"heap.chain-followed", "heap.cross-page-update", "heap.hot-update", "heap.line-dead", "heap.pruned-on-read",
			"heap.redirected", "table.row-changed-meanwhile", "local.cut", "local.file-cut", "vacuum.cut", "vacuum.cut-logged",
			"btree.list-entered", "btree.list-shortened", "btree.marked-removed",
		},
	}, newSuite)
}

type config struct {
	batchRows, payloadBytes int64
	preloadedRows           int64
	randomKeys, uuidKeys    bool
	indexed                 bool
}

func readConfig(v *scenario.Values) config {
	return config{
		batchRows:    v.Param("ingest.rows", "rows per transaction").Draw("2", "3").Measured("100").Runtime().Int(3, 1, 100_000),
		payloadBytes: v.Param("ingest.bytes", "payload bytes per row").Draw("100", "1500").Int(100, 0, 8000),
		randomKeys: v.Param("ingest.order", "order of the primary keys").
			Draw("sequential", "random").Choice("sequential", "sequential", "random") == "random",
		uuidKeys: v.Param("ingest.key", "type of the primary key; random uuids are like version 4, sequential ones like version 7").
			Sometimes("uuid").Choice("bigint", "bigint", "uuid") == "uuid",
		indexed:       v.Param("ingest.index", "add a secondary index on a column with 1,000 distinct values").Draw("off", "on").Bool(false),
		preloadedRows: v.Param("ingest.preload", "rows that the table and its indexes start with").Int(0, 0, 1_000_000_000),
	}
}

// Column numbers.
const (
	colID = iota
	colBatch
	colLine
	colSource
)

const sources = 1000

type workload struct {
	config
	env     *scenario.Env
	events  *row.Table
	batches oltp.CommitCounter
}

func newSuite(env *scenario.Env) (*oltp.Suite, error) {
	w := &workload{config: readConfig(env.Values), env: env}
	w.events = &row.Table{Name: "events", Indexes: []row.Index{session.PrimaryKey("events_pkey", colID)}, Columns: []row.Column{
		session.Int8Column("id"), session.Int8Column("batch"),
		{Name: "line", Type: row.Int4}, {Name: "source", Type: row.Int4}, {Name: "payload", Type: row.Text},
	}}
	if w.uuidKeys {
		w.events.Columns[colID].Type = row.UUID
	}
	if w.indexed {
		w.events.Indexes = append(w.events.Indexes, oltp.Index("events_source", colSource))
	}
	const maxCheckedRows = 50_000
	if rows := w.batchRows * int64(env.Settings.Ops); env.Mode != scenario.Measured && rows > maxCheckedRows {
		return nil, fmt.Errorf("a checked run inserts at most %d rows, not %d; lower ops or ingest.rows, or use tornpage study", maxCheckedRows, rows)
	}
	rowBytes := w.payloadBytes + 100
	return &oltp.Suite{Tables: []scenario.Table{{Def: w.events, Rows: w.preload()}}, Types: []string{"batch"}, Pipeline: true,
		Bytes: w.preloadedRows * rowBytes, GrowthBytes: w.batchRows * rowBytes, Run: w.run, Check: w.check}, nil
}

// preload returns the initial rows, or nil. Each is a batch of its own with a negative number.
func (w *workload) preload() table.Rows {
	if w.preloadedRows == 0 {
		return nil
	}
	return func(add func([]row.Value) error) error {
		for batch := -w.preloadedRows; batch < 0; batch++ {
			values := w.row(batch, 0)
			if err := add(values[:]); err != nil {
				return err
			}
		}
		return nil
	}
}

// row computes a row from its position, so that check can compute it again.
func (w *workload) row(batch, line int64) [5]row.Value {
	id := uint64(batch*w.batchRows + line)
	if batch < 0 { // runs with different ingest.rows share the preloaded rows
		id = uint64(batch)
	}
	r := host.NewRand(host.Mix(id))
	if w.randomKeys {
		id = host.Mix(id) // a bijection, so keys stay unique
	}
	return [...]row.Value{w.key(id), row.NewInt8(batch), oltp.Int(line), oltp.Int(oltp.Between(&r, 1, sources)),
		{Kind: row.Text, B: oltp.RandomText(&r, oltp.Alphanumeric, w.payloadBytes)}}
}

// key returns the primary key for an id. Keys of both types sort like the ids as signed numbers.
func (w *workload) key(id uint64) row.Value {
	if !w.uuidKeys {
		return row.NewInt8(int64(id))
	}
	const signBit = 1 << 63
	uuid := binary.BigEndian.AppendUint64(make([]byte, 0, row.UUIDSize), id^signBit)
	return row.Value{Kind: row.UUID, B: binary.BigEndian.AppendUint64(uuid, host.Mix(id))}
}

func (w *workload) run(r *host.Rand, tx *oltp.Tx) int {
	for line := range w.batchRows {
		values := w.row(tx.ID, line)
		tx.Insert(w.events, values[:]...)
	}
	if w.env.Mode != scenario.Measured && r.Chance(1, 8) { // leaves dead rows for vacuum
		tx.Rollback()
		return 0
	}
	if w.batches.Commit(tx); tx.Err() == nil {
		w.env.Metrics.Add("rows", uint64(w.batchRows))
	}
	return 0
}

// check verifies that every row is intact and every batch is complete.
func (w *workload) check(scan oltp.Scanner, final bool) (err error) {
	rows := map[int64]int64{} // by batch
	var preloaded int64
	scan(w.events, nil, func(got []row.Value) {
		if batch := got[colBatch].N; batch < 0 {
			preloaded++
		} else {
			rows[batch]++
		}
		want := w.row(got[colBatch].N, got[colLine].N)
		if err == nil && slices.CompareFunc(got, want[:], row.Compare) != 0 {
			err = fmt.Errorf("row %d of batch %d differs from what was inserted", got[colLine].N, got[colBatch].N)
		}
	})
	if err != nil {
		return err
	}
	if preloaded != w.preloadedRows {
		return fmt.Errorf("%d of %d preloaded rows remain", preloaded, w.preloadedRows)
	}
	for _, batch := range slices.Sorted(maps.Keys(rows)) {
		if rows[batch] != w.batchRows {
			return fmt.Errorf("batch %d has %d rows, want %d", batch, rows[batch], w.batchRows)
		}
	}
	if final {
		w.batches.DiscardLost(w.env.Recorder.Rollbacks)
		return w.batches.Check("batches", int64(len(rows)))
	}
	return nil
}

func divideData(s scenario.Sizes, factor float64) float64 {
	if s.IsOn("ingest.index") { // it has the same 1,000 insertion points at any size
		return 1
	}
	s.Divide("ingest.preload", factor, 1)
	return factor
}
