package query

import (
	"regexp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// triggerVariables follow NEW and OLD in the first slots of a trigger's statements. FOUND is the last.
var triggerVariables = [...]types.Column{
	{Name: "tg_op", Type: types.Text}, {Name: "tg_table_name", Type: types.Text}, {Name: "tg_relname", Type: types.Text},
	{Name: "tg_table_schema", Type: types.Text}, {Name: "tg_name", Type: types.Text}, {Name: "tg_when", Type: types.Text},
	{Name: "tg_level", Type: types.Text}, {Name: "tg_nargs", Type: types.Int4}, {Name: "found", Type: types.Bool},
}

// triggerCall is one run of a trigger function.
type triggerCall struct {
	*execution
	table     *catalog.Object
	variables []row.Value
}

// fire runs a trigger, and reports whether it returned a row. That of a BEFORE
// trigger replaces c.next.
func (x *execution) fire(w *writer, t catalog.Trigger, c change) bool {
	id := member{w.table.ID, t.Name}
	body, ok := x.plans().bodies[id]
	if !ok {
		source, mark := x.Names.ByID(t.Function).Source, x.mark()
		size, err := syntax.TreeBytes(source)
		if !x.Check(err) || !x.reserve(size) {
			return false
		}
		if body, err = syntax.ParseFunction(source); !x.Check(err) || !x.holdNested(mark) {
			return false
		}
		x.nested.bodies[id] = body
	}
	width, name, when := len(w.table.Columns), row.NewText(w.table.Name), "AFTER"
	if t.Before {
		when = "BEFORE"
	}
	variables := append(make([]row.Value, 2*width), row.NewText(w.event), name, name, row.NewText(w.table.Schema),
		row.NewText(t.Name), row.NewText(when), row.NewText("ROW"), row.NewInt4(0), row.NewBool(false))
	copy(variables, c.next)
	copy(variables[width:], c.old)
	var returned []row.Value
	switch (&triggerCall{x, w.table, variables}).block(body) {
	case "new":
		returned = variables[:len(c.next)]
	case "old":
		returned = c.old
	case "":
		x.Fail(pgerr.MissingReturn, "control reached end of trigger procedure without RETURN")
	}
	if t.Before {
		copy(c.next, returned)
	}
	return len(returned) > 0 && x.Err == nil
}

// block runs steps up to a RETURN, and returns the name after it.
func (t *triggerCall) block(steps []syntax.Step) (returned string) {
	for i := 0; i < len(steps) && returned == "" && t.Err == nil; i++ {
		switch step := &steps[i]; step.Kind {
		case syntax.Return:
			returned = step.Name
		case syntax.Execute:
			t.query(step)
		case syntax.Raise:
			t.raise(step)
		case syntax.Assign:
			if column := t.table.Column(step.Name); column < 0 {
				t.Fail(pgerr.UndefinedColumn, `record "new" has no field %q`, step.Name)
			} else {
				t.variables[column] = t.evaluate(step, t.table.Columns[column].Column)
				t.trackVariables()
			}
		case syntax.If:
			if t.evaluate(step, types.Column{Type: types.Bool}).N != 0 {
				returned = t.block(step.Then)
			} else {
				returned = t.block(step.Else)
			}
		}
	}
	return returned
}

// trackVariables accounts for values assigned to NEW, which stay while nested triggers run.
func (t *triggerCall) trackVariables() {
	size := 0
	for i := range t.variables {
		size += len(t.variables[i].B)
	}
	t.track(&t.assigned, size)
}

func (t *triggerCall) bind(step *syntax.Step) (*Plan, error) {
	b := t.newBinder()
	b.scope.isTrigger = true
	for _, record := range [...]string{"new", "old"} {
		b.declare("", record, columnsOf(t.table), b.allocate(len(t.table.Columns)).from)
	}
	for i := range b.scope.columns {
		b.scope.columns[i].qualifiedOnly = true
	}
	for _, v := range triggerVariables {
		b.declare("", "$"+v.Name, []types.Column{v}, b.allocate(1).from)
	}
	p, err := b.statement(step.Query)
	if err == nil && p.Target != nil && p.Columns != nil {
		err = pgerr.New(pgerr.SyntaxError, "query has no destination for result data")
	}
	return p, err
}

// triggerRow returns the columns of NEW, OLD, NEW.* or OLD.*, or nil for any other expression.
func (b *binder) triggerRow(n *ast.Node) []*expr {
	ref := n.GetColumnRef()
	path := syntax.Names(ref.GetFields())
	if len(path) != 1 && !(len(path) == 2 && isStar(ref)) {
		return nil
	}
	s := b.tableScope(path[0])
	if s == nil || !s.isTrigger {
		return nil
	}
	for inner := b.scope; inner != nil; inner = inner.parent {
		if len(path) == 1 && matching(inner.columns, path) != nil {
			return nil // a column has that name
		}
	}
	b.Use(ref, "Fields")
	star := &ast.Node{Node: &ast.Node_AStar{AStar: &ast.A_Star{}}}
	return b.resolve(&ast.ColumnRef{Fields: []*ast.Node{ref.Fields[0], star}})
}

// compareTriggerRows binds a comparison of NEW with OLD, or returns nil for any other operation.
// Between whole rows, two NULL columns count as equal even for "=".
func (b *binder) compareTriggerRows(op string, n *ast.A_Expr) *expr {
	distinct := n.Kind == ast.A_Expr_Kind_AEXPR_DISTINCT || n.Kind == ast.A_Expr_Kind_AEXPR_NOT_DISTINCT
	if !distinct && (n.Kind != ast.A_Expr_Kind_AEXPR_OP || op != "=" && op != "<>") {
		return nil
	}
	left := b.triggerRow(n.Lexpr)
	if left == nil {
		return nil
	}
	right := b.triggerRow(n.Rexpr)
	if right == nil {
		return nil
	}
	for _, column := range left {
		b.requireOrder(column.Type)
	}
	eventSlot := 2 * len(left) // TG_OP follows NEW and OLD
	same := newExpr("same row", types.Bool, slices.Concat(left, right), func(x *execution) row.Value {
		if left[0].slot != right[0].slot && string(x.slots[eventSlot].B) != "UPDATE" { // one of the two rows is NULL
			if distinct {
				return row.NewBool(false)
			}
			return row.Value{}
		}
		equal := func(a, b *expr) bool { return compare(a.eval(x), b.eval(x)) == 0 }
		return row.NewBool(slices.EqualFunc(left, right, equal))
	})
	return negateIf(n.Kind == ast.A_Expr_Kind_AEXPR_DISTINCT || op == "<>", same)
}

// query runs the SQL of a step and returns its row, NULLs if there is none.
func (t *triggerCall) query(step *syntax.Step) ([]row.Value, []types.Column) {
	p := t.nested.steps[step]
	if p == nil {
		var err error
		mark := t.mark()
		if p, err = t.bind(step); !t.Check(err) || !t.holdNested(mark) {
			return nil, nil
		}
		t.nested.steps[step] = p
	}
	inner, result := p.start(nil), make([]row.Value, len(p.Columns))
	copy(inner.slots, t.variables)
	count := t.runNested(p, inner, func(values []row.Value) error {
		copy(result, values)
		return nil
	})
	if step.Kind == syntax.Execute {
		t.variables[len(t.variables)-1] = row.NewBool(count > 0)
	} else if count > 1 {
		t.Fail(pgerr.CardinalityViolation, "query returned more than one row")
	}
	return result, p.Columns
}

// evaluate computes an expression. Like PL/pgSQL, it converts through text if there is no cast.
func (t *triggerCall) evaluate(step *syntax.Step, to types.Column) row.Value {
	values, columns := t.query(step)
	if len(values) != 1 {
		t.Fail(pgerr.SyntaxError, "expression has %d columns", len(values))
		return row.Value{}
	}
	v, from := values[0], columns[0].Type
	if !v.IsNull() && !types.CanCast(from, to.Type, types.Assignment) {
		v, from = types.NewText(from.AppendIn(t.Zone, nil, v, false)), types.Text
	}
	return t.checked(types.Fit(t.checked(castValue(t.Names.Catalog, t.Zone, v, from, to.Type)), to, types.Assignment))
}

var placeholder = regexp.MustCompile(`%%?`)

func (t *triggerCall) raise(step *syntax.Step) {
	values, columns := t.query(step)
	if len(values) == 0 {
		t.Unsupported("RAISE without a message")
		return
	}
	used := 0
	message := placeholder.ReplaceAllFunc(values[0].B, func(match []byte) []byte {
		if len(match) == 2 {
			return match[:1]
		}
		if used++; used >= len(values) || values[used].IsNull() {
			return []byte("<NULL>")
		}
		return columns[used].Type.AppendIn(t.Zone, nil, values[used], false)
	})
	switch {
	case used != len(values)-1:
		t.Fail(pgerr.SyntaxError, "RAISE has %d placeholders and %d parameters", used, len(values)-1)
	case step.Name == "exception":
		t.Fail(pgerr.RaiseException, "%s", message)
	case t.Err == nil:
		t.Notice(pgerr.New(pgerr.Success, "%s", message).WithSeverity(strings.ToUpper(step.Name)))
	}
}
