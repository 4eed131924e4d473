// Package query plans and executes SELECT, INSERT, UPDATE and DELETE.
//
// A binder turns a parse tree into closures. Every column, aggregate and result of
// a statement has a slot in one array of values. Plan nodes fill slots and
// expressions read them, so joins and correlated subqueries copy no rows.
//
// Binding and execution both record their first error and continue with NULLs;
// they check for it before anything is written or returned.
package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/memory"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/store"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// Session is what a running statement needs from its session.
type Session interface {
	// Guard protects tables from concurrent DDL until the transaction ends.
	Guard(tables []*catalog.Object) error
	// IsPrivate reports whether a table's storage is new in this transaction, and will be
	// dropped if the running statement or the transaction fails.
	IsPrivate(table *catalog.Object) bool
	// NoteWrite is called after a statement has written or locked rows of a table.
	NoteWrite(table *catalog.Object)
	// NextValue advances a sequence.
	NextValue(sequence *catalog.Object) (int64, error)
	// LastValue returns the value before the next one of a sequence.
	LastValue(sequence *catalog.Object) (int64, error)
	// SetLastValue makes a sequence continue after a value.
	SetLastValue(sequence *catalog.Object, last int64) error
	// FillRandom generates the random bits of a UUID.
	FillRandom(b []byte)
	// Show returns a setting.
	Show(name string) (string, error)
	// SetConfig changes a setting, for the transaction if local, and returns the new value.
	SetConfig(name string, value row.Value, local bool) (string, error)
	// WAL returns the state of the server's log.
	WAL() (db.WALState, error)
	// Branches lists the server's databases.
	Branches() ([]db.Branch, error)
	// Notice sends a message to the client.
	Notice(notice *pgerr.Error)
	// Interrupted returns the reason to stop the statement, if there is one.
	Interrupted() error
}

// Context is the state of one session that plans are bound to and run in.
type Context struct {
	Session
	Machine  host.Machine
	Conn     *store.Conn
	Database string
	Names    catalog.Resolver
	Zone     *zone.Zone
	Level    db.Level
	ReadOnly bool
	Start    time.Time // of the transaction
	Rand     host.Rand
	Memory   memory.Account
	// ChangedInWith is set when a WITH query changes a row, which no command tag counts.
	ChangedInWith bool

	depth  int // of triggers and cascades
	steps  uint
	nested nestedPlans

	sequences     sequenceHistory
	deferred      []deferredCheck
	deferredBytes int
	uuidTicks     int64 // time in the last UUID of version 7

	mayHoldAdvisoryLocks bool // of the session
}

// Limits of one statement.
const (
	maxValueBytes = 16 << 20
	maxNesting    = 1000 // triggers and cascades
	maxRelations  = 1000 // with views expanded
	maxParams     = 1<<16 - 1
	maxTargets    = 1664
)

// Plan is a bound statement.
type Plan struct {
	Params   []types.Type
	Columns  []types.Column    // nil if it returns no rows
	Tables   []*catalog.Object // all that it uses directly or through views
	Reads    []*catalog.Object // named in FROM clauses
	Target   *catalog.Object   // the table that it changes, if any, apart from WITH
	Writes   []*catalog.Object // all tables that it changes
	Bindings map[string]catalog.Binding
	Volatile bool
	Locking  bool

	usesInterval bool // it may read or write the text of an interval
	ctx          *Context
	root         *node
	result       span
	slots        int
	idle         *execution // for reuse
}

// span is a range of slots.
type span struct{ from, to int }

func (s span) contains(slot int) bool { return slot >= s.from && slot < s.to }

// node is a step of a plan.
type node struct {
	label  string
	inputs []*node
	// run fills slots and calls emit for each row. Both return false to stop.
	run func(x *execution, emit func() bool) bool
}

// execution is the state of one run of a plan.
type execution struct {
	pgerr.First
	*Context
	slots       []row.Value
	params      []row.Value
	snapshot    db.SnapshotMode
	cached      map[*node]*rowSet // results of uncorrelated subqueries and hashed inputs
	writtenKeys map[string]bool   // see writer.remember
	events      []event           // waiting for the end of the statement
	largest     map[*producer]int // see track
	assigned    producer          // of the values that triggers assign
	lasting     int               // reserved bytes that release must leave
}

