package ddl

import (
	"cmp"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

func (e *executor) alterTable(n *ast.AlterTableStmt) {
	e.Use(n, "Relation", "Cmds", "Objtype", "MissingOk")
	if command := n.Cmds[0].GetAlterTableCmd(); len(n.Cmds) == 1 && command.GetSubtype() == ast.AlterTableType_AT_ChangeOwner {
		e.alterRelationOwner(n, command)
		return
	}
	if n.Objtype != ast.ObjectType_OBJECT_TABLE {
		e.Unsupported("ALTER %s", syntax.EnumName(n.Objtype))
	}
	if e.isOtherRelation(n.Relation) {
		e.Unsupported("this ALTER TABLE on a view, sequence or index")
	}
	a := e.table(n.Relation, ownership, n.MissingOk)
	if a == nil {
		e.Skip(n)
		return
	}
	e.Standalone = e.Standalone && len(n.Cmds) == 1
	for _, item := range n.Cmds {
		if command := item.GetAlterTableCmd(); e.Use(command, "Subtype", "Name", "Def", "Newowner", "Behavior", "MissingOk") {
			e.alterCommand(a, command)
		}
	}
}

// isOtherRelation reports whether a name is that of a view, sequence or index. PostgreSQL's ALTER TABLE accepts those too.
func (e *executor) isOtherRelation(name *ast.RangeVar) bool {
	o, err := e.names.Relation(name.Schemaname, name.Relname)
	return err == nil && o.Kind != catalog.Table || pgerr.Is(err, pgerr.WrongObjectType)
}

func (e *executor) alterCommand(a *alteration, n *ast.AlterTableCmd) {
	t, cascade := a.table, n.Behavior == ast.DropBehavior_DROP_CASCADE
	switch n.Subtype {
	case ast.AlterTableType_AT_AddColumn:
		if def := n.Def.GetColumnDef(); t.Column(def.Colname) < 0 {
			e.addConstraints(a, e.addColumn(a, def))
		} else {
			e.failUnless(n.MissingOk, pgerr.DuplicateColumn, "column %q of relation %q already exists", def.Colname, t.Name)
			e.Skip(def)
		}
	case ast.AlterTableType_AT_DropColumn:
		if t.Column(n.Name) >= 0 {
			e.dropColumn(a, n.Name, cascade)
		} else {
			e.failUnless(n.MissingOk, pgerr.UndefinedColumn, "column %q of relation %q does not exist", n.Name, t.Name)
		}
	case ast.AlterTableType_AT_AddConstraint:
		e.addConstraints(a, []constraint{{Constraint: n.Def.GetConstraint()}})
	case ast.AlterTableType_AT_DropConstraint:
		if !hasConstraint(t, n.Name) {
			e.failUnless(n.MissingOk, pgerr.UndefinedObject, "constraint %q of relation %q does not exist", n.Name, t.Name)
		} else if t.Index(n.Name) != nil {
			e.dropIndex(a, n.Name, cascade)
		}
		t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return c.Name == n.Name })
		e.dropForeignKeys(t, func(k catalog.ForeignKey) bool { return k.Name == n.Name })
	case ast.AlterTableType_AT_ColumnDefault, ast.AlterTableType_AT_SetNotNull, ast.AlterTableType_AT_DropNotNull:
		if i := e.column(t, n.Name); i >= 0 {
			e.alterColumn(a, i, n)
		}
	case ast.AlterTableType_AT_ChangeOwner:
		e.changeOwner(t, n.Newowner)
	case ast.AlterTableType_AT_AddIdentity, ast.AlterTableType_AT_DropIdentity:
		if i := e.column(t, n.Name); i >= 0 {
			e.alterIdentity(t, &t.Columns[i], n)
		}
	case ast.AlterTableType_AT_EnableTrig, ast.AlterTableType_AT_EnableAlwaysTrig, ast.AlterTableType_AT_EnableTrigAll,
		ast.AlterTableType_AT_EnableTrigUser:
		e.switchTriggers(t, n, false)
	case ast.AlterTableType_AT_DisableTrig, ast.AlterTableType_AT_DisableTrigAll, ast.AlterTableType_AT_DisableTrigUser,
		ast.AlterTableType_AT_EnableReplicaTrig: // no session here has session_replication_role = replica
		e.switchTriggers(t, n, true)
	case ast.AlterTableType_AT_EnableRowSecurity, ast.AlterTableType_AT_DisableRowSecurity:
		t.RowSecurity = n.Subtype == ast.AlterTableType_AT_EnableRowSecurity
		if t.RowSecurity && !e.restoring() {
			e.Unsupported("ALTER TABLE %s", syntax.EnumName(n.Subtype))
		}
	case ast.AlterTableType_AT_ForceRowSecurity, ast.AlterTableType_AT_NoForceRowSecurity:
		t.ForceRowSecurity = n.Subtype == ast.AlterTableType_AT_ForceRowSecurity
	default:
		e.Unsupported("ALTER TABLE %s", syntax.EnumName(n.Subtype))
	}
}

