package query

import (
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
	elements []row.Value              // of an array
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
	var operand *expr
	if n.Testexpr != nil {
		operand = b.expr(n.Testexpr)
	}
	q := b.query(n.Subselect.GetSelectStmt(), nil)
	if n.SubLinkType != ast.SubLinkType_EXISTS_SUBLINK && len(q.columns) != 1 {
		b.Fail(pgerr.SyntaxError, "subquery must return only one column")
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
		e = b.inSubquery(operand, q)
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

func (b *binder) inSubquery(operand *expr, q *relation) *expr {
	operand, member := b.comparable("=", operand, slotExpr(q.columns[0], q.result.from))
	rows := q.collect(func(x *execution, set *rowSet) bool {
		v := member.eval(x)
		set.hasNull = set.hasNull || v.IsNull()
		x.firstTime(&set.members, v)
		return true
	})
	return newExpr(opSubquery, types.Bool, append([]*expr{operand}, q.outer...), func(x *execution) row.Value {
		v, set := operand.eval(x), rows(x)
		found := set.members[string(appendKey(nil, v))]
		if set.count > 0 && (v.IsNull() || !found && set.hasNull) {
			return row.Value{}
		}
		return row.NewBool(found)
	})
}
