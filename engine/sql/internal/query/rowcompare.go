package query

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
)

// rowFields binds the fields of a row constructor such as (a, b).
func (b *binder) rowFields(wrapped *ast.Node) []*expr {
	n := wrapped.GetRowExpr()
	if n == nil || len(n.Args) == 0 {
		b.Unsupported("comparing a row with anything but a list of values")
		return nil
	}

	b.Use(n, "Args", "RowFormat")
	fields := b.exprs(n.Args)
	if slices.ContainsFunc(fields, func(e *expr) bool { return e.volatile }) { // a comparison evaluates some twice
		b.Unsupported("a volatile function in a comparison of rows")
	}
	return fields
}

// rowOperation binds an operation whose left side is a row constructor.
func (b *binder) rowOperation(op string, n *ast.A_Expr) *expr {
	left := b.rowFields(n.Lexpr)
	compare := func(op string, right *ast.Node) *expr { return b.compareRows(op, left, b.rowFields(right)) }
	list := n.Rexpr.GetList().GetItems()

	switch _, isComparison := comparisons[op]; {
	case n.Kind == ast.A_Expr_Kind_AEXPR_OP && isComparison:
		return compare(op, n.Rexpr)
	case n.Kind == ast.A_Expr_Kind_AEXPR_DISTINCT, n.Kind == ast.A_Expr_Kind_AEXPR_NOT_DISTINCT:
		return negateIf(n.Kind == ast.A_Expr_Kind_AEXPR_DISTINCT, compare(opNotDistinct, n.Rexpr))
	case n.Kind == ast.A_Expr_Kind_AEXPR_BETWEEN, n.Kind == ast.A_Expr_Kind_AEXPR_NOT_BETWEEN:
		return negateIf(n.Kind == ast.A_Expr_Kind_AEXPR_NOT_BETWEEN, connect(opAnd, []*expr{compare(">=", list[0]), compare("<=", list[1])}))
	case n.Kind == ast.A_Expr_Kind_AEXPR_IN:
		var tests []*expr
		for _, item := range list {
			tests = append(tests, compare("=", item))
		}
		return negateIf(op == "<>", connect(opOr, tests))
	}
	b.Unsupported("this operation on a row constructor")
	return nil
}

// compareRows writes a comparison of rows as comparisons of their fields, so that indexes serve it.
func (b *binder) compareRows(op string, left, right []*expr) *expr {
	if len(left) != len(right) {
		b.Fail(pgerr.SyntaxError, "unequal number of entries in row expressions")
	}
	if b.Err != nil {
		return null()
	}

	switch op {
	case "<>":
		return negateIf(true, b.compareRows("=", left, right))
	case "=", opNotDistinct:
		var tests []*expr
		for i := range left {
			tests = append(tests, b.operator(op, left[i], right[i]))
		}
		return connect(opAnd, tests)
	}

	// (a, b) < (c, d) is a <= c AND (a < c OR b < d), also for NULLs.
	strictly, last := op[:1], len(left)-1
	e := b.operator(op, left[last], right[last])
	for i := last - 1; i >= 0; i-- {
		decided := connect(opOr, []*expr{b.operator(strictly, left[i], right[i]), e})
		e = connect(opAnd, []*expr{b.operator(strictly+"=", left[i], right[i]), decided})
	}
	return e
}

// mayBeEqual reports whether two rows differ only where one of them has a NULL.
func mayBeEqual(a, b []row.Value) bool {
	return slices.EqualFunc(a, b, func(x, y row.Value) bool { return x.IsNull() || y.IsNull() || compare(x, y) == 0 })
}
