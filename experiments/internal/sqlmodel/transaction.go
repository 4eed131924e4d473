package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"tornpage/engine/host"
)

const readOnlyTransaction = "25006"

// Transaction is a generated transaction and, once Run has returned, what happened to it.
type Transaction struct {
	ID    int64  // from 1
	Name  string // for reports
	Steps []*Step

	schema     *Schema
	statements []*Statement
	implicit   bool // its statements are sent together, without BEGIN
	repeatable bool
	readOnly   bool
	writes     bool // it adds its ID to the table commits
	ending     ending
	persistent bool          // it sends the next statement even after an error
	pause      time.Duration // between statements
	script     []scriptLine  // if set, it has nothing else
	audit      bool
	final      bool
	commit     *Step                     // set when the COMMIT of a writing transaction is sent
	recoveries map[*Statement]*Statement // ROLLBACK TO for each SAVEPOINT
}

type ending uint8

const (
	commits ending = iota
	rollsBack
	disconnects
)

// Step is a statement that was sent, with its response.
type Step struct {
	*Statement
	// Call and Return come from one counter for all clients. Return is 0 without a response.
	Call, Return  int64
	Rows          [][]string
	Tag           string
	Code, Message string // of an error
}

// Conn is a client's session.
type Conn interface {
	// Exchange sends statements in one request, which uses the protocol of the first. It sets the
	// Call of each step before it blocks, and the responses only if the connection survives. The
	// statements after an error get no response. An error at the implicit commit belongs to the last.
	Exchange(steps []*Step) (ok bool)
	// Sleep waits between two requests.
	Sleep(time.Duration)
	// Close ends the session.
	Close()
}

// Transaction draws a transaction. It depends only on the schema and on r.
func (s *Schema) Transaction(r *host.Rand) *Transaction {
	g := s.newGenerator(r.Uint64(), r.Uint64())
	t := &Transaction{schema: s, persistent: g.oneIn(8), recoveries: map[*Statement]*Statement{}}
	if g.oneIn(2) {
		t.pause = time.Duration(g.intn(12_000)) * time.Microsecond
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
	t.writes = slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.writes })
	if t.writes && s.serial {
		t.statements = slices.Insert(t.statements, 0, unchecked("UPDATE commit_lock SET n = n + 1"))
		t.pause += 3 * time.Millisecond // lets the previous commit finish
	}
	if slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.CopyData != nil }) || t.writes && s.serial {
		t.implicit = false
	}
	if !t.implicit {
		t.statements = slices.Insert(t.statements, 0, g.begin(t)...)
		if g.oneIn(8) {
			t.ending = pick(g, rollsBack, rollsBack, disconnects)
		}
	}
	return t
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
	if t.repeatable {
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
	switch t.repeatable = g.sometimes(repeatableRead, 3); {
	case g.sometimes(roles, 6):
		st := g.firstColumn(pick(g, g.relations...))
		t.add(st, g.command("SET LOCAL ROLE reader", "SET", func(x *execution) { x.asReader = true }), st)
	case g.sometimes(searchPaths, 10):
		t.add(g.origin(), g.command("SET LOCAL search_path = other, public", "SET", func(x *execution) { x.otherPath = true }), g.origin())
	case !t.repeatable && !g.oneIn(4):
		t.implicit = true
		if t.add(g.read()); g.oneIn(6) {
			t.add(g.read())
		}
	default:
		t.readOnly = g.oneIn(3)
		for range 1 + g.intn(3) {
			t.add(g.read())
		}
		t.add(t.statements[0])
	}
}

