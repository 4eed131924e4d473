package register

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

// client is one client of the register workload: gets, puts,
// compare-and-sets, multi-key reads and writes of one group of keys, rollbacks,
// and, where there is a replica, views of it. It outlives boots of its process.
type client struct {
	*scenario.Client
	d       *driver
	s       *scenario.Settings
	rec     *scenario.Recorder
	writer  string
	replica string // "": none
	router  *scenario.Router

	id       int              // changes after each unknown outcome
	last     map[int64]uint64 // what the client believes each key to hold
	seen     db.Token         // its newest token, for sessions on the replica
	flight   int              // one more than the index of the operation under way
	room     []byte           // of the values that are written now
	rows     [][]byte         // they
	answered bool             // the last operation committed
	rejected bool             // it was refused: another server may take it
}

// connection is a db.Client, or an indexedConn.
type connection interface {
	Broken() error
	Close()
	View(keys []int64, atLeast db.Token) (*db.Values, db.Token, error)
	MultiGet(keys []int64) (*db.Values, db.Token, error)
	Put(key int64, value []byte) db.Outcome
	CompareAndSet(key int64, old, value []byte) (o db.Outcome, held []byte)
	MultiPut(keys []int64, values [][]byte) db.Outcome
	Rollback(keys []int64, values [][]byte) db.Outcome
}

// target is the kind of server that a connection is meant for.
type target uint8

const (
	toWriter target = iota
	toReplica
	toRestore
)

// boot is the client's process.
func (c *client) boot(m host.Machine) {
	r := m.Rand("register", uint64(c.Worker))
	if c.flight > 0 { // the process died and will never know
		c.rec.End(c.flight-1, checkers.Unknown, 0)
		c.flight = 0
	}
	c.id = c.rec.NewClientID()
	var conns [2]connection
	for c.Next(m, &r) {
		side, name := 0, c.writer
		if c.replica != "" && c.UsesReplica(r.Chance(1, 4)) {
			side, name = 1, c.replica
		}
		if conns[side] == nil || conns[side].Broken() != nil {
			conn, err := c.dial(m, &r, name, target(side))
			if err != nil {
				if side == 0 {
					c.NoteWriterUnreachable()
				} else {
					c.NoteReplicaUnreachable()
				}
				m.Sleep(5*time.Millisecond + time.Duration(r.N(uint64(5*time.Millisecond))))
				continue
			}
			conns[side] = conn
		}
		c.answered = false
		switch {
		case side == 1:
			c.view(&r, conns[side])
		case c.d.drain.IsDue(c.Worker):
			c.empty(m, &r, conns[side])
		default:
			c.operate(&r, conns[side])
		}
		c.flight = 0
		c.Count(c.answered)
		c.reroute(m, conns[side])
	}
}

// dial connects to the writer or to a replica, whoever that is now.
func (c *client) dial(m host.Machine, r *host.Rand, name string, side target) (connection, error) {
	to, role := &c.writer, cluster.Writes
	if side == toReplica {
		to, role = &c.replica, cluster.Reads
	}
	name, err := c.router.Find(m, name, role)
	if err != nil {
		return nil, err
	}
	conn, err := c.d.dial(m, r, name, side, c.Backoff(c.s.Timeout))
	if err == nil {
		*to = name
	}
	return conn, err
}

// key draws the key of an operation on one.
func (c *client) key(r *host.Rand) int64 {
	if r.Chance(1, 2) {
		return int64(r.N(uint64(min(c.s.Keys, session.HotKeys))))
	}
	return int64(r.N(uint64(c.s.Keys)))
}

// group draws the keys of an operation on several.
func (c *client) group(r *host.Rand) []int64 {
	return c.from(c.key(r)/c.s.Group*c.s.Group, c.s.Group)
}

// from is the list of n keys from the first on, as far as there are so many.
func (c *client) from(first, n int64) []int64 {
	keys := carve(&c.d.keys, int(min(c.s.Keys-first, n)))
	for i := range keys {
		keys[i] = first + int64(i)
	}
	return keys
}

func (c *client) op(kind checkers.Kind, keys ...int64) checkers.Op {
	return checkers.Op{Client: c.id, Worker: c.Worker, Kind: kind, Keys: keys, Host: c.writer}
}

