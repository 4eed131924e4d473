package isolation

import (
	"errors"
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/workload/session"
)

// client is one client of the append load. It outlives boots of its process.
type client struct {
	session.Session
	l      *driver
	flight int  // place in the history of the transaction under way, or -1
	op     int  // its place in the history of operations
	wrote  bool // it has changed something
	asked  bool // it was told to commit, so that it may have
}

func (c *client) boot(m host.Machine) {
	if c.flight >= 0 { // the process died and will never know
		o := checkers.Aborted
		if c.asked {
			o = checkers.Unknown
		}
		c.end(o, 0)
	}
	c.Reset()
	ready := false
	for r := (host.Rand{}); c.Next(m, &r); {
		conn := c.Connect(m, &r)
		switch {
		case conn == nil:
		case !ready:
			if ready = c.l.prepare(conn); !ready {
				c.AwaitSetup(m)
			}
		default:
			c.Count(c.operate(&r, conn))
		}
	}
}

// begin records the call of a transaction.
func (c *client) begin(level db.Level) {
	op := c.NewOp()
	op.Kind = checkers.Other
	c.op = c.Recorder.Begin(op)
	called := &c.Recorder.History.Ops[c.op]
	c.flight, c.wrote, c.asked = len(c.l.hist.Txns), false, false
	c.l.hist.Txns = append(c.l.hist.Txns, isolation.Txn{
		ID: called.ID, Session: c.ID, Level: isolation.ReadCommitted + isolation.Level(level), Outcome: checkers.Pending,
		Call: called.Call, Return: checkers.Open,
	})
}

// end records the return of the transaction under way.
func (c *client) end(o checkers.Outcome, token db.Token) {
	c.Recorder.End(c.op, o, token)
	t := &c.l.hist.Txns[c.flight]
	t.Outcome = o
	if o == checkers.Unknown {
		c.ID = c.Recorder.NewClientID()
	} else {
		t.Return = c.Recorder.History.Ops[c.op].Return
	}
	c.flight = -1
}

// note records an operation of the transaction under way.
func (c *client) note(o isolation.Op) {
	t := &c.l.hist.Txns[c.flight]
	t.Ops = append(t.Ops, o)
}

func isList(id int64) bool { return id%2 == 0 }

func (c *client) noteRead(id int64, list []uint64, locked, same bool) {
	o := isolation.Op{Kind: isolation.Read, Key: id, Locked: locked, Same: same}
	if isList(id) {
		o.Kind, o.List = isolation.ReadList, list
	} else if len(list) > 0 {
		o.Value = list[len(list)-1]
	}
	c.note(o)
}

func written(id int64, v uint64) isolation.Op {
	if isList(id) {
		return isolation.Op{Kind: isolation.Append, Key: id, Value: v}
	}
	return isolation.Op{Kind: isolation.Write, Key: id, Value: v}
}

// operate does one transaction, or what keeps the table in order; true: it
// committed.
func (c *client) operate(r *host.Rand, conn *db.Conn) bool {
	switch r.N(40) {
	case 0:
		_ = conn.Vacuum(cellTable) // autovacuum does it too
		return false
	case 1:
		_ = c.l.CheckTable(conn, cellTable)
		return false
	case 2:
		if !c.l.indexed && !c.Env.Quiet() {
			c.l.indexed = true // once a run; it may fail
			err := conn.CreateIndex(cellTable, &row.Index{Name: cellByHead, Columns: []row.IndexColumn{{Column: cellHead}}})
			c.l.byHead = err == nil || session.Code(err) == db.CodeExists
			return false
		}
	}
	level := db.Level(r.N(2))
	if c.l.serializable {
		level = db.Serializable
	}
	c.begin(level)
	err := conn.Begin(level)
	for n := 1 + r.N(4); n > 0 && err == nil; n-- {
		err = c.step(r, conn, level)
	}
	if err == nil && c.wrote && r.Chance(1, 12) {
		err = errChangedMind
	}
	return c.finish(conn, err) == checkers.Committed
}

// errChangedMind rolls a transaction back that could have committed.
var errChangedMind = errors.New("rolled back on purpose")

// finish ends a transaction. One that only read has nothing to commit: what it
// saw counts, whatever becomes of the session, unless it is serializable.
func (c *client) finish(conn *db.Conn, err error) checkers.Outcome {
	c.l.note(&c.l.hist.Txns[c.flight])
	o, token := checkers.Committed, db.Token(0)
	switch {
	case err != nil:
		c.checkError(err)
		o = c.Fail(err)
	case c.wrote || c.l.serializable:
		c.asked = true
		outcome := conn.Commit()
		session.NoteAcknowledgement(c.Env, outcome)
		o, token = session.Outcome(outcome)
	case c.l.commitsReads:
		conn.Commit()
	default:
		_ = conn.Rollback()
	}
	if errors.Is(err, errChangedMind) {
		c.NoteExpectedAbort()
	}
	c.end(o, token)
	return o
}

// checkError notes errors that no statement of this load deserves, whatever fails. (For a
// snapshot that is older than an index there is no such index.)
func (c *client) checkError(err error) {
	switch session.Code(err) {
	case db.CodeRequest, db.CodeNotNull, db.CodeLimit, db.CodeNotSupported, db.CodeNoTable, db.CodeUnique:
		c.l.Report("client %d received an unexpected error: %v", c.Worker, err)
	}
}

