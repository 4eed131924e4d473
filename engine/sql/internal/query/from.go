package query

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// source is an item of a FROM clause: a table, a derived relation or a join.
type source struct {
	slots span

	table *catalog.Object
	alias string
	// isTarget says that UPDATE or DELETE changes the table, and so needs whole rows with their IDs.
	isTarget bool

	derived *relation

	left, right *source
	on          []*expr
	outer       bool // keep rows of left that have no match
}

// columnOf returns the table column that e is, or -1.
func (s *source) columnOf(e *expr) int {
	if e.op != opSlot || !s.slots.contains(e.slot) {
		return -1
	}
	return e.slot - s.slots.from
}

func (b *binder) from(list []*ast.Node) *source {
	if len(list) == 0 {
		once := &node{label: "Result", run: func(_ *execution, emit func() bool) bool { return emit() }}
		return &source{slots: b.allocate(0), derived: &relation{node: once}}
	}
	s := b.source(list[0])
	for _, item := range list[1:] {
		right := b.source(item)
		s = &source{slots: span{s.slots.from, right.slots.to}, left: s, right: right}
	}
	return s
}

func (b *binder) source(item *ast.Node) *source {
	if b.relations++; b.relations > maxRelations {
		b.Fail(pgerr.TooComplex, "statement uses more than %d relations, counting those in views", maxRelations)
	}
	if b.Err != nil {
		return &source{}
	}
	switch n := syntax.Unwrap(item).(type) {
	case *ast.RangeVar:
		if q := b.withReference(n); q != nil {
			return b.derivedSource("", n.Relname, n.Alias, q)
		}
		if view := b.systemView(n); view != nil {
			return b.derivedSource("pg_catalog", n.Relname, n.Alias, view)
		}
		o, columns := b.relation(n, catalog.Select)
		if o == nil {
			break
		}
		if b.view == nil {
			b.plan.Reads = append(b.plan.Reads, o)
		}
		if o.Kind == catalog.View {
			return b.derivedSource(o.Schema, n.Relname, n.Alias, b.expandView(o, columns))
		}
		return b.tableSource(o, n, columns)
	case *ast.JoinExpr:
		return b.join(n)
	case *ast.RangeSubselect:
		b.Use(n, "Subquery", "Alias")
		columns, tables := b.scope.columns, b.scope.tables
		b.scope.columns, b.scope.tables = nil, nil // visible only with LATERAL
		q := b.query(n.Subquery.GetSelectStmt(), nil)
		b.scope.columns, b.scope.tables = columns, tables
		return b.derivedSource("", "unnamed_subquery", n.Alias, q)
	case *ast.RangeFunction:
		return b.derivedSource("", "generate_series", n.Alias, b.series(n))
	default:
		b.Unsupported("%s", syntax.Feature(n))
	}
	return &source{}
}

func (b *binder) declareAs(schema, name string, alias *ast.Alias, columns []types.Column, first int) {
	if alias != nil {
		b.Use(alias, "Aliasname", "Colnames")
		schema, name = "", alias.Aliasname
		if len(alias.Colnames) > len(columns) {
			b.Fail(pgerr.InvalidColumnReference, "table %q has %d columns available but %d columns specified", name, len(columns), len(alias.Colnames))
			return
		}
		for i, column := range syntax.Names(alias.Colnames) {
			columns[i].Name = column
		}
	}
	b.declare(schema, name, columns, first)
}

// tableSource gives a table one slot for each column, and a last one for the row ID.
func (b *binder) tableSource(table *catalog.Object, name *ast.RangeVar, columns []types.Column) *source {
	s := &source{slots: b.allocate(len(table.Columns) + 1), table: table, alias: name.Alias.GetAliasname()}
	b.declareAs(table.Schema, name.Relname, name.Alias, columns, s.slots.from)
	b.scope.sources = append(b.scope.sources, s)
	return s
}

func (b *binder) derivedSource(schema, name string, alias *ast.Alias, q *relation) *source {
	if b.Err == nil {
		b.declareAs(schema, name, alias, q.columns, q.result.from)
	}
	return &source{slots: q.result, derived: q}
}

// expandView binds a view's query with the privileges of its owner.
func (b *binder) expandView(view *catalog.Object, columns []types.Column) *relation {
	if !b.reserveTree(view.Source) {
		return &relation{}
	}
	statement, err := syntax.ParseOne(view.Source)
	b.Check(err)
	outer, outerView, user, text, outerZone := b.scope, b.view, b.names.User, b.text, b.zone
	b.scope, b.view, b.names.User, b.text, b.zone = nil, view, view.Owner, "", b.storedZone(view.Zone)
	q := b.query(statement.GetSelectStmt(), nil)
	b.scope, b.view, b.names.User, b.text, b.zone = outer, outerView, user, text, outerZone
	q.columns = columns
	return q
}

// CheckView binds a view's query to the current catalog, without privilege checks.
func (c *Context) CheckView(view *catalog.Object) error {
	b, unchecked := c.newBinder(), *view
	unchecked.Owner = catalog.Superuser
	b.expandView(&unchecked, columnsOf(view))
	return b.Err
}

