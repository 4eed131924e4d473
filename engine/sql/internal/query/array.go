package query

import (
	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/proto"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// arrayOperand is the right side of ANY or ALL. The elements of ARRAY[...] are known
// when the statement is bound; those of a parameter or a literal are unpacked when it runs.
type arrayOperand struct {
	items  []*expr
	packed *expr // if set, items has one element, which reads the slot
	slot   int
	cache  node // identifies the unpacked elements in an execution
}

// quantified binds "operand op ANY (array)" and "operand op ALL (array)".
func (b *binder) quantified(op string, n *ast.A_Expr) *expr {
	connective := opOr
	if n.Kind == ast.A_Expr_Kind_AEXPR_OP_ALL {
		connective = opAnd
	}
	operand := b.expr(n.Lexpr)
	element := operand.Type
	if element == types.Unknown || element == types.Varchar {
		element = types.Text
	}
	array := b.array(n.Rexpr, element, false)
	return b.once(operand, func(operand *expr) *expr {
		var tests []*expr
		for _, item := range array.items {
			test := b.operator(op, operand, item)
			if test.Type != types.Bool {
				b.Fail(pgerr.WrongObjectType, "op ANY/ALL (array) requires operator to yield boolean")
			}
			tests = append(tests, test)
		}
		switch {
		case b.Err != nil:
			return null()
		case array.packed != nil:
			return array.testEach(connective, tests[0])
		case tests == nil:
			return constant(types.Bool, row.NewBool(connective == opAnd))
		}
		return connect(connective, tests)
	})
}

// array binds an array. Element is the type that an untyped literal or parameter takes;
// inCast says that a cast asks for it, so that the items of ARRAY[...] take it too.
func (b *binder) array(wrapped *ast.Node, element types.Type, inCast bool) *arrayOperand {
	switch n := syntax.Unwrap(wrapped).(type) {
	case *ast.A_ArrayExpr:
		b.Use(n, "Elements", "ListStart", "ListEnd")
		a := &arrayOperand{items: b.exprs(n.Elements)}
		if !inCast && len(a.items) == 0 {
			b.Fail(pgerr.IndeterminateType, "cannot determine type of empty array")
		} else if !inCast {
			b.unify(a.items, "ARRAY")
		}
		return a
	case *ast.TypeCast:
		if len(n.TypeName.ArrayBounds) == 0 {
			break
		}
		b.Use(n, "Arg", "TypeName")
		b.Skip(n.TypeName)
		name := proto.CloneOf(n.TypeName)
		name.ArrayBounds = nil
		target := b.names.ResolveType(&b.Usage, name)
		a := b.array(n.Arg, target.Type, true)
		for i, item := range a.items {
			a.items[i] = b.cast(item, target, types.Explicit)
		}
		return a
	case *ast.ParamRef:
		if e := b.param(n); e != nil {
			return b.packedArray(e, element)
		}
	}
	return b.packedArray(b.expr(wrapped), element)
}

func (b *binder) packedArray(e *expr, element types.Type) *arrayOperand {
	if e.Type == types.Unknown && types.ArrayOf(element) == 0 {
		b.Unsupported("an array of %v", element)
	} else if e.Type == types.Unknown {
		e = b.coerce(e, types.ArrayOf(element))
	} else if types.ElementOf(e.Type) == 0 {
		b.Fail(pgerr.WrongObjectType, "op ANY/ALL (array) requires array on right side")
	}
	a := &arrayOperand{packed: e, slot: b.allocate(1).from}
	item := newExpr(opElement, types.ElementOf(e.Type), nil, func(x *execution) row.Value { return x.slots[a.slot] })
	item.slot, a.items = a.slot, []*expr{item}
	return a
}

// elements unpacks a parameter or literal, once in each execution.
func (a *arrayOperand) elements(x *execution) []row.Value {
	return x.cache(&a.cache, func(x *execution) *rowSet {
		elements := types.Elements(a.packed.eval(x))
		for i, v := range elements {
			elements[i] = x.checked(x.Names.ResolveEnum(types.ElementOf(a.packed.Type), v))
		}
		x.reserve(valueOverhead * len(elements))
		return &rowSet{elements: elements}
	}).elements
}

// testEach evaluates a test for each element, and combines the results as AND or OR does.
func (a *arrayOperand) testEach(connective string, test *expr) *expr {
	decisive := connective == opOr
	e := newExpr("each "+connective, types.Bool, []*expr{test, a.packed}, func(x *execution) row.Value {
		if a.packed.eval(x).IsNull() {
			return row.Value{}
		}
		result, elements := row.NewBool(!decisive), a.elements(x)
		for i := 0; i < len(elements) && x.poll(); i++ {
			x.slots[a.slot] = elements[i]
			if v := test.eval(x); v.IsNull() {
				result = v
			} else if (v.N != 0) == decisive {
				return v
			}
		}
		return result
	})
	if decisive && test.op == "=" {
		e.anyOf = &alternatives{test, a.slot, a.elements}
	}
	return e
}
