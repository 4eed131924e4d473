package ddl

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// constraint is a table constraint, or a column constraint with its column.
type constraint struct {
	*ast.Constraint
	columns  []string
	deferred bool // INITIALLY DEFERRED follows a column's foreign key
}

func (e *executor) addConstraints(a *alteration, list []constraint) {
	var foreign []constraint // last, because they may refer to a key of the same table
	for _, c := range list {
		if e.Err != nil {
			return
		}
		switch c.Contype {
		case ast.ConstrType_CONSTR_PRIMARY, ast.ConstrType_CONSTR_UNIQUE:
			e.addKey(a, c)
		case ast.ConstrType_CONSTR_CHECK:
			e.Use(c.Constraint, "Contype", "Conname", "RawExpr", "IsEnforced", "InitiallyValid", "SkipValidation")
			e.requireEnforced(c)
			unqualify(c.RawExpr, a.table.Name)
			columns := columnsIn(c.RawExpr)
			if len(columns) > 1 {
				columns = nil
			}
			check := catalog.Check{Name: e.chooseName(a.table, c.Conname, columns, "check"), NotValid: c.SkipValidation}
			check.Expr, check.Zone = e.storedExpr(c.RawExpr)
			a.table.Checks, a.recheck = append(a.table.Checks, check), true
		case ast.ConstrType_CONSTR_FOREIGN:
			foreign = append(foreign, c)
		default:
			e.Unsupported("%s in a table definition", strings.TrimPrefix(syntax.EnumName(c.Contype), "ATTR "))
		}
	}
	for _, c := range foreign {
		e.addForeignKey(a, c)
	}
}

func (e *executor) requireEnforced(c constraint) {
	if c.SkipValidation && !c.IsEnforced {
		e.Unsupported("NOT ENFORCED")
	}
}

// unqualify turns t.c into c, so that the expression survives a new name for the table.
func unqualify(expr *ast.Node, table string) {
	syntax.Walk(expr, func(n syntax.Message) {
		if ref, ok := n.(*ast.ColumnRef); ok && len(ref.Fields) == 2 && syntax.Literal(ref.Fields[0]) == table {
			ref.Fields = ref.Fields[1:]
		}
	})
}

func columnsIn(expr *ast.Node) (names []string) {
	syntax.Walk(expr, func(n syntax.Message) {
		if ref, ok := n.(*ast.ColumnRef); ok {
			names = append(names, syntax.Names(ref.Fields)...)
		}
	})
	slices.Sort(names)
	return slices.Compact(names)
}

func hasConstraint(t *catalog.Object, name string) bool {
	index := t.Index(name)
	return index != nil && index.Constraint ||
		slices.ContainsFunc(t.Checks, func(c catalog.Check) bool { return c.Name == name }) ||
		slices.ContainsFunc(t.ForeignKeys, func(k catalog.ForeignKey) bool { return k.Name == name })
}

// chooseName returns the given name of a constraint or index, or makes one such as t_a_key.
func (e *executor) chooseName(t *catalog.Object, given string, columns []string, suffix string) string {
	if given != "" {
		if hasConstraint(t, given) && t.Index(given) == nil {
			e.Fail(pgerr.DuplicateObject, "constraint %q for relation %q already exists", given, t.Name)
		}
		return given
	}
	stem := strings.Join(append([]string{t.Name}, columns...), "_")
	name := withSuffix(stem, "_"+suffix)
	for n := 1; hasConstraint(t, name) || e.names.Find(catalog.Table, t.Schema, name) != nil; n++ {
		name = withSuffix(stem, "_"+suffix+strconv.Itoa(n))
	}
	return name
}

func (e *executor) addKey(a *alteration, c constraint) {
	e.Use(c.Constraint, "Contype", "Conname", "Keys", "Options")
	t, columns := a.table, append(c.columns, syntax.Names(c.Keys)...)
	index := catalog.Index{Constraint: true}
	index.Unique, index.Primary, index.Fill = true, c.Contype == ast.ConstrType_CONSTR_PRIMARY, e.fillFactor(c.Options)
	index.Name = e.chooseName(t, c.Conname, columns, "key")
	if index.Primary {
		if index.Name = e.chooseName(t, c.Conname, nil, "pkey"); primaryKey(t) != nil {
			e.Fail(pgerr.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name)
		}
	}
	for _, name := range columns {
		i := e.column(t, name)
		if slices.Contains(index.Columns, row.IndexColumn{Column: i}) {
			e.Fail(pgerr.DuplicateColumn, "column %q appears twice in constraint %q", name, index.Name)
		}
		if i >= 0 && index.Primary && !t.Columns[i].NotNull {
			t.Columns[i].NotNull, a.recheck = true, true
		}
		index.Columns = append(index.Columns, row.IndexColumn{Column: i})
	}
	e.addIndex(a, index, false)
}

