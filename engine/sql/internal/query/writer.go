package query

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// writer applies a table's triggers and constraints to the rows that a statement changes.
type writer struct {
	table         *catalog.Object
	event         string           // INSERT, UPDATE or DELETE
	next          span             // the row being written
	checks        []*expr          // as in table.Checks
	predicates    map[string]*expr // of the partial indexes, by name
	before, after []catalog.Trigger
	parents       []*foreignKey // keys of this table
	children      []*foreignKey // keys that refer to this table
	returning     []*expr
	returned      span // the slots that RETURNING reads
	result        span
	conflict      *upsert // of INSERT ... ON CONFLICT
	upserts       bool    // it writes for ON CONFLICT DO UPDATE
	freeze        bool    // COPY has the option FREEZE
}

// change is a row before and after. Old is nil for an insert, and next for a delete.
type change struct{ old, next []row.Value }

// event is a change that waits for the foreign keys and AFTER triggers of its writer.
type event struct {
	change
	writer *writer
}

// target binds the table that a statement changes. It returns nil after an error.
func (b *binder) target(name *ast.RangeVar, event string, privilege catalog.Privilege) *writer {
	table, _ := b.relation(name, privilege)
	if table == nil {
		return nil
	}
	if table.Kind == catalog.View {
		b.Unsupported("%s on a view", event)
		return nil
	}
	if b.plan.Target = table; !slices.Contains(b.plan.Writes, table) {
		b.plan.Writes = append(b.plan.Writes, table)
	}
	b.scope = &scope{parent: b.scope, noAggregates: event}
	w := b.newWriter(table)
	w.event = event
	for _, t := range table.Triggers {
		switch {
		case t.Disabled || !slices.Contains(t.Events, event):
		case t.Before:
			w.before = append(w.before, t)
		default:
			w.after = append(w.after, t)
		}
	}
	if event != "DELETE" {
		for _, key := range table.ForeignKeys {
			if !key.ChildDisabled {
				w.parents = append(w.parents, b.plan.ctx.foreignKey(table, key))
			}
		}
	}
	if event != "INSERT" {
		for _, r := range b.names.ReferencesTo(table.ID) {
			if !r.ParentDisabled {
				w.children = append(w.children, b.plan.ctx.foreignKey(r.Child, r.ForeignKey))
			}
		}
	}
	return w
}

// newWriter returns a writer that checks only NOT NULL and CHECK constraints.
func (b *binder) newWriter(table *catalog.Object) *writer {
	w := &writer{table: table, next: b.allocate(len(table.Columns)), predicates: map[string]*expr{}}
	for _, check := range table.Checks {
		w.checks = append(w.checks, b.boolean(b.storedExpr(check.Expr, check.Zone, "CHECK", columnsOf(table), w.next), "CHECK"))
	}
	for _, index := range table.Indexes {
		if index.Partial {
			w.predicates[index.Name] = b.predicate(table, &index, w.next)
		}
	}
	return w
}

// storedExpr binds an expression from the catalog, which sees only the given columns.
func (b *binder) storedExpr(source, zoneName, clause string, columns []types.Column, slots span) *expr {
	if !b.reserveTree(source) {
		return null()
	}
	n, err := syntax.ParseExpr(source)
	if !b.Check(err) {
		return null()
	}
	outer, text, outerZone := b.scope, b.text, b.zone
	b.scope, b.text, b.zone, b.noSubqueries = &scope{}, "", b.storedZone(zoneName), clause
	b.declare("", "", columns, slots.from)
	e := b.scalar(n, clause)
	b.Check(b.Finish(n))
	b.scope, b.text, b.zone, b.noSubqueries = outer, text, outerZone, ""
	return e
}

func (b *binder) defaultValue(c *catalog.Column) *expr {
	switch {
	case c.UnusableDefault:
		b.Unsupported("the default of column %q, %s,", c.Name, c.Default)
		return null()
	case c.Default != "":
		return b.cast(b.storedExpr(c.Default, c.DefaultZone, "DEFAULT", nil, span{}), c.Column, types.Assignment)
	case c.Sequence == "":
		return constant(c.Type, row.Value{})
	}
	b.reserve(queryBytes)
	sequence := catalog.CountingSequence(c.Sequence, c.Type)
	e := newExpr("nextval", c.Type, nil, func(x *execution) row.Value {
		return x.checked(types.Cast(nextValue(x, sequence, nil), types.Int8, c.Type))
	})
	e.volatile = true
	return e
}

// assigned binds the value for a column in VALUES or SET.
func (b *binder) assigned(n *ast.Node, c *catalog.Column) *expr {
	if keyword := n.GetSetToDefault(); keyword != nil {
		b.Use(keyword)
		b.reserve(exprBytes)
		return b.defaultValue(c)
	}
	return b.cast(b.expr(n), c.Column, types.Assignment)
}

