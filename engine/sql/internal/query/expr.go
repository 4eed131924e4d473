package query

import (
	"math"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// expr is a typed expression. Op, args, slot and value describe it for planning.
type expr struct {
	types.Column
	eval     func(x *execution) row.Value
	op       string
	args     []*expr       // of a subquery: the outer columns that it uses
	slot     int           // of opSlot, opAggregate and opSubquery; of opParam, its number
	value    row.Value     // of opConst
	literal  *ast.A_Const  // of a string literal: where it stands, for an error in its text
	zone     *zone.Zone    // of a string literal: in which it is read as a timestamptz
	volatile bool          // it may differ between two evaluations for one row
	anyOf    *alternatives // of "= ANY", and of IN with an uncorrelated subquery
	size     int           // nodes, counting shared ones each time
}

// Values of expr.op other than the names of operators and functions.
const (
	opSlot        = "slot"
	opConst       = "const"
	opParam       = "param"
	opAggregate   = "aggregate"
	opSubquery    = "subquery"
	opElement     = "element" // of an array parameter or literal, or of an IN subquery
	opCast        = "cast"
	opAnd         = "AND"
	opOr          = "OR"
	opNotDistinct = "IS NOT DISTINCT FROM"
)

// maxExprSize stops BETWEEN, IN and CASE, which share an operand, from growing exponentially.
const maxExprSize = 1 << 20

func newExpr(op string, t types.Type, args []*expr, eval func(*execution) row.Value) *expr {
	e := &expr{Column: types.Column{Type: t}, op: op, args: args, eval: eval, size: 1}
	for _, arg := range args {
		e.volatile = e.volatile || arg.volatile
		e.size = min(e.size+arg.size, maxExprSize)
	}
	if len(args) > 0 && types.Storage(t).Bytes() {
		e.eval = tracked(eval)
	}
	return e
}

func constant(t types.Type, v row.Value) *expr {
	e := &expr{Column: types.Column{Type: t}, op: opConst, value: v}
	e.eval = func(*execution) row.Value { return e.value }
	return e
}

func null() *expr { return constant(types.Unknown, row.Value{}) }

func slotExpr(c types.Column, slot int) *expr {
	return &expr{Column: c, op: opSlot, slot: slot, eval: func(x *execution) row.Value { return x.slots[slot] }}
}

// unary applies f to an operand that is not NULL.
func unary(op string, t types.Type, arg *expr, f func(row.Value) (row.Value, error)) *expr {
	return newExpr(op, t, []*expr{arg}, func(x *execution) row.Value {
		if v := arg.eval(x); !v.IsNull() {
			return x.checked(f(v))
		}
		return row.Value{}
	})
}

// infix applies f to two operands that are not NULL.
func infix(op string, t types.Type, left, right *expr, f func(a, b row.Value) (row.Value, error)) *expr {
	return newExpr(op, t, []*expr{left, right}, func(x *execution) row.Value {
		if a, b := left.eval(x), right.eval(x); !a.IsNull() && !b.IsNull() {
			return x.checked(f(a, b))
		}
		return row.Value{}
	})
}

func (e *expr) equal(other *expr) bool {
	return e.op == other.op && e.slot == other.slot && (e.op == opSlot || e.Type == other.Type && e.Modifier == other.Modifier) &&
		e.value.N == other.value.N && row.Compare(e.value, other.value) == 0 && slices.EqualFunc(e.args, other.args, (*expr).equal)
}

func (e *expr) has(test func(*expr) bool) bool {
	return test(e) || slices.ContainsFunc(e.args, func(arg *expr) bool { return arg.has(test) })
}

// reads reports whether e depends on any of the slots.
func (e *expr) reads(s span) bool {
	return e.has(func(e *expr) bool { return (e.op == opSlot || e.op == opAggregate) && s.contains(e.slot) })
}

// readsOutside reports whether e depends on any other slot.
func (e *expr) readsOutside(s span) bool {
	return e.reads(span{0, s.from}) || e.reads(span{s.to, math.MaxInt})
}

// localTime returns the date or timestamp that e casts to timestamptz, or else e.
func (e *expr) localTime() *expr {
	if e.op == opCast && e.Type == types.Timestamptz && types.CategoryOf(e.args[0].Type) == types.Time {
		return e.args[0]
	}
	return e
}

// operands splits nested ANDs or nested ORs.
func (e *expr) operands(op string) (list []*expr) {
	if e.op != op {
		return []*expr{e}
	}
	for _, arg := range e.args {
		list = append(list, arg.operands(op)...)
	}
	return list
}

// holds reports whether all conditions are true.
func (x *execution) holds(conditions []*expr) bool {
	for _, c := range conditions {
		if c.eval(x).N == 0 {
			return false
		}
	}
	return x.Err == nil
}

func (b *binder) expr(wrapped *ast.Node) *expr {
	if !b.reserve(exprBytes) {
		return null()
	}
	n := syntax.Unwrap(wrapped)
	e := b.dispatch(n)
	if b.Err == nil && e.size >= maxExprSize {
		b.Fail(pgerr.TooComplex, "expression has more than %d operations", maxExprSize)
	}
	if b.Err != nil {
		b.locate(n)
		return null()
	}
	return e
}

func (b *binder) exprs(list []*ast.Node) []*expr {
	bound := make([]*expr, len(list))
	for i, n := range list {
		bound[i] = b.expr(n)
	}
	return bound
}

func (b *binder) dispatch(n syntax.Message) *expr {
	switch n := n.(type) {
	case *ast.A_Const:
		return b.literal(n)
	case *ast.ColumnRef:
		return b.column(n)
	case *ast.ParamRef:
		e := b.param(n)
		if e != nil && types.ElementOf(e.Type) != 0 {
			b.Unsupported("an array outside ANY and ALL")
		}
		return e
	case *ast.TypeCast:
		b.Use(n, "Arg", "TypeName")
		if e := b.qualifiedInterval(n); e != nil {
			return e
		}
		target := b.names.ResolveType(&b.Usage, n.TypeName)
		return b.cast(b.expr(n.Arg), target, types.Explicit)
	case *ast.A_Expr:
		return b.operation(n)
	case *ast.BoolExpr:
		return b.logic(n)
	case *ast.NullTest:
		b.Use(n, "Arg", "Nulltesttype")
		return negateIf(n.Nulltesttype == ast.NullTestType_IS_NOT_NULL, is(b.expr(n.Arg), row.Value{}))
	case *ast.BooleanTest:
		b.Use(n, "Arg", "Booltesttype")
		test := n.Booltesttype - ast.BoolTestType_IS_TRUE // each test is followed by its negation
		wanted := [...]row.Value{row.NewBool(true), row.NewBool(false), {}}[test/2]
		return negateIf(test%2 == 1, is(b.boolean(b.expr(n.Arg), "IS"), wanted))
	case *ast.CaseExpr:
		return b.caseExpr(n)
	case *ast.CoalesceExpr:
		return b.coalesce(n)
	case *ast.MinMaxExpr:
		return b.extreme(n)
	case *ast.FuncCall:
		return b.call(n)
	case *ast.SQLValueFunction:
		b.Use(n, "Op", "Typmod")
		return b.keywordFunction(n)
	case *ast.SubLink:
		return b.subquery(n)
	case *ast.SetToDefault:
		b.Fail(pgerr.SyntaxError, "DEFAULT is not allowed in this context")
	}
	b.Unsupported("%s", syntax.Feature(n))
	return nil
}

func (b *binder) literal(n *ast.A_Const) *expr {
	switch v := n.Val.(type) {
	case *ast.A_Const_Ival:
		return constant(types.Int4, row.NewInt4(v.Ival.Ival))
	case *ast.A_Const_Boolval:
		return constant(types.Bool, row.NewBool(v.Boolval.Boolval))
	case *ast.A_Const_Sval:
		e := constant(types.Unknown, row.NewText(v.Sval.Sval))
		e.literal, e.zone = n, b.zone
		return e
	case *ast.A_Const_Fval:
		for _, t := range [...]types.Type{types.Int4, types.Int8} {
			if value, err := t.Decode([]byte(v.Fval.Fval), false); err == nil {
				return constant(t, value)
			}
		}
		return b.coerce(constant(types.Unknown, row.NewText(v.Fval.Fval)), types.Numeric)
	case *ast.A_Const_Bsval:
		b.Unsupported("a bit string")
	}
	return null()
}

func (b *binder) param(n *ast.ParamRef) *expr {
	b.Use(n, "Number")
	i := int(n.Number) - 1
	if i < 0 || i >= maxParams || i >= len(b.plan.Params) && !b.inferParams {
		b.Fail(pgerr.UndefinedParameter, "there is no parameter $%d", n.Number)
		return nil
	}
	for len(b.plan.Params) <= i {
		b.plan.Params = append(b.plan.Params, types.Unknown)
	}
	e := newExpr(opParam, b.plan.Params[i], nil, func(x *execution) row.Value { return x.params[i] })
	e.slot = i
	return e
}

// coerce converts e to a type that the caller knows to be allowed. This is where
// literals and parameters get their types.
func (b *binder) coerce(e *expr, to types.Type) *expr {
	from := e.Type
	b.plan.usesInterval = b.plan.usesInterval || to == types.Interval
	switch {
	case from == to:
		return e
	case b.Err != nil:
		return null()
	case e.op == opConst && from == types.Unknown:
		v, err := castValue(b.names.Catalog, e.zone, e.value, from, to)
		if b.Check(err) && types.CategoryOf(to) != types.String { // strings share the literal's bytes
			b.reserve(len(v.B))
		}
		if err != nil && e.literal != nil {
			b.locate(e.literal)
		}
		return constant(to, v)
	case e.op == opParam && from == types.Unknown:
		if known := b.plan.Params[e.slot]; known != types.Unknown && known != to {
			b.Fail(pgerr.AmbiguousParameter, "inconsistent types deduced for parameter $%d: %v and %v", e.slot+1, known, to)
		}
		b.plan.Params[e.slot] = to
	case from == types.Varchar && to == types.Text, from == types.Date && to == types.Timestamp:
		// The value stays the same, so an index on the column still applies.
	default:
		objects, session := b.names.Catalog, b.plan.ctx
		return unary(opCast, to, e, func(v row.Value) (row.Value, error) { return castValue(objects, session.Zone, v, from, to) })
	}
	relabeled := *e
	relabeled.Type, relabeled.Modifier = to, types.Modifier{}
	return &relabeled
}

// castValue is types.CastIn for any target type, including an enum.
func castValue(objects *catalog.Catalog, z *zone.Zone, v row.Value, from, to types.Type) (row.Value, error) {
	v, err := types.CastIn(z, v, from, to)
	if err != nil {
		return v, err
	}
	return objects.ResolveEnum(to, v)
}

// asLabel converts a parameter of type text where an enum is wanted. Clients are told
// that enums are text, and some declare that type when they prepare the statement again.
func (b *binder) asLabel(e *expr, wanted types.Type) *expr {
	if types.IsEnum(wanted) && e.Type == types.Text && (e.op == opParam || e.op == opElement) {
		return b.coerce(e, wanted)
	}
	return e
}

// known gives type text to a literal or parameter that has no type yet.
func (b *binder) known(e *expr) *expr {
	if e.Type == types.Unknown {
		return b.coerce(e, types.Text)
	}
	return e
}

func (b *binder) cast(e *expr, to types.Column, context types.Coercion) *expr {
	switch e = b.asLabel(e, to.Type); {
	case types.CanCast(e.Type, to.Type, context):
	case context == types.Explicit && e.Type == types.JSONB && (to.Type == types.Bool || types.CategoryOf(to.Type) == types.Number):
		b.Unsupported("a cast from jsonb to %v", to.Type)
	case context == types.Explicit:
		b.Fail(pgerr.CannotCoerce, "cannot cast type %v to %v", e.Type, to.Type)
	default:
		b.Fail(pgerr.DatatypeMismatch, "%q is of type %v but expression is of type %v", to.Name, to.Type, e.Type)
	}
	if e = b.coerce(e, to.Type); e.Modifier != to.Modifier {
		e = unary("fit", to.Type, e, func(v row.Value) (row.Value, error) { return types.Fit(v, to, context) })
		e.Modifier = to.Modifier
	}
	return e
}

func (b *binder) boolean(e *expr, clause string) *expr {
	if e.Type != types.Bool && e.Type != types.Unknown {
		b.Fail(pgerr.DatatypeMismatch, "argument of %s must be type boolean, not type %v", clause, e.Type)
	}
	return b.coerce(e, types.Bool)
}

// scalar binds an expression of a clause that allows no aggregates.
func (b *binder) scalar(n *ast.Node, clause string) *expr {
	previous := b.scope.noAggregates
	b.scope.noAggregates = clause
	e := b.expr(n)
	b.scope.noAggregates = previous
	return e
}

// conditions binds an optional WHERE or ON and splits it at each AND.
func (b *binder) conditions(n *ast.Node, clause string) []*expr {
	if n == nil {
		return nil
	}
	return b.boolean(b.scalar(n, clause), clause).operands(opAnd)
}

// commonType returns the type that all expressions convert to. Among strings the first wins.
func commonType(list []*expr) (types.Type, bool) {
	t := types.Unknown
	for _, e := range list {
		common, ok := types.Common(t, e.Type)
		if !ok {
			return t, false
		}
		if types.CategoryOf(t) != types.String {
			t = common
		}
	}
	if t == types.Unknown {
		t = types.Text
	}
	return t, true
}

// unify converts all expressions, in place, to their common type.
func (b *binder) unify(list []*expr, construct string) types.Type {
	t, ok := commonType(list)
	if !ok {
		b.Fail(pgerr.DatatypeMismatch, "%s types cannot be matched with %v", construct, t)
	}
	for i := range list {
		list[i] = b.coerce(list[i], t)
	}
	return t
}
