package sqlmodel

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
)

// Bounds of the search. Beyond them the model stops following a transaction, or all
// transactions if that one has committed.
const (
	maxExecutions = 2000 // of one statement
	maxSessions   = 256  // possible outcomes of a transaction so far
	maxTimelines  = 64
)

// timeline is one possible sequence of committed states. State 0 is the initial one.
type timeline []state

// replay checks the transactions of a history in commit order.
type replay struct {
	*History
	Summary
	end       int64 // when the final audit began
	firstLoss int64 // when the first COMMIT was sent that may have been visible and then lost

	committed []*Transaction
	position  map[*Transaction]int // of the state that its commit created
	// The commit of committed[i] became visible between notBefore[i] and visibleBy[i].
	notBefore, visibleBy []int64
}

// window returns the states that can have been current during a step.
func (r *replay) window(t *Transaction, step *Step) window {
	n := len(r.committed)
	if t.final {
		return window{n, n}
	} else if t.restored != nil {
		return *t.restored
	}
	w := window{sort.Search(n, func(i int) bool { return r.visibleBy[i] >= step.Call }), n}
	if step.Return != 0 {
		w.to = r.newestAt(step.Return)
	}
	if t.view != nil {
		return t.view.narrow(w)
	}
	if own := r.position[t]; own > 0 {
		w.to = min(w.to, own-1)
	}
	return w
}

// newestAt returns the last state that can have existed at a time.
func (r *replay) newestAt(time int64) int {
	return sort.Search(len(r.committed), func(i int) bool { return r.notBefore[i] > time })
}

// checkable returns the steps that the model can judge.
func (r *replay) checkable(t *Transaction) []*Step {
	steps := t.history()
	if r.position[t] > 0 || t.final || t.restored != nil {
		return steps
	}

	// The model has only the states that survived.
	isUncheckable := func(s *Step) bool {
		return s.Return == 0 || s.Return >= r.end || s.Return >= r.firstLoss && r.mayShowLoss(t, s)
	}
	if i := slices.IndexFunc(steps, isUncheckable); i >= 0 {
		return steps[:i]
	}
	return steps
}

func (r *replay) run() *Violation {
	n := len(r.committed)
	due := make([][]*Transaction, n+1)     // by the last state that they can have seen; the one that commits next comes last
	oldest := slices.Repeat([]int{n}, n+2) // the first state that a transaction needs if it is due then or later
	for _, t := range slices.Concat(slices.DeleteFunc(slices.Clone(r.transactions), func(t *Transaction) bool { return r.position[t] > 0 }), r.committed) {
		if steps := r.checkable(t); len(steps) > 0 && t.script == nil {
			at := max(r.window(t, steps[len(steps)-1]).to, r.position[t]-1)
			due[at], oldest[at] = append(due[at], t), min(oldest[at], r.window(t, steps[0]).from)
		}
	}
	for i := n; i >= 0; i-- {
		oldest[i] = min(oldest[i], oldest[i+1], i)
	}
	timelines := []timeline{{r.Schema.initial}}
	for at, transactions := range due {
		for _, t := range transactions {
			c := &transactionCheck{replay: r, txn: t, steps: r.checkable(t)}
			next := c.extend(timelines, oldest[at])
			if len(next) == 0 && !c.undecided {
				// An execution on stale rows can give a statement's response, and hide that the real one needs another order.
				again := &transactionCheck{replay: r, txn: t, steps: c.steps, everyOrder: true}
				next = again.extend(timelines, oldest[at])
			}

			switch {
			case c.undecided && r.position[t] > 0:
				return nil
			case c.undecided:
			case len(next) == 0:
				return c.violation()
			default:
				timelines, r.Statements = next, r.Statements+len(c.steps)
			}
		}
	}
	r.Complete = true
	return nil
}

// transactionCheck searches for the executions of one transaction that give its recorded responses.
type transactionCheck struct {
	*replay
	txn       *Transaction
	steps     []*Step
	undecided bool
	// everyOrder tries other orders of a statement's rows also if the first gives its response.
	everyOrder bool

	reached  int      // the latest step at which an execution was rejected
	expected []string // what those executions would have returned
	problem  string   // why an execution that returned everything cannot commit
}

// extend returns the timelines in which the transaction is possible, with its commit if it has one.
// Those that differ only before the state oldest are merged.
func (c *transactionCheck) extend(timelines []timeline, oldest int) (next []timeline) {
	for _, states := range timelines {
		sessions := c.follow(states)
		if c.position[c.txn] == 0 && len(sessions) > 0 {
			next = append(next, states)
		}
		for i := 0; i < len(sessions) && c.position[c.txn] > 0; i++ {
			after, problem := c.Schema.commit(&sessions[i].pending, states[len(states)-1])
			if problem != "" {
				c.problem = cmp.Or(c.problem, problem)
				continue
			}
			extended := append(states, after)
			states = slices.Clip(states) // only one timeline may reuse the array
			if !slices.ContainsFunc(next, func(other timeline) bool { return slices.EqualFunc(other[oldest:], extended[oldest:], sameState) }) {
				next = append(next, extended)
			}
		}
	}
	c.undecided = c.undecided || len(next) > maxTimelines
	return next
}

