package query

import (
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// rowSet is the saved result of a plan node.
type rowSet struct {
	count    int
	first    row.Value
	hasNull  bool
	members  map[string]bool          // of an IN subquery
	rows     [][]row.Value            // of a WITH query, or an IN subquery with several columns
	elements []row.Value              // of an array, or an IN subquery that an index may serve
	buckets  map[string][][]row.Value // of a hashed join input
}

// cache computes the result of a node once in each execution.
func (x *execution) cache(n *node, compute func(*execution) *rowSet) *rowSet {
	set := x.cached[n]
	if set == nil {
		defer x.makeLasting(x.mark())
		if set = compute(x); x.cached == nil {
			x.cached = map[*node]*rowSet{}
		}
		x.cached[n] = set
	}
	return set
}

func (b *binder) subquery(n *ast.SubLink) *expr {
	b.Use(n, "SubLinkType", "Testexpr", "OperName", "Subselect")
	if b.noSubqueries != "" {
		b.Unsupported("a subquery in %s", b.noSubqueries)
	}
	var operands []*expr
	if n.Testexpr.GetRowExpr() != nil {
		operands = b.rowFields(n.Testexpr)
	} else if n.Testexpr != nil {
		operands = []*expr{b.expr(n.Testexpr)}
	}
	q := b.query(n.Subselect.GetSelectStmt(), nil)
	if want := max(1, len(operands)); n.SubLinkType != ast.SubLinkType_EXISTS_SUBLINK && len(q.columns) != want {
		b.Fail(pgerr.SyntaxError, "subquery has %d columns, but must have %d", len(q.columns), want)
	}
	if b.Err != nil {
		return nil
	}
	b.subplans = append(b.subplans, &node{label: "SubPlan", inputs: []*node{q.node}})
	var e *expr
	switch op := syntax.BuiltinName(n.OperName); {
	case n.SubLinkType == ast.SubLinkType_EXISTS_SUBLINK:
		rows := q.collect(func(*execution, *rowSet) bool { return false })
		e = newExpr(opSubquery, types.Bool, q.outer, func(x *execution) row.Value { return row.NewBool(rows(x).count > 0) })
		e.Name = "exists"
	case n.SubLinkType == ast.SubLinkType_EXPR_SUBLINK:
		rows := q.collect(func(x *execution, set *rowSet) bool {
			if set.first = x.slots[q.result.from]; set.count > 1 {
				x.Fail(pgerr.CardinalityViolation, "more than one row returned by a subquery used as an expression")
			}
			return true
		})
		e = newExpr(opSubquery, 0, q.outer, func(x *execution) row.Value { return rows(x).first })
		e.Column = q.columns[0]
	case n.SubLinkType == ast.SubLinkType_ANY_SUBLINK && (op == "" || op == "="):
		e = b.inSubquery(operands, q)
	default:
		b.Unsupported("%s (subquery)", strings.TrimSpace(op+" "+strings.TrimSuffix(n.SubLinkType.String(), "_SUBLINK")))
		return nil
	}
	e.slot = len(b.subplans) // no two subqueries are equal
	return e
}

// collect returns a function that passes the subquery's rows to add.
func (q *relation) collect(add func(*execution, *rowSet) bool) func(*execution) *rowSet {
	compute := func(x *execution) *rowSet {
		set := &rowSet{}
		q.node.run(x, func() bool {
			set.count++
			return add(x, set) && x.Err == nil
		})
		return set
	}
	return func(x *execution) *rowSet {
		if len(q.outer) == 0 {
			return x.cache(q.node, compute)
		}
		defer x.release(x.mark())
		return compute(x)
	}
}

// inSubquery binds IN for a value, or for the fields of a row.
func (b *binder) inSubquery(operands []*expr, q *relation) *expr {
	members := make([]*expr, len(operands))
	for i := range operands {
		operands[i], members[i] = b.comparable("=", operands[i], slotExpr(q.columns[i], q.result.from+i))
	}

	isRow, wanted, member := len(operands) > 1, b.allocate(len(operands)), b.allocate(len(operands))
	indexable := !isRow && len(q.outer) == 0
	rows := q.collect(func(x *execution, set *rowSet) bool {
		x.project(members, member)
		set.hasNull = set.hasNull || slices.ContainsFunc(x.values(member), row.Value.IsNull)
		if isNew := x.firstTime(&set.members, x.values(member)...); isNew && isRow {
			set.rows = append(set.rows, x.keep(x.values(member)))
		} else if isNew && indexable {
			set.elements = append(set.elements, x.keep(x.values(member))...)
		}
		return true
	})

	e := newExpr(opSubquery, types.Bool, slices.Concat(operands, q.outer), func(x *execution) row.Value {
		x.project(operands, wanted)
		values, set := x.values(wanted), rows(x)
		var key []byte
		for _, v := range values {
			key = appendKey(key, v)
		}

		hasNull := slices.ContainsFunc(values, row.Value.IsNull)
		if set.members[string(key)] && !hasNull {
			return row.NewBool(true)
		}
		unknown := set.count > 0 && (hasNull || set.hasNull)
		if unknown && (!isRow || slices.ContainsFunc(set.rows, func(r []row.Value) bool { return x.poll() && mayBeEqual(r, values) })) {
			return row.Value{}
		}
		return row.NewBool(false)
	})
	if indexable {
		element := newExpr(opElement, members[0].Type, nil, func(x *execution) row.Value { return x.slots[member.from] })
		equality := &expr{op: "=", args: []*expr{operands[0], element}} // only for planning
		e.anyOf = &alternatives{equality, member.from, func(x *execution) []row.Value { return rows(x).elements }}
	}
	return e
}