func (b *binder) series(n *ast.RangeFunction) *relation {
	b.Use(n, "Functions", "Alias")
	call := n.Functions[0].GetList().GetItems()[0].GetFuncCall()
	if name := syntax.BuiltinName(call.GetFuncname()); strings.HasPrefix(name, "pg_restore_") && strings.HasSuffix(name, "_stats") {
		b.Skip(call) // of pg_dump --statistics; the planner uses none
		return b.valuesRelation([][]*expr{{constant(types.Bool, row.NewBool(true))}})
	} else if name != "generate_series" {
		b.Unsupported("the function %s in FROM", name)
		return &relation{}
	}
	b.Use(call, "Funcname", "Args")
	b.scope = &scope{parent: b.scope, noAggregates: "FROM"}
	args := b.exprs(call.Args)
	q := &relation{result: b.allocate(1), outer: b.scope.outer}
	b.scope = b.scope.parent
	if slices.ContainsFunc(b.scope.columns, func(c scopeColumn) bool { return slices.Contains(q.outer, c.value) }) {
		b.Unsupported("a LATERAL reference in generate_series")
	}
	args = append(args, constant(types.Int4, row.NewInt4(1))) // the default step
	t, ok := commonType(args)
	if !ok || !types.IsInteger(t) || len(args) < 3 || len(args) > 4 {
		b.Unsupported("generate_series of anything but two or three integers")
	}
	b.unify(args, "generate_series")
	q.columns = []types.Column{{Name: cmp.Or(n.Alias.GetAliasname(), "generate_series"), Type: t}}
	q.node = &node{label: "Function Scan on generate_series", run: func(x *execution, emit func() bool) bool {
		v, last, step := args[0].eval(x), args[1].eval(x), args[2].eval(x)
		if v.IsNull() || last.IsNull() || step.IsNull() {
			return x.Err == nil
		}
		if step.N == 0 {
			x.Fail(pgerr.InvalidParameter, "step size cannot equal zero")
		}
		for overflow := error(nil); overflow == nil && compare(v, last) != cmp.Compare(step.N, 0); v, overflow = types.Arithmetic(t, '+', v, step) {
			if x.slots[q.result.from] = v; !x.step() || !emit() {
				return false
			}
		}
		return x.Err == nil
	}}
	return q
}

func (b *binder) join(n *ast.JoinExpr) *source {
	b.Use(n, "Jointype", "Larg", "Rarg", "Quals", "UsingClause")
	if n.Jointype == ast.JoinType_JOIN_FULL {
		b.Unsupported("FULL JOIN")
	}
	sc := b.scope
	firstColumn, firstTable := len(sc.columns), len(sc.tables)
	s := &source{left: b.source(n.Larg), outer: n.Jointype != ast.JoinType_JOIN_INNER}
	middle := len(sc.columns)
	s.right = b.source(n.Rarg)
	s.slots = span{s.left.slots.from, s.right.slots.to}
	left, right := sc.columns[firstColumn:middle], sc.columns[middle:]
	if n.Jointype == ast.JoinType_JOIN_RIGHT {
		s.left, s.right = s.right, s.left
	}
	columns, tables := sc.columns, sc.tables
	sc.columns, sc.tables = columns[firstColumn:], tables[firstTable:] // ON sees only the two sides
	s.on = b.conditions(n.Quals, "JOIN conditions")
	var merged []scopeColumn
	for _, name := range syntax.Names(n.UsingClause) {
		l, r := b.usingColumn(left, name), b.usingColumn(right, name)
		s.on = append(s.on, b.operator("=", l, r))
		merged = append(merged, scopeColumn{name: name, value: b.mergedColumn(name, n.Jointype, l, r)})
	}
	sc.columns, sc.tables = slices.Insert(columns, firstColumn, merged...), tables
	return s
}

// mergedColumn returns the column that USING makes of two. Equal values can differ, as 7 and
// 7.00 do. An outer join takes the side that it keeps, and an inner join one that needs no conversion.
func (b *binder) mergedColumn(name string, join ast.JoinType, left, right *expr) *expr {
	pair := []*expr{left, right}
	column := types.Column{Name: name, Type: b.unify(pair, "JOIN/USING")}
	if left.Type == right.Type && left.Modifier == right.Modifier {
		column.Modifier = left.Modifier
	}
	unconverted := func(e *expr) bool { return e.Type == column.Type && e.Modifier == column.Modifier }
	merged := *pair[0]
	if join == ast.JoinType_JOIN_RIGHT || join == ast.JoinType_JOIN_INNER && !unconverted(left) && unconverted(right) {
		merged = *pair[1]
	}
	merged.Column = column
	return &merged
}

func (b *binder) usingColumn(side []scopeColumn, name string) *expr {
	found := matching(side, []string{name})
	if len(found) == 0 {
		b.Fail(pgerr.UndefinedColumn, "column %q specified in USING clause does not exist in both tables", name)
		return null()
	}
	if len(found) > 1 {
		b.Fail(pgerr.AmbiguousColumn, "common column name %q appears more than once in one table", name)
	}
	found[0].qualifiedOnly = true
	return b.markRead(found[0].value)
}
