package query

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// comparisons says for each operator whether it accepts less, equal and greater.
var comparisons = map[string][3]bool{
	"=": {false, true, false}, "<>": {true, false, true},
	"<": {true, false, false}, "<=": {true, true, false},
	">": {false, false, true}, ">=": {false, true, true},
}

// compare orders two values of one type, or integers of any widths. NULL is the largest.
func compare(a, b row.Value) int {
	if a.Kind != b.Kind && !a.IsNull() && !b.IsNull() {
		return cmp.Compare(a.N, b.N)
	}
	return row.Compare(a, b)
}

func (b *binder) operation(n *ast.A_Expr) *expr {
	b.Use(n, "Kind", "Name", "Lexpr", "Rexpr", "RexprListStart", "RexprListEnd")
	op := syntax.BuiltinName(n.Name)
	if comparison := b.compareTriggerRows(op, n); comparison != nil {
		return comparison
	}
	if n.Lexpr.GetRowExpr() != nil {
		return b.rowOperation(op, n)
	}
	switch n.Kind {
	case ast.A_Expr_Kind_AEXPR_OP, ast.A_Expr_Kind_AEXPR_LIKE, ast.A_Expr_Kind_AEXPR_ILIKE:
		if n.Lexpr == nil {
			return b.sign(op, b.expr(n.Rexpr))
		}
		return b.operator(op, b.expr(n.Lexpr), b.expr(n.Rexpr))
	case ast.A_Expr_Kind_AEXPR_OP_ANY, ast.A_Expr_Kind_AEXPR_OP_ALL:
		return b.quantified(op, n)
	case ast.A_Expr_Kind_AEXPR_IN:
		return negateIf(op == "<>", b.inList(b.expr(n.Lexpr), b.exprs(n.Rexpr.GetList().GetItems())))
	case ast.A_Expr_Kind_AEXPR_BETWEEN, ast.A_Expr_Kind_AEXPR_NOT_BETWEEN:
		operand, bounds := b.expr(n.Lexpr), b.exprs(n.Rexpr.GetList().GetItems())
		within := connect(opAnd, []*expr{b.operator(">=", operand, bounds[0]), b.operator("<=", operand, bounds[1])})
		return negateIf(n.Kind == ast.A_Expr_Kind_AEXPR_NOT_BETWEEN, within)
	case ast.A_Expr_Kind_AEXPR_DISTINCT, ast.A_Expr_Kind_AEXPR_NOT_DISTINCT:
		return negateIf(n.Kind == ast.A_Expr_Kind_AEXPR_DISTINCT, b.operator(opNotDistinct, b.expr(n.Lexpr), b.expr(n.Rexpr)))
	case ast.A_Expr_Kind_AEXPR_NULLIF:
		left, right := b.comparable(op, b.expr(n.Lexpr), b.expr(n.Rexpr))
		return newExpr("nullif", left.Type, []*expr{left, right}, func(x *execution) row.Value {
			if v := left.eval(x); compare(v, right.eval(x)) != 0 {
				return v
			}
			return row.Value{}
		})
	}
	b.Unsupported("%s in an expression", strings.TrimPrefix(syntax.EnumName(n.Kind), "OP "))
	return nil
}

func (b *binder) undefinedOperator(op string, left, right *expr) {
	b.Fail(pgerr.UndefinedFunction, "operator does not exist: %v %s %v", left.Type, op, right.Type)
}

// operandType returns the type in which an operator works. A real with any other number gives double precision.
func operandType(left, right types.Type) (types.Type, bool) {
	t, ok := types.Common(left, right)
	if t == types.Float4 && left != right && left != types.Unknown && right != types.Unknown {
		t = types.Float8
	}
	return t, ok
}

// requireOrder rejects the types whose values cannot be compared, sorted or grouped.
func (b *binder) requireOrder(t types.Type) {
	switch t {
	case types.JSON:
		b.Fail(pgerr.UndefinedFunction, "type json has no equality or ordering operator")
	case types.JSONB:
		b.Unsupported("comparing, sorting or grouping jsonb")
	}
}

// comparable converts two operands so that compare can order them.
func (b *binder) comparable(op string, left, right *expr) (*expr, *expr) {
	left, right = b.asLabel(left, right.Type), b.asLabel(right, left.Type)
	t, ok := operandType(left.Type, right.Type)
	b.requireOrder(t)
	switch {
	case !ok:
		b.undefinedOperator(op, left, right)
	case types.IsInteger(left.Type) && types.IsInteger(right.Type):
		return left, right
	case t == types.Unknown || t == types.Varchar:
		t = types.Text
	}
	return b.coerce(left, t), b.coerce(right, t)
}

