package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"
	"time"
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

// unfetched reports whether the step has bound a portal whose rows never arrived.
func (s *Step) unfetched() bool { return s.BindOnly && s.Code == "" && s.Tag == "" }

// Conn is a client's session.
type Conn interface {
	// Exchange sends statements in one request, which uses the protocol of the first. It sets the
	// Call of each step before it blocks, and the responses only if the connection survives. The
	// statements after an error get no response. An error at the implicit commit belongs to the last.
	Exchange(steps []*Step) (ok bool)
	// Pipeline is like Exchange, but each statement is a request of its own.
	Pipeline(steps []*Step) (ok bool)
	// CancelAfter sends a cancel request later, from another connection.
	CancelAfter(time.Duration)
	// Sleep waits between two requests.
	Sleep(time.Duration)
	// Close ends the session.
	Close()
}

// commitStatements take the commit lock and record the transaction's position. With
// snapshots the lock's row stays unchanged, because a change would fail at repeatable read.
func (t *Transaction) commitStatements(extended bool) []*Statement {
	lock, record := unchecked("SELECT FROM commit_lock FOR UPDATE"), "INSERT INTO commits VALUES (%s, nextval('commit_order'))"
	if t.schema.cfg.NoSnapshots {
		lock, record = unchecked("UPDATE commit_lock SET n = n + 1"), "INSERT INTO commits SELECT %s, n FROM commit_lock"
	} else if t.schema.has(advisoryLocks) {
		// If two transactions get the advisory lock, the second finds the row locked and divides by zero.
		lock = unchecked("SELECT pg_advisory_xact_lock(1), (SELECT 1 / count(*) FROM (SELECT FROM commit_lock FOR UPDATE SKIP LOCKED) free)")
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
	if st.lookup != nil {
		st = t.withOID(st)
	}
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
		conn.Sleep(t.delay + t.pause) // so that it meets the commits of its round
		return t.finish(conn, t.statements)
	}
	if conn.Sleep(t.delay); t.cancelAfter > 0 {
		conn.CancelAfter(t.cancelAfter)
	}
	if t.pipelined {
		if t.Steps = newSteps(t.statements...); !conn.Pipeline(t.Steps) {
			return false
		}
	} else if !t.converse(conn) {
		return false
	}
	failed := t.Steps[len(t.Steps)-1].Code != ""
	switch {
	case t.ending == disconnects:
		conn.Close()
	case failed && t.pause == 0:
		t.abort(conn, "COMMIT")
	case failed || t.ending == rollsBack:
		t.abort(conn, "ROLLBACK")
	default:
		return t.finish(conn, nil)
	}
	return false
}

// QueryCanceled is the SQLSTATE of a cancel request and of statement_timeout.
const QueryCanceled = "57014"

// abort ends the block with a statement that rolls it back.
func (t *Transaction) abort(conn Conn, text string) {
	step := t.send(conn, &Statement{Text: text, recovers: true, run: rolledBack})
	if step != nil && step.Code == QueryCanceled {
		LeaveBlock(conn)
	}
}

// LeaveBlock rolls back. A cancellation can hit COMMIT or ROLLBACK before it starts, which leaves the block open.
func LeaveBlock(conn Conn) {
	for {
		steps := newSteps(unchecked("ROLLBACK"))
		if !conn.Exchange(steps) || steps[0].Code != QueryCanceled {
			return
		}
	}
}

// converse sends the statements one by one, and returns false if the connection broke.
func (t *Transaction) converse(conn Conn) bool {
	var recovery *Statement
	var bound *Step // whose portal is open
	for _, st := range t.statements {
		if st.Fetch && bound == nil {
			continue
		}
		step := t.send(conn, st)
		switch {
		case step == nil:
			return false
		case step.Code != "" && t.persistent:
			bound = nil
		case step.Code != "" && recovery == nil:
			return true
		case step.Code != "":
			if bound = nil; t.send(conn, recovery) == nil {
				return false
			}
		case st.BindOnly:
			bound = step
		case st.Fetch:
			bound.Rows, bound.Tag, step.Rows, bound = step.Rows, step.Tag, nil, nil
		case t.recoveries[st] != nil:
			recovery = t.recoveries[st]
		}
		if st.writes || len(st.reads) > 0 {
			conn.Sleep(t.pause)
		} else if st == earlyLock {
			conn.Sleep(3 * time.Millisecond) // the previous commit may still be releasing its rows
		}
	}
	return true
}

func newSteps(statements ...*Statement) []*Step {
	return mapped(statements, func(st *Statement) *Step { return &Step{Statement: st} })
}

func rolledBack(*execution) expectation { return expectation{tag: "ROLLBACK"} }

// finish sends the last statements and the commit in one request.
func (t *Transaction) finish(conn Conn, last []*Statement) (committed bool) {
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
	if failure >= 0 && !t.implicit && (failure < len(steps)-1 || steps[failure].Code == QueryCanceled) {
		LeaveBlock(conn)
	}
	return failure < 0
}
