package sqlmodel

import (
	"slices"
	"time"

	"tornpage/engine/host"
)

const readOnlyTransaction = "25006"

// Transaction is a generated transaction and, once Run has returned, what happened to it.
type Transaction struct {
	ID    int64  // from 1
	Name  string // for reports
	Steps []*Step

	schema      *Schema
	statements  []*Statement
	implicit    bool // its statements are sent together, without BEGIN
	repeatable  bool
	readOnly    bool
	writes      bool // it adds its ID to the table commits
	ending      ending
	persistent  bool          // it sends the next statement even after an error
	pipelined   bool          // it sends all statements before it reads a response
	cancelAfter time.Duration // if not 0, a cancel request follows its start
	delay       time.Duration // before the first statement
	pause       time.Duration // between statements
	script      []scriptLine  // if set, it has nothing else
	audit       bool
	final       bool
	restored    *window                   // if set, it ran on a restored database, which has this one state
	view        *replicaView              // if set, it ran on a replica
	commit      *Step                     // set when the COMMIT of a writing transaction is sent
	recoveries  map[*Statement]*Statement // ROLLBACK TO for each SAVEPOINT
}

// Writes reports whether the transaction changes or locks anything.
func (t *Transaction) Writes() bool { return t.writes }

type ending uint8

const (
	commits ending = iota
	rollsBack
	disconnects
)

// Transaction draws a transaction, which depends only on the arguments. Those of one round
// favour the same key, so they conflict if the clients run them at the same time.
func (s *Schema) Transaction(r *host.Rand, round int) *Transaction {
	g := s.newGenerator(r.Uint64(), r.Uint64())
	t := &Transaction{schema: s, persistent: g.oneIn(8), recoveries: map[*Statement]*Statement{}}
	g.favourite = 1 + s.newGenerator(s.cfg.Seed<<20+uint64(round), 0).intn(s.cfg.Keys)
	if s.contended || g.oneIn(2) {
		t.pause, t.delay = time.Duration(g.intn(15_000))*time.Microsecond, time.Duration(g.intn(pick(g, 2_000, 12_000)))*time.Microsecond
	}
	switch writes := g.intn(100) < s.cfg.WritePercent; {
	case g.sometimes(scripts, 16):
		t.script = pick(g, loadScripts()...)
		return t
	case writes && g.sometimes(schemaChanges, 12):
		g.maintain(t)
		return t
	case writes:
		g.addWrites(t)
	default:
		g.addReads(t)
	}
	g.complete(t)
	return t
}

// complete adds what surrounds a transaction's statements.
func (g *generator) complete(t *Transaction) {
	s := t.schema
	t.writes = slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.writes })
	if t.writes && s.serial {
		t.statements = slices.Insert(t.statements, 0, earlyLock)
	}
	if slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.CopyData != nil || st.BindOnly }) || t.writes && s.serial {
		t.implicit = false
	}
	if !t.implicit {
		t.statements = slices.Insert(t.statements, 0, g.begin(t)...)
		g.drawDelivery(t)
	}
}

// earlyLock makes writing transactions run one at a time.
var earlyLock = unchecked("UPDATE commit_lock SET n = n + 1")

// Reset returns a transaction that restores the initial rows, to run between two rounds.
// It returns nil if the seed lets its tables drift.
func (s *Schema) Reset() *Transaction {
	if !s.contended {
		return nil
	}
	g, t := s.newGenerator(s.cfg.Seed, 0), &Transaction{schema: s, implicit: !s.serial, writes: true}
	if s.serial {
		t.add(append(g.begin(t), earlyLock)...)
	}
	first := len(t.statements)
	for _, table := range slices.Backward(s.tables) {
		t.add(g.modification(table, nil, alwaysTrue))
	}
	for _, table := range s.tables {
		t.add(g.insertInitialRows(table))
	}
	for _, st := range t.statements[first:] {
		st.writes, st.Protocol = true, Protocol{Extended: true, Named: true, Binary: st.Binary} // parsed once
	}
	return t
}

// Poll returns a query that clients repeat between their transactions, which keeps a query cache filled.
func (s *Schema) Poll(r *host.Rand) *Transaction {
	g := s.newGenerator(r.Uint64(), 0)
	return &Transaction{schema: s, implicit: true, statements: []*Statement{g.repeatedRead()}}
}

// drawDelivery decides how a transaction block is sent and how it ends.
func (g *generator) drawDelivery(t *Transaction) {
	if g.oneIn(8) {
		t.ending = pick(g, rollsBack, rollsBack, disconnects)
	}
	t.pipelined = g.sometimes(pipelines, 4) && !g.serial && !slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.CopyData != nil || st.BindOnly })
	if g.sometimes(cancellations, 20) {
		t.cancelAfter = time.Duration(1+g.intn(20_000)) * time.Microsecond
	}
}

// maintain makes t a statement outside any transaction.
func (g *generator) maintain(t *Transaction) {
	st := g.indexDDL()
	if st == nil || g.oneIn(4) {
		st = g.command("VACUUM "+pick(g, g.tables...).name, "VACUUM", nil)
	}
	t.statements, t.implicit = []*Statement{st}, true
}