func (b *binder) operator(op string, left, right *expr) *expr {
	if !b.reserve(operatorBytes) {
		return null()
	}
	if accepts, ok := comparisons[op]; ok {
		left, right = b.comparable(op, left, right)
		return infix(op, types.Bool, left, right, func(l, r row.Value) (row.Value, error) {
			return row.NewBool(accepts[compare(l, r)+1]), nil
		})
	}
	if left.Type == types.JSONB && (op == "-" || op == "||") || right.Type == types.JSONB && op == "||" {
		b.Unsupported("the jsonb operator %s", op)
	}
	switch op {
	case opNotDistinct:
		left, right = b.comparable("=", left, right)
		return newExpr(op, types.Bool, []*expr{left, right}, func(x *execution) row.Value {
			return row.NewBool(compare(left.eval(x), right.eval(x)) == 0)
		})
	case "+", "-", "*", "/", "%":
		return b.arithmetic(op, left, right)
	case "||":
		return b.concatenation(left, right)
	case "~~", "!~~", "~~*", "!~~*":
		return negateIf(op[0] == '!', b.like(op, left, right))
	}
	b.Unsupported("the operator %s", op)
	return null()
}

func (b *binder) arithmetic(op string, left, right *expr) *expr {
	t, ok := operandType(left.Type, right.Type)
	switch {
	case t == types.Unknown:
		b.Fail(pgerr.AmbiguousFunction, "operator is not unique: unknown %s unknown", op)
	case isTemporal(left) || isTemporal(right):
		return b.timeArithmetic(op, left, right)
	case op == "-" && ok && t == types.LSN:
		return b.function("pg_wal_lsn_diff", []*expr{left, right})
	case (op == "+" || op == "-") && (left.Type == types.LSN || right.Type == types.LSN):
		b.Unsupported("the operator %v %s %v", left.Type, op, right.Type)
	case !ok || types.CategoryOf(t) != types.Number || op == "%" && types.IsFloat(t):
		b.undefinedOperator(op, left, right)
	}
	left, right = b.comparable(op, left, right)
	return infix(op, t, left, right, func(l, r row.Value) (row.Value, error) { return types.Arithmetic(t, op[0], l, r) })
}

func (b *binder) sign(op string, operand *expr) *expr {
	if op != "+" && op != "-" {
		b.Unsupported("the prefix operator %s", op)
	} else if operand.Type != types.Unknown && operand.Type != types.Interval && types.CategoryOf(operand.Type) != types.Number {
		b.Fail(pgerr.UndefinedFunction, "operator does not exist: %s %v", op, operand.Type)
	}
	return b.arithmetic(op, constant(types.Unknown, row.NewText("0")), operand)
}

func isString(e *expr) bool { return types.CanCast(e.Type, types.Text, types.Implicit) }

func (b *binder) concatenation(left, right *expr) *expr {
	t, ok := types.Common(left.Type, right.Type)
	if !ok || t != types.Bytea {
		if t = types.Text; !isString(left) && !isString(right) {
			b.undefinedOperator("||", left, right)
		}
	}
	return infix("||", t, b.coerce(left, t), b.coerce(right, t), func(l, r row.Value) (row.Value, error) {
		return row.Value{Kind: l.Kind, B: slices.Concat(l.B, r.B)}, checkLength(int64(len(l.B) + len(r.B)))
	})
}

func (b *binder) like(op string, text, pattern *expr) *expr {
	if text.Type == types.Bytea {
		b.Unsupported("LIKE on bytea")
	} else if !isString(text) || !isString(pattern) {
		b.undefinedOperator(op, text, pattern)
	}
	return strict(op, types.Bool, []*expr{b.known(text), b.coerce(pattern, types.Text)}, func(x *execution, args []row.Value) row.Value {
		if strings.HasSuffix(op, "*") {
			return row.NewBool(x.matchLike(changeCase(args[0].B, 'A'), changeCase(args[1].B, 'A')))
		}
		return row.NewBool(x.matchLike(args[0].B, args[1].B))
	})
}

