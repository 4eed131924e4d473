package ddl

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/query"
	"tornpage/engine/sql/internal/syntax"
)

// sequenceLiteral returns the string that names the sequence in a call such as nextval('s'), or nil.
func sequenceLiteral(n syntax.Message) *ast.String {
	call, ok := n.(*ast.FuncCall)
	if !ok {
		return nil
	}
	return query.SequenceArgument(call).GetAConst().GetSval()
}

// qualifyNames adds the schema to each enum and sequence that a default, CHECK constraint
// or view names. The stored text then means the same under any search_path. Enums and
// sequences cannot be renamed, so the text also says what depends on them.
func (e *executor) qualifyNames(tree *ast.Node) {
	identifier := func(name string) *ast.Node {
		return &ast.Node{Node: &ast.Node_String_{String_: &ast.String{Sval: name}}}
	}
	syntax.Walk(tree, func(n syntax.Message) {
		if name, ok := n.(*ast.TypeName); ok {
			if enum := e.names.FindEnum(name); enum != nil {
				name.Names = []*ast.Node{identifier(enum.Schema), identifier(enum.Name)}
			}
		} else if literal := sequenceLiteral(n); literal != nil {
			if sequence, err := e.names.RelationByText(literal.Sval); e.Check(err) {
				literal.Sval = sequence.QualifiedName()
			}
		}
	})
}

// uses reports whether the stored text of an expression or query names an enum or sequence.
func (e *executor) uses(text string, parse func(string) (*ast.Node, error), o *catalog.Object) (found bool) {
	if text == "" {
		return false
	}
	tree, err := parse(text)
	e.Check(err)
	syntax.Walk(tree, func(n syntax.Message) {
		if name, ok := n.(*ast.TypeName); ok && o.Kind == catalog.Enum {
			found = found || slices.Equal(syntax.Names(name.Names), []string{o.Schema, o.Name})
		} else if o.Kind == catalog.Sequence {
			found = found || sequenceLiteral(n).GetSval() == o.QualifiedName()
		}
	})
	return found
}

// dropUsesOf drops the views, columns, defaults and constraints that use a removed enum or sequence.
func (e *executor) dropUsesOf(o *catalog.Object, cascade bool) {
	hasType := func(c catalog.Column) bool { return int64(c.Type) == o.ID }
	views := e.names.Filter(func(v *catalog.Object) bool {
		return v.Kind == catalog.View && (slices.ContainsFunc(v.Columns, hasType) || e.uses(v.Source, syntax.ParseOne, o))
	})
	for _, view := range views {
		e.dependency(cascade, describe(o), describe(view))
	}
	e.remove(views, cascade)
	for _, t := range e.names.Filter(func(t *catalog.Object) bool { return t.Kind == catalog.Table }) {
		for _, check := range slices.Clone(t.Checks) {
			if e.uses(check.Expr, syntax.ParseExpr, o) {
				e.dependency(cascade, describe(o), "constraint "+check.Name+" on "+describe(t))
				edited := e.alter(t).table
				edited.Checks = slices.DeleteFunc(edited.Checks, func(c catalog.Check) bool { return c == check })
			}
		}
		for _, index := range slices.Clone(t.Indexes) {
			if e.uses(index.Where, syntax.ParseExpr, o) {
				e.dependency(cascade, describe(o), "index "+index.Name)
				e.dropIndex(e.alter(t), index.Name, cascade)
			}
		}
		for _, c := range slices.Clone(t.Columns) {
			switch column := "column " + c.Name + " of " + describe(t); {
			case hasType(c):
				e.dependency(cascade, describe(o), column)
				e.dropColumn(e.alter(t), c.Name, cascade)
			case !e.uses(c.Default, syntax.ParseExpr, o):
			case c.Identity != "":
				e.Fail(pgerr.DependentObjects, "cannot drop %s because %s requires it", describe(o), column)
			default:
				e.dependency(cascade, describe(o), "the default of "+column)
				edited := e.alter(t).table
				c := &edited.Columns[edited.Column(c.Name)]
				c.Default, c.UnusableDefault = "", false
			}
		}
	}
}
