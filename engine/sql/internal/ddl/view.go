package ddl

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

func (e *executor) createView(n *ast.ViewStmt) {
	e.Use(n, "View", "Aliases", "Query", "Replace")
	e.Use(n.View, "Schemaname", "Relname", "Inh", "Relpersistence")
	e.Skip(n.Query) // Bind checks it
	plan, err := e.Context.Bind(n.Query, "", nil, false)
	if !e.Check(err) {
		return
	}
	if plan.Writes != nil {
		e.Fail(pgerr.FeatureNotSupported, "views must not contain data-modifying statements in WITH")
	}
	if n.View.Relpersistence == "u" {
		e.Fail(pgerr.SyntaxError, "views cannot be unlogged")
	}
	temporary := n.View.Relpersistence == "t" || slices.ContainsFunc(plan.Reads, (*catalog.Object).Temporary)
	schema, columns := e.creationSchema(n.View.Schemaname, temporary), e.viewColumns(plan.Columns, syntax.Names(n.Aliases))
	view := e.names.Find(catalog.Table, schema, n.View.Relname)
	switch {
	case view == nil || !n.Replace:
		e.nameIsFree(schema, n.View.Relname, false)
		view = e.add(&catalog.Object{Kind: catalog.View, Schema: schema, Name: n.View.Relname})
	case view.Kind != catalog.View:
		e.Fail(pgerr.WrongObjectType, "%q is not a view", n.View.Relname)
	case len(columns) < len(view.Columns) || !slices.Equal(columns[:len(view.Columns)], view.Columns):
		e.Fail(pgerr.InvalidTableDefinition, "cannot drop or change columns of view %q", view.Name)
	}
	if e.Check(e.names.RequireOwner(view)) {
		view = e.names.Edit(view.ID)
		view.Columns, view.Bindings, view.Unsupported = columns, plan.Bindings, ""
		view.Zone = e.Context.Zone.StoredName()
		e.qualifyNames(n.Query)
		view.Source, err = syntax.FormatStored(n.Query)
		e.Check(err)
	}
}

func (e *executor) viewColumns(results []types.Column, aliases []string) (columns []catalog.Column) {
	if len(aliases) > len(results) {
		e.Fail(pgerr.SyntaxError, "CREATE VIEW specifies more column names than columns")
	}
	for i, c := range results {
		if i < len(aliases) {
			c.Name = aliases[i]
		}
		if slices.ContainsFunc(columns, func(other catalog.Column) bool { return other.Name == c.Name }) {
			e.Fail(pgerr.DuplicateColumn, "column %q specified more than once", c.Name)
		}
		columns = append(columns, catalog.Column{Column: c})
	}
	return columns
}