func (g *generator) addWrites(t *Transaction) {
	ddl := g.sometimes(schemaChanges, 6)
	t.repeatable = !ddl && g.sometimes(repeatableRead, 3)
	t.implicit = !t.repeatable && g.oneIn(4)
	var open []*Statement // savepoints
	for i := range 1 + g.intn(4) {
		if !t.implicit && g.sometimes(savepoints, 3) {
			open = append(open, g.savepoint(t))
		}
		switch {
		case ddl && (i == 0 || !g.has(deferredKeys)) && !g.oneIn(4): // PostgreSQL refuses DDL while checks are pending
			t.add(pick(g, (*generator).ddl, (*generator).ddl, (*generator).ddl, (*generator).indexDDL)(g))
		case g.oneIn(4):
			t.add(g.read())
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

// commitStatements take the commit lock and record the transaction's position. With
// snapshots the lock's row stays unchanged, because a change would fail at repeatable read.
func (t *Transaction) commitStatements(extended bool) []*Statement {
	lock, record := unchecked("SELECT FROM commit_lock FOR UPDATE"), "INSERT INTO commits VALUES (%s, nextval('commit_order'))"
	if t.schema.cfg.NoSnapshots {
		lock, record = unchecked("UPDATE commit_lock SET n = n + 1"), "INSERT INTO commits SELECT %s, n FROM commit_lock"
	}
	id := strconv.FormatInt(t.ID, 10)
	insert := &Statement{Text: fmt.Sprintf(record, id), Parameterized: fmt.Sprintf(record, "$1::bigint"), Params: [][]byte{[]byte(id)}}
	lock.Protocol, insert.Protocol = Protocol{Extended: extended, Named: true}, Protocol{Extended: extended, Named: true}
	return []*Statement{lock, insert}
}

// commitStatement is COMMIT with the statements that precede it in its request.
var commitStatement = &Statement{Text: "COMMIT", Parameterized: "COMMIT", run: func(x *execution) expectation {
	for c := range inOrder(x, x.deferred) {
		x.checkKey(c)
	}
	x.deferred = nil
	return expectation{tag: "COMMIT"}
}}

// send runs one statement, and returns nil if the connection broke.
func (t *Transaction) send(conn Conn, st *Statement) *Step {
	step := &Step{Statement: st}
	if t.Steps = append(t.Steps, step); !conn.Exchange([]*Step{step}) {
		return nil
	}
	return step
}

// Run executes the transaction and reports whether it has committed. After an error it
// returns to the last savepoint, or else ends the transaction.
func (t *Transaction) Run(conn Conn) (committed bool) {
	if t.script != nil {
		t.runScript(conn)
		return false
	} else if t.implicit {
		return t.finish(conn, t.statements)
	}
	var recovery *Statement
	failed := false
	for _, st := range t.statements {
		step := t.send(conn, st)
		if step != nil && step.Code != "" && recovery != nil && !t.persistent {
			step = t.send(conn, recovery)
		}
		if step == nil {
			return false
		}
		if failed = step.Code != ""; failed && !t.persistent {
			break
		} else if t.recoveries[st] != nil {
			recovery = t.recoveries[st]
		}
		conn.Sleep(t.pause)
	}
	switch {
	case t.ending == disconnects:
		conn.Close()
	case failed && t.pause == 0:
		t.send(conn, &Statement{Text: "COMMIT", recovers: true, run: rolledBack})
	case failed || t.ending == rollsBack:
		t.send(conn, &Statement{Text: "ROLLBACK", recovers: true, run: rolledBack})
	default:
		return t.finish(conn, nil)
	}
	return false
}

func rolledBack(*execution) expectation { return expectation{tag: "ROLLBACK"} }

// finish sends the last statements and the commit in one request.
func (t *Transaction) finish(conn Conn, last []*Statement) (committed bool) {
	newSteps := func(list ...*Statement) []*Step {
		return mapped(list, func(st *Statement) *Step { return &Step{Statement: st} })
	}
	steps := newSteps(last...)
	t.Steps = append(t.Steps, steps...)
	if t.writes {
		steps = append(steps, newSteps(t.commitStatements(t.statements[0].Extended)...)...)
	}
	if !t.implicit {
		steps = append(steps, &Step{Statement: commitStatement})
	}
	if t.writes {
		t.commit = steps[len(steps)-1]
	}
	if !conn.Exchange(steps) {
		return false
	}
	failure := slices.IndexFunc(steps, func(s *Step) bool { return s.Code != "" })
	if t.writes && (failure < 0 || failure >= len(last)) { // the bookkeeping counts as a part of COMMIT
		end := *steps[max(failure, len(last))]
		if end.Statement, end.Rows, end.Tag = commitStatement, nil, "COMMIT"; !t.implicit && failure < 0 {
			end.Tag = t.commit.Tag
		}
		t.commit = &end
	} else if t.writes {
		t.commit = nil
	}
	if failure >= 0 && failure < len(steps)-1 && !t.implicit {
		conn.Exchange(newSteps(unchecked("ROLLBACK")))
	}
	return failure < 0
}
