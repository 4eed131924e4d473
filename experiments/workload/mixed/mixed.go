// Package mixed is a key-value workload on a table, which uses every kind of
// statement and compares all access paths with each other.
//
// This package is not supported API and may change in any release.
package mixed

import (
	"cmp"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// The table of the mixed load, and its columns.
const (
	mixedTable   = "kv"
	mixedSide    = "side" // comes and goes
	mixedByGroup = "kv_grp"
	mixedByValue = "kv_v"
	mixedByPad   = "kv_pad"   // made meanwhile
	mixedByPair  = "kv_grp_k" // made meanwhile
)

const (
	mixedK = iota
	mixedGrp
	mixedV
	mixedPad
)

// driver keeps keys and values in rows of a table, and reads and writes them
// by all statements that there are. A row without v stands for an absent key,
// as no row does.
type driver struct {
	session.Integrity
	made  [2]*checkers.Access // mixedByPad, mixedByPair: the statement that created or found each
	bias  uint64
	drain *session.Drain
	main  bool // mixedTable is there
}

// Workload returns the workload.
func Workload() scenario.Workload {
	return scenario.Workload{
		Name: "mixed", About: "upserts, compare-and-sets, range scans, deletes, savepoints and DDL on a table with several indexes",
		Requires: scenario.Tables | scenario.RepeatableRead, AuditsPast: true, ChecksAsyncCommits: true,
		Settings:     slices.Concat(scenario.Common("keys", "group", "writes", "deletes", "value.bytes"), scenario.Declare(biasSetting), scenario.Declare(setting.ReadDrain)),
		Profile:      faults.Profile{Config: []faults.Dim{faults.Vary("mixed.bias", "4"), faults.Vary("mixed.bias", "8"), faults.Vary("mixed.bias", "16")}},
		SearchWeight: 12,
		Params: []faults.Dim{
			{Key: "clients", Values: []string{"4", "2", "8"}},
			{Key: "keys", Values: []string{"48", "96"}},
			{Key: "group", Values: []string{"8", "4", "16"}},
			{Key: "writes", Values: []string{"60", "80"}},
			{Key: "ops", Values: []string{"160"}},
		},
		New: func(env *scenario.Env) (scenario.Driver, error) {
			return &driver{Integrity: session.Integrity{Env: env}, bias: uint64(biasSetting(env.Values)), drain: session.NewDrain(env)}, nil
		},
	}
}

func (l *driver) newClient(s session.Session) *client {
	return &client{Session: s, l: l, last: map[int64]uint64{}}
}

func (l *driver) Client(share *scenario.Client) func(host.Machine) {
	c := l.newClient(session.New(l.Env, share))
	if l.Env.Endpoints.Replica != "" {
		c.view = l.newClient(c.Replica())
	}
	return c.boot
}

func (l *driver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	return []checkers.Verdict{session.MergeIntegrity(logs)}, nil
}

func (l *driver) Writes(op *checkers.Op) bool { return op.Writes() }

// AuditAsOf compares every key of a restored table with the history, and checks its indexes.
func (l *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) (wrong error) {
	c := l.newClient(session.NewAudit(l.Env))
	c.Pin(server)

	var read int64 // keys
	c.Retry(m, r, func(conn *db.Conn) error {
		for k := range c.Settings.Keys {
			got, _, _, err := c.get(conn, k, false)
			if err != nil {
				return err
			}
			wrong = cmp.Or(wrong, c.Recorder.CheckValueAsOf(k, got, at))

			if k == read { // a retry that gets no further is no progress
				read++
				l.Env.AuditSteps++
			}
		}
		return l.CheckTable(conn, mixedTable)
	})
	return wrong
}

func (l *driver) Verdicts() []checkers.Verdict {
	return []checkers.Verdict{l.Verdict()}
}

func (l *driver) table() *row.Table {
	return &row.Table{
		Name: mixedTable, Fill: l.Env.Settings.Fill,
		Columns: []row.Column{
			mixedK:   session.Int8Column("k"),
			mixedGrp: {Name: "grp", Type: row.Int4, NotNull: true},
			mixedV:   {Name: "v", Type: row.Int8},
			mixedPad: {Name: "pad", Type: row.Text, NotNull: true},
		},
		Indexes: []row.Index{
			session.PrimaryKey("kv_pkey", mixedK),
			{Name: mixedByGroup, Columns: []row.IndexColumn{{Column: mixedGrp}}},
			{Name: mixedByValue, Columns: []row.IndexColumn{{Column: mixedV}}, Unique: true},
		},
	}
}

// Audit reads every key, compares what all ways to read the table give, and
// checks it.
func (l *driver) Audit(m host.Machine) {
	c := l.newClient(session.NewAudit(l.Env))
	r := m.Rand("audit", 0)
	keys := c.Settings.Keys
	for step := int64(0); step < keys+3; {
		conn := c.Connect(m, &r)
		if conn == nil {
			continue
		}
		if !l.main { // no client had anything to do
			l.main = session.EnsureTable(conn, l.table()) == nil
			continue
		}
		ok := false
		switch step {
		case keys:
			ok = c.compare(&r, conn)
		case keys + 1:
			ok = l.CheckTable(conn, mixedTable) == nil
		case keys + 2:
			err := l.CheckTable(conn, mixedSide)
			ok = err == nil || session.Code(err) == db.CodeNoTable
		default:
			ok = c.point(conn, step)
		}
		if ok {
			step++
		} else {
			c.AwaitRetry(m)
		}
	}
}