// targetColumns returns the positions of the named columns, or of all without names.
func (b *binder) targetColumns(table *catalog.Object, names []string, duplicateCode string) (columns []int) {
	for i := 0; len(names) == 0 && i < len(table.Columns); i++ {
		columns = append(columns, i)
	}
	for _, name := range names {
		switch i := table.Column(name); {
		case i < 0:
			b.Fail(pgerr.UndefinedColumn, "column %q of relation %q does not exist", name, table.Name)
		case slices.Contains(columns, i):
			b.Fail(duplicateCode, "column %q specified more than once", name)
		default:
			columns = append(columns, i)
		}
	}
	return columns
}

func (b *binder) targetNames(list []*ast.Node) (names []string) {
	for _, item := range list {
		b.Use(item.GetResTarget(), "Name", "Val")
		names = append(names, item.GetResTarget().Name)
	}
	return names
}

// returning binds RETURNING. It comes last, because it also requires the SELECT
// privilege if the statement reads any column of its target.
func (b *binder) returning(w *writer, target *source, clause *ast.ReturningClause) {
	if clause != nil {
		b.Use(clause, "Exprs")
		b.noSubqueries = "RETURNING"
		w.returning, b.plan.Columns = b.targets(clause.Exprs)
		b.resolveTargets(w.returning, b.plan.Columns, nil)
		w.returned, w.result = target.slots, b.allocate(len(w.returning))
		b.plan.result = w.result
	}
	if slices.Contains(b.read[target.slots.from:target.slots.to], true) {
		b.Check(b.names.Require(w.table, catalog.Select))
	}
}

// admit runs BEFORE triggers and row constraints, and reports whether to make the change.
func (w *writer) admit(x *execution, c change) bool {
	for _, t := range w.before {
		if !x.fire(w, t, c) {
			return false
		}
	}
	for i, v := range c.next {
		if column := &w.table.Columns[i]; v.IsNull() && column.NotNull {
			x.Fail(pgerr.NotNullViolation, "null value in column %q of relation %q violates not-null constraint", column.Name, w.table.Name)
		} else if len(v.B) > db.MaxValue {
			x.Fail(pgerr.LimitExceeded, "value of column %q has %d bytes, but a row must fit in a page of 8 KiB", column.Name, len(v.B))
		}
	}
	for i := 0; i < len(w.checks) && c.next != nil; i++ {
		if v := w.checks[i].eval(x); !v.IsNull() && v.N == 0 {
			e := pgerr.New(pgerr.CheckViolation, "row for relation %q violates check constraint %q", w.table.Name, w.table.Checks[i].Name)
			e.Constraint = w.table.Checks[i].Name
			x.Check(e)
		}
	}
	return x.Err == nil
}

func (w *writer) hasAfterEvents() bool { return len(w.after)+len(w.parents)+len(w.children) > 0 }

// written records a change and computes RETURNING.
func (w *writer) written(x *execution, c change) bool {
	if c.next != nil && (w.upserts || x.snapshot == db.PinnedSnapshot) { // with WITH, another part may be a DO UPDATE
		w.remember(x)
	}
	if w.hasAfterEvents() {
		x.reserve(valueOverhead)
		x.events = append(x.events, event{change{x.keep(c.old), x.keep(c.next)}, w})
	}
	copy(x.values(w.returned), c.next)
	return x.project(w.returning, w.result)
}

// node wraps the writing of all rows. Foreign keys and AFTER triggers follow the
// last row, and only then does the client get the rows of RETURNING.
func (w *writer) node(label string, input *node, write func(x *execution, emit func() bool) bool) *node {
	return &node{label + " on " + w.table.Name, []*node{input}, func(x *execution, emit func() bool) bool {
		var results [][]row.Value
		if w.returning == nil {
			write(x, emit)
		} else {
			results = x.materialize(&node{run: write}, w.result)
		}
		if x.Err != nil || !x.Check(x.Conn.Drain()) {
			return false
		}
		x.NoteWrite(w.table)
		if x.snapshot != db.PinnedSnapshot { // otherwise they follow the last part of the statement
			x.fireEvents()
		}
		return x.replay(results, w.result, emit)
	}}
}

// fireEvents runs the foreign keys and AFTER triggers of the statement's changes.
func (x *execution) fireEvents() bool {
	for i := 0; i < len(x.events) && x.step(); i++ {
		c, w := x.events[i].change, x.events[i].writer
		for _, key := range w.children {
			key.parentChanged(x, c)
		}
		for _, key := range w.parents {
			key.childChanged(x, c)
		}
		for _, t := range w.after {
			x.fire(w, t, c)
		}
	}
	return x.Err == nil
}