// matchLike matches from left to right. On a mismatch the last % takes one more character.
func (x *execution) matchLike(text, pattern []byte) bool {
	var retryText, retryPattern []byte
	for len(text) > 0 {
		literal := bytes.TrimPrefix(pattern, []byte(`\`))
		switch {
		case len(pattern) > 0 && pattern[0] == '%':
			pattern = pattern[1:]
			retryText, retryPattern = text, pattern
		case len(pattern) > 0 && pattern[0] == '_':
			text, pattern = text[types.CharOffset(text, 1):], pattern[1:]
		case len(pattern) > 0 && len(literal) == 0:
			x.Fail(pgerr.InvalidEscape, "LIKE pattern must not end with escape character")
			return false
		case len(literal) > 0 && literal[0] == text[0]:
			text, pattern = text[1:], literal[1:]
		case len(retryText) == 0 || len(retryText) > db.MaxValue && !x.step():
			return false
		default:
			retryText = retryText[types.CharOffset(retryText, 1):]
			text, pattern = retryText, retryPattern
		}
	}
	return len(bytes.TrimLeft(pattern, "%")) == 0
}

// once lets the expression that build returns use a volatile operand several
// times while it is evaluated only once.
func (b *binder) once(operand *expr, build func(operand *expr) *expr) *expr {
	if !operand.volatile {
		return build(operand)
	}
	slot := b.allocate(1).from
	body := build(newExpr("saved", operand.Type, nil, func(x *execution) row.Value { return x.slots[slot] }))
	return newExpr("once", body.Type, []*expr{operand, body}, func(x *execution) row.Value {
		x.slots[slot] = operand.eval(x)
		return body.eval(x)
	})
}

func (b *binder) inList(operand *expr, list []*expr) *expr {
	// Like PostgreSQL, first give two or more constants a type in common with the operand.
	varies := func(e *expr) bool { return e.readsOutside(span{}) }
	constants := slices.DeleteFunc(slices.Clone(list), varies)
	t, ok := commonType(append([]*expr{operand}, constants...))
	return b.once(operand, func(operand *expr) *expr {
		for i, item := range list {
			if ok && len(constants) > 1 && !varies(item) {
				item = b.coerce(item, t)
			}
			list[i] = b.operator("=", operand, item)
		}
		return connect(opOr, list)
	})
}

func (b *binder) logic(n *ast.BoolExpr) *expr {
	b.Use(n, "Boolop", "Args")
	op := [...]string{ast.BoolExprType_AND_EXPR: opAnd, ast.BoolExprType_OR_EXPR: opOr, ast.BoolExprType_NOT_EXPR: "NOT"}[n.Boolop]
	var args []*expr
	for _, arg := range n.Args {
		args = append(args, b.boolean(b.expr(arg), op))
	}
	return negateIf(op == "NOT", connect(op, args))
}

// connect joins conditions with AND or OR, in three-valued logic.
func connect(op string, args []*expr) *expr {
	if len(args) == 1 {
		return args[0]
	}
	decisive := op == opOr
	return newExpr(op, types.Bool, args, func(x *execution) row.Value {
		result := row.NewBool(!decisive)
		for _, arg := range args {
			if v := arg.eval(x); v.IsNull() {
				result = v
			} else if (v.N != 0) == decisive {
				return v
			}
		}
		return result
	})
}

func negateIf(negate bool, e *expr) *expr {
	if !negate {
		return e
	}
	return unary("NOT", types.Bool, e, func(v row.Value) (row.Value, error) { return row.NewBool(v.N == 0), nil })
}

// is builds IS NULL, IS TRUE or IS FALSE.
func is(e *expr, wanted row.Value) *expr {
	return newExpr("is "+wanted.String(), types.Bool, []*expr{e}, func(x *execution) row.Value {
		return row.NewBool(row.Compare(e.eval(x), wanted) == 0)
	})
}

func (b *binder) caseExpr(n *ast.CaseExpr) *expr {
	b.Use(n, "Arg", "Args", "Defresult")
	build := func(operand *expr) *expr {
		var conditions []*expr
		results := []*expr{null()} // ELSE comes first, because it decides the type first
		for _, arg := range n.Args {
			when := arg.GetCaseWhen()
			b.Use(when, "Expr", "Result")
			condition := b.expr(when.Expr)
			if operand != nil {
				condition = b.operator("=", operand, condition)
			}
			conditions = append(conditions, b.boolean(condition, "CASE/WHEN"))
			results = append(results, b.expr(when.Result))
		}
		if n.Defresult != nil {
			results[0] = b.expr(n.Defresult)
		}
		t := b.unify(results, "CASE")
		return newExpr("case", t, slices.Concat(conditions, results), func(x *execution) row.Value {
			return results[1+slices.IndexFunc(conditions, func(c *expr) bool { return c.eval(x).N != 0 })].eval(x)
		})
	}
	if n.Arg == nil {
		return build(nil)
	}
	return b.once(b.known(b.expr(n.Arg)), build)
}

func (b *binder) coalesce(n *ast.CoalesceExpr) *expr {
	b.Use(n, "Args")
	args := b.exprs(n.Args)
	return newExpr("coalesce", b.unify(args, "COALESCE"), args, func(x *execution) (v row.Value) {
		for i := 0; i < len(args) && v.IsNull(); i++ {
			v = args[i].eval(x)
		}
		return v
	})
}

// extreme binds GREATEST and LEAST.
func (b *binder) extreme(n *ast.MinMaxExpr) *expr {
	b.Use(n, "Op", "Args")
	args, name, better := b.exprs(n.Args), syntax.EnumName(n.Op), 1
	t := b.unify(args, name)
	b.requireOrder(t)
	if n.Op == ast.MinMaxOp_IS_LEAST {
		better = -1
	}
	return newExpr(name, t, args, func(x *execution) (best row.Value) {
		for _, arg := range args {
			if v := arg.eval(x); best.IsNull() || !v.IsNull() && compare(v, best) == better {
				best = v
			}
		}
		return best
	})
}
