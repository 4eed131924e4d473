package sysbench

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// Workload returns the workload "sysbench".
func Workload() scenario.Workload {
	own := scenario.Declare(readConfig)
	return oltp.Define(scenario.Workload{
		Name:       "sysbench",
		About:      "sysbench OLTP: point selects, range scans, updates, a delete and an insert",
		Settings:   slices.Concat(own, scenario.Common("keys", "rate")),
		Params:     append(oltp.Params("80", own), faults.Vary("keys", "24", "12")),
		Measured:   []faults.KV{{Key: "keys", Value: "100000"}},
		DivideData: divideData,
	}, newSuite)
}

func divideData(s scenario.Sizes, factor float64) float64 {
	if s.Value("sysbench.dist") == "special" { // most changes go to under 1% of the rows
		return s.Divide("keys", factor, 50*scenario.RowsPerClient*s.Number("clients"))
	}
	return scenario.DivideKeys(s, factor)
}

const (
	readWrite = "read-write"
	writeOnly = "write-only"
	readOnly  = "read-only"

	// These transactions have a single statement.
	pointSelect    = "point-select"
	updateIndex    = "update-index"
	updateNonIndex = "update-non-index"
	insertOnly     = "insert"
)

type config struct {
	mode                  string
	special, pipeline     bool
	tableCount, rangeRows int64
}

func readConfig(v *scenario.Values) config {
	return config{
		mode: v.Param("sysbench.mode", "which statements a transaction has").
			Draw(readWrite, writeOnly).Sometimes(readOnly, pointSelect, updateIndex, updateNonIndex, insertOnly).Runtime().
			Choice(readWrite, readWrite, writeOnly, readOnly, pointSelect, updateIndex, updateNonIndex, insertOnly),
		special: v.Param("sysbench.dist", "key distribution; special sends 75% of accesses to under 1% of the rows").
			Draw("uniform", "special").Choice("special", "special", "uniform") == "special",
		pipeline:   v.Param("sysbench.pipeline", "send a transaction's statements in one message").Draw("on", "off").Runtime().Bool(false),
		tableCount: v.Param("sysbench.tables", "number of tables; keys sets the rows of each").Draw("1", "2").Int(1, 1, 250),
		rangeRows:  v.Param("sysbench.range", "rows per range scan").Sometimes("1", "16").Measured("100").Runtime().Int(4, 1, 4000),
	}
}

// Column numbers.
const (
	colID = iota
	colK
	colC
	colPad
)

const pointSelects = 10

type workload struct {
	config
	env     *scenario.Env
	rows    int64 // per table
	tables  []*row.Table
	writes  writeLog
	inserts oltp.CommitCounter // of the mode insert
}

func newSuite(env *scenario.Env) (*oltp.Suite, error) {
	w := &workload{config: readConfig(env.Values), env: env, rows: env.Settings.Keys, writes: newWriteLog()}
	s := &oltp.Suite{Types: []string{strings.ReplaceAll(w.mode, "-", "_")}, Pipeline: w.pipeline, Run: w.run, Check: w.check,
		Bytes: w.tableCount * w.rows * 270}
	if session.MayLoseCommits(env) && env.Mode == scenario.Measured {
		w.writes.history = map[rowID][]acknowledgedWrite{}
		s.Check = func(scan oltp.Scanner, final bool) error {
			w.writes.discardLost(env.Recorder.Rollbacks)
			return w.check(scan, final)
		}
	}
	if w.mode != readOnly && w.mode != pointSelect {
		s.GrowthBytes = 600
	}
	if !slices.Contains([]string{readWrite, writeOnly, readOnly}, w.mode) {
		s.Pipeline = true // sysbench runs a single statement in autocommit mode, with one round trip
	}
	for t := range w.tableCount {
		w.tables = append(w.tables, defineTable(t+1))
		s.Tables = append(s.Tables, scenario.Table{Def: w.tables[t], Rows: func(add func([]row.Value) error) (err error) {
			for id := int64(1); id <= w.rows && err == nil; id++ {
				err = add(w.initialRow(rowID{t, id}))
			}
			return err
		}})
	}
	return s, nil
}

func defineTable(number int64) *row.Table {
	name := fmt.Sprint("sbtest", number)
	return &row.Table{Name: name,
		Columns: []row.Column{
			{Name: "id", Type: row.Int4, NotNull: true},
			{Name: "k", Type: row.Int4, NotNull: true},
			{Name: "c", Type: row.Char, Len: 120, NotNull: true},
			{Name: "pad", Type: row.Char, Len: 60, NotNull: true},
		},
		Indexes: []row.Index{session.PrimaryKey(name+"_pkey", colID), oltp.Index(fmt.Sprint("k_", number), colK)},
	}
}