func primaryKey(t *catalog.Object) *catalog.Index {
	if i := slices.IndexFunc(t.Indexes, func(index catalog.Index) bool { return index.Primary }); i >= 0 {
		return &t.Indexes[i]
	}
	return nil
}

var actions = map[string]catalog.Action{"a": catalog.NoAction, "r": catalog.Restrict, "c": catalog.Cascade, "n": catalog.SetNull}

func (e *executor) addForeignKey(a *alteration, c constraint) {
	e.Use(c.Constraint, "Contype", "Conname", "IsEnforced", "InitiallyValid", "Pktable", "FkAttrs", "PkAttrs", "FkMatchtype", "FkUpdAction", "FkDelAction",
		"SkipValidation", "Deferrable", "Initdeferred")
	e.requireEnforced(c)
	key := catalog.ForeignKey{Columns: append(c.columns, syntax.Names(c.FkAttrs)...), ParentColumns: syntax.Names(c.PkAttrs),
		OnUpdate: actions[c.FkUpdAction], OnDelete: actions[c.FkDelAction], Deferred: c.deferred || c.Initdeferred}
	if c.FkMatchtype != "s" {
		e.Unsupported("MATCH FULL")
	} else if key.OnUpdate == "" || key.OnDelete == "" {
		e.Unsupported("the foreign key action SET DEFAULT")
	}
	referenced := e.table(c.Pktable, catalog.References, false)
	if referenced == nil {
		return
	}
	t, parent := a.table, referenced.table
	if t.Temporary() != parent.Temporary() || parent.Unlogged && !t.Unlogged {
		e.Fail(pgerr.InvalidTableDefinition, "table %q cannot reference %q, which has another persistence", t.Name, parent.Name)
	}
	key.Name, key.Parent = e.chooseName(t, c.Conname, key.Columns, "fkey"), parent.ID
	e.findParentKey(&key, parent)
	for i := 0; i < len(key.Columns) && e.Err == nil; i++ {
		if own := e.column(t, key.Columns[i]); own >= 0 {
			from, to := t.Columns[own].Type, parent.Columns[parent.Column(key.ParentColumns[i])].Type
			if !types.CanCast(from, to, types.Implicit) && !(types.IsInteger(from) && types.IsInteger(to)) &&
				(types.CategoryOf(from) != types.Time || types.CategoryOf(to) != types.Time) {
				e.Fail(pgerr.DatatypeMismatch, "foreign key constraint %q cannot compare %v with %v", key.Name, from, to)
			}
		}
	}
	if t.ForeignKeys = append(t.ForeignKeys, key); !c.SkipValidation {
		a.newKeys = append(a.newKeys, key.Name)
	}
}

func (e *executor) findParentKey(key *catalog.ForeignKey, parent *catalog.Object) {
	if primary := primaryKey(parent); len(key.ParentColumns) == 0 && primary == nil {
		e.Fail(pgerr.UndefinedObject, "there is no primary key for referenced table %q", parent.Name)
	} else if len(key.ParentColumns) == 0 {
		key.ParentColumns = parent.KeyColumns(primary)
	}
	for _, name := range key.ParentColumns {
		e.column(parent, name)
	}
	wanted := slices.Sorted(slices.Values(key.ParentColumns))
	for _, index := range parent.Indexes {
		if index.Unique && !index.Partial && index.Builder == "" && slices.Equal(wanted, slices.Sorted(slices.Values(parent.KeyColumns(&index)))) {
			key.ParentIndex = cmp.Or(key.ParentIndex, index.Name)
		}
	}
	if key.ParentIndex == "" || len(key.Columns) != len(wanted) {
		e.Fail(pgerr.InvalidForeignKey, "there is no unique constraint matching given keys for referenced table %q", parent.Name)
	}
}