func (x *execution) values(s span) []row.Value { return x.slots[s.from:s.to] }

// checked returns v, or records err and returns NULL.
func (x *execution) checked(v row.Value, err error) row.Value {
	if err != nil {
		x.Check(err)
		return row.Value{}
	}
	return v
}

// step charges for a row that SQL itself produces, and polls.
func (x *execution) step() bool {
	x.Machine.Charge(host.WorkTuple, 1)
	return x.poll()
}

// poll lets other tasks run now and then, and reports whether to continue.
func (x *execution) poll() bool {
	if x.steps++; x.steps%1024 == 0 {
		x.Machine.Pay()
		x.Check(x.Interrupted())
	}
	return x.Err == nil
}

// Bind plans a statement. Text is the query that error positions refer to.
// Parameters of type Unknown are inferred, as are further ones if infer is set.
func (c *Context) Bind(statement *ast.Node, text string, params []types.Type, infer bool) (*Plan, error) {
	b := c.newBinder()
	b.text, b.plan.Params, b.inferParams = text, slices.Clone(params), infer
	return b.statement(statement)
}

func (b *binder) statement(statement *ast.Node) (*Plan, error) {
	p := b.plan
	if n, ok := syntax.Unwrap(statement).(interface{ GetWithClause() *ast.WithClause }); ok {
		b.topLevelWith = n.GetWithClause()
	}
	b.command(statement)
	if i := slices.Index(p.Params, types.Unknown); i >= 0 {
		b.Fail(pgerr.IndeterminateType, "could not determine data type of parameter $%d", i+1)
	}
	if err := b.Finish(statement); err != nil {
		return nil, err
	}
	p.root.inputs = append(p.root.inputs, b.subplans...)
	if b.withWrites != nil {
		p.root = withWritesNode(p.root, p.result, b.withWrites)
	}
	return p, nil
}

// command binds a SELECT, INSERT, UPDATE or DELETE as the root of the plan.
func (b *binder) command(statement *ast.Node) {
	switch n := syntax.Unwrap(statement).(type) {
	case *ast.SelectStmt:
		r := b.query(n, nil)
		b.plan.root, b.plan.Columns, b.plan.result = r.node, r.columns, r.result
	case *ast.InsertStmt:
		b.insert(n)
	case *ast.UpdateStmt:
		b.update(n)
	case *ast.DeleteStmt:
		b.delete(n)
	default:
		b.Unsupported("%s", syntax.Feature(n))
	}
}

// Run executes the plan and returns the number of rows returned or changed.
func (p *Plan) Run(params []row.Value, sink func([]row.Value) error) (int64, error) {
	defer p.ctx.Memory.ShrinkTo(p.ctx.Memory.Statement())
	if slices.ContainsFunc(p.Params, types.IsEnum) {
		params = slices.Clone(params)
		for i, t := range p.Params {
			var err error
			if params[i], err = p.ctx.Names.ResolveEnum(t, params[i]); err != nil {
				return 0, err
			}
		}
	}
	return p.run(p.start(params), sink)
}

func (p *Plan) start(params []row.Value) *execution {
	x := p.idle
	if x == nil {
		x = &execution{Context: p.ctx, slots: make([]row.Value, p.slots)}
	}
	p.idle, x.params = nil, params
	return x
}

func (p *Plan) run(x *execution, sink func([]row.Value) error) (int64, error) {
	var count int64
	isLasting := func(table *catalog.Object) bool { return !table.Temporary() }
	if x.ReadOnly && (p.Locking || slices.ContainsFunc(p.Writes, isLasting)) {
		return 0, pgerr.New(pgerr.ReadOnlyTransaction, "cannot change or lock rows in a read-only transaction")
	}
	if p.usesInterval {
		if style, _ := x.Show("IntervalStyle"); style != "postgres" {
			return 0, pgerr.Unsupported("an interval with IntervalStyle = %s", style)
		}
	}
	x.Conn.NewSnapshot()
	p.root.run(x, func() bool {
		count++
		return x.Err == nil && (p.Columns == nil || sink == nil || x.Check(sink(x.values(p.result))))
	})
	err := cmp.Or(x.Conn.Drain(), x.Err) // queued rows came before the one that failed
	clear(x.slots)
	*x = execution{Context: x.Context, slots: x.slots}
	p.idle = x
	return count, err
}
