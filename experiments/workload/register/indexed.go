package register

import (
	"errors"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// The table of table=indexed has a row for each key that has been written.
const (
	tableName  = "registers"
	stampIndex = "registers_stamp"
)

// Its columns. An update that changes the stamp needs new index entries; others can be HOT.
const (
	keyColumn = iota
	valueColumn
	stampColumn
)

// indexedDriver is the driver for table=indexed. Its audit also has the server verify the table and its indexes.
type indexedDriver struct {
	*driver
	integrity session.Integrity
}

func (d *indexedDriver) Audit(m host.Machine) {
	d.driver.Audit(m)

	audit, r := session.NewAudit(d.env), m.Rand("audit", 0)
	audit.Retry(m, &r, func(conn *db.Conn) error { return d.integrity.CheckTable(conn, tableName) })
}

func (d *indexedDriver) Verdicts() []checkers.Verdict {
	return []checkers.Verdict{d.integrity.Verdict()}
}

// Merge implements scenario.Merger.
func (d *indexedDriver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	return []checkers.Verdict{session.MergeIntegrity(logs)}, nil
}

// indexedConn is a connection that runs each operation as a transaction of a session. It
// draws the access path and the isolation level, neither of which may change the result.
type indexedConn struct {
	*db.Conn
	env    *scenario.Env
	r      *host.Rand
	target target
	values db.Values
}

func dialIndexed(env *scenario.Env, m host.Machine, r *host.Rand, server string, to target, timeout time.Duration) (connection, error) {
	conn, err := db.Connect(m, server, scenario.Port, timeout)
	if err != nil {
		return nil, err
	}
	conn.AsyncCommit = env.Settings.AsyncCommit

	// An allowed loss may have removed the table. This also turns away a former writer, whose reads would be stale.
	if to == toWriter {
		err = session.EnsureTable(conn, &row.Table{
			Name: tableName, Fill: env.Settings.Fill,
			Columns: []row.Column{session.Int8Column("key"), {Name: "value", Type: row.Bytea, NotNull: true}, session.Int8Column("stamp")},
			Indexes: []row.Index{
				session.PrimaryKey("registers_pkey", keyColumn),
				{Name: stampIndex, Columns: []row.IndexColumn{{Column: keyColumn}, {Column: stampColumn}}},
			},
		})
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &indexedConn{Conn: conn, env: env, r: r, target: to}, nil
}

// View ignores the token, because a session cannot ask a replica to wait for one.
func (c *indexedConn) View(keys []int64, _ db.Token) (*db.Values, db.Token, error) {
	return c.MultiGet(keys)
}

// MultiGet reads consecutive keys in one snapshot.
func (c *indexedConn) MultiGet(keys []int64) (*db.Values, db.Token, error) {
	found, token := make([][]byte, len(keys)), db.Token(0)
	collect := func(values []row.Value) {
		if i := values[keyColumn].N - keys[0]; i >= 0 && i < int64(len(keys)) && found[i] == nil {
			found[i] = append([]byte{}, values[valueColumn].B...)
		} else {
			found[0] = []byte{} // a second version of a row, or one out of range, reads as a damaged value
		}
	}

	var err error
	if c.r.Chance(1, 3) {
		err = c.getEach(keys, &token, collect)
	} else {
		err = session.ScanAll(c.Conn, c.drawScan(keys), &token, collect)
	}

	predatesTable := c.target == toRestore && session.Code(err) == db.CodeNoTable
	if err != nil && !predatesTable {
		if outcome := c.abort(err); c.Broken() == nil {
			err = &db.Refused{Outcome: outcome}
		}
		return nil, 0, err
	}

	c.values.Reset()
	for _, value := range found {
		c.values.Add(value)
	}
	return &c.values, token, nil
}

// getEach reads the keys one by one at repeatable read, so that pruning and vacuum must respect an open snapshot.
func (c *indexedConn) getEach(keys []int64, token *db.Token, collect func([]row.Value)) error {
	if err := c.Begin(db.RepeatableRead); err != nil {
		return err
	}
	for _, key := range keys {
		if err := session.ScanAll(c.Conn, db.Stmt{Kind: db.Get, Table: tableName, Key: keyOf(key)}, token, collect); err != nil {
			return err
		}
	}
	return c.Conn.Rollback()
}

// drawScan returns a scan of consecutive keys: of either index in either direction, or of a small heap.
func (c *indexedConn) drawScan(keys []int64) db.Stmt {
	const smallTable = 100
	first, last := keyOf(keys[0]), keyOf(keys[len(keys)-1])
	if c.env.Settings.Keys <= smallTable && c.r.Chance(1, 8) {
		return db.Stmt{Kind: db.Scan, Table: tableName, Heap: true, Where: []db.Predicate{
			{Column: keyColumn, Op: db.GreaterOrEqual, Value: first[0]}, {Column: keyColumn, Op: db.LessOrEqual, Value: last[0]},
		}}
	}

	scan := db.Stmt{Kind: db.Scan, Table: tableName, Desc: c.r.Chance(1, 2)}
	scan.From, scan.To = db.Bound{Key: first, Inclusive: true}, db.Bound{Key: last, Inclusive: true}
	if c.r.Chance(1, 2) {
		scan.Index = stampIndex
	}
	return scan
}

func (c *indexedConn) Put(key int64, value []byte) db.Outcome {
	return c.MultiPut([]int64{key}, [][]byte{value})
}

func (c *indexedConn) MultiPut(keys []int64, values [][]byte) db.Outcome {
	return c.commit(c.writeAll(keys, values))
}

func (c *indexedConn) Rollback(keys []int64, values [][]byte) db.Outcome {
	if err := c.writeAll(keys, values); err != nil {
		return c.abort(err)
	}
	return c.abort(errRolledBack)
}

// errRolledBack ends a transaction that the client itself rolls back.
var errRolledBack = errors.New("rolled back")

// CompareAndSet decides a mismatch by a plain read. A locking read would not do at read
// committed: as in PostgreSQL, it finds no row if that was deleted and inserted again meanwhile.
func (c *indexedConn) CompareAndSet(key int64, old, value []byte) (db.Outcome, []byte) {
	read, token, err := c.MultiGet([]int64{key})
	if err != nil {
		return c.abort(err), nil
	}
	if held := read.At(0); DecodeValue(held) != DecodeValue(old) {
		return db.Outcome{Status: db.Aborted, Why: db.WhyMismatch, Token: token}, held
	}

	if err := c.begin(); err != nil {
		return c.abort(err), nil
	}
	if old == nil { // the primary key fails this if the row exists by now
		return c.commit(c.insert(key, value)), nil
	}

	locked, err := c.GetForUpdate(tableName, "", keyOf(key)...)
	if err != nil {
		return c.abort(err), nil
	}
	if locked == nil || DecodeValue(locked[valueColumn].B) != DecodeValue(old) {
		return c.abort(errRolledBack), nil
	}
	return c.commit(c.write(key, value)), nil
}

func (c *indexedConn) begin() error {
	if c.r.Chance(1, 4) {
		return c.Begin(db.RepeatableRead)
	}
	return c.Begin(db.ReadCommitted)
}

func (c *indexedConn) writeAll(keys []int64, values [][]byte) error {
	err := c.begin()
	for i := 0; err == nil && i < len(keys); i++ {
		err = c.write(keys[i], values[i])
	}
	return err
}

// write gives a key a value: by an update, or by a delete and an insert. nil deletes its row.
func (c *indexedConn) write(key int64, value []byte) error {
	if value == nil {
		rows, err := c.Delete(tableName, "", keyOf(key)...)
		if err == nil && rows == 0 { // the key is not locked, so the transaction would be no write of it
			return errRolledBack
		}
		return err
	}

	if c.r.Chance(uint64(c.env.Settings.Deletes), 6) {
		if _, err := c.Delete(tableName, "", keyOf(key)...); err != nil {
			return err
		}
		return c.insert(key, value)
	}

	sets := []db.Set{{Column: valueColumn, Value: row.NewBytea(value)}}
	if c.r.Chance(1, 2) {
		sets = append(sets, db.Set{Column: stampColumn, Value: row.NewInt8(1), Add: true})
	}
	if rows, err := c.Update(tableName, "", keyOf(key), sets...); err != nil || rows > 0 {
		return err
	}
	return c.insert(key, value)
}

func (c *indexedConn) insert(key int64, value []byte) error {
	return c.Insert(tableName, row.NewInt8(key), row.NewBytea(value), row.NewInt8(0))
}

// commit ends a transaction whose statements have ended with err.
func (c *indexedConn) commit(err error) db.Outcome {
	if err != nil {
		return c.abort(err)
	}
	return c.Commit()
}

// abort rolls back a transaction that has sent no commit, and so cannot have taken effect.
func (c *indexedConn) abort(cause error) db.Outcome {
	if c.State() != db.Idle {
		_ = c.Conn.Rollback() // a broken connection rolls back too
	}

	outcome := db.Outcome{Status: db.Aborted, Why: db.WhyStatement, Text: cause.Error()}
	if cause == errRolledBack || session.IsContention(cause) {
		outcome.Why = db.WhyRollback
	}
	return outcome
}

func keyOf(key int64) []row.Value { return []row.Value{row.NewInt8(key)} }