// key draws a row, mostly one of the few that all clients like.
func (c *client) key(r *host.Rand) int64 {
	if r.Chance(3, 4) {
		return int64(r.N(uint64(min(c.Settings.Keys, session.HotKeys))))
	}
	return int64(r.N(uint64(c.Settings.Keys)))
}

// step does one micro-operation.
func (c *client) step(r *host.Rand, conn *db.Conn, level db.Level) error {
	id := c.key(r)
	switch {
	case r.Chance(uint64(c.Settings.Writes), 100):
		return c.write(r, conn, level, id)
	case r.Chance(1, 4):
		return c.several(r, conn, level, id)
	}
	_, err := c.read(conn, id, r.Chance(1, 4))
	return err
}

// read reads one row.
func (c *client) read(conn *db.Conn, id int64, lock bool) ([]uint64, error) {
	res, err := conn.Exec(&db.Stmt{Kind: db.Get, Table: cellTable, Key: []row.Value{row.NewInt8(id)}, ForUpdate: lock})
	if err != nil {
		return nil, err
	}
	var list []uint64
	got := int64(-1)
	if res.Rows() == 1 {
		got, list = c.l.elements(res.Row(0))
	}
	if got != id {
		c.l.Report("client %d asked for row %d and was given %d rows, one of them row %d", c.Worker, id, res.Rows(), got)
	}
	c.noteRead(id, list, lock, false)
	return list, nil
}

// write appends to a list, or sets a register, which it need not have read. At
// read committed only a lock keeps others from appending meanwhile; at repeatable
// read whoever comes second is refused.
func (c *client) write(r *host.Rand, conn *db.Conn, level db.Level, id int64) error {
	var list []uint64
	var err error
	if isList(id) || r.Chance(1, 2) {
		if list, err = c.read(conn, id, level == db.ReadCommitted || r.Chance(1, 2)); err != nil {
			return err
		}
	}
	if !isList(id) {
		list = nil
	} else if len(list) >= fullList {
		return nil
	}
	v := c.Recorder.NewValue()
	undone := r.Chance(1, 8)
	if undone {
		c.undone(id, v)
		if err := conn.Savepoint("undo"); err != nil {
			return err
		}
	} else {
		c.note(written(id, v))
		c.wrote = true
	}
	head, body, pad := c.l.columns(append(slices.Clip(list), v))
	n, err := conn.Update(cellTable, "", []row.Value{row.NewInt8(id)}, db.Set{Column: cellHead, Value: row.NewInt8(head)},
		db.Set{Column: cellBody, Value: row.NewText(body)}, db.Set{Column: cellPad, Value: row.NewText(pad)})
	if err == nil && n != 1 {
		c.l.Report("client %d updated row %d, and %d rows were changed", c.Worker, id, n)
	}
	if err == nil && undone {
		err = conn.RollbackTo("undo")
	}
	return err
}

// undone records a write that will be rolled back to a savepoint, as that of a
// transaction of its own which aborts. Nobody may ever see it.
func (c *client) undone(id int64, v uint64) {
	op := c.NewOp()
	op.Kind, op.Client = checkers.Other, c.Recorder.NewClientID()
	i := c.Recorder.Begin(op)
	did := &c.Recorder.History.Ops[i]
	t := isolation.Txn{ID: did.ID, Session: op.Client, Outcome: checkers.Aborted, Ops: []isolation.Op{written(id, v)}, Call: did.Call}
	c.l.note(&t)
	c.Recorder.End(i, checkers.Aborted, 0)
	t.Return = did.Return
	c.l.hist.Txns = append(c.l.hist.Txns, t)
}

// several reads some rows that follow each other, or all, with one statement.
func (c *client) several(r *host.Rand, conn *db.Conn, level db.Level, id int64) error {
	st := db.Stmt{Kind: db.Scan, Table: cellTable, Desc: r.Chance(1, 2)}
	switch n := r.N(6); {
	case n == 0:
		st.Heap, st.Desc = true, false
		return c.scan(conn, st, level, 0, c.Settings.Keys)
	case n == 1 && c.l.byHead:
		st.Index = cellByHead
		return c.scan(conn, st, level, 0, c.Settings.Keys)
	}
	end := min(id+2+int64(r.N(4)), c.Settings.Keys)
	st.From = db.Bound{Key: []row.Value{row.NewInt8(id)}, Inclusive: true}
	st.To = db.Bound{Key: []row.Value{row.NewInt8(end)}}
	return c.scan(conn, st, level, id, end)
}

// scan reads the rows from one to before another. They must all be there, once.
// An answer in parts is of several statements: at read committed a row can move
// meanwhile, from a part that is still to come to one that was given, or back.
func (c *client) scan(conn *db.Conn, st db.Stmt, level db.Level, from, to int64) error {
	seen := make([]int, to-from)
	for {
		res, err := conn.Exec(&st)
		if err != nil {
			return err
		}
		for i := range res.Rows() {
			id, list := c.l.elements(res.Row(i))
			if id < from || id >= to {
				c.l.Report("a scan of rows %d to %d by index %q gave row %d", from, to-1, st.Index, id)
				continue
			}
			if seen != nil {
				seen[id-from]++
			}
			c.noteRead(id, list, false, i > 0)
		}
		if !res.More {
			break
		}
		if level == db.ReadCommitted {
			seen = nil
		}
		st.After = append([]byte(nil), res.Next...)
	}
	for i, n := range seen {
		if n != 1 {
			c.l.Report("a scan of rows %d to %d by index %q gave row %d %d times", from, to-1, st.Index, from+int64(i), n)
		}
	}
	return nil
}