func (g *generator) begin(t *Transaction) []*Statement {
	modes := ""
	if t.readOnly {
		modes = " READ ONLY"
	}
	if t.repeatable && t.writes && g.oneIn(2) { // a reader may run on a replica, which refuses the level
		modes += " ISOLATION LEVEL SERIALIZABLE"
	} else if t.repeatable {
		modes += " ISOLATION LEVEL REPEATABLE READ"
	}
	if t.repeatable && g.oneIn(4) {
		return []*Statement{g.command("BEGIN", "BEGIN", nil), g.command("SET TRANSACTION"+modes, "SET", nil)}
	}
	return []*Statement{g.command("BEGIN"+modes, "BEGIN", nil)}
}

func (t *Transaction) add(statements ...*Statement) {
	t.statements = append(t.statements, slices.DeleteFunc(statements, func(st *Statement) bool { return st == nil })...)
}

func (g *generator) addReads(t *Transaction) {
	switch t.repeatable = g.sometimes(repeatableRead, 2); {
	case g.sometimes(roles, 4):
		t.add(g.command("SET LOCAL ROLE reader", "SET", func(x *execution) { x.asReader = true }), g.commonQuery(1+g.intn(2)))
	case g.sometimes(searchPaths, 10):
		t.add(g.origin(), g.command("SET LOCAL search_path = other, public", "SET", func(x *execution) { x.otherPath = true }), g.origin())
	case g.sometimes(portals, 12):
		g.readAround(t, g.read())
	case !t.repeatable && !g.oneIn(4):
		t.implicit = true
		if t.add(g.read()); g.oneIn(6) {
			t.add(g.read())
		}
	default:
		t.readOnly, t.pause = g.oneIn(3), 2*t.pause // so that it outlasts the commits of its round
		for range 1 + g.intn(2) {
			t.add(g.read())
		}
		t.add(t.statements[0])
	}
}

func (g *generator) addWrites(t *Transaction) {
	ddl := g.sometimes(schemaChanges, g.ddlEvery)
	t.repeatable = !ddl && g.sometimes(repeatableRead, g.unlessContended(3, 2))
	t.implicit = !t.repeatable && g.oneIn(4)
	if g.sometimes(cancellations, 20) && !t.implicit {
		t.add(g.command("SET LOCAL statement_timeout = "+pick(g, "1", "3", "10"), "SET", nil))
	}
	var open []*Statement // savepoints
	for i := range 1 + g.intn(g.unlessContended(4, 2)) {
		if !t.implicit && g.sometimes(savepoints, g.unlessContended(3, 6)) {
			open = append(open, g.savepoint(t))
		}
		switch {
		case ddl && (i == 0 || !g.has(deferredKeys)) && !g.oneIn(4): // PostgreSQL refuses DDL while checks are pending
			t.add(pick(g, (*generator).ddl, (*generator).ddl, (*generator).ddl, (*generator).indexDDL)(g))
		case g.oneIn(g.unlessContended(4, 8)):
			t.add(g.read())
		case !ddl && g.sometimes(portals, 12): // and while a portal is open
			g.readAround(t, g.write())
		default:
			t.add(g.write())
		}
		if len(open) > 0 && g.oneIn(3) {
			i := g.intn(len(open))
			if g.oneIn(3) {
				t.add(g.release(open[i]))
				open = open[:i]
			} else {
				t.add(t.recoveries[open[i]], g.read())
				open = open[:i+1]
			}
		}
	}
	if len(t.statements) == 0 {
		t.add(g.write())
	}
}

// readAround binds a query before a statement and fetches its rows afterwards. The query keeps the snapshot of its Bind.
func (g *generator) readAround(t *Transaction, between *Statement) {
	var bind *Statement
	if g.oneIn(2) {
		bind = g.selectStatement(g.query(nil, 1, true))
	} else {
		bind = g.selectStatement(g.wholeRelation(pick(g, g.tables...), ordinaryColumns).finish())
	}
	bind.Extended, bind.Chunked, bind.BindOnly = true, false, true
	t.add(bind, between, &Statement{Text: "/* Execute of the portal */", Protocol: Protocol{Extended: true, Fetch: true}})
}

func savepointName(st *Statement) string { return st.Text[len("SAVEPOINT "):] }

// findSavepoint returns the position of the innermost savepoint with the name.
func (x *execution) findSavepoint(name string) int {
	for i, s := range slices.Backward(x.savepoints) {
		if s.name == name {
			return i
		}
	}
	fail("3B001")
	return 0
}

func (g *generator) savepoint(t *Transaction) *Statement {
	name := pick(g, "p", "q")
	st := g.command("SAVEPOINT "+name, "SAVEPOINT", func(x *execution) {
		x.savepoints = append(slices.Clip(x.savepoints), savepoint{name, x.pending.clone()})
	})
	t.recoveries[st] = g.command("ROLLBACK TO "+name, "ROLLBACK", func(x *execution) {
		i := x.findSavepoint(name)
		x.savepoints, x.pending, x.failed = x.savepoints[:i+1], x.savepoints[i].pending, false
	})
	t.recoveries[st].recovers = true
	t.add(st)
	return st
}

func (g *generator) release(savepoint *Statement) *Statement {
	name := savepointName(savepoint)
	return g.command("RELEASE "+name, "RELEASE", func(x *execution) { x.savepoints = x.savepoints[:x.findSavepoint(name)] })
}

// unchecked returns a statement whose effect the model does not know. It must succeed.
func unchecked(sql string) *Statement { return &Statement{Text: sql, Parameterized: sql} }