// rowID names a row by the index of its table and its primary key.
type rowID struct{ table, id int64 }

func (w *workload) initialRow(at rowID) []row.Value {
	r := host.NewRand(host.Mix(uint64(at.table<<32 | at.id)))
	return w.drawValues(&r, at.id)
}

func (w *workload) drawValues(r *host.Rand, id int64) []row.Value {
	return []row.Value{oltp.Int(id), oltp.Int(w.drawKey(r)), digitGroups(r, 120), digitGroups(r, 60)}
}

// digitGroups draws a char(n) of groups of 11 digits separated by dashes.
func digitGroups(r *host.Rand, n int64) row.Value {
	text := oltp.RandomText(r, oltp.Digits, n)
	for i := 11; i < len(text); i += 12 {
		text[i] = '-'
	}
	text[n-1] = ' '
	return row.Value{Kind: row.Char, B: text}
}

// drawKey draws a key from 1 to rows. Under sysbench's special distribution a
// quarter of the keys are the mean of 12 uniform draws. The others are uniform
// over the upper three quarters of the middle 1% of the table.
func (w *workload) drawKey(r *host.Rand) int64 {
	if !w.special {
		return oltp.Between(r, 1, w.rows)
	}
	const one = 1 << 20 // fixed point, for the same keys on every architecture
	span := w.rows - 1
	if u := int64(r.N(one)); u >= one/4 {
		return 1 + (span*99*one/2+u*(span+100))/(100*one)
	}
	var sum int64
	for range 12 {
		sum += int64(r.N(one))
	}
	return 1 + sum*span/(12*one)
}

func (w *workload) drawRow(r *host.Rand) rowID {
	return rowID{int64(r.N(uint64(w.tableCount))), w.drawKey(r)}
}

func (w *workload) run(r *host.Rand, tx *oltp.Tx) int {
	switch w.mode {
	case readWrite:
		w.read(r, tx)
		w.writeAndCommit(r, tx)
	case writeOnly:
		w.writeAndCommit(r, tx)
	case readOnly:
		w.read(r, tx)
		tx.Commit()
	default:
		w.runSingleStatement(w.drawRow(r), r, tx)
	}
	return 0
}

// runSingleStatement runs and commits the mode's statement on a row, or inserts into that row's table.
func (w *workload) runSingleStatement(at rowID, r *host.Rand, tx *oltp.Tx) {
	table := w.tables[at.table]
	switch w.mode {
	case pointSelect:
		tx.Get(table, at.id).Select(colC)
		tx.Commit()
	case updateIndex:
		tx.Update(table, at.id).Add(colK, oltp.Int(1))
		tx.Commit()
	case updateNonIndex:
		c := digitGroups(r, 120)
		tx.Update(table, at.id).Set(colC, c)
		update := w.writes.begin(at, c)
		w.writes.end(update, tx, tx.Commit(), true)
	case insertOnly:
		at.id = w.rows + tx.ID // as from a sequence
		tx.Insert(table, w.initialRow(at)...)
		w.inserts.Commit(tx)
	}
}

// read expects every key: a row is deleted and inserted again in one transaction.
func (w *workload) read(r *host.Rand, tx *oltp.Tx) {
	table := w.tables[r.N(uint64(w.tableCount))]
	for range pointSelects {
		tx.Get(table, w.drawKey(r)).Select(colC)
	}
	for _, column := range [...]int{colC, colK, colC, colC} { // simple, sum, order and distinct ranges
		from := w.drawRow(r)
		n := min(w.rangeRows, w.rows-from.id+1)
		tx.Scan(w.tables[from.table], "").Range(oltp.Int(from.id), oltp.Int(from.id+w.rangeRows-1)).Select(column).Expect(n, n)
	}
}

// writeAndCommit allows for what read committed does in PostgreSQL too: a write
// that waited for a concurrent delete finds no row, and the insert after it fails.
func (w *workload) writeAndCommit(r *host.Rand, tx *oltp.Tx) {
	indexed, plain, replaced := w.drawRow(r), w.drawRow(r), w.drawRow(r)
	c, values := digitGroups(r, 120), w.drawValues(r, replaced.id)
	tx.Update(w.tables[indexed.table], indexed.id).Add(colK, oltp.Int(1)).Expect(0, 1)
	updated := tx.Update(w.tables[plain.table], plain.id).Set(colC, c).Expect(0, 1).Rows()
	tx.Delete(w.tables[replaced.table], replaced.id).Expect(0, 1)
	tx.Insert(w.tables[replaced.table], values...).MayExist()

	update, insert := w.writes.begin(plain, c), w.writes.begin(replaced, values[colC])
	outcome := tx.Commit()
	w.writes.end(update, tx, outcome, updated.Len() == 1)
	w.writes.end(insert, tx, outcome, true)
}
