package ddl

import (
	"fmt"
	"strconv"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// maxColumns leaves room for the row ID in a result of the backend.
const maxColumns = row.MaxColumns - 1

var serialTypes = map[string]types.Type{
	"smallserial": types.Int2, "serial2": types.Int2, "serial": types.Int4, "serial4": types.Int4, "bigserial": types.Int8, "serial8": types.Int8,
}

func (e *executor) createTable(n *ast.CreateStmt) {
	e.Use(n, "Relation", "TableElts", "Options", "IfNotExists")
	e.Use(n.Relation, "Schemaname", "Relname", "Inh", "Relpersistence")
	schema := e.creationSchema(n.Relation.Schemaname, n.Relation.Relpersistence == "t")
	if !e.nameIsFree(schema, n.Relation.Relname, n.IfNotExists) {
		e.Skip(n)
		return
	}
	t := e.add(&catalog.Object{Kind: catalog.Table, Schema: schema, Name: n.Relation.Relname})
	t.Fill, t.Unlogged = e.fillFactor(n.Options), n.Relation.Relpersistence == "u"
	a := &alteration{table: t, rewrite: true}
	e.altered = append(e.altered, a)
	var constraints []constraint
	for _, element := range n.TableElts {
		if def := element.GetColumnDef(); def != nil && e.Err == nil {
			constraints = append(constraints, e.addColumn(a, def)...)
		} else if c := element.GetConstraint(); c != nil {
			constraints = append(constraints, constraint{Constraint: c})
		}
	}
	e.addConstraints(a, constraints)
	if t.Unlogged && e.Err == nil {
		e.Context.Notice(pgerr.New(pgerr.Success, "unlogged table %q still writes WAL and survives crashes", t.Name).WithSeverity("NOTICE"))
	}
}

func (e *executor) fillFactor(options []*ast.Node) int {
	text, given := e.Options(e.withoutTuning(options), "storage", "fillfactor")["fillfactor"]
	fill, _ := strconv.Atoi(text)
	if given && (fill < row.MinFill || fill > 100) {
		e.Fail(pgerr.InvalidParameter, "fillfactor must be an integer from %d to 100", row.MinFill)
	}
	return fill
}

// addColumn adds a column, and returns its constraints other than NOT NULL and DEFAULT.
func (e *executor) addColumn(a *alteration, def *ast.ColumnDef) (rest []constraint) {
	e.Use(def, "Colname", "TypeName", "IsLocal", "Constraints", "CollClause")
	if def.CollClause != nil {
		e.Use(def.CollClause, "Collname")
		e.requireByteOrder(def.CollClause.Collname)
	}
	if e.checkColumnName(def.Colname); a.table.Column(def.Colname) >= 0 {
		e.Fail(pgerr.DuplicateColumn, "column %q specified more than once", def.Colname)
	} else if len(a.table.Columns) >= maxColumns {
		e.Fail(pgerr.TooManyColumns, "tables can have at most %d columns", maxColumns)
	}
	c := catalog.Column{Column: types.Column{Name: def.Colname}}
	if t, ok := serialTypes[syntax.BuiltinName(def.TypeName.Names)]; ok {
		e.Use(def.TypeName, "Names", "Typemod")
		c.Type = t
		e.attachSequence(a.table, &c, nil)
	} else {
		declared := e.names.ResolveType(&e.Usage, def.TypeName)
		c.Type, c.Modifier = declared.Type, declared.Modifier
	}
	c.Narrow = c.Type == types.Int2 || c.Type == types.Date
	nullable := false
	for _, item := range def.Constraints {
		switch n := item.GetConstraint(); n.Contype {
		case ast.ConstrType_CONSTR_NULL:
			nullable = e.Use(n, "Contype")
		case ast.ConstrType_CONSTR_NOTNULL:
			c.NotNull = e.Use(n, "Contype", "Conname", "IsEnforced", "InitiallyValid")
		case ast.ConstrType_CONSTR_DEFAULT, ast.ConstrType_CONSTR_IDENTITY:
			if c.Default != "" {
				e.Fail(pgerr.SyntaxError, "multiple default values specified for column %q", c.Name)
			} else if n.Contype == ast.ConstrType_CONSTR_IDENTITY {
				e.addIdentity(a.table, &c, n)
			} else if e.Use(n, "Contype", "RawExpr") {
				c.Default, c.DefaultZone = e.storedExpr(n.RawExpr)
			}
		case ast.ConstrType_CONSTR_ATTR_DEFERRABLE, ast.ConstrType_CONSTR_ATTR_DEFERRED, ast.ConstrType_CONSTR_ATTR_IMMEDIATE:
			if last := len(rest) - 1; last >= 0 && rest[last].Contype == ast.ConstrType_CONSTR_FOREIGN && e.Use(n, "Contype") {
				rest[last].deferred = rest[last].deferred || n.Contype == ast.ConstrType_CONSTR_ATTR_DEFERRED
				break
			}
			fallthrough
		default:
			rest = append(rest, constraint{Constraint: n, columns: []string{c.Name}})
		}
	}
	if nullable && c.NotNull {
		e.Fail(pgerr.SyntaxError, "conflicting NULL/NOT NULL declarations for column %q", c.Name)
	}
	a.table.Columns, a.rewrite = append(a.table.Columns, c), true
	return rest
}

// requireByteOrder accepts the collations that compare text as this database does.
func (e *executor) requireByteOrder(collation []*ast.Node) {
	if name := syntax.BuiltinName(collation); name != "" && name != "C" && name != "POSIX" && name != "default" {
		e.Unsupported("the collation %q", name)
	}
}

// storedExpr returns the text of an expression, and the time zone of its literals. It is bound at the end of the statement.
func (e *executor) storedExpr(expr *ast.Node) (text, zoneName string) {
	e.Skip(expr)
	e.qualifyNames(expr)
	text, err := syntax.FormatExpr(expr)
	e.Check(err)
	return text, e.Context.Zone.StoredName()
}

func (e *executor) column(table *catalog.Object, name string) int {
	i := table.Column(name)
	if i < 0 {
		e.Fail(pgerr.UndefinedColumn, "column %q of relation %q does not exist", name, table.Name)
	}
	return i
}

func (e *executor) truncate(n *ast.TruncateStmt) {
	e.Use(n, "Relations", "RestartSeqs", "Behavior")
	for _, name := range n.Relations {
		e.table(name.GetRangeVar(), catalog.Truncate, false)
	}
	for i := 0; i < len(e.altered) && e.Err == nil; i++ { // CASCADE extends the list
		a := e.altered[i]
		a.old, a.rewrite = nil, true
		for j, c := range a.table.Columns {
			if n.RestartSeqs && c.Sequence != "" && e.Check(e.names.RequireOwner(a.table)) {
				a.table.Columns[j].Sequence = e.newResource(a.table.Name+"_"+c.Name+"_seq", 0)
			}
		}
		for _, sequence := range e.names.OwnedSequences(a.table.ID, "") {
			if n.RestartSeqs && e.Check(e.names.RequireOwner(sequence)) {
				e.restart(e.names.Edit(sequence.ID), sequence.Sequence.Start)
			}
		}
		for _, r := range e.names.ReferencesTo(a.table.ID) {
			if included := r.Child.Version == e.names.Version; !included && n.Behavior != ast.DropBehavior_DROP_CASCADE {
				e.Check(pgerr.New(pgerr.FeatureNotSupported, "cannot truncate a table referenced in a foreign key constraint").
					WithHint(fmt.Sprintf("Truncate table %q too, or use CASCADE.", r.Child.Name)))
			}
			e.Check(e.names.Require(r.Child, catalog.Truncate))
			e.alter(r.Child)
		}
	}
}
