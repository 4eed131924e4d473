package mixed

import (
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/workload/session"
)

// client is one client. It outlives boots of its process.
type client struct {
	session.Session
	l        *driver
	last     map[int64]uint64 // what the client believes each key to hold
	flight   []int            // places in the history of the operations under way
	doomed   bool             // they will be rolled back, so that they are certain to have no effect
	draining bool             // it deletes rows for good, and leaves none without a value
	view     *client          // its other session, on the replica; nil: there is none
}

func (c *client) boot(m host.Machine) {
	r := m.Rand("mixer", uint64(c.Worker))
	c.restart()
	if c.view != nil {
		c.view.restart()
	}
	ready := false
	for c.Next(m, &r) {
		if c.view != nil && ready && c.UsesReplica(r.Chance(1, 4)) {
			if conn := c.view.Connect(m, &r); conn != nil {
				c.Count(c.view.readReplica(&r, conn))
			}
			continue
		}
		conn := c.Connect(m, &r)
		if conn == nil {
			continue
		}
		if !ready {
			if ready = session.EnsureTable(conn, c.l.table()) == nil; !ready {
				c.AwaitSetup(m)
			}
			c.l.main = c.l.main || ready
			continue
		}
		c.Count(c.operate(m, &r, conn))
	}
}

// restart begins a boot of the client's process.
func (c *client) restart() {
	o := checkers.Unknown // the process died and will never know
	if c.doomed {
		o = checkers.Aborted
	}
	c.end(o, 0)
	c.draining = false
	c.Reset()
}

// begin records the call of an operation of the client, and gives its place.
func (c *client) begin(op checkers.Op) int {
	i := c.Recorder.Begin(op)
	c.flight = append(c.flight, i)
	return i
}

// end records the return of all that is under way.
func (c *client) end(o checkers.Outcome, token db.Token) {
	for _, i := range c.flight {
		c.Recorder.End(i, o, token)
	}
	c.flight, c.doomed = c.flight[:0], false
	if o == checkers.Unknown {
		c.ID = c.Recorder.NewClientID()
	}
}

// failed ends what is under way and was to read only.
func (c *client) failed(err error) {
	if c.OnReplica {
		c.l.CheckReplicaError(err)
	}
	c.checkError(err)
	c.Fail(err)
	c.end(checkers.Aborted, 0)
}

func (c *client) keyed(kind checkers.Kind, keys ...int64) checkers.Op {
	op := c.NewOp()
	if c.OnReplica {
		kind = checkers.View
	}
	op.Kind, op.Keys = kind, keys
	return op
}

// key draws the key of an operation on one: half of them among the first few,
// so that clients meet.
func (c *client) key(r *host.Rand) int64 {
	if c.choose(r, "hot key", 1, 2) {
		return int64(r.N(uint64(min(c.Settings.Keys, session.HotKeys))))
	}
	return int64(r.N(uint64(c.Settings.Keys)))
}

// group are the keys of a group.
func (c *client) group(g int64) (keys []int64) {
	for k := g * c.Settings.Group; k < min(c.Settings.Keys, (g+1)*c.Settings.Group); k++ {
		keys = append(keys, k)
	}
	return keys
}

func (c *client) groups() int64 { return (c.Settings.Keys + c.Settings.Group - 1) / c.Settings.Group }

// operate does one operation, or a few that belong together; true: something
// committed.
func (c *client) operate(m host.Machine, r *host.Rand, conn *db.Conn) bool {
	if c.l.drain.IsDue(c.Worker) {
		return c.empty(m, r, conn)
	}
	switch n := r.N(100); {
	case n < 3:
		c.change(r, conn)
		return false
	case n < 8:
		c.aside(r, conn)
		return false
	case n < 11:
		return c.compare(r, conn)
	}
	if !r.Chance(uint64(c.Settings.Writes), 100) {
		return c.look(r, conn)
	}
	if c.choose(r, "sweep", 1, 24) {
		return c.sweep(r, conn)
	}
	w := c.draw(r)
	for range 3 { // a transaction that lost a race is tried again, or not
		o, again := c.write(r, conn, w)
		if !again || conn.Broken() != nil || r.Chance(1, 3) {
			return o == checkers.Committed
		}
		m.Sleep(time.Duration(r.N(uint64(2 * time.Millisecond))))
	}
	return false
}

// sweep deletes consecutive groups, so that pages of indexes become empty.
func (c *client) sweep(r *host.Rand, conn *db.Conn) bool {
	did := false
	first, n := int64(r.N(uint64(c.groups()))), 1+int64(r.N(4))
	for g := first; g < min(first+n, c.groups()) && conn.Broken() == nil; g++ {
		did = c.deleteGroup(r, conn, g) || did
	}
	return did
}

func (c *client) deleteGroup(r *host.Rand, conn *db.Conn, g int64) (committed bool) {
	w := &mixedWrite{kind: checkers.MultiPut, keys: c.group(g)}
	w.deletes = slices.Repeat([]bool{true}, len(w.keys))
	o, _ := c.write(r, conn, w)
	return o == checkers.Committed
}

