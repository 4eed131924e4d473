package query

import (
	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// nestedPlans caches the statements that foreign keys and triggers run. They are
// bound on first use, since they may be recursive.
type nestedPlans struct {
	names   catalog.Resolver // for which the cache is valid
	keys    map[member]*foreignKey
	bodies  map[member][]syntax.Step
	steps   map[*syntax.Step]*Plan
	queries map[string]*Plan
	writes  map[int64]int64 // rows updated or deleted, by table
	bytes   int             // held in the session's memory
}

// member names a constraint or trigger of a table.
type member struct {
	table int64
	name  string
}

func (c *Context) plans() *nestedPlans {
	if c.nested.names != c.Names {
		c.Memory.Release(c.nested.bytes)
		c.nested = nestedPlans{c.Names, map[member]*foreignKey{}, map[member][]syntax.Step{}, map[*syntax.Step]*Plan{}, map[string]*Plan{}, map[int64]int64{}, 0}
	}
	return &c.nested
}

// runNested runs an execution of p as a statement inside x, and returns its row count.
func (x *execution) runNested(p *Plan, inner *execution, sink func([]row.Value) error) int64 {
	if x.depth >= maxNesting {
		x.Fail(pgerr.TooComplex, "stack depth limit exceeded: more than %d levels of triggers and cascades", maxNesting)
	}
	if !x.step() || !x.Check(x.Guard(p.Tables)) {
		return 0
	}
	defer x.release(x.mark())
	x.depth++
	count, err := p.run(inner, sink)
	x.depth--
	x.Check(err)
	return count
}

// noteModified counts a row that a trigger or a cascade has updated or deleted.
func (x *execution) noteModified(table *catalog.Object) {
	if x.depth > 0 {
		x.nested.writes[table.ID]++
	}
}

// runInternal runs generated SQL without privilege checks.
func (x *execution) runInternal(text string, paramTypes []types.Type, params []row.Value, snapshot db.SnapshotMode) int64 {
	p := x.plans().queries[text]
	if p == nil {
		statement, err := syntax.ParseOne(text)
		if !x.Check(err) {
			return 0
		}
		b, mark := x.newBinder(), x.mark()
		b.reserveTree(text)
		b.names.User, b.plan.Params = catalog.Superuser, paramTypes
		if p, err = b.statement(statement); !x.Check(err) || !x.holdNested(mark) {
			return 0
		}
		x.nested.queries[text] = p
	}
	inner := p.start(params)
	inner.snapshot = snapshot
	return x.runNested(p, inner, nil)
}
