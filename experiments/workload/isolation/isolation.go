// Package isolation is a list-append workload, after Elle, whose transactions
// are checked for the anomalies that their isolation levels forbid.
//
// This package is not supported API and may change in any release.
package isolation

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// The table of the append load. A row with an even number is a list, one with an
// checkError number a register, which is a list that keeps its last element only.
const (
	cellTable  = "cells"
	cellByHead = "cells_head" // made meanwhile: before, updates change no column of an index
)

const (
	cellID   = iota
	cellHead // the last element, 0 without one
	cellBody // all elements
	cellPad
)

// fullList is how many elements a list has when nobody appends any more, so that
// its row stays within a page.
const fullList = 150

// Workload returns the workload.
func Workload() scenario.Workload {
	return scenario.Workload{
		Name: "isolation", About: "short transactions that read, write and append to a few hot rows, checked for isolation anomalies",
		Requires: scenario.Tables | scenario.RepeatableRead, AuditsPast: true,
		Settings:     append(scenario.Common("keys", "writes", "value.bytes"), scenario.Declare(commitsReads)...),
		Profile:      faults.Profile{Config: slices.Repeat([]faults.Dim{faults.Vary("isolation.readonly", "commit")}, 3)},
		SearchWeight: 4,
		Params: []faults.Dim{
			{Key: "clients", Values: []string{"8", "4"}},
			{Key: "keys", Values: []string{"24", "48", "8"}},
			{Key: "writes", Values: []string{"50", "30", "70"}},
			{Key: "ops", Values: []string{"240"}},
		},
		// It never reads from replicas.
		UnreachedMarks: []string{"replica.applied", "replica.cancelled", "replica.catalog-read", "replica.kept-for-fetch", "replica.waited-for-reads"},
		New: func(env *scenario.Env) (scenario.Driver, error) {
			l := &driver{Integrity: session.Integrity{Env: env}, commitsReads: commitsReads(env.Values)}
			l.serializable = l.commitsReads && env.Plan.Seed%2 == 1
			return l, nil
		},
	}
}

// commitsReads matters to a query cache, which keeps only what committed transactions have read.
func commitsReads(v *scenario.Values) bool {
	return v.Config("isolation.readonly", "how a transaction that only read ends").Choice("rollback", "rollback", "commit") == "commit"
}

// driver lets transactions meet on a few rows, and records all that they saw
// for the isolation check.
type driver struct {
	session.Integrity
	hist    isolation.History
	indexed bool // cellByHead was asked for
	byHead  bool // and is there

	commitsReads bool
	// serializable holds for a whole run, because the level promises nothing beside weaker transactions.
	// It needs commitsReads, because it also promises nothing about reads that do not commit.
	serializable bool
}

func (l *driver) Client(share *scenario.Client) func(host.Machine) {
	return (&client{Session: session.New(l.Env, share), l: l, flight: -1}).boot
}

func (l *driver) Verdicts() []checkers.Verdict {
	return []checkers.Verdict{l.checkTimelines(), l.Verdict()}
}

// check checks transactions in real time. One with an unknown outcome has taken
// effect by the time the writer's next boot opens, or never will (D2).
func check(h *isolation.History, boots []checkers.Boot) checkers.Verdict {
	for i := range h.Txns {
		t := &h.Txns[i]
		for _, b := range boots {
			if t.Return == checkers.Open && !b.Follower && b.OpenedAt > t.Call {
				t.Return = b.OpenedAt
			}
		}
	}
	return isolation.Check(h, isolation.Options{Order: isolation.RealTime})
}

func (l *driver) table() *row.Table {
	return &row.Table{
		Name: cellTable, Fill: l.Env.Settings.Fill,
		Columns: []row.Column{
			cellID: session.Int8Column("id"), cellHead: session.Int8Column("head"),
			cellBody: {Name: "body", Type: row.Text, NotNull: true}, cellPad: {Name: "pad", Type: row.Text, NotNull: true},
		},
		Indexes: []row.Index{session.PrimaryKey("cells_pkey", cellID)},
	}
}

// columns are those of a row that holds elements, but for its number.
func (l *driver) columns(list []uint64) (head int64, body, pad string) {
	text := make([]string, len(list))
	for i, v := range list {
		text[i] = strconv.FormatUint(v, 10)
	}
	if len(list) > 0 {
		head = int64(list[len(list)-1])
	}
	return head, strings.Join(text, " "), session.Padding(head, l.Env.Settings.Value)
}

// elements takes a row apart. One that no client can have written is a finding,
// and gives what can be read of it.
func (l *driver) elements(v []row.Value) (id int64, list []uint64) {
	whole := len(v) == 4 && v[cellID].N >= 0 && v[cellID].N < l.Env.Settings.Keys
	if whole {
		id = v[cellID].N
		for _, word := range strings.Fields(string(v[cellBody].B)) {
			n, err := strconv.ParseUint(word, 10, 64)
			whole = whole && err == nil
			list = append(list, n)
		}
		head, body, pad := l.columns(list)
		whole = whole && head == v[cellHead].N && body == string(v[cellBody].B) && pad == string(v[cellPad].B)
	}
	if !whole {
		l.Report("a client was given a row that nobody wrote: %.200s", fmt.Sprint(v))
	}
	return id, list
}

// prepare makes the table and its rows; true: all of them are there.
func (l *driver) prepare(conn *db.Conn) bool {
	if last, err := conn.Get(cellTable, "", row.NewInt8(l.Env.Settings.Keys-1)); err == nil && last != nil {
		return true
	}
	if session.EnsureTable(conn, l.table()) != nil {
		return false
	}
	head, body, pad := l.columns(nil)
	for id := range l.Env.Settings.Keys {
		if session.EnsureRow(conn, cellTable, row.NewInt8(id), row.NewInt8(head), row.NewText(body), row.NewText(pad)) != nil {
			return false
		}
	}
	return true
}

// Audit reads every row in one snapshot, so that the order of every list is
// known, and checks the table.
func (l *driver) Audit(m host.Machine) {
	c := &client{Session: session.NewAudit(l.Env), l: l, flight: -1}
	r := m.Rand("audit", 0)
	for read, checked := false, false; !checked; {
		conn := c.Connect(m, &r)
		switch {
		case conn == nil:
			continue
		case !read:
			c.begin(db.RepeatableRead)
			err := conn.Begin(db.RepeatableRead)
			if err == nil {
				err = c.scan(conn, db.Stmt{Kind: db.Scan, Table: cellTable}, db.RepeatableRead, 0, c.Settings.Keys)
			}
			read = c.finish(conn, err) == checkers.Committed
		default:
			checked = l.CheckTable(conn, cellTable) == nil
		}
		if !checked {
			c.AwaitRetry(m)
		}
	}
}