// snapshotWindow returns the states that can be the snapshot of a repeatable read
// transaction: it is taken at the latest by the first query of a table that succeeds.
func (c *transactionCheck) snapshotWindow() window {
	first := slices.IndexFunc(c.steps, func(s *Step) bool { return !strings.HasPrefix(s.Text, "BEGIN") })
	last := slices.IndexFunc(c.steps, func(s *Step) bool { return s.Code == "" && !s.unfetched() && (s.writes || len(s.reads) > 0) })
	if last < 0 {
		last = len(c.steps) - 1
	}
	return window{c.window(c.txn, c.steps[max(first, 0)]).from, c.window(c.txn, c.steps[last]).to}
}

func (c *transactionCheck) follow(states timeline) []session {
	sessions := []session{{fixed: c.snapshotWindow()}}
	for i, step := range c.steps {
		w := c.window(c.txn, step)
		if c.Schema.cfg.NoSnapshots && step.writes && !step.interrupted() && w.from < w.to {
			c.undecided = true // it may have seen any part of a commit
		}
		var next []session
		for _, s := range sessions {
			next = c.advance(next, execution{session: s, schema: c.Schema, txn: c.txn, states: states, during: w, definitions: w,
				nextRowID: c.txn.ID<<20 | int64(i)<<10, mustFail: step.Code != "" && !step.interrupted()}, i)
		}
		if sessions = next; len(sessions) > maxSessions || c.undecided {
			c.undecided = true
			return nil
		}
	}
	return sessions
}

// excused reports whether a step that has changed nothing may have any response.
func (c *transactionCheck) excused(step *Step, during window) bool {
	if step.Statement == commitStatement {
		return step.interrupted() && c.position[c.txn] == 0
	}
	return step.interrupted() || c.Schema.cfg.NoSnapshots && len(step.reads) > 0 && !step.writes && during.from < during.to
}

// advance appends the sessions that can follow a step.
func (c *transactionCheck) advance(sessions []session, start execution, index int) []session {
	step, matched, anyFailed := c.steps[index], false, false
	add := func(s session) {
		s.failed, matched = step.Code != "", true
		if !slices.ContainsFunc(sessions, func(other session) bool { return other.equal(&s) }) {
			sessions = append(sessions, s)
		}
	}
	if c.excused(step, start.during) {
		add(start.session)
		return sessions
	}
	// The order of rows matters only if some order fails, so the others are tried only then.
	for _, start.anyOrder = range [...]bool{false, true} {
		if start.anyOrder && (matched && !c.everyOrder || !anyFailed && !start.mustFail) {
			break
		}
		start.choices = &choices{}
		for runs, more := 0, true; more && !(matched && start.mustFail); runs, more = runs+1, start.next() {
			if runs == maxExecutions && start.mustFail {
				add(start.session)
			} else if runs == maxExecutions {
				c.undecided = true
				return sessions
			}
			x := start
			want, code := x.execute(step.Statement)
			if anyFailed = anyFailed || code != ""; !c.accepts(step, want, code) {
				c.reject(index, want, code)
			} else if code == "" {
				add(x.session)
			} else {
				add(start.session)
			}
		}
	}
	return sessions
}

// execute runs a statement in the model, and returns its result or its SQLSTATE.
func (x *execution) execute(st *Statement) (want expectation, code string) {
	defer func() {
		switch failure := recover().(type) {
		case nil:
		case sqlState:
			code = string(failure)
		default:
			panic(failure)
		}
	}()
	x.pending = x.pending.clone()
	if x.failed && !st.recovers {
		fail("25P02")
	}
	for _, t := range st.reads {
		if x.asReader && x.option(t, grantOption) == nil {
			fail("42501")
		}
	}
	if st.run == nil {
		return want, ""
	}
	return st.run(x), ""
}

func (c *transactionCheck) accepts(step *Step, want expectation, code string) bool {
	if step.Return == 0 || step.interrupted() || step.unfetched() { // there is no result to compare
		return code == ""
	}
	return code == step.Code && (code != "" || want.tag == "" || want.matches(step))
}

func (c *transactionCheck) reject(index int, want expectation, code string) {
	if index > c.reached {
		c.reached, c.expected = index, nil
	}
	if index < c.reached || len(c.expected) == 3 {
		return
	}
	result := "ERROR " + code
	if code == "" {
		result = cmp.Or(want.String(), "success")
	}
	if !slices.Contains(c.expected, result) {
		c.expected = append(c.expected, result)
	}
}

func (c *transactionCheck) violation() *Violation {
	if c.problem != "" {
		return &Violation{fmt.Sprintf("%s committed, but %s", c.txn.Name, c.problem), c.txn, nil}
	}
	step := c.steps[c.reached]
	return &Violation{fmt.Sprintf("%s: %s returned %s, expected %s", c.txn.Name, step.Text, step.describe(), strings.Join(c.expected, " or ")), c.txn, step}
}
