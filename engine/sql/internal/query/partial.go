package query

import (
	"slices"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// predicate binds the predicate of a partial index for the row in the slots.
func (b *binder) predicate(table *catalog.Object, index *catalog.Index, slots span) *expr {
	const clause = "index predicates"
	wasVolatile := b.plan.Volatile
	b.plan.Volatile = false
	e := b.boolean(b.storedExpr(index.Where, index.Zone, clause, columnsOf(table), slots), clause)

	if b.plan.Volatile {
		b.Fail(pgerr.InvalidDefinition, "functions in index predicate must be marked IMMUTABLE")
	} else if e.has(mayDependOnZone) {
		b.Unsupported("an index predicate that computes with a timestamptz")
	}
	b.plan.Volatile = wasVolatile
	return e
}

// mayDependOnZone reports whether an operation does more with a timestamptz than to compare it.
func mayDependOnZone(e *expr) bool {
	hasZone := func(e *expr) bool { return e.Type == types.Timestamptz }
	return e.Type != types.Bool && len(e.args) > 0 && (hasZone(e) || slices.ContainsFunc(e.args, hasZone))
}

// covers reports whether an index has an entry for every row of s that satisfies the conditions.
func (b *binder) covers(index *catalog.Index, s *source, conditions []*expr) bool {
	return !index.Partial || len(conditions) > 0 && implies(&expr{op: opAnd, args: conditions}, b.predicate(s.table, index, s.slots))
}

// implies reports whether the predicate is sure to be true if the condition is.
func implies(condition, predicate *expr) bool {
	follows := func(p *expr) bool { return implies(condition, p) }
	suffices := func(c *expr) bool { return implies(c, predicate) }
	switch {
	case predicate.op == opAnd:
		return !slices.ContainsFunc(predicate.args, func(p *expr) bool { return !follows(p) })
	case condition.op == opOr:
		return !slices.ContainsFunc(condition.args, func(c *expr) bool { return !suffices(c) })
	case condition.op == opAnd && slices.ContainsFunc(condition.args, suffices), predicate.op == opOr && slices.ContainsFunc(predicate.args, follows):
		return true
	}

	_, isComparison := restrictionOperators[condition.op]
	saysNotNull := func(operand *expr) bool { return predicate.equal(negateIf(true, is(operand, row.Value{}))) }
	return condition.equal(predicate) || isComparison && slices.ContainsFunc(condition.args, saysNotNull)
}

// marker returns the hidden column of a partial index for the row being written.
func (w *writer) marker(x *execution, index *catalog.Index) row.Value {
	if v := w.predicates[index.Name].eval(x); v.N != 0 {
		return v
	}
	return row.Value{}
}

// markers returns all the hidden columns, which follow the others.
func (w *writer) markers(x *execution) (values []row.Value) {
	for i := range w.table.Indexes {
		if index := &w.table.Indexes[i]; index.Partial {
			values = append(values, w.marker(x, index))
		}
	}
	return values
}
