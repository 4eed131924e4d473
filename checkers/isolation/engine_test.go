package isolation_test

import (
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// chooser draws a number below n.
type chooser func(n int) int

// shape says how many transactions an engine runs, and which.
type shape struct {
	txns, sessions, keys, ops int
	lists                     bool
	levels                    []isolation.Level // drawn for each transaction
	unknown                   int               // percent of the commits of which nobody hears
	rotate                    int               // a key is left for a new one after so many writes; 0: never
	final                     bool              // in the end one transaction reads every key
	flaw                      flaw
}

// flaw is what is wrong with an engine.
type flaw int

const (
	flawless     flaw = iota
	staleRead         // a read misses what committed last
	dirtyRead         // a read sees what has not committed
	noFirstWins       // writers at repeatable read overwrite what changed since their snapshot
	lateSnapshot      // a snapshot is renewed by the second read
	undoForgets       // a rolled back write stays
)

// engine is a small multi-version store that runs transactions in turns and
// records what they see.
type engine struct {
	shape
	draw  chooser
	clock int64
	keyOf []int // the key in each place
	data  map[int]*column
	value uint64
	seats []*seat
	next  int64
	hist  isolation.History
}

// column is a key's versions. A list is all of them, a register the last.
type column struct {
	vals   []uint64
	times  []int64
	locked *seat
}

// seat is a session with its transaction.
type seat struct {
	session int
	txn     isolation.Txn
	todo    []isolation.Op
	snap    int64
	mine    []isolation.Op // its writes
	held    []*column      // locked
	busy    bool
}

func (e *engine) tick() int64 { e.clock++; return e.clock }

func (e *engine) column(k int) *column {
	if e.data[k] == nil {
		e.data[k] = &column{}
	}
	return e.data[k]
}

// historyOf gives the history of an engine.
func historyOf(s shape, draw chooser) *isolation.History {
	e := &engine{shape: s, draw: draw, data: map[int]*column{}}
	for k := range s.keys {
		e.keyOf = append(e.keyOf, k)
	}
	sessions := 0
	for range s.sessions {
		sessions++
		e.seats = append(e.seats, &seat{session: sessions})
	}
	for started := 0; ; {
		busy := slices.DeleteFunc(slices.Clone(e.seats), func(c *seat) bool { return !c.busy && started == s.txns })
		if len(busy) == 0 {
			break
		}
		c := busy[draw(len(busy))]
		switch {
		case !c.busy:
			e.begin(c)
			started++
		case len(c.todo) > 0:
			e.step(c)
		default:
			if e.end(c) {
				sessions++
				c.session = sessions
			}
		}
	}
	if s.final {
		e.readAll(sessions + 1)
	}
	return &e.hist
}

func (e *engine) begin(c *seat) {
	e.next++
	c.txn = isolation.Txn{ID: e.next, Session: c.session, Level: e.levels[e.draw(len(e.levels))], Call: e.tick()}
	c.busy, c.snap, c.mine, c.todo = true, e.clock, nil, nil
	for range 1 + e.draw(e.ops) {
		op := e.drawOp()
		if n := len(c.todo); n > 0 && e.draw(2) == 0 {
			op.Same = plainRead(&op) && plainRead(&c.todo[n-1])
		}
		c.todo = append(c.todo, op)
	}
}

func plainRead(o *isolation.Op) bool {
	return !o.Locked && (o.Kind == isolation.Read || o.Kind == isolation.ReadList)
}

func (e *engine) drawOp() isolation.Op {
	place := e.draw(e.keys)
	k := e.keyOf[place]
	op := isolation.Op{Key: int64(k), Kind: isolation.Read}
	if e.lists {
		op.Kind = isolation.ReadList
	}
	switch e.draw(5) {
	case 0, 1:
		e.value++
		op.Kind, op.Value = isolation.Write, e.value
		if e.lists {
			op.Kind = isolation.Append
		}
		if e.rotate > 0 && e.draw(e.rotate) == 0 {
			e.keyOf[place] = len(e.data) + e.keys
			for e.data[e.keyOf[place]] != nil {
				e.keyOf[place]++
			}
			e.column(e.keyOf[place])
		}
	case 2:
		op.Locked = true
	}
	return op
}

// step executes one operation, all of them if the transaction is serializable.
func (e *engine) step(c *seat) {
	if c.txn.Level == isolation.Serializable {
		c.snap = e.tick()
	}
	for again := true; again; again = c.txn.Level == isolation.Serializable && len(c.todo) > 0 && c.busy {
		op := c.todo[0]
		c.todo = c.todo[1:]
		e.execute(c, op)
	}
	if c.txn.Level == isolation.Serializable && c.busy {
		e.settle(c)
	}
}

func (e *engine) execute(c *seat, op isolation.Op) {
	if c.txn.Level == isolation.ReadCommitted && !op.Same {
		c.snap = e.tick()
	}
	col := e.column(int(op.Key))
	if op.Kind == isolation.Write || op.Kind == isolation.Append || op.Locked {
		changed := len(col.times) > 0 && col.times[len(col.times)-1] > c.snap && e.flaw != noFirstWins
		taken := col.locked != nil && col.locked != c
		if taken && c.txn.Level != isolation.Serializable && e.draw(8) > 0 {
			c.todo = slices.Insert(c.todo, 0, op) // wait
			return
		}
		if taken || changed {
			e.abort(c)
			return
		}
		if col.locked == nil {
			col.locked = c
			c.held = append(c.held, col)
		}
	}
	if op.Kind == isolation.Write || op.Kind == isolation.Append {
		c.mine = append(c.mine, op)
	} else {
		e.read(c, col, &op)
	}
	c.txn.Ops = append(c.txn.Ops, op)
}

func (e *engine) read(c *seat, col *column, op *isolation.Op) {
	if e.flaw == lateSnapshot && e.draw(2) == 0 {
		c.snap = e.tick()
	}
	n := 0
	for n < len(col.times) && col.times[n] <= c.snap {
		n++
	}
	if e.flaw == staleRead && n > 0 && e.draw(8) == 0 {
		n--
	}
	vals := slices.Clone(col.vals[:n])
	if e.flaw == dirtyRead && col.locked != nil && col.locked != c {
		for _, w := range col.locked.mine {
			if w.Key == op.Key {
				vals = append(vals, w.Value)
			}
		}
	}
	for _, w := range c.mine {
		if w.Key == op.Key {
			vals = append(vals, w.Value)
		}
	}
	if e.lists {
		op.List = vals
	} else if len(vals) > 0 {
		op.Value = vals[len(vals)-1]
	}
}

// settle makes a transaction's writes visible.
func (e *engine) settle(c *seat) {
	now := e.tick()
	for _, w := range c.mine {
		col := e.column(int(w.Key))
		if !e.lists && len(col.times) > 0 && col.times[len(col.times)-1] == now {
			col.vals[len(col.vals)-1] = w.Value
			continue
		}
		col.vals, col.times = append(col.vals, w.Value), append(col.times, now)
	}
	c.mine = nil
	e.unlock(c)
}

func (e *engine) unlock(c *seat) {
	for _, col := range c.held {
		col.locked = nil
	}
	c.held = nil
}

func (e *engine) abort(c *seat) {
	if e.flaw == undoForgets {
		e.settle(c)
	}
	e.unlock(c)
	e.record(c, checkers.Aborted)
}

// end commits, or not; true: the client will not know, and is another from now on.
func (e *engine) end(c *seat) bool {
	if e.draw(100) < e.unknown {
		if e.draw(2) == 0 {
			e.settle(c)
		}
		e.unlock(c)
		e.record(c, checkers.Unknown)
		return true
	}
	if e.draw(20) == 0 && len(c.mine) > 0 && c.txn.Level != isolation.Serializable {
		e.abort(c)
		return false
	}
	e.settle(c)
	e.record(c, checkers.Committed)
	return false
}

func (e *engine) record(c *seat, o checkers.Outcome) {
	c.txn.Outcome, c.txn.Return = o, e.tick()
	if o == checkers.Unknown {
		c.txn.Return = checkers.Open
	}
	e.hist.Txns = append(e.hist.Txns, c.txn)
	c.busy = false
}

// readAll is a last transaction that reads every key.
func (e *engine) readAll(session int) {
	c := &seat{session: session, busy: true}
	e.next++
	c.txn = isolation.Txn{ID: e.next, Session: session, Level: isolation.Serializable, Call: e.tick()}
	c.snap = e.clock
	var keys []int
	for k := range e.data {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for _, k := range keys {
		op := isolation.Op{Key: int64(k), Kind: isolation.Read}
		if e.lists {
			op.Kind = isolation.ReadList
		}
		e.read(c, e.data[k], &op)
		c.txn.Ops = append(c.txn.Ops, op)
	}
	e.record(c, checkers.Committed)
}