// one is the list of one key.
func (c *client) one(key int64) []int64 {
	keys := carve(&c.d.keys, 1)
	keys[0] = key
	return keys
}

// operate does one operation on the writer.
func (c *client) operate(r *host.Rand, conn connection) {
	key := c.key(r)
	if !r.Chance(uint64(c.s.Writes), 100) {
		if r.Chance(1, 2) {
			c.read(c.op(checkers.Get, c.one(key)...), conn, false)
		} else {
			c.read(c.op(checkers.MultiGet, c.group(r)...), conn, false)
		}
		return
	}
	if c.s.Groups {
		c.write(c.op(checkers.MultiPut, c.group(r)...), conn, false)
		return
	}
	switch r.N(8) {
	case 0, 1, 2:
		c.write(c.op(checkers.Put, c.one(key)...), conn, false)
	case 3, 4:
		op := c.op(checkers.CAS, c.one(key)...)
		op.Old = c.last[key]
		c.write(op, conn, false)
	case 5:
		c.write(c.op(checkers.MultiPut, c.group(r)...), conn, true)
	default:
		c.write(c.op(checkers.MultiPut, c.group(r)...), conn, false)
	}
}

// empty does the client's part of a session.Drain.
func (c *client) empty(m host.Machine, r *host.Rand, conn connection) {
	c.d.drain.Join(m, r, c.Worker, session.DrainWork{
		Delete: func(group int64) bool {
			c.deleteGroup(conn, group)
			return conn.Broken() == nil
		},
		Vacuum: func() {
			if table, ok := conn.(*indexedConn); ok {
				_ = table.Vacuum(tableName) // faults may interrupt it
			}
		},
	})
}

// deleteGroup deletes only the rows that it has just read, because an absent row cannot be locked.
func (c *client) deleteGroup(conn connection, group int64) {
	keys := c.from(group*c.s.Group, c.s.Group)
	c.read(c.op(checkers.MultiGet, keys...), conn, false)

	present := slices.DeleteFunc(slices.Clone(keys), func(k int64) bool { return c.last[k] == 0 })
	if len(present) > 0 && conn.Broken() == nil {
		op := c.op(checkers.MultiPut, present...)
		op.Values = make([]uint64, len(present))
		c.send(op, make([][]byte, len(present)), conn, false)
	}
	c.flight = 0
}

// view reads a group from the replica, now and then with a session token.
func (c *client) view(r *host.Rand, conn connection) {
	op := c.op(checkers.View, c.group(r)...)
	op.Host = c.replica
	if r.Chance(1, 2) && !c.s.Compute.Relational {
		op.AtLeast = c.seen
	}
	c.read(op, conn, true)
}

func (c *client) read(op checkers.Op, conn connection, view bool) {
	i := c.rec.Begin(op)
	c.flight = i + 1
	var values *db.Values
	var token db.Token
	var err error
	if view {
		values, token, err = conn.View(op.Keys, op.AtLeast)
	} else {
		values, token, err = conn.MultiGet(op.Keys)
	}
	if err != nil {
		c.failed(i, err)
		return
	}
	results := carve(&c.d.numbers, len(op.Keys))
	for j := range results {
		results[j] = DecodeValue(values.At(j))
		c.last[op.Keys[j]] = results[j]
	}
	c.rec.History.Ops[i].Results = results
	c.answered = true
	c.rec.End(i, checkers.Committed, token)
	c.seen = max(c.seen, token)
}

// failed records a read without an answer: refused, or unknown.
func (c *client) failed(i int, err error) {
	var refused *db.Refused
	if errors.As(err, &refused) {
		c.rejected = refused.Outcome.Why == db.WhyRequest
		c.rec.Narrative.Refused(c.Worker, cmp.Or(refused.Outcome.Text, refused.Outcome.Why.String()))
		c.rec.End(i, checkers.Aborted, 0)
		return
	}
	c.rec.End(i, checkers.Unknown, 0)
	c.id = c.rec.NewClientID()
}