func (e *executor) alterColumn(a *alteration, column int, n *ast.AlterTableCmd) {
	c := &a.table.Columns[column]
	if c.Identity != "" && n.Subtype != ast.AlterTableType_AT_SetNotNull {
		e.Fail(pgerr.SyntaxError, "column %q of relation %q is an identity column", c.Name, a.table.Name)
	}
	switch n.Subtype {
	case ast.AlterTableType_AT_SetNotNull:
		c.NotNull, a.recheck = true, true
	case ast.AlterTableType_AT_DropNotNull:
		if key := primaryKey(a.table); key != nil && slices.Contains(a.table.KeyColumns(key), c.Name) {
			e.Fail(pgerr.InvalidTableDefinition, "column %q is in a primary key", c.Name)
		}
		c.NotNull = false
	default:
		if !slices.Contains(a.positions, column) {
			e.Unsupported("adding a column and changing its default in one statement")
		}
		if c.Default, c.Sequence, c.UnusableDefault = "", "", false; n.Def != nil {
			c.Default, c.DefaultZone = e.storedExpr(n.Def)
		}
	}
}

func (e *executor) usesColumn(condition, column string) bool {
	expr, err := syntax.ParseExpr(cmp.Or(condition, "true"))
	return e.Check(err) && slices.Contains(columnsIn(expr), column)
}

func (e *executor) dropColumn(a *alteration, name string, cascade bool) {
	t, dropped := a.table, a.table.Column(name)
	if len(e.names.ViewsOn(t.ID)) > 0 {
		e.Unsupported("dropping a column of a table that a view uses")
	}
	t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return e.usesColumn(c.Expr, name) })
	e.dropForeignKeys(t, func(k catalog.ForeignKey) bool { return slices.Contains(k.Columns, name) })
	for _, index := range slices.Clone(t.Indexes) {
		if slices.Contains(t.KeyColumns(&index), name) || e.usesColumn(index.Where, name) {
			e.dropIndex(a, index.Name, cascade)
		}
	}
	renumber := func(position *int) {
		if *position == dropped {
			*position = -1
		} else if *position > dropped {
			*position--
		}
	}
	for _, index := range t.Indexes {
		for i := range index.Columns {
			renumber(&index.Columns[i].Column)
		}
	}
	for i := range a.positions {
		renumber(&a.positions[i])
	}
	t.Columns, a.rewrite = slices.Delete(t.Columns, dropped, dropped+1), true
	e.remove(e.names.OwnedSequences(t.ID, name), cascade)
}

func (e *executor) rename(n *ast.RenameStmt) {
	if n.RenameType != ast.ObjectType_OBJECT_TABLE && n.RenameType != ast.ObjectType_OBJECT_COLUMN {
		e.Unsupported("RENAME of a %s", syntax.EnumName(n.RenameType))
		return
	}
	e.Use(n, "RenameType", "RelationType", "Relation", "Subname", "Newname", "MissingOk")
	if e.isOtherRelation(n.Relation) {
		e.Unsupported("renaming a view, sequence or index, or one of its columns,")
	}
	switch a := e.table(n.Relation, ownership, n.MissingOk); {
	case a == nil:
	case n.RenameType == ast.ObjectType_OBJECT_COLUMN:
		e.renameColumn(a.table, n.Subname, n.Newname)
	case e.nameIsFree(a.table.Schema, n.Newname, false):
		a.table.Name = n.Newname
	}
}

func (e *executor) renameColumn(t *catalog.Object, from, to string) {
	column := e.column(t, from)
	if e.checkColumnName(to); t.Column(to) >= 0 {
		e.Fail(pgerr.DuplicateColumn, "column %q of relation %q already exists", to, t.Name)
	}
	if len(e.names.ViewsOn(t.ID)) > 0 || slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return e.usesColumn(c.Expr, from) }) ||
		slices.ContainsFunc(t.Indexes, func(index catalog.Index) bool { return e.usesColumn(index.Where, from) }) {
		e.Unsupported("renaming a column that a view, CHECK constraint or partial index may use")
	}
	if e.Err != nil {
		return
	}
	replace := func(names []string) {
		for i := range names {
			if names[i] == from {
				names[i] = to
			}
		}
	}
	t.Columns[column].Name = to
	for _, sequence := range e.names.OwnedSequences(t.ID, from) {
		e.names.Edit(sequence.ID).Sequence.Column = to
	}
	for _, key := range t.ForeignKeys {
		replace(key.Columns)
	}
	for _, r := range e.names.ReferencesTo(t.ID) {
		for _, key := range e.alter(r.Child).table.ForeignKeys {
			if key.Parent == t.ID {
				replace(key.ParentColumns)
			}
		}
	}
}

func (e *executor) checkColumnName(name string) {
	if catalog.IsSystemColumn(name) {
		e.Fail(pgerr.DuplicateColumn, "column name %q conflicts with a system column name", name)
	}
}
