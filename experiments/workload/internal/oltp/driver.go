package oltp

import (
	"cmp"
	"errors"
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

const (
	maxInitialRows = 5000 // of a checked run, which keeps every version of every page
	loadBatchRows  = 16
	// Requests stay small enough to finish within a client's timeout, even if every
	// page they touch comes from another zone.
	scanBatchRows        = 16
	statementsPerMessage = 4
)

// journal has a row for each writing transaction. Batch n of the initial load,
// counted from 1, has the ID -n.
var journal = &row.Table{Name: "journal", Columns: []row.Column{session.Int8Column("id")},
	Indexes: []row.Index{session.PrimaryKey("journal_pkey", 0)}}

// driver runs a suite in a checked or real run.
type driver struct {
	env         *scenario.Env
	suite       *Suite
	integrity   session.Integrity
	tables      []*row.Table // the journal and the suite's
	initialRows []effect

	loadedBatches int
	loaded        bool
	auditedBoots  int     // writer boots before the last complete audit began
	auditor       *client // the client that is auditing a recovery
	priority      session.AuditPriority

	commits    []commit
	snapshots  []snapshot
	writingOps map[int64]bool // by operation ID
	auditOps   map[int64]bool // likewise

	writingTypes []bool // by index into Suite.Types: a transaction of the type has sent a write
}

var (
	_ scenario.PastAuditor = (*driver)(nil)
	_ scenario.Merger      = (*driver)(nil)
)

func newDriver(env *scenario.Env, s *Suite) (scenario.Driver, error) {
	d := &driver{env: env, suite: s, integrity: session.Integrity{Env: env}, tables: []*row.Table{journal}, writingOps: map[int64]bool{}}
	d.auditOps = map[int64]bool{}
	d.writingTypes = make([]bool, len(s.Types))
	for _, t := range s.Tables {
		d.tables = append(d.tables, t.Def)
		if t.Rows == nil {
			continue
		}
		err := t.Rows(func(values []row.Value) error {
			if len(d.initialRows) == maxInitialRows {
				return fmt.Errorf("a checked run loads at most %d rows; choose smaller tables, or measure this size with tornpage study", maxInitialRows)
			}
			d.initialRows = append(d.initialRows, effect{Kind: db.Insert, Table: t.Def.Name, Row: cloneRow(values)})
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return d, nil
}

func (d *driver) loadBatches() int { return len(d.initialRows)/loadBatchRows + 1 }

// load creates and fills the tables. After an error it can be called again: the
// journal's primary key rejects a batch that has committed before.
func (d *driver) load(conn *db.Conn) error {
	for _, t := range d.tables {
		if err := session.EnsureTable(conn, t); err != nil {
			return err
		}
	}
	tx := Tx{perMessage: statementsPerMessage}
	for n := d.loadedBatches; n < d.loadBatches(); n++ {
		tx.begin(conn, 0, db.ReadCommitted)
		tx.Insert(journal, row.NewInt8(int64(-n-1))).MayExist()
		for _, e := range d.initialRows[n*loadBatchRows : min((n+1)*loadBatchRows, len(d.initialRows))] {
			tx.Insert(&row.Table{Name: e.Table}, e.Row...)
		}
		if tx.Commit(); session.Code(tx.err) == db.CodeUnique {
			tx.err = conn.Rollback()
		}
		if tx.err != nil {
			d.reportWrongResult("initial load", tx.err)
			return tx.err
		}
		if err := session.AwaitDurable(d.env, conn, journal.Name); err != nil {
			return err
		}
		d.loadedBatches = n + 1
	}
	d.loaded = true
	return nil
}

func (d *driver) reportWrongResult(what string, err error) {
	if wrong, ok := err.(WrongResult); ok {
		d.integrity.Report("%s: %v", what, wrong)
	}
}

var errNotLoaded = errors.New("the initial load has not finished")

// checkLoaded returns nil if the server has the last batch of the initial load.
func (d *driver) checkLoaded(conn *db.Conn) error {
	found, err := conn.Get(journal.Name, "", row.NewInt8(int64(-d.loadBatches())))
	if found == nil {
		return cmp.Or(err, errNotLoaded)
	}
	return session.AwaitDurable(d.env, conn, journal.Name)
}

// readSnapshot reads every table, each through its heap or one of its indexes.
func (d *driver) readSnapshot(r *host.Rand, conn *db.Conn, onReplica bool) (snapshot, error) {
	s := snapshot{OnReplica: onReplica, Rows: map[string][][]row.Value{}}
	err := session.BeginSnapshot(d.env, conn, d.tables)
	if err == nil && onReplica {
		err = d.checkLoaded(conn)
	}
	if err != nil {
		return s, err
	}
	for _, t := range d.tables {
		st := db.Stmt{Kind: db.Scan, Table: t.Name, Heap: true, Limit: scanBatchRows}
		if i := int(r.N(uint64(len(t.Indexes) + 1))); i < len(t.Indexes) {
			st.Heap, st.Index, st.Desc = false, t.Indexes[i].Name, r.Chance(1, 2)
		}
		err := session.ScanAll(conn, st, &s.LSN, func(values []row.Value) {
			if t != journal {
				s.Rows[t.Name] = append(s.Rows[t.Name], cloneRow(values))
			} else if id := values[0].N; id >= 0 {
				s.Journal = append(s.Journal, id)
			}
		})
		if err != nil {
			return s, err
		}
	}
	err = session.EndSnapshot(d.env, conn, &s.LSN)
	return s, err
}

func (d *driver) Client(c *scenario.Client) func(host.Machine) {
	cl := &client{driver: d, writer: session.New(d.env, c), openOp: noOp}
	cl.replica = cl.writer.Replica()
	cl.tx = Tx{perMessage: d.suite.perMessage(statementsPerMessage), onCommit: cl.recordCommit}
	return cl.run
}

func (d *driver) Audit(m host.Machine) {
	c := &client{driver: d, writer: session.NewAudit(d.env)}
	r := m.Rand("audit", 0)
	c.writer.Retry(m, &r, func(conn *db.Conn) error {
		if !d.loaded && d.checkLoaded(conn) != nil { // no client had anything to do
			if err := d.load(conn); err != nil {
				return err
			}
		}
		return c.audit(&r, &c.writer, conn)
	})
	for _, t := range d.tables {
		c.writer.Retry(m, &r, func(conn *db.Conn) error { return d.integrity.CheckTable(conn, t.Name) })
	}
}