// write gives the keys of an operation new values.
func (c *client) write(op checkers.Op, conn connection, rollback bool) {
	op.Values = carve(&c.d.numbers, len(op.Keys))
	c.room, c.rows = c.room[:0], c.rows[:0]
	for j := range op.Values {
		op.Values[j] = c.rec.NewValue()
		c.rows = append(c.rows, c.encodeValue(op.Values[j]))
	}
	c.send(op, c.rows, conn, rollback)
}

// send runs and records a write. A nil row deletes its key.
func (c *client) send(op checkers.Op, rows [][]byte, conn connection, rollback bool) {
	i := c.rec.Begin(op)
	c.flight = i + 1
	var o db.Outcome
	var held []byte
	switch {
	case op.Kind == checkers.Put:
		o = conn.Put(op.Keys[0], rows[0])
	case op.Kind == checkers.CAS:
		o, held = conn.CompareAndSet(op.Keys[0], c.oldValue(op.Old), rows[0])
	case rollback:
		o = conn.Rollback(op.Keys, rows)
	default:
		o = conn.MultiPut(op.Keys, rows)
	}
	rec := &c.rec.History.Ops[i]
	switch {
	case o.Status == db.Committed:
		c.answered = true
		session.NoteAcknowledgement(c.d.env, o)
		rec.OK = op.Kind == checkers.CAS
		c.rec.End(i, checkers.Committed, o.Token)
		c.seen = max(c.seen, o.Token)
		for j, k := range op.Keys {
			c.last[k] = op.Values[j]
		}
	case o.Why == db.WhyMismatch:
		rec.Results = carve(&c.d.numbers, 1)
		rec.Results[0] = DecodeValue(held)
		c.last[op.Keys[0]] = rec.Results[0]
		c.rec.End(i, checkers.Committed, o.Token)
	case o.Status == db.Aborted:
		c.rejected = o.Why == db.WhyRequest
		if o.Why == db.WhyRollback {
			c.NoteExpectedAbort()
		}
		c.rec.Narrative.Refused(c.Worker, cmp.Or(o.Text, o.Why.String()))
		c.rec.End(i, checkers.Aborted, 0)
	default:
		c.rec.End(i, checkers.Unknown, 0)
		c.id = c.rec.NewClientID()
	}
}

// encodeValue makes a value of bytes: its number, padded to a length that the
// number decides, so that a compare-and-set can name it again, or to the full
// length. It lives until the next write.
func (c *client) encodeValue(v uint64) []byte {
	n := 8
	if c.s.Fixed {
		n = c.s.Value
	} else if c.s.Value > 8 {
		n += int(host.Mix(v) % uint64(c.s.Value-7))
	}
	from := len(c.room)
	c.room = slices.Grow(c.room, n)[:from+n]
	b := c.room[from:]
	binary.LittleEndian.PutUint64(b, v)
	for rest := b[8:]; len(rest) > 0; {
		rest = rest[copy(rest, stepsFrom(v)):]
	}
	return b
}

// steps is 0 to 255, twice.
var steps = func() (b [512]byte) {
	for i := range b {
		b[i] = byte(i)
	}
	return b
}()

// stepsFrom is what follows the number of a value, again and again: each byte is one
// more than the one before.
func stepsFrom(v uint64) []byte { return steps[byte(v+8):][:256] }

func (c *client) oldValue(v uint64) []byte {
	if v == 0 {
		return nil
	}
	return c.encodeValue(v)
}

// DecodeValue returns the number in a stored value: 0 if absent, or session.Damaged.
func DecodeValue(b []byte) uint64 {
	if b == nil {
		return 0
	}
	if len(b) < 8 {
		return session.Damaged
	}
	v := binary.LittleEndian.Uint64(b)
	for rest, want := b[8:], stepsFrom(v); len(rest) > 0; {
		n := min(len(rest), len(want))
		if !bytes.Equal(rest[:n], want[:n]) {
			return session.Damaged
		}
		rest = rest[n:]
	}
	return v
}

// reroute closes the connection to a server that rejected a request because its
// role has changed, and reports whether it did.
func (c *client) reroute(m host.Machine, conn connection) bool {
	if !c.router.Dynamic() || !c.rejected {
		return false
	}
	c.rejected = false
	conn.Close()
	m.Sleep(time.Millisecond)
	return true
}