// empty does the client's part of a session.Drain.
func (c *client) empty(m host.Machine, r *host.Rand, conn *db.Conn) (committed bool) {
	c.draining = true
	c.l.drain.Join(m, r, c.Worker, session.DrainWork{
		Delete: func(g int64) bool {
			committed = c.deleteGroup(r, conn, g) || committed
			return conn.Broken() == nil
		},
		Vacuum: func() { c.checkError(conn.Vacuum(mixedTable)) },

		// Rows come and go in the pages that are about to be truncated.
		Disturb: func() {
			key := c.key(r)
			for _, deletes := range []bool{false, true} {
				if conn.Broken() == nil {
					c.write(r, conn, &mixedWrite{kind: checkers.Put, keys: []int64{key}, deletes: []bool{deletes}})
				}
			}
			if conn.Broken() == nil {
				c.compare(r, conn) // reading prunes
			}
		},
	})
	c.draining = false
	return committed
}

// change makes an index or asks for maintenance.
func (c *client) change(r *host.Rand, conn *db.Conn) {
	l, n := c.l, r.N(2)
	var err error
	switch {
	case r.Chance(1, 4):
		err = conn.Vacuum(mixedTable) // autovacuum does it too
	case r.Chance(1, 3):
		err = l.CheckTable(conn, mixedTable)
	case !l.hasIndex(n) && !c.Env.Quiet():
		call := c.Recorder.Stamp()
		err = conn.CreateIndex(mixedTable, mixedIndex(n))
		if err == nil || session.Code(err) == db.CodeExists {
			l.made[n] = &checkers.Access{Token: checkers.UnknownToken, Call: call, Return: c.Recorder.Stamp(), Writes: err == nil}
		}
	}
	c.checkError(err)
}

// hasIndex reports whether the writer must have mixedIndex(n).
func (l *driver) hasIndex(n uint64) bool {
	return l.made[n] != nil && l.Env.Recorder.Rollbacks.Fate(*l.made[n]) == checkers.Survived
}

// mixedIndex is an index to be made meanwhile.
func mixedIndex(n uint64) *row.Index {
	if n == 0 {
		return &row.Index{Name: mixedByPad, Columns: []row.IndexColumn{{Column: mixedPad}}}
	}
	return &row.Index{Name: mixedByPair, Columns: []row.IndexColumn{{Column: mixedGrp}, {Column: mixedK, Desc: true}}}
}

// checkError notes errors that statements of this load never deserve, whatever fails.
func (c *client) checkError(err error) {
	var e *db.Error
	if !errors.As(err, &e) {
		return
	}
	switch {
	case c.OnReplica && (e.Code == db.CodeNoTable || e.Code == db.CodeNoIndex): // it has not come to them
	case e.Code == db.CodeRequest, e.Code == db.CodeNotNull, e.Code == db.CodeLimit, e.Code == db.CodeNotSupported,
		e.Code == db.CodeNoTable, e.Code == db.CodeNoIndex,
		e.Code == db.CodeUnique && e.Index == mixedByValue: // no value is written twice
		c.l.Report("client %d received an unexpected error: %v", c.Worker, e)
	}
}

// aside does something to a second table, which comes and goes. What becomes of
// it is nobody's business, as long as it is whole.
func (c *client) aside(r *host.Rand, conn *db.Conn) {
	var err error
	switch n := r.N(8); {
	case n < 2:
		err = conn.CreateTable(&row.Table{Name: mixedSide, Columns: []row.Column{session.Int8Column("id"), {Name: "note", Type: row.Text}},
			Indexes: []row.Index{session.PrimaryKey("side_pkey", 0)}})
	case n < 4:
		err = conn.DropTable(mixedSide)
	case n < 5:
		err = c.l.CheckTable(conn, mixedSide)
	case n < 7:
		var b db.Batch
		b.Add(db.Begin)
		for range 1 + r.N(6) {
			id := int64(r.N(100))
			st := b.Add(db.Insert)
			st.Table, st.Row = mixedSide, append(st.Row, row.NewInt8(id), row.NewText(session.Padding(id, c.Settings.Value)))
		}
		b.Add(db.Commit)
		c.Send(r, conn, &b)
	default:
		err = c.countSide(conn)
	}
	if err != nil {
		c.Fail(err)
	}
}

// countSide counts the rows of that table in two ways, in one snapshot.
func (c *client) countSide(conn *db.Conn) error {
	if err := conn.Begin(db.RepeatableRead); err != nil {
		return err
	}
	var n [2]int
	for i := range n {
		rows, err := conn.Scan(&db.Stmt{Kind: db.Scan, Table: mixedSide, Heap: i == 0}, func([]row.Value) error { return nil })
		if err != nil {
			return err
		}
		n[i] = rows
	}
	if n[0] != n[1] {
		c.l.Report("table %q has %d rows, and its primary key finds %d in the same snapshot", mixedSide, n[0], n[1])
	}
	return conn.Rollback()
}
